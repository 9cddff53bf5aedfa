//! The basket. Its books are bought in one order, or put on hold together: all of them or none.

import { byId, clock, count, eachFrame, h, isolated, setAttr, setText, singleClick } from "../shared/dom.js";
import { HoldBox } from "./hold-box.js";
import { Lines } from "./lines.js";
import { Notices } from "./notices.js";
import { Purchase } from "./purchase.js";
import { customerId, SavedState } from "./saved.js";
import { goods, money } from "../shared/settings.js";
import { Waiting } from "./waiting.js";

const MOST_LINES = 100;

export class Basket {
  #saved = new SavedState();
  #lines;
  #notices;
  #purchase;
  #holdBox;
  /** The number of the item that was out of stock in the last order. */
  #short = null;
  /** The state of the order that is shown now, so that it is drawn only when it changes. */
  #drawnState = "";
  #listeners = new Set();
  #draw = eachFrame(() => this.#drawNow());

  constructor(catalogue) {
    this.catalogue = catalogue;
    this.waiting = new Waiting(this.#saved, () => this.#notify(), (number, end) => this.#placeEnded(number, end));
    this.#lines = new Lines(catalogue, this.#saved, this.waiting, (number, quantity) => this.#set(number, quantity));
    this.#notices = new Notices((number) => this.#lines.titleOf(number), {
      take: (number, quantity) => this.#settle(() => this.#set(number, quantity)),
      accept: (prices) => this.#settle(() => prices.forEach(({ item_number, cost }) => this.#lines.accept(item_number, cost))),
      introduce: (name) => this.#settle(() => { this.#saved.customer = customerId(name); }),
      partsOf: (number) => catalogue.items.get(number)?.parts,
      wait: (number) => catalogue.items.has(number) && this.waiting.open(catalogue.items.get(number)),
    });
    this.total = h("b", {});
    this.buy = h("button", { type: "button", class: "primary", onclick: singleClick(() => this.#start(this.buy, false)) }, "Buy");
    this.hold = h("button", { type: "button", class: "quiet hold", onclick: singleClick(() => this.#start(this.hold, true)) }, "Hold for 10 minutes");
    this.empty = h("p", { class: "empty" }, "Your basket is empty. Everything in it is bought in one order: all or nothing.");
    this.sum = h("div", { class: "sum" }, h("span", {}, "Total ", this.total), this.buy, this.hold);
    this.name = h("input", { type: "text", maxlength: "255", autocomplete: "name", onchange: () => this.#rename() });
    this.customer = h("label", { class: "name", hidden: true }, "Your name", this.name);
    byId("basket-body").append(this.empty, this.#lines.list, this.customer, this.sum);
    this.#saved.listen(() => this.#notify());
    catalogue.listen(({ structure, numbers }) => {
      if (structure || numbers?.some((number) => this.#saved.lines.has(number))) this.#draw();
    });
    this.#holdBox = new HoldBox(byId("held"), this.#saved, this.#draw, (end) => this.#ended(end), (lines) => this.#purchase.replaceHold(lines));
    this.#purchase = new Purchase(this.#saved, this.#draw, (end) => this.#ended(end));
    this.#draw();
  }

  listen(listener) {
    this.#listeners.add(listener);
  }

  quantityOf(number) {
    return this.#saved.quantityOf(number);
  }

  add(number, by) {
    this.#set(number, this.quantityOf(number) + by);
  }

  /** The store has no leader, so the time of holds stands still. */
  pauseHold() {
    this.#holdBox.pause();
    this.waiting.pause();
  }

  #set(number, quantity) {
    this.#saved.set(number, quantity, this.catalogue.items.get(number)?.cost);
    if (this.#short === number) this.#short = null;
    if (!this.#purchase.wish) byId("refused").replaceChildren();
    this.#saved.save();
    this.#purchase.reconsider();
    // At once, because a click buys what was drawn.
    this.#drawNow();
    this.#notify();
  }

  /** Takes the name that the customer has typed. Without one, the shop asks for it when it needs to know. */
  #rename() {
    this.#saved.customer = customerId(this.name.value);
    this.#saved.save();
  }

  #notify() {
    this.#draw();
    this.#listeners.forEach((listener) => listener());
  }

  /** Buys the basket, or puts it on hold. Buttons use `aria-disabled`, because a disabled one would lose the focus. */
  #start(button, isHold) {
    if (button.hasAttribute("aria-disabled")) return;
    if (this.#purchase.wish) return this.#purchase.again();
    const { shown } = this.#lines;
    if (!shown) return this.#draw();
    this.#short = null;
    this.#notices.clear();
    this.customer.hidden = !this.#saved.customer;
    const prices = this.#risen();
    if (prices.length > 0) this.#notices.tell({ isHold, isAddition: isHold && this.#saved.hold !== null, problem: { type: "/problems/price-changed", prices } });
    else this.#purchase.start(shown, isHold);
  }

  /** Books that cost more now than the customer has seen. */
  #risen() {
    const price = ({ item_number, max_unit_cost }) => ({ item_number, cost: this.catalogue.items.get(item_number)?.cost, known: max_unit_cost });
    return (this.#lines.shown ?? []).map(price).filter(({ cost, known }) => cost > known);
  }

  /** Does what the customer chose after a refusal. */
  #settle(work) {
    work();
    this.#saved.save();
    this.#notices.clear();
    this.#focusOnBuy();
  }

  /** An order or a hold has ended, or a hold has begun. Another tab may have sent the request. */
  #ended(end) {
    const hadFocus = byId("basket-body").parentElement.contains(document.activeElement);
    const { problem } = end;
    if (problem?.type === "/problems/price-changed") {
      const { item_number, cost, max_unit_cost: known } = problem;
      this.catalogue.fetch(item_number).catch(reportError);
      // This page may not know the new price yet, but it may know of others.
      problem.prices = [{ item_number, cost, known }, ...this.#risen().filter((one) => one.item_number !== item_number)];
    }
    this.#short = problem?.type === "/problems/out-of-stock" ? problem.kit ?? problem.item_number : null;
    this.#drawnState = "";
    const place = this.#notices.tell(end);
    this.#holdBox.update();
    this.#notify();
    // The element with the focus may have been removed with the order.
    if (hadFocus) (place ?? this.#holdBox).focus({ preventScroll: true });
  }

  /** The customer has joined an item's waiting list, was refused, has left it, or has paid. */
  #placeEnded(number, end) {
    const hadFocus = byId("places").contains(document.activeElement);
    // The place stands for the basket's line, which would keep the other lines from being bought.
    if (end.hold) this.#set(number, 0);
    this.#drawnState = "";
    const notice = this.#notices.tell({ ...end, isPlace: true, problem: end.problem && { item_number: number, ...end.problem } });
    this.#notify();
    if (hadFocus) notice?.focus();
  }

  /** Shows the state of the order under way, and buttons to act on it. */
  #drawOrder() {
    const { order } = this.#saved;
    const { wish, isDelayed } = this.#purchase;
    const price = (cost) => (cost === undefined ? "" : ` at\u00a0${money(cost)}`);
    const lines = order?.lines.map((line) => `${count(line.quantity)} × ${isolated(this.#lines.titleOf(line.item_number))}${price(line.max_unit_cost)}`);
    const state = wish && `${wish} ${isDelayed} ${order.at} ${lines}`;
    if (!state && this.#drawnState) {
      // The order was withdrawn for lack of a token.
      this.#drawnState = "";
      this.#notices.clear();
    }
    if (!state || state === this.#drawnState) return;
    this.#drawnState = state;
    const [what, done] = order.isHold ? ["hold", "put on hold"] : ["order", "bought"];
    setText(byId("bought"), wish === "buy" && !isDelayed ? (order.isHold ? "Putting on hold" : "Buying") : "");
    const act = (text, kind, work) => h("button", { type: "button", class: kind, onclick: singleClick(() => { work(); this.#focusOnBuy(); }) }, text);
    const drop = act(`Cancel the ${what}`, "quiet", () => this.#purchase.drop());
    const refused = byId("refused");
    if (wish === "ask") {
      const when = order.at ? ` of ${clock.format(order.at)}` : "";
      refused.replaceChildren(
        h("p", {}, `Your order${when} was never confirmed, so it may or may not have been bought. It is sent again only if you say so.`),
        h("ul", { class: "order-lines" }, lines.map((line) => h("li", {}, line))),
        h("div", { class: "actions" }, act("Buy it", "primary", () => this.#purchase.confirm()), drop));
    } else if (wish === "drop") {
      refused.replaceChildren(h("p", {}, `The ${what} is being cancelled.${isDelayed ? " The shop does not answer. This page keeps asking." : ""}`));
    } else if (isDelayed) {
      refused.replaceChildren(
        h("p", {}, `The shop has not confirmed the ${what} yet, so it may or may not have been ${done}. This page keeps asking. It is never ${done} twice.`),
        drop);
    } else {
      refused.replaceChildren();
    }
  }

  #focusOnBuy() {
    this.#drawNow();
    const place = this.sum.hidden ? null : [this.buy, this.hold].find((button) => !button.hidden);
    (place ?? byId("basket-title")).focus({ preventScroll: true });
  }

  #drawNow() {
    const { lines, hold, order, customer } = this.#saved;
    const { wish, isDelayed } = this.#purchase;
    const sum = (all) => all.reduce((books, { quantity }) => books + quantity, 0);
    const books = sum([...lines.values()]);
    this.#drawBadge(books + sum(hold?.lines ?? []) + this.waiting.size, wish === "ask" || (wish !== null && isDelayed) || this.#holdBox.isInDoubt || this.waiting.isInDoubt);
    setAttr(byId("refused"), "data-doubt", wish !== null);
    this.#holdBox.draw();
    this.waiting.draw();
    this.#drawOrder();
    this.empty.hidden = books > 0 || hold !== null || this.waiting.size > 0;
    if (document.activeElement !== this.name) this.name.value = customer;
    // A name that was removed leaves its field until the next order: the buttons below must not move before a click ends.
    if (customer) this.customer.hidden = false;
    this.sum.hidden = books === 0 && (!wish || wish === "ask");
    const total = this.#lines.draw(this.#short);
    setText(this.total, Number.isNaN(total) ? "unknown" : money(total));
    // Only one order can be under way, so the other button is not there meanwhile.
    const isHold = order?.isHold ?? false;
    this.buy.hidden = isHold || wish === "ask";
    this.hold.hidden = !isHold && (wish !== null || Boolean(hold?.wish) || books === 0);
    const isTooLong = lines.size > MOST_LINES;
    const isBlocked = isTooLong || Number.isNaN(total);
    this.#drawButton(this.buy, isTooLong ? `At most ${MOST_LINES} lines` : `Buy ${goods(books)}`, "Buying", isBlocked);
    this.#drawButton(this.hold, hold ? "Add to the hold" : "Hold for 10 minutes", "Holding", isBlocked);
  }

  #drawButton(button, text, working, isBlocked) {
    const { wish, isDelayed } = this.#purchase;
    const isWaiting = wish === "drop" || (wish === "buy" && !isDelayed);
    setText(button, wish === "drop" ? "Cancelling" : isWaiting ? working : wish ? "Ask again" : text);
    setAttr(button, "aria-disabled", (isWaiting || (!wish && isBlocked)) && "true");
  }

  /** On a phone the basket is a separate view, so the others show its number of books, and whether an order is in doubt. */
  #drawBadge(books, isInDoubt) {
    const badge = byId("basket-count");
    badge.hidden = books === 0 && !isInDoubt;
    setText(badge, isInDoubt ? "?" : books > 0 ? count(books) : "");
    setAttr(badge, "title", isInDoubt && "An order is not confirmed yet");
  }
}
