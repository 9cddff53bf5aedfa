//! The units on hold: extends the hold, buys it or lets it go. All of these can be sent twice without harm.
//!
//! A refusal to buy a hold is about one attempt. An earlier one may still be on its way and succeed if units come back.
//! So the hold is let go before the page says that nothing was bought.

import { tryOnce } from "../shared/api.js";
import { hasShipments } from "../shared/settings.js";
import { ownOrders } from "./saved.js";
import { isBarred, isRecent, Sender, settled } from "./sending.js";

export const HOLD_SECONDS = 600;
/** How long a hold from a waiting list lasts unless it is extended. A hidden tab's timers may run only once a minute. */
export const CLAIM_SECONDS = 120;
/** The store tells whole seconds. If the page knows the end as exactly, it keeps it, so that the time does not jump. */
const SAME_MS = 2000;

const REQUESTS = {
  look: (id) => tryOnce(`/v1/holds/${id}?read=linearizable`),
  buy: (id) => tryOnce(`/v1/holds/${id}/order`, { method: "POST" }),
  extend: (id) => tryOnce(`/v1/holds/${id}`, { method: "PATCH", body: { seconds: HOLD_SECONDS } }),
  release: (id) => tryOnce(`/v1/holds/${id}`, { method: "DELETE" }),
};

/** What is saved of a hold, from the store's answer. */
export function heldState({ id, lines: rows, basket, total, currency, seconds_left, state, ticket, position }) {
  // A kit must stay a kit when the hold is changed or let go. This page holds at list prices, so the division is exact.
  const lines = basket?.map((line) => ({ ...line, unit_cost: line.total / line.quantity })) ?? rows;
  return { id, lines, total, currency, state, ticket, position, until: Date.now() + seconds_left * 1000, isOver: seconds_left === 0, wish: null };
}

/** Whether it is a place in a waiting list that has not become a hold. A hold in the browser's storage can lack a state. */
export const isPlace = ({ state = "held" }) => state !== "held" && state !== "ended";

export class Hold {
  #sender;
  /** The hold as this tab knows it. */
  #known = "";
  /** Whether the store must be asked how long the hold lasts. */
  #isUnsure = true;
  /** Whether this tab's last attempt was the first for its click. */
  #wasUnsent = false;
  /** Whether the store's time stands still, as it does without a leader. The next answer ends that. */
  isPaused = false;
  /** The problem type with which the store has barred the last click, or empty. */
  barredBy = "";

  /** `onChange()` is called when something must be drawn, `onEnd(end)` when the hold has ended otherwise than by time. */
  constructor(saved, onChange, onEnd) {
    Object.assign(this, { saved, onChange, onEnd });
    this.#sender = new Sender({ name: "hold", saved, onChange, hasWork: () => this.#hasWork(), attempt: () => this.#attempt(), suspend: () => this.#suspend() });
    saved.listen(() => this.update());
    this.update();
  }

  /** What the customer wants: "buy", "extend", "release", or `null`. */
  get wish() {
    return this.saved.hold?.wish ?? null;
  }

  /** Whether the customer waits for an answer that does not come. */
  get isDelayed() {
    return this.wish !== null && this.#sender.isDelayed;
  }

  /** Seconds until it ends. */
  get secondsLeft() {
    const { hold } = this.saved;
    return hold && !hold.isOver ? Math.max(0, Math.ceil((hold.until - Date.now()) / 1000)) : 0;
  }

  /** Buys, extends or releases the hold. */
  want(wish) {
    if (!this.saved.hold) return;
    this.#sender.isMine = true;
    this.barredBy = "";
    if (wish !== this.wish) this.#sender.isDelayed = false;
    this.#change({ wish, at: Date.now(), problem: null, isUnsent: this.wish === null });
    this.update();
  }

  /** Asks the store how long the hold lasts, because clocks differ, and because it may end elsewhere. */
  look() {
    this.#isUnsure = true;
    this.#sender.run().catch(reportError);
  }

  /** A customer who waits is probably in another tab when the turn comes. */
  lookEvenIfHidden() {
    if (this.wish) return;
    this.#sender.isMine = true;
    this.look();
    this.#sender.wake();
  }

