//! This browser's place (entry) in one item's waiting list, from joining to paying. A place is a hold that has no units
//! yet. It is stored separately from the basket, but is sent by the same classes as the basket's hold, so it also
//! survives reloads, lost responses and concurrent tabs.

import { ask } from "../shared/api.js";
import { count, h, isolated, many, setAttr, setText, singleClick } from "../shared/dom.js";
import { HoldBox } from "./hold-box.js";
import { isPlace } from "./hold.js";
import { Purchase } from "./purchase.js";
import { SavedState } from "./saved.js";
import { money } from "../shared/settings.js";
import { countdown } from "./store-clock.js";
import { lineTitle } from "../shared/variants.js";

/**
 * @typedef {{state: string, opens_at?: string, waiting: number, called: number, max_quantity: number}} List
 * @typedef {{title: string, sku?: string, quantity: number, unit_cost: number}} HeldLine
 * @typedef {{id: string, state: string, lines: HeldLine[], currency?: string, isOver: boolean, ticket?: number,
 *   position: number}} Held
 */

/** A waiting-list place is saved in `localStorage` under this prefix followed by the item's number. */
export const STORAGE_PREFIX = "place-";
const POLL_MS = 1500;
/** How often the customer's own place is read. Polling the list alone would not reveal that staff removed the place. */
const VERIFY_MS = 60_000;
const NO_RESPONSE = "The shop does not answer. This page keeps asking.";

/**
 * The heading and the note to show for each way in which a waiting-list place can end.
 * @type {Record<string, string[]>}
 */
const ENDINGS = {
  "sold-out": ["Sold out", "There were not enough for your turn to come. Nothing was bought."],
  "timed-out": ["The wait is over", "Your turn did not come in time. Nothing was bought."],
  withdrawn: ["No longer sold", "The shop has withdrawn it. Nothing was bought."],
};

export class Place {
  #number;
  #saved;
  #purchase;
  #holdBox;
  /** @type {List | null} */
  #list = null;
  #isCutOff = false;
  #verifiedAt = performance.now();
  #title = h("h3", { tabindex: "-1" });
  #leave = h("button", { type: "button", class: "leave", onclick: singleClick(() => this.#giveUp()) });
  #line = h("p", {});
  #position = h("p", { class: "position" });
  #note = h("p", { role: "status" });
  // "Leave" is not placed where "Pay" will appear, so that a click cannot buy by accident just as the turn comes.
  #card = h("div", { class: "hold-box waiting" }, h("div", { class: "order-head" }, this.#title, this.#leave), this.#line, this.#position, this.#note);

