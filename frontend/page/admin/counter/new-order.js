//! The form with which staff record a sale, at the counter or by telephone, with what the customer really pays.

import { h, isolated } from "../../shared/dom.js";
import { hasShipments, money } from "../../shared/settings.js";
import { may } from "../store/access.js";
import { checkField, discountField, invalid, selectField, textField, valuesOf } from "../ui/fields.js";
import { balance } from "../ui/format.js";
import { loadLocations, locationChoices } from "../store/locations.js";
import { orderName } from "../orders/purchases.js";
import { takeScans } from "../scan/routing.js";
import { address, button } from "../ui/widgets.js";
import { ItemLines } from "./item-lines.js";
import { COUNTER_KEY, announce, openLineForm, withKey } from "./line-form.js";
import { clearOutcome, showOutcome } from "./outcome.js";
import { causeOfRefusal } from "./refusals.js";
import { twinField } from "./twin-field.js";

/** @typedef {import("../types.js").Order} Order */
/** @typedef {import("../ui/fields.js").Field} Field */
/**
 * A return that a new order is set against. The store records both at their full amounts.
 * @typedef {{order: Order, worth: number}} Exchange
 */
/** @typedef {{shipped?: boolean, location?: string, channel?: string}} Habits */

const HABITS_KEY = "admin-counter";
/** The value of "Sold from" while the remembered location cannot sell. No location's code has this character. */
const UNCHOSEN = "?";

/** @returns {Habits} the choices that were last made in this browser */
function habits() {
  try {
    return { ...JSON.parse(localStorage.getItem(HABITS_KEY) ?? "{}") };
  } catch {
    return {};
  }
}

/** @param {Habits} choices */
function keepHabits(choices) {
  try {
    localStorage.setItem(HABITS_KEY, JSON.stringify(choices));
  } catch {
    // Without storage, each sale starts with the defaults.
  }
}

/**
 * Converts a line of the form for the API. `max_unit_cost` refuses a price that has risen. `isFixed`, which needs the
 * right `price`, also keeps the price that was shown if it has fallen at the last moment.
 * @type {(line: import("./item-lines.js").Line, isFixed: boolean) => object}
 */
const requestLine = ({ item: { item_number, cost }, quantity, total }, isFixed) =>
  (total === undefined ? { item_number, quantity, max_unit_cost: cost, unit_cost: isFixed ? cost : undefined } : { item_number, quantity, total });

/** @type {(total: number, exchange: Exchange) => string[]} */
const difference = (total, { worth }) => (total < worth ? ["Pay back", money(worth - total)] : ["The customer pays", money(total - worth)]);

/**
 * Creates the field "Sold from". It appears once the locations are known, because the form must open at once to take
 * scans. `load` repeats a read that has failed.
 * @type {(usual?: string) => {element: HTMLElement, load: () => Promise<Field | undefined>}}
 */
function sourceField(usual) {
  const element = h("div", { hidden: true, "data-field": "location" });
  /** @type {Promise<Field | undefined> | undefined} */
  let loading;
  const read = async () => {
    const locations = await loadLocations(true, new AbortController().signal);
    if (locations.length === 0) return undefined;
    const selling = locations.filter(({ sells }) => sells !== "never");
    const choices = [["", "Any location"], ...locationChoices(selling)];
    // Falling back to any location would take the units from a shelf that nobody chose.
    const isGone = usual && selling.every(({ code }) => code !== usual);
    const field = selectField("location", "Sold from", isGone ? [[UNCHOSEN, "Choose a location…"], ...choices] : choices, isGone ? UNCHOSEN : usual);
    field.element.addEventListener("change", () => {
      if (field.read() !== UNCHOSEN) keepHabits({ ...habits(), location: field.read() ?? undefined });
      announce(element);
    });
    element.replaceChildren(field.element);
    element.hidden = false;
    announce(element);
    return field;
  };
  const load = () => (loading ??= read().catch((error) => {
    loading = undefined;
    throw error;
  }));
  load().catch(() => {});
  return { element, load };
}

