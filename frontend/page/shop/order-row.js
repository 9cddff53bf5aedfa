//! One order in the list: what was bought, what was returned, and buttons to return single books or all of them.

import { ask, tryOnce } from "../shared/api.js";
import { clock, count, h, isolated, setAttr, setText, singleClick } from "../shared/dom.js";
import { insist, settled } from "./sending.js";
import { goods, money, noun } from "../shared/settings.js";
import { keptOf, priceText, soldLines, waitingText } from "../shared/sold.js";
import { lineTitle } from "../shared/variants.js";

/** The refusals that only the shop's staff can answer, because they ask where the goods are. */
const FOR_STAFF = ["cancellation-unclear", "return-unclear", "counted-since"].map((code) => `/problems/${code}`);

const day = new Intl.DateTimeFormat("en", { dateStyle: "medium", timeStyle: "medium", hour12: false });

/** Orders of today have no date. */
const moment = (when) => (when.toDateString() === new Date().toDateString() ? clock : day).format(when);

const sum = (lines) => lines.reduce((books, { quantity }) => books + quantity, 0);

/** How many books of an order were returned. */
const returnedBooks = (order) => sum(order.returned ?? []);

const BADGES = { "partly-returned": "Partly returned", returned: "All returned", cancelled: "Cancelled" };

/** The whole id of an order, as the API and catalogctl accept it, with a button that copies it. */
export function orderId(id) {
  const code = h("code", {}, id);
  const copy = async ({ currentTarget }) => {
    getSelection().selectAllChildren(code);
    // There is no clipboard on insecure connections.
    const isCopied = await navigator.clipboard?.writeText(id).then(() => true, () => false);
    setText(currentTarget, isCopied ? "Copied" : "Selected");
  };
  return h("p", { class: "order-id" }, h("span", {}, "Order ", code), h("button", { type: "button", class: "quiet", title: "Copy the order's id", onclick: copy }, "Copy"));
}

export class OrderRow {
  #isOpen = false;
  #isSending = false;
  #readAt;