  /**
   * @param {number} number the item's number
   * @param {() => void} onChange
   * @param {(end: object) => void} onEnd called when joining has succeeded or failed, and when the place is gone
   */
  constructor(number, onChange, onEnd) {
    const turn = h("div", { class: "turn" });
    this.element = h("div", { class: "place", role: "group", "data-number": number, hidden: true }, this.#card, turn);
    this.#number = number;
    this.#saved = new SavedState(STORAGE_PREFIX + number);
    this.#holdBox = new HoldBox(turn, this.#saved, onChange, onEnd, null);
    this.#purchase = new Purchase(this.#saved, onChange, (/** @type {object} */ end) => {
      this.#list = null;
      this.#holdBox.update();
      onEnd(end);
    });
    this.#follow().catch(reportError);
  }

  /** @returns {Held | null} */
  get #held() {
    return this.#saved.hold;
  }

  /** @returns {"none" | "waiting" | "turn" | "over"} */
  get state() {
    const held = this.#held;
    if (this.#purchase.wish || held?.state === "waiting") return "waiting";
    if (!held) return "none";
    return held.isOver && this.#holdBox.hold.wish !== "buy" ? "over" : "turn";
  }

  /** @returns {HeldLine | null} what is on hold for the customer */
  get offer() {
    return this.#held && !this.#held.isOver ? this.#held.lines[0] : null;
  }

  get isInDoubt() {
    return this.#holdBox.isInDoubt;
  }

  /**
   * @param {import("./join-dialog.js").Line} line
   * @param {string} customer
   */
  join(line, customer) {
    // Another tab may have joined while the dialog was open.
    this.#saved.load();
    if (this.state === "waiting" || this.state === "turn") return;
    Object.assign(this.#saved, { customer, hold: null });
    this.#purchase.join(line);
  }

  /** Pauses the countdown of the customer's turn, because holds do not expire while the store has no leader. */
  pause() {
    this.#holdBox.pause();
  }

  focus() {
    this.draw();
    (this.#card.hidden ? this.#holdBox : this.#title).focus();
  }

  #giveUp() {
    if (this.#leave.hasAttribute("aria-disabled")) return;
    if (this.#purchase.wish) this.#purchase.drop();
    else this.#holdBox.hold.want("release");
  }

  /** Polls the waiting list, which front ends cache, and reads the customer's own place only if it may have changed. */
  async #follow() {
    for (;;) {
      const held = this.#held;
      if (held?.state === "waiting") {
        const answer = await ask(`/v1/items/${this.#number}/waiting-list`).catch(() => null);
        this.#isCutOff = !answer || answer.status >= 500;
        if (answer?.status === 200) this.#list = answer.data;
        const isDue = answer?.status === 200 ? mayHaveChanged(held, answer.data) : answer?.status === 404;
        if (isDue || performance.now() - this.#verifiedAt > VERIFY_MS) {
          this.#verifiedAt = performance.now();
          this.#holdBox.hold.lookEvenIfHidden();
        }
      }
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
  }

  draw() {
    const held = this.#held;
    const hadFocus = this.#card.contains(document.activeElement);
    const line = held?.lines[0];
    this.element.hidden = this.state === "none";
    setAttr(this.element, "aria-label", line && lineTitle(line));
    this.#card.hidden = held !== null && !isPlace(held);
    this.#holdBox.draw();
    if (this.#card.hidden && hadFocus) this.#holdBox.focus();
    if (this.#card.hidden || this.element.hidden) return;
    const [title, note, position = ""] = this.#describe();
    const isLeaving = this.#purchase.wish === "drop" || this.#holdBox.hold.wish === "release";
    setText(this.#title, title);
    setText(this.#line, line ? `${count(line.quantity)} × ${isolated(lineTitle(line))} at\u00a0${money(line.unit_cost, held?.currency)}` : "");
    setText(this.#position, position);
    setText(this.#note, this.#purchase.isDelayed || this.#holdBox.hold.isDelayed ? NO_RESPONSE : note);
    setText(this.#leave, this.state === "over" ? "Dismiss" : isLeaving ? "Leaving" : "Leave");
    setAttr(this.#leave, "aria-disabled", isLeaving && "true");
  }

  /**
   * Returns the heading, the note and the position. The note has no figures, because screen readers announce each
   * change.
   * @returns {string[]}
   */
  #describe() {
    const held = this.#held;
    const list = this.#list;
    if (!held) return ["Joining the list", ""];
    if (held.state !== "waiting") return ENDINGS[held.state] ?? ["The wait is over", "Nothing was bought."];
    const cutOff = this.#isCutOff && "The shop does not answer. You keep your place.";
    if (!held.ticket) {
      const opening = list?.opens_at ? countdown(list.opens_at) : list ? "Drawing" : "Not open yet";
      return ["In the draw", cutOff || "Your position is drawn at the opening. Have this page open then.", opening];
    }
    // Take the lower of two estimates. Both are upper bounds, because people ahead may have left the list.
    const ahead = Math.min(held.position, held.ticket - (list?.called ?? 0)) - 1;
    const position = ahead > 0 ? `At most ${many(ahead, "person", "people")} ahead` : "You are next";
    return ["On the waiting list", cutOff || "Keep this page open to see your turn. A reload keeps your place.", position];
  }
}

/** @type {(held: Held, list: List) => boolean} */
const mayHaveChanged = ({ ticket, lines }, list) => lines[0].quantity > list.max_quantity || (ticket ? ticket <= list.called : list.state === "open");
