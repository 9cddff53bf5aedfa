//! Buys the basket or puts it on hold: sends one order with the same key until the store says what happened to it.

import { newKey, tryOnce } from "../shared/api.js";
import { CLAIM_SECONDS, heldState, HOLD_SECONDS } from "./hold.js";
import { ownOrders } from "./saved.js";
import { isBarred, isRecent, Sender, settled } from "./sending.js";

export class Purchase {
  #sender;
  /** The key of the order under way, as this tab knows it. */
  #known = "";
  /** The key that was last looked up in the store. */
  #lookedUp = "";
  /** The order as it was before this tab's last attempt. */
  #attempted = null;

  /** `onChange()` is called when something must be drawn, `onEnd(end)` when an order has ended, in any tab. */
  constructor(saved, onChange, onEnd) {
    Object.assign(this, { saved, onChange, onEnd });
    this.#sender = new Sender({ name: "order", saved, onChange, hasWork: () => this.#hasWork(), attempt: () => this.#attempt(), suspend: () => this.#suspend() });
    saved.listen(() => this.#update());
    this.#update();
  }

  /** What to do with the order under way: "buy", "drop", or "ask" if the customer has to decide. */
  get wish() {
    return this.saved.order?.wish ?? null;
  }

  /** Whether an attempt has ended without a final answer. */
  get isDelayed() {
    return this.#sender.isDelayed;
  }

  /** Buys lines of the basket, or puts them on hold. Their `max_unit_cost` is the price that the customer has seen. */
  start(lines, isHold) {
    if (isHold && this.saved.hold) this.replaceHold(this.saved.hold.lines, lines);
    else this.#begin({ lines, isHold });
  }

  /** Asks for a hold of one line, or else for a place in its item's waiting list. */
  join(line) {
    this.#begin({ lines: [line], isHold: true, wait: true });
  }

  /** Changes the hold to `kept` of its lines plus `fromBasket`, in one step, so that nobody else gets its units meanwhile. */
  replaceHold(kept, fromBasket = []) {
    const held = kept.map(({ item_number, quantity, unit_cost }) => ({ item_number, quantity, max_unit_cost: unit_cost }));
    const lines = new Map();
    for (const { item_number, quantity, max_unit_cost } of [...held, ...fromBasket]) {
      const other = lines.get(item_number) ?? { quantity: 0, max_unit_cost };
      lines.set(item_number, { item_number, quantity: quantity + other.quantity, max_unit_cost: Math.min(max_unit_cost, other.max_unit_cost) });
    }
    this.#begin({ lines: [...lines.values()], isHold: true, replaces: this.saved.hold.id, fromBasket });
  }

  #begin(order) {
    this.#setOrder({ ...order, customer: this.saved.customer || undefined, wish: "buy", isUnsent: true });
  }

  /** Sends the order under way at once. */
  again() {
    if (this.wish === "ask") return this.confirm();
    this.saved.order.at = Date.now();
    this.saved.save();
    this.#sender.wake();
  }

  /** The customer decided to buy the order, whatever the basket contains now. */
  confirm() {
    this.#setOrder({ ...this.saved.order, wish: "buy", isSure: true });
  }

  /** Cancels the order, whether it has been placed already or not. */
  drop() {
    this.#setOrder({ ...this.saved.order, wish: "drop" });
  }

  /**
   * The basket has changed. If the customer removed something that is in the order, the page asks before it sends the
   * order again. A hold is cancelled without a question, because it can be had again.
   */
  reconsider() {
    const { order } = this.saved;
    if (order?.wish !== "buy") return;
    if (!this.#isWanted(order)) this.#stopSending(order);
  }

  #isWanted({ lines, fromBasket = lines, isSure, at, wait }) {
    // Joining buys nothing, and a place that was cancelled could not be had again.
    if (wait) return true;
    return isRecent(at) && (isSure || fromBasket.every(({ item_number, quantity }) => this.saved.quantityOf(item_number) >= quantity));
  }

