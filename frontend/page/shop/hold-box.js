//! Shows the units on hold with the time that is left, and buttons to buy them, extend the hold or let it go.

import { count, h, isolated, setAttr, setText, singleClick } from "../shared/dom.js";
import { Hold, isPlace } from "./hold.js";
import { money, noun, onSettings } from "../shared/settings.js";
import { partsText, waitingText } from "../shared/sold.js";
import { lineTitle } from "../shared/variants.js";

/** How often the page asks the store how long the hold lasts. */
const LOOK_EVERY_S = 15;
/** In the last minute, customers are told once that they can extend the hold. */
const SOON_S = 60;

/** "May": the store ends a hold up to two seconds after its time. */
const over = () => `Others may buy these ${noun()}s now. You still can, if they are left.`;
const PAUSED = "The countdown stops while the shop is down.";

const DELAYED = {
  buy: "The shop has not confirmed the payment yet, so the hold may or may not have been bought. This page keeps asking. It is never bought twice.",
  extend: "The shop does not answer. This page keeps asking.",
  release: "The shop does not answer. This page keeps asking.",
};

const BARRED = {
  "/problems/store-closed": "The shop was closed, so nothing was done. Try again when it has reopened.",
  "/problems/not-owner": "Nothing was done: this hold was made with another token. Use that token.",
};

export class HoldBox {
  #hold;
  /** The hold whose lines are shown. */
  #shown = "";
  /** The units that waited for stock when the lines were drawn. */
  #waiting = "";