/** @param {{exchange?: Exchange, scans?: string[], intro?: string}} start */
export function newOrder({ exchange, scans = [], intro } = {}) {
  const usual = habits();
  const lines = new ItemLines("order", { hasTotals: may("price") });
  const discount = may("price") ? discountField() : undefined;
  const source = sourceField(usual.location);
  const twin = twinField();
  const channelField = textField("channel", "Channel", usual.channel, { maxlength: 64, autocapitalize: "off", hint: "Optional, such as “till”, for reports." });
  const fields = [
    textField("customer", "Customer", exchange?.order.customer, { maxlength: 255 }),
    textField("reference", "Order number", "", { maxlength: 255, hint: "Optional, such as a receipt’s number." }),
    channelField,
  ];
  const handedOver = hasShipments() ? checkField("shipped", "Handed over already", usual.shipped === true, "Then nothing is left to ship.") : undefined;
  const terms = h("div", { class: "fields sale-terms" }, [source, handedOver, discount, ...fields].map((field) => field?.element));
  const tellLines = () => {
    const at = source.element.querySelector("select")?.value;
    lines.setTerms({ at: at === UNCHOSEN ? undefined : at, isHandedOver: handedOver?.read() });
  };
  terms.addEventListener("input", tellLines);
  tellLines();
  let shown = 0;

  const amounts = () => {
    const sum = lines.sum();
    const off = discount ? discount.peek?.() : null;
    if (sum === undefined || off === undefined) return undefined;
    return { sum, off: off?.(sum) ?? 0 };
  };
  const sums = () => {
    const { sum = NaN, off = 0 } = amounts() ?? {};
    // The remembered choices may be scrolled out of sight, so repeat them.
    const place = source.element.querySelector("option:checked:not([value=''])")?.textContent;
    const goods = [handedOver && (handedOver.read() ? "Handed over" : "To ship"), place && isolated(place)].filter(Boolean).join(", ");
    const choices = [["Channel", channelField.read()?.toLowerCase()], ["Goods", goods]];
    if (!(off <= sum)) return [...choices, ["Total", "–"]];
    return [
      ...choices,
      ["Before the discount", off > 0 && money(sum)],
      ["Discount", off > 0 && balance(-off)],
      ["Total", money(sum - off)],
      ...(exchange ? [["Returned", balance(-exchange.worth)], difference(sum - off, exchange)] : []),
    ];
  };
  /** @param {import("./item-lines.js").Item[]} items */
  const priceChanged = (items) => {
    const prices = items.map((item) => `“${lines.titleOf(item.item_number)}” now costs ${money(item.cost ?? 0)}.`);
    return `Not placed: a price has changed. ${prices.join(" ")} Check the new total, and place the order again.`;
  };
  const request = async () => {
    await lines.entry.settle();
    const [changed, from] = await Promise.all([lines.refresh(), source.load()]);
    if (changed.length) invalid(priceChanged(changed));
    const chosen = lines.read();
    if (chosen.length === 0) invalid("Scan or choose at least one item.");
    const { sum, off } = amounts() ?? invalid("The total is too large. Check the units.");
    if (off > sum) invalid(`The lines cost only ${money(sum)}. Enter a smaller discount.`);
    const names = valuesOf(fields);
    const channel = names.channel?.toLowerCase();
    if (channel && !/^[a-z\d_-]+$/.test(channel)) invalid("A channel’s code has only letters from a to z, digits, - and _.");
    const location = from?.read() ?? undefined;
    if (location === UNCHOSEN) invalid(`Not placed: the location “${usual.location}” of the last sale was removed, or has stopped selling. Choose another under “Sold from”.`);
    const shipped = handedOver?.read();
    keepHabits({ shipped, location, channel });
    shown = sum - off;
    const note = exchange && `Exchange for order ${exchange.order.id}`;
    const details = { ...names, channel, note, discount: off || undefined, shipped: shipped || undefined, locations: location && [location] };
    const body = { lines: chosen.map((line) => requestLine(line, may("price"))), ...details };
    return twin.resolve({ method: "POST", path: "/v1/orders", body, done: "Placed the order." });
  };
  /** @type {(order: Order, late: string[]) => void} */
  const finish = (order, late) => {
    const [label, amount] = exchange ? difference(order.total, exchange) : ["The customer pays", money(order.total)];
    const lowered = order.total === shown ? "" : ` A price fell at the last moment, so the total is ${money(order.total)} and not ${money(shown)}.`;
    const text = `Placed order ${orderName(order)}. ${label} ${amount}${exchange ? `, after the return of ${money(exchange.worth)}` : ""}.${lowered}`;
    // The page behind the form may still offer the exchange that this order has settled.
    clearOutcome();
    const startWith = (/** @type {string[]} */ codes) => newOrder({ scans: codes, intro: `${text} What you scanned after that is not in it, and starts this new order.` });
    if (late.length) return startWith(late.splice(0));
    const next = withKey(button("Next order", () => newOrder(), "primary"));
    takeScans(next, (code) => startWith([code]));
    showOutcome(text, next, order.id);
    return window.location.assign(address(`orders/${order.id}`));
  };

  const dialog = openLineForm(lines.entry, sums, {
    title: exchange ? `Exchange for order ${orderName(exchange.order)}` : "New order",
    intro,
    fields: [twin, lines, { element: terms }],
    submit: "Place order",
    write: () => {
      // Read the fields before they are locked, so that an invalid one can take the focus.
      lines.read();
      discount?.read();
      return request();
    },
    explain: async (problem) => {
      const changed = problem.code === "price-changed" ? await lines.refresh().catch(() => []) : [];
      if (changed.length) return priceChanged(changed);
      const cause = causeOfRefusal(problem, (number) => lines.titleOf(number), !source.element.hidden, lines.hasClaims(problem.facts.item_number));
      return cause && `Not placed: ${cause}`;
    },
    onDone: finish,
  });
  dialog.classList.add("sale-form");
  dialog.querySelector("#admin-dialog-intro")?.classList.add("notice");
  scans.forEach((code) => lines.entry.scan(code));
}

/**
 * A `keydown` handler that starts a sale from any page of the Admin view.
 * @param {KeyboardEvent} event
 */
export function startSale({ key, repeat, defaultPrevented }) {
  const isFree = document.body.dataset.view === "admin" && !document.querySelector("dialog[open]");
  if (key === COUNTER_KEY && !repeat && !defaultPrevented && isFree && may("buy") && may("browse")) newOrder();
}
