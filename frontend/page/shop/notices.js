//! Tells how an order or a hold ended, and offers what can be done about a refusal.

import { byId, count, h, isolated } from "../shared/dom.js";
import { orderId } from "./order-row.js";
import { goods, money, noun } from "../shared/settings.js";
import { soldLines } from "../shared/sold.js";

const back = () => ` The ${noun()}s are back in your basket.`;

export class Notices {
  /**
   * `titleOf(number)` is the title of an item. `basket` does what the customer chooses: `take(number, quantity)`,
   * `accept(prices)`, `introduce(name)`, `wait(number)`. Its `partsOf(number)` has the parts of a kit.
   */
  constructor(titleOf, basket) {
    Object.assign(this, { titleOf, basket });
  }

  clear() {
    byId("bought").replaceChildren();
    byId("refused").replaceChildren();
  }

  /** Tells an end: see `end` in saved.js. Returns the element that has it. Of a hold that has begun, it tells nothing. */
  tell(end) {
    this.clear();
    if (end.hold) return null;
    const isReleased = (end.isReleased || end.isPlace) && !end.problem && !end.order;
    const stands = end.order && !["cancelled", "returned"].includes(end.order.state);
    const place = byId(stands || isReleased ? "bought" : "refused");
    if (end.order) place.append(...thanks(end));
    else if (isReleased) place.append(h("p", {}, end.isPlace ? "You have left the waiting list." : `Nothing is on hold any more.${back()}`));
    else place.append(...this.#refusal(end));
    return place;
  }

  #refusal({ problem, isHold, isTakenBack, isReleased, isChange, isAddition, isPlace }) {
    const nothing = isChange || isAddition ? "The hold was not changed" : isHold ? (isPlace ? "You have not joined" : "Nothing is on hold") : "Nothing was bought";
    const say = (why) => h("p", {}, `${nothing}${why && `: ${why}`}.${isReleased && !isPlace ? back() : ""}`);
    if (!problem) return [say(isTakenBack ? "the order had been placed already, and all of it was taken back" : "")];
    const { item_number, left, wanted, limit, has, held, waiting, kit } = problem;
    // A part may be off sale, so that only its kit has its title.
    const part = this.basket.partsOf(kit)?.find((one) => one.item_number === item_number);
    const title = `“${isolated(part?.title ?? this.titleOf(item_number))}”`;
    // These buttons change the basket, which does not have the held units.
    const act = (text, work) => isChange || isPlace ? "" : h("button", { type: "button", class: "quiet", onclick: work }, text);
    const wait = (text) => this.basket.partsOf(item_number) ? "" : h("button", { type: "button", class: "quiet wait", onclick: () => this.basket.wait(item_number) }, text);
    const aboutPart = kit && partRefusal(problem, title);
    if (aboutPart) {
      const name = `“${isolated(this.titleOf(kit))}”`;
      return [say(`${name} contains ${aboutPart}`), act(`Take ${name} out`, () => this.basket.take(kit, 0))];
    }
    switch (problem.type) {
      case "/problems/not-open":
        return [say(`the sale of ${title} has not opened yet`), wait("Join the draw"), act("Take it out", () => this.basket.take(item_number, 0))];
      case "/problems/already-waiting":
        return [say(`somebody with your name is waiting for ${title} already. If that is you, use the browser in which you joined`)];
      case "/problems/too-many-places":
        return [say("the waiting lists are full. Try again later")];
      case "/problems/out-of-stock":
        if (isPlace && isHold) return [say(held > 0 || left > 0 || waiting > 0 ? `fewer than ${count(wanted)} of ${title} are unsold. Ask for fewer` : `${title} is sold out`)];
        if (isChange && waiting > 0) return [say(`others are waiting for ${title}. You can pay for the hold as it is, and buy the rest separately`)];
        if (!isChange && (waiting > 0 || left + held >= wanted)) {
          const free = waiting > 0 ? 0 : left;
          return [
            say(waiting > 0 ? `others are waiting for ${title}` : `${free > 0 ? `all but ${count(free)}` : "all"} of ${title} are in other baskets, and may come back`),
            act(free > 0 ? `Take ${count(free)}` : "Take it out", () => this.basket.take(item_number, free)),
            wait("Join the waiting list")];
        }
        return [
          say(`of ${title} you want ${count(wanted)}, and ${left === 0 ? (held > 0 ? `the last ${held === 1 ? "one is" : `${count(held)} are`} on hold` : "none is left") : `only ${count(left)} left`}`),
          act(left > 0 ? `Take ${count(left)}` : "Take it out", () => this.basket.take(item_number, left))];
      case "/problems/price-changed": {
        if (isPlace) return [say(`${title} costs ${money(problem.cost)} now`), wait("Join at the new price")];
        const { prices } = problem;
        const line = ({ item_number, cost, known }) => h("li", {}, `“${isolated(this.titleOf(item_number))}” costs ${money(cost)} now, not ${money(known)}`);
        return [
          say(`${prices.length === 1 ? "a price has" : "prices have"} risen`),
          h("ul", { class: "order-lines" }, prices.map(line)),
          act(`Accept the new ${prices.length === 1 ? "price" : "prices"}`, () => this.basket.accept(prices))];
      }
      case "/problems/not-on-sale":
        return [say(`${title} is no longer on sale`), act("Take it out", () => this.basket.take(item_number, 0))];
      case "/problems/limit-reached":
        return [say(`each customer can have ${count(limit)} of ${title}, and you have ${has === 0 ? "none" : count(has)} so far`)];
      case "/problems/customer-needed":
        return [say(`each customer can have only some of ${title}, so the shop must know who you are`), this.#nameForm()];
      case "/problems/no-such-hold":
        if (isPlace) return [say(`the shop no longer has your place for ${title}`)];
        return [say(problem.cancelled ? "the hold was cancelled" : problem.released ? "the shop has released the hold" : "the shop no longer has the hold")];
      case "/problems/cancelled":
        return [say("it was cancelled")];
      case "/problems/cancellation-unclear":
      case "/problems/counted-since":
        return [h("p", {}, "The order had been placed already, and stands. To take it back, please contact the shop.")];
      case "/problems/store-closed":
        return [say("the shop is closed for the moment. Try again later")];
      case "/problems/not-owner":
        return [h("p", {}, "That order or hold was made with another token, so it stays as it is, and may have been bought. Ask the shop before you order again.")];
      case "/problems/upgrade-required":
        return [say("the shop is being upgraded. Try again later")];
      case "/problems/request-blocked":
        return [say("the shop cannot process this request. Please contact the shop")];
      case "/problems/too-many-holds":
        return [say(`too many ${noun()}s are on hold at the moment. You can buy them, or try again later`)];
      default:
        return [say(`${item_number ? `${title}: ` : ""}${problem.detail ?? `the shop answered ${problem.status}`}`)];
    }
  }

  #nameForm() {
    const name = h("input", { type: "text", id: "customer", maxlength: "255", required: true, autocomplete: "name" });
    const submit = (event) => {
      event.preventDefault();
      if (name.value.trim()) this.basket.introduce(name.value.trim());
    };
    return h("form", { class: "name", onsubmit: submit }, h("label", { for: "customer" }, "Your name"), name, h("button", { class: "quiet" }, "Use this name"));
  }
}