  /**
   * An attempt needs a token. If it was the first, nothing was ordered, so the order leaves the shared state while the
   * dialog is open: another tab must not send it.
   */
  #suspend() {
    const { saved } = this;
    const { key, order } = saved;
    if (order?.wish !== "buy") return null;
    const { isUnsent } = this.#attempted;
    if (isUnsent) {
      saved.order = null;
      saved.save();
    }
    return (isGiven) => {
      saved.load();
      if (saved.key !== key) return;
      if (!isUnsent) {
        if (!isGiven && saved.order?.wish === "buy") this.#stopSending(saved.order);
      } else if (isGiven && !saved.order && this.#isWanted(order) && (!order.isHold || saved.hold?.id === order.replaces)) {
        this.#begin(order);
      }
    };
  }

  #stopSending(order) {
    order.wish = order.isHold ? "drop" : "ask";
    this.saved.save();
    this.#sender.wake();
  }

  #setOrder(order) {
    this.#sender.isMine = true;
    this.#sender.isDelayed = false;
    this.saved.order = { ...order, at: Date.now() };
    this.saved.end = null;
    this.saved.save();
    this.#update();
  }

  /** Reacts to the saved state, which any tab may have changed. */
  #update() {
    const { order, key, end } = this.saved;
    if (order) {
      this.#known = key;
      this.#sender.run().catch(reportError);
    } else if (end && end.key === this.#known) {
      this.#known = "";
      this.#sender.isMine = this.#sender.isDelayed = false;
      this.onEnd(end);
    }
    this.#sender.wake();
    this.onChange();
  }

  #hasWork() {
    this.reconsider();
    return this.wish === "ask" ? this.#lookedUp !== this.saved.key : this.wish !== null;
  }

  /** Makes one attempt. Returns whether the answer is final. */
  async #attempt() {
    const { key, order } = this.saved;
    const { wish, lines, customer, isHold, replaces } = order;
    this.#attempted = { ...order };
    if (wish === "ask") return this.#lookUp(key, false);
    if (wish === "drop") return this.#cancel(key);
    if (order.isUnsent) {
      order.isUnsent = false;
      this.saved.save();
    }
    const body = isHold ? { lines, customer, replaces, seconds: HOLD_SECONDS } : { lines, customer };
    if (order.wait) Object.assign(body, { wait: true, claim_seconds: CLAIM_SECONDS });
    const answer = await settled(tryOnce(isHold ? "/v1/holds" : "/v1/orders", { method: "POST", key, body }));
    if (!answer) return false;
    const { status, data, source } = answer;
    if (status < 300) return this.#end(isHold ? { key, hold: data } : { key, order: data, source });
    if (isBarred(data) && !this.#attempted.isUnsent) return false;
    // Another request has used the key. The first one was either placed, so that it can be found, or refused.
    if (data?.type === "/problems/key-reused") return this.#lookUp(key, true);
    return this.#end({ key, isHold, problem: { ...data, status }, isChange: Boolean(replaces) });
  }

  /** Whatever became of the order, it is over after this: a copy that is still on the way will be refused. */
  async #cancel(key) {
    const answer = await settled(tryOnce(`/v1/orders/${key}/cancel`, { method: "POST" }));
    if (!answer) return false;
    const { status, data } = answer;
    const { isHold, replaces } = this.#attempted;
    if (data?.order?.id) ownOrders.add(data.order.id);
    return this.#end({ key, isHold, isChange: Boolean(replaces), isTakenBack: Boolean(data?.order), problem: status < 300 ? null : { ...data, status } });
  }

  /** Looks the order up, which changes nothing. `isUsedUp`: if it is not there now, it never will be. */
  async #lookUp(key, isUsedUp) {
    const answer = await settled(tryOnce(`/v1/orders/${key}?read=linearizable`));
    if (!answer) return false;
    this.#lookedUp = key;
    if (answer.status === 200) return this.#end({ key, order: answer.data, source: answer.source });
    return isUsedUp || answer.data?.cancelled ? this.#end({ key, problem: null }) : true;
  }

  #end(end) {
    const { saved } = this;
    saved.load();
    if (end.order) ownOrders.add(end.order.id);
    // Another tab may have done this already.
    if (saved.key === end.key) {
      if (end.order || end.hold) saved.take(this.#attempted.fromBasket ?? this.#attempted.lines);
      if (end.hold) saved.hold = heldState(end.hold);
      Object.assign(saved, { key: newKey(), order: null, end });
      saved.save();
    }
    this.#update();
    return true;
  }
}