  /**
   * `onChange()` is called when something must be drawn, `onEnd(end)` when the hold has ended otherwise than by time,
   * `onKeep(lines)` when the customer wants only these lines. Without `onKeep` it shows a turn in a waiting list.
   */
  constructor(box, saved, onChange, onEnd, onKeep) {
    Object.assign(this, { saved, onKeep });
    const act = (kind, wish) => h("button", { type: "button", class: kind, onclick: singleClick((event) => this.#want(event.currentTarget, wish)) });
    this.title = h("h3", { tabindex: "-1" });
    this.left = h("b", { class: "left", role: "timer", "aria-label": "Time left" });
    this.lines = h("ul", { class: "order-lines" });
    this.note = h("p", { role: "status" });
    this.buy = act("primary", "buy");
    this.extend = act("quiet", "extend");
    this.release = act("quiet", "release");
    this.box = box;
    box.classList.add("hold-box");
    this.parts = [
      h("div", { class: "order-head" }, this.title, this.left), this.lines, this.note,
      h("div", { class: "actions" }, this.buy, this.extend, this.release)];
    this.#hold = new Hold(saved, onChange, onEnd);
    onSettings(() => {
      this.#shown = "";
      this.draw();
    });
    this.#tick();
  }

  get hold() {
    return this.#hold;
  }

  /** Whether the hold may or may not have been bought. */
  get isInDoubt() {
    return this.#hold.wish === "buy" && this.#hold.isDelayed;
  }

  /** A hold has begun or ended. */
  update() {
    this.#hold.update();
    // A replacement that failed may have found it bought or released.
    if (this.saved.end?.isChange) this.#hold.look();
  }

  /** Stops the countdown until the store says again how much time is left. */
  pause() {
    if (!this.saved.hold || this.saved.hold.isOver) return;
    this.#hold.isPaused = true;
    this.#hold.look();
  }

  #line(line, canShrink) {
    const onclick = singleClick(({ currentTarget }) => {
      const { hold, order } = this.saved;
      if (currentTarget.hasAttribute("aria-disabled") || order || hold?.id !== this.#shown) return;
      const lines = hold.lines.map((one) => (one.item_number === line.item_number ? { ...one, quantity: one.quantity - 1 } : one));
      this.onKeep(lines.filter(({ quantity }) => quantity > 0));
    });
    const waits = waitingText(this.saved.hold, line);
    return h("li", {},
      h("div", {}, `${count(line.quantity)} × ${isolated(lineTitle(line))}`, h("span", {}, ` at\u00a0${money(line.unit_cost, this.saved.hold?.currency)}`),
        line.parts && h("span", { class: "parts" }, `Each: ${partsText(line.parts)}`), waits && h("span", { class: "waits" }, waits)),
      canShrink && h("button", { type: "button", "aria-label": `Hold one less of ${lineTitle(line)}`, onclick }, "−"));
  }

  /** Moves the focus here, so that screen readers say that a hold has begun. */
  focus() {
    this.draw();
    this.title.focus({ preventScroll: true });
  }

  #want(button, wish) {
    // Another tab may have replaced the hold since it was drawn.
    if (!button.hasAttribute("aria-disabled") && this.saved.hold?.id === this.#shown) this.#hold.want(wish);
  }

  /** Runs at each full second of the time left. */
  #tick() {
    const { hold } = this.saved;
    if (hold && !hold.isOver && !document.hidden) {
      if (this.#hold.secondsLeft % LOOK_EVERY_S === 0) this.#hold.look();
      this.#drawTime();
    }
    const rest = hold ? (hold.until - Date.now()) % 1000 : 0;
    setTimeout(() => this.#tick(), rest > 0 ? rest : 1000);
  }

  #drawTime() {
    const { secondsLeft } = this.#hold;
    setText(this.left, this.#hold.isPaused ? "Paused" : `${Math.floor(secondsLeft / 60)}:${String(secondsLeft % 60).padStart(2, "0")}`);
    setAttr(this.box, "data-soon", !this.#hold.isPaused && secondsLeft < SOON_S);
    setText(this.note, this.#noteText());
  }

  #noteText() {
    if (this.#hold.isDelayed) return DELAYED[this.#hold.wish];
    if (this.#hold.isPaused) return PAUSED;
    if (this.#hold.barredBy) return BARRED[this.#hold.barredBy];
    const { secondsLeft } = this.#hold;
    if (secondsLeft === 0) return over();
    return secondsLeft < SOON_S ? `Less than a minute is left.${this.saved.hold.isClaimed ? "" : " You can extend it."}` : "";
  }

  draw() {
    const { hold } = this.saved;
    if (!hold || isPlace(hold)) return this.box.replaceChildren();
    const isTurn = !this.onKeep;
    if (!this.box.firstChild) this.box.append(...this.parts);
    const waiting = JSON.stringify(hold.waiting_for ?? []);
    if (this.#shown !== hold.id || this.#waiting !== waiting) {
      this.#shown = hold.id;
      this.#waiting = waiting;
      const canShrink = !isTurn && (hold.lines.length > 1 || hold.lines[0].quantity > 1);
      this.lines.replaceChildren(...hold.lines.map((line) => this.#line(line, canShrink)));
    }
    setText(this.title, hold.isOver ? "The time is over" : isTurn ? "Your turn" : "On hold for you");
    this.left.hidden = hold.isOver;
    setAttr(this.box, "data-over", hold.isOver);
    this.#drawTime();
    const { wish, isDelayed } = this.#hold;
    const { order } = this.saved;
    for (const less of this.lines.querySelectorAll("button")) setAttr(less, "aria-disabled", Boolean(wish || order) && "true");
    const draw = (button, own, text, working) => {
      const isBusy = wish === own && !isDelayed;
      setText(button, isBusy ? working : wish === own ? "Ask again" : text);
      // A payment in doubt is not forgotten for a longer hold.
      setAttr(button, "aria-disabled", (isBusy || Boolean(order?.replaces) || (own === "extend" && wish === "buy")) && "true");
    };
    draw(this.buy, "buy", `Pay ${money(hold.total, hold.currency)}`, "Paying");
    draw(this.extend, "extend", "Extend to 10 minutes", "Extending");
    draw(this.release, "release", hold.isOver && !isTurn ? "Back to the basket" : "Let go", "Letting go");
    if (hold.isOver && document.activeElement === this.extend) this.buy.focus({ preventScroll: true });
    if (hold.isClaimed && document.activeElement === this.extend) this.title.focus({ preventScroll: true });
    this.extend.hidden = hold.isOver || Boolean(hold.isClaimed);
  }
}