  /** `readAt`: the revision at which the order was read. */
  constructor(order, readAt) {
    this.#readAt = readAt;
    const { id, time, revision, customer, note } = order;
    this.units = h("b", {});
    this.total = h("span", { class: "cost" });
    this.badge = h("span", { class: "badge" });
    this.lines = h("ul", { class: "order-lines" });
    this.refunded = h("p", { class: "line" });
    this.toggle = h("button", { type: "button", class: "quiet", "aria-expanded": "false", onclick: singleClick(() => this.#open(!this.#isOpen)) });
    this.all = h("button", { type: "button", class: "quiet", onclick: singleClick(() => this.#cancel()) });
    this.status = h("p", { role: "status" });
    this.panel = h("div", { class: "returns" }, this.all, this.status);
    this.element = h("li", { "data-id": id, class: "order", tabindex: "-1" },
      h("div", { class: "order-head" }, this.units, this.badge, this.total),
      this.lines,
      customer && h("p", { class: "line" }, `For ${customer}`),
      note && h("p", { class: "line" }, note),
      this.refunded,
      orderId(id),
      h("div", { class: "order-foot" },
        h("p", { class: "source" }, h("time", { datetime: time }, moment(new Date(time))), h("span", { class: "technical" }, ` · revision ${count(revision)}`)),
        this.toggle));
    this.show(order);
  }

  /** Takes a state of the order, unless a newer one has overtaken it. */
  update(order, readAt) {
    if (readAt < this.#readAt) return;
    this.#readAt = readAt;
    if (JSON.stringify(order) !== JSON.stringify(this.order)) this.show(order);
  }

  show(order) {
    this.order = order;
    const hadFocus = this.element.contains(document.activeElement);
    const left = sum(order.lines) - returnedBooks(order);
    this.lines.replaceChildren(...soldLines(order).map((line, index) => this.#line(line, index)));
    setText(this.units, goods(sum(soldLines(order).filter(({ fee }) => !fee))));
    setText(this.refunded, order.refunded ? `${money(order.refunded, order.currency)} refunded` : "");
    this.refunded.hidden = !order.refunded;
    setText(this.total, money(order.total, order.currency));
    setText(this.badge, BADGES[order.state] ?? "");
    setText(this.toggle, this.#isOpen ? "Close" : "Return");
    setAttr(this.toggle, "aria-label", `${this.#isOpen ? "Close the returns" : `Return ${noun()}s`} of order ${order.id.slice(-8)}`);
    setAttr(this.toggle, "aria-expanded", String(this.#isOpen));
    this.toggle.hidden = left === 0 && !this.#isOpen;
    this.all.hidden = left === 0;
    setText(this.all, order.returned ? `Return the ${order.basket ? "rest" : `other ${goods(left)}`}` : "Cancel the order");
    setAttr(this.all, "aria-disabled", this.#isSending && "true");
    // The element with the focus may have been replaced.
    if (hadFocus && !this.element.contains(document.activeElement)) this.#refocus();
  }

  #line(line, index) {
    const title = lineTitle(line);
    const isLeft = this.#isOpen && keptOf(line) > 0;
    const back = ({ returned }) => returned > 0 && h("b", {}, ` ${count(returned)}\u00a0returned`);
    const parts = line.parts?.map((part) => h("span", { class: "parts" }, `${count(line.quantity * part.quantity)} × ${isolated(part.title)}`, back(part)));
    const waits = waitingText(this.order, line);
    return h("li", {},
      h("div", {}, `${count(line.quantity)} × ${isolated(title)}`, h("span", {}, ` ${priceText(line, this.order.currency)}`), back(line), parts, waits && h("span", { class: "waits" }, waits)),
      isLeft && h("button", { type: "button", "aria-label": `Return one of ${title}`, "aria-disabled": this.#isSending && "true", onclick: singleClick(() => this.#returnOne(line, index)) }, "Return one"));
  }

  #refocus() {
    const place = this.toggle.hidden ? this.element : (this.lines.querySelector("button") ?? this.toggle);
    place.focus({ preventScroll: true });
  }

  #open(isOpen) {
    this.#isOpen = isOpen;
    setText(this.status, "");
    if (isOpen) this.element.append(this.panel);
    else this.panel.remove();
    this.show(this.order);
    if (isOpen) this.#look().catch(reportError);
    else if (this.toggle.hidden) this.#refocus();
  }

  /** Reads the order again, because books may have been returned elsewhere. */
  async #look() {
    const answer = await settled(ask(`/v1/orders/${this.order.id}?read=linearizable`, { isOptional: true }));
    if (answer?.status === 200) this.update(answer.data, answer.revision);
  }

  /**
   * Returns one unit or kit. The key says which one, so that it is returned once: if the answer is lost, if the page is loaded
   * again, or if two people click at the same time.
   */
  #returnOne(line, index) {
    const { id, basket } = this.order;
    // A line's id can be any text, which a header cannot.
    const key = `${id}/${basket ? `line-${index}` : line.item_number}/${line.returned + 1}`;
    const body = { lines: [{ ...(basket ? { line: line.id } : { item_number: line.item_number }), quantity: 1 }] };
    this.#send((mayRetry) => tryOnce(`/v1/orders/${id}/returns`, { method: "POST", key, body, mayRetry }), `One ${noun()} was returned.`).catch(reportError);
  }

  /** Cancels the order, or returns the rest of it. With the key, a retry gets the first answer. */
  #cancel() {
    const { id, returned } = this.order;
    const [path, body, done] = returned ? ["returns", {}, `All ${noun()}s of this order were returned.`] : ["cancel", undefined, "The order was cancelled."];
    const key = returned && `${id}/rest`;
    this.#send((mayRetry) => tryOnce(`/v1/orders/${id}/${path}`, { method: "POST", key, body, mayRetry }), done).catch(reportError);
  }

  async #send(request, done) {
    if (this.#isSending) return;
    this.#isSending = true;
    setText(this.status, "Returning");
    this.show(this.order);
    const answer = await insist(request, () => setText(this.status, "The shop has not confirmed the return yet. This page keeps asking. Nothing is returned twice."));
    this.#isSending = false;
    this.show(this.order);
    if (!answer) return setText(this.status, "Returns need a token. This page has stopped asking.");
    const { status, data, revision } = answer;
    if (status < 300) {
      // After a restore, a cancellation may find no order.
      if (data.order !== null) this.update(data.order ?? data, revision);
      setText(this.status, done);
    } else {
      await this.#look();
      if (FOR_STAFF.includes(data?.type)) {
        return setText(this.status, "Nothing was returned: the shop must check the goods first. Please contact it.");
      }
      const isGone = data?.type === "/problems/not-bought" || data?.type === "/problems/key-reused";
      setText(this.status, isGone ? "Nothing was returned: somebody has returned books of this order meanwhile." : `Nothing was returned: ${data?.detail ?? `the shop answered ${status}`}.`);
    }
  }
}
