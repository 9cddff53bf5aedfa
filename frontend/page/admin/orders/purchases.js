//! Helpers that the pages for orders and for holds share.

import { count, h, isolated } from "../../shared/dom.js";
import { money } from "../../shared/settings.js";
import { fullTitle, lineTitle } from "../../shared/variants.js";
import { awaitsItems } from "./reported.js";
import { badge, link, muted } from "../ui/widgets.js";

/** @typedef {import("../page-types.js").Purchase} Purchase */
/** @typedef {import("../types.js").OrderLine & {returned: number}} OrderLine */

/** @type {Record<string, {label: string, tone?: string}>} */
export const ORDER_STATES = {
  placed: { label: "Placed", tone: "good" },
  "partly-returned": { label: "Partly returned", tone: "warn" },
  returned: { label: "Returned" },
  cancelled: { label: "Cancelled", tone: "bad" },
};

/** @type {(order: import("../types.js").Order) => import("../page-types.js").Child} */
function shippingStatus({ to_ship, fulfilment }) {
  if (to_ship?.length) return badge(fulfilment === "partly-shipped" ? "Partly shipped" : "To ship", "info");
  return fulfilment === "shipped" ? badge("Shipped") : null;
}

/**
 * Filters out the items that need no shipping, such as postage, which the store counts as shipped.
 * @type {(order: import("../types.js").Order, units?: import("../types.js").UnitsOfItem[]) =>
 *   import("../types.js").UnitsOfItem[]}
 */
export const goodsOf = ({ without_shipping }, units = []) =>
  units.filter(({ item_number }) => unitsIn(without_shipping, item_number) === 0);

/**
 * Returns the units that an order is waiting for, at the location `only` or at all locations.
 * @param {import("../types.js").Order} order
 * @param {string} [only]
 */
export const waitingAt = ({ waiting_for = [] }, only = undefined) =>
  waiting_for.filter(({ location }) => !only || location === only);

/** @type {(order: import("../types.js").Order, location?: string) => import("../page-types.js").Child[]} */
export const orderAlerts = (order, location = undefined) => [
  waitingAt(order, location).length > 0 && "Waiting",
  awaitsItems(order) && "Unmatched",
  order.warnings?.some(({ time }) => time) && "Warning",
].flatMap((label) => (label ? [" ", badge(label, "warn")] : []));

/** @type {(order: import("../types.js").Order, location?: string) => HTMLElement} */
export function orderStatus(order, location = undefined) {
  const { label = order.state, tone = undefined } = ORDER_STATES[order.state] ?? {};
  const shipping = shippingStatus(order);
  const badges = [
    // An order that is to ship or shipped was obviously placed.
    !(shipping && order.state === "placed") && badge(label, tone),
    shipping,
    order.refunded && badge(`${money(order.refunded, order.currency)} refunded`, "warn"),
  ];
  return h("span", { class: "order-status" }, badges.filter(Boolean).flatMap((one, index) => (index ? [" ", one] : [one])), orderAlerts(order, location));
}

/**
 * Sums the quantities of `lines`, only for item `number` if it is given.
 * @type {(lines: import("../types.js").UnitsOfItem[] | undefined, number?: number) => number}
 */
export const unitsIn = (lines = [], number = undefined) =>
  lines.reduce((sum, line) => sum + (number === undefined || line.item_number === number ? line.quantity : 0), 0);

/**
 * Shortens an id to its last eight characters. Ids created at about the same time share their first characters.
 * @type {(id: string) => string}
 */
export const shortId = (id) => `…${id.slice(-8)}`;

/**
 * Returns an order's display name: the shop's or the sales channel's order number, or else the shortened id.
 * @type {(order: import("../types.js").Order) => string}
 */
export const orderName = ({ id, channel, reference, reported }) => (reference?.trim() ? `${reported ? `${channel} ` : ""}${isolated(reference)}` : shortId(id));

/**
 * @type {(order: import("../types.js").Order, query?: import("../page-types.js").Query, section?: string) =>
 * HTMLElement}
 */
export const orderLink = (order, query, section = "orders") => link(order.reference ? orderName(order) : h("code", {}, orderName(order)), `${section}/${order.id}`, query);

/** @type {(purchase: Purchase) => string | HTMLElement} */
export const customerOf = ({ customer, erased }) => customer ?? muted(erased ? "Erased" : "No customer");

/** @typedef {import("../../shared/variants.js").Named & {quantity: number}} NamedUnits */

/**
 * Summarises the lines of an order or hold, like "2 × Shirt and 3 more".
 * @type {(purchase: {lines: NamedUnits[], basket?: NamedUnits[], reported?: import("../types.js").ReportedOrder}) =>
 *   string}
 */
export function contents({ lines, basket, reported }) {
  const [first, ...others] = basket ?? lines;
  if (!first) return reported?.lines.some((line) => line.taken_back) ? "Goods taken back" : "No known item";
  return `${count(first.quantity)} × ${isolated(fullTitle(first))}${others.length ? ` and ${others.length} more` : ""}`;
}

/**
 * Whether a line's id tells the reader anything: if another line has the same item, or if the shop has chosen the id.
 * @type {(order: import("../types.js").Order, line: import("../../shared/sold.js").SoldLine) => boolean}
 */
export const needsId = ({ basket = [] }, { id, item_number }) =>
  basket.some((other, at) => (other.id === id ? id !== String(at + 1) : other.item_number === item_number));

/** @type {(order: import("../types.js").Order, line: import("../../shared/sold.js").SoldLine) => string} */
export const lineLabel = (order, line) => (needsId(order, line) ? `${lineTitle(line)}, line ${isolated(line.id)}` : lineTitle(line));

/** @type {(order: import("../types.js").Order) => number} The value of an order's returns. */
export const returnedTotal = (order) => order.returned_total ?? 0;

/** @type {(order: import("../types.js").Order) => number} What the customer has paid and not got back. */
export const netOf = (order) => order.total - returnedTotal(order) - (order.refunded ?? 0);

/**
 * Merges an order's lines into one line per item. Use the result only for quantities, because prices may differ.
 * @type {(order: import("../types.js").Order) => OrderLine[]}
 */
export function linesOf(order) {
  /** @type {Map<number, OrderLine>} */
  const lines = new Map();
  for (const line of order.lines) {
    const returned = order.returned?.find((other) => other.item_number === line.item_number)?.quantity ?? 0;
    lines.set(line.item_number, { ...line, returned, quantity: line.quantity + (lines.get(line.item_number)?.quantity ?? 0) });
  }
  return [...lines.values()];
}