  /** Reacts to the saved state, which any tab may have changed. */
  update() {
    const { hold, end } = this.saved;
    if (hold?.id !== this.#known) this.barredBy = "";
    if (hold) {
      // Only a read says which of a new hold's units wait for stock.
      if (hold.id !== this.#known && hasShipments()) this.#isUnsure = true;
      this.#known = hold.id;
      this.#sender.run().catch(reportError);
    } else if (end && end.key === this.#known) {
      this.#known = "";
      this.#sender.isMine = this.#sender.isDelayed = false;
      this.onEnd(end);
    }
    this.#sender.wake();
    this.onChange();
  }

  #change(change) {
    Object.assign(this.saved.hold, change);
    this.saved.save();
  }

  #hasWork() {
    const { hold } = this.saved;
    // While it is being replaced, only that request can tell what became of it.
    if (!hold || this.saved.order?.replaces) return false;
    // After a long time, the customer decides again.
    if (hold.wish && hold.wish !== "release" && !isRecent(hold.at)) this.#change({ wish: null });
    return hold.wish !== null || this.#isUnsure;
  }

  /** An attempt needs a token. As in purchase.js, a click that has had no effect waits in this tab alone. */
  #suspend() {
    this.isPaused = false;
    if (!this.wish) return null;
    const { id, wish, at, isUnsent } = this.saved.hold;
    // The click came during this attempt, in another tab.
    if (isUnsent && !this.#sender.isMine) return null;
    if (isUnsent || this.#wasUnsent) this.#change({ wish: null, isUnsent: false });
    return (isGiven) => {
      this.saved.load();
      if (this.saved.hold?.id !== id || this.saved.hold.at !== at) return;
      this.#isUnsure = true;
      if (!isGiven) this.#change({ wish: null });
      else if (isRecent(at)) this.want(wish);
    };
  }

  /** Makes one attempt. Returns whether the answer is final. */
  async #attempt() {
    const { id, wish, isUnsent } = this.saved.hold;
    this.#wasUnsent = isUnsent;
    if (isUnsent) this.#change({ isUnsent: false });
    const answer = await settled(REQUESTS[wish ?? "look"](id));
    if (!answer) return false;
    this.isPaused = false;
    this.saved.load();
    const { hold } = this.saved;
    // The hold has ended, or the customer wants something else now.
    if (hold?.id !== id || hold.wish !== wish || this.saved.order?.replaces) return true;
    const { status, data, source } = answer;
    if (isBarred(data)) return this.#barred(hold, { ...data, status });
    if (wish === "release") return this.#released(hold, data?.type === "/problems/already-bought");
    if (wish === "buy" && status < 300) return this.#end({ key: id, order: data, source });
    if (status < 300) {
      this.#isUnsure = false;
      const now = heldState(data);
      if (!wish && Math.abs(now.until - hold.until) < SAME_MS) now.until = hold.until;
      if (!wish) now.waiting_for = data.waiting_for;
      // A hold from a waiting list can be extended once.
      if (wish === "extend" && now.ticket) now.isClaimed = true;
      this.#change(now);
    } else if (wish === "extend") {
      // It has just ended, in one way or another.
      this.#isUnsure = true;
      this.#change({ wish: null });
    } else {
      this.#change({ wish: "release", problem: { ...data, status } });
    }
    this.onChange();
    return true;
  }

  /** The hold may still be bought, later or with another token, so only the customer gives it up. */
  #barred(hold, problem) {
    if (hold.wish === "release") return this.#released({ ...hold, problem }, false);
    if (hold.wish === "buy" && !this.#wasUnsent) return false;
    if (hold.wish) this.barredBy = problem.type;
    this.#isUnsure = false;
    // The store will not say when another token's hold has ended.
    this.#change({ wish: null, isOver: this.secondsLeft === 0 });
    this.onChange();
    return true;
  }

  /** The hold exists no longer. */
  async #released({ id, lines, problem }, isBought) {
    if (!isBought) {
      this.saved.putBack(lines);
      return this.#end({ key: id, isReleased: true, problem: problem ?? null });
    }
    const answer = await settled(tryOnce(`/v1/orders/${id}?read=linearizable`));
    return answer?.status === 200 && this.#end({ key: id, order: answer.data, source: answer.source, isLate: !problem });
  }

  #end(end) {
    if (end.order) ownOrders.add(end.order.id);
    Object.assign(this.saved, { hold: null, end });
    this.saved.save();
    this.update();
    return true;
  }
}