/** Continues "The kit contains". The numbers are units of the part, in the whole order. */
function partRefusal({ type, wanted, left, waiting, limit, has }, title) {
  switch (type) {
    case "/problems/out-of-stock":
      if (waiting > 0) return `${title}, for which others are waiting`;
      return `${title}. You need ${count(wanted)} in all, and the shop has ${left === 0 ? "none" : `only ${count(left)}`} available`;
    case "/problems/not-open":
      return `${title}, whose sale has not opened yet`;
    case "/problems/limit-reached":
      return `${title}. Each customer can have ${count(limit)} of those, and you have ${has === 0 ? "none" : count(has)} so far`;
    case "/problems/no-such-item":
      return "a part that is no longer sold";
    default:
      return "";
  }
}

function thanks({ order, source, isLate }) {
  const books = soldLines(order).reduce((sum, line) => sum + line.quantity, 0);
  const what = `${goods(books)} for ${money(order.total, order.currency)}`;
  // A retry gets the order as it is now.
  const [headline, rest] = {
    "partly-returned": [`Bought ${what}.`, " Some have been returned since."],
    returned: ["Returned.", ` Your order of ${what} was placed, and all of it has been taken back since.`],
    cancelled: ["Cancelled.", ` Your order of ${what} was placed, and has been cancelled since.`],
  }[order.state] ?? [`Bought ${what}.`];
  return [
    h("p", {}, h("b", {}, headline), rest),
    orderId(order.id),
    isLate ? h("p", {}, "It was bought before it could be let go.") : "",
    h("p", { class: "source technical" }, source)];
}
