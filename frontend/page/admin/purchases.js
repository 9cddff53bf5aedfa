//! What the pages of orders and holds have in common.

import { count, h, isolated } from "../dom.js";
import { partsOf } from "../sold.js";
import { fullTitle, lineTitle } from "../variants.js";
import { awaitsItems } from "./reported.js";
import { badge, link, muted } from "./widgets.js";

/** @typedef {import("./page-types.js").Purchase} Purchase */
/** @typedef {import("./types.js").OrderLine & {returned: number}} OrderLine */

/** @type {Record<string, {label: string, tone?: string}>} */
export const ORDER_STATES = {
  placed: { label: "Placed", tone: "good" },
  "partly-returned": { label: "Partly returned", tone: "warn" },
  returned: { label: "Returned" },
  cancelled: { label: "Cancelled", tone: "bad" },
};

/** @type {(order: import("./types.js").Order) => import("./page-types.js").Child} */
function shippingStatus({ to_ship, fulfilment }) {
  if (to_ship?.length) return badge(fulfilment === "partly-shipped" ? "Partly shipped" : "To ship", "info");
  return fulfilment === "shipped" ? badge("Shipped") : null;
}

/**
 * Leaves out the units that count as shipped only because they need no shipping, such as postage.
 * @type {(order: import("./types.js").Order, units?: import("./types.js").UnitsOfItem[]) => import("./types.js").UnitsOfItem[]}
 */
export const goodsOf = ({ without_shipping }, units = []) =>
  units.filter(({ item_number }) => unitsIn(without_shipping, item_number) === 0);

/**
 * The units that an order lacks at one location, or at all.
 * @param {import("./types.js").Order} order
 * @param {string} [only]
 */
export const waitingAt = ({ waiting_for = [] }, only = undefined) =>
  waiting_for.filter(({ location }) => !only || location === only);

/** @type {(order: import("./types.js").Order, location?: string) => import("./page-types.js").Child[]} */
export const orderAlerts = (order, location = undefined) => [
  waitingAt(order, location).length > 0 && "Waiting",
  awaitsItems(order) && "Unmatched",
  order.warnings?.some(({ time }) => time) && "Warning",
].flatMap((label) => (label ? [" ", badge(label, "warn")] : []));

/** @type {(order: import("./types.js").Order, location?: string) => HTMLElement} */
export const orderStatus = (order, location = undefined) => h("span", { class: "order-status" },
  badge(ORDER_STATES[order.state]?.label ?? order.state, ORDER_STATES[order.state]?.tone),
  order.fulfilment && " ", shippingStatus(order),
  Boolean(order.refunded) && [" ", badge("Refund", "warn")],
  orderAlerts(order, location));

/** @type {(lines: import("./types.js").UnitsOfItem[] | undefined, number?: number) => number} Those of one item, or of all. */
export const unitsIn = (lines = [], number = undefined) =>
  lines.reduce((sum, line) => sum + (number === undefined || line.item_number === number ? line.quantity : 0), 0);

/** @type {(id: string) => string} The end of an id, because ids made at about the same time begin alike. */
export const shortId = (id) => `…${id.slice(-8)}`;

/** @type {(order: import("./types.js").Order) => string} The shop's own number, or a channel's. Only an order with neither goes by its id. */
export const orderName = ({ id, channel, reference, reported }) => (reference?.trim() ? `${reported ? `${channel} ` : ""}${isolated(reference)}` : shortId(id));

/** @type {(order: import("./types.js").Order, query?: import("./page-types.js").Query, section?: string) => HTMLElement} */
export const orderLink = (order, query, section = "orders") => link(order.reference ? orderName(order) : h("code", {}, orderName(order)), `${section}/${order.id}`, query);

/** @type {(purchase: Purchase) => string | HTMLElement} */
export const customerOf = ({ customer, erased }) => customer ?? muted(erased ? "Erased" : "No customer");

/** @typedef {import("../variants.js").Named & {quantity: number}} NamedUnits */

/**
 * "2 × Shirt and 3 more"
 * @type {(purchase: {lines: NamedUnits[], basket?: NamedUnits[], reported?: import("./types.js").ReportedOrder}) => string}
 */
export function contents({ lines, basket, reported }) {
  const [first, ...others] = basket ?? lines;
  if (!first) return reported?.lines.some((line) => line.taken_back) ? "Goods taken back" : "No known item";
  return `${count(first.quantity)} × ${isolated(fullTitle(first))}${others.length ? ` and ${others.length} more` : ""}`;
}

/** @type {(line: import("../sold.js").SoldLine) => string} Two lines of a basket can have the same item. */
export const lineLabel = (line) => (line.id === undefined ? lineTitle(line) : `${lineTitle(line)}, line ${isolated(line.id)}`);

/** @type {(order: import("./types.js").Order) => number} Older servers do not say it. */
export const returnedTotal = (order) =>
  order.returned_total ?? pricedLinesOf(order).reduce((sum, line) => sum + line.returned * line.unit_cost, 0);

/** @type {(order: import("./types.js").Order) => number} What the customer has paid and not got back. */
export const netOf = (order) => order.total - returnedTotal(order) - (order.refunded ?? 0);

/** @type {(order: import("./types.js").Order) => OrderLine[]} One line for each item, to count units only. */
export function linesOf(order) {
  /** @type {Map<number, OrderLine>} */
  const lines = new Map();
  for (const line of order.lines) {
    const returned = order.returned?.find((other) => other.item_number === line.item_number)?.quantity ?? 0;
    lines.set(line.item_number, { ...line, returned, quantity: line.quantity + (lines.get(line.item_number)?.quantity ?? 0) });
  }
  return [...lines.values()];
}

/** @type {(order: import("./types.js").Order, line: import("../sold.js").SoldLine) => OrderLine[]} */
const rowsOfLine = (order, line) => partsOf(line).flatMap(({ item_number, returned = 0 }) => {
  const rows = order.lines.filter((row) => row.line === line.id && row.item_number === item_number);
  // Dearer units come back first. The store goes kit by kit, so only `returned_total` has their exact worth.
  rows.sort((a, b) => b.unit_cost - a.unit_cost);
  return rows.map((row, index) => ({
    ...row,
    list_cost: line.parts ? undefined : line.list_cost,
    returned: Math.min(row.quantity, Math.max(returned - unitsIn(rows.slice(0, index)), 0)),
  }));
});

/** @type {(order: import("./types.js").Order) => OrderLine[]} As `linesOf`, with a line for each price of an item. */
export function pricedLinesOf(order) {
  if (order.basket) return order.basket.flatMap((line) => rowsOfLine(order, line));
  if (!order.reported) return linesOf(order);
  const left = new Map(order.returned?.map(({ item_number, quantity }) => [item_number, quantity]));
  return order.reported.lines.flatMap(({ item_number, quantity, unit_cost = 0, shipped, returned, unmatched }) => {
    const line = quantity > 0 && !unmatched && order.lines.find((one) => one.item_number === item_number);
    if (!line) return [];
    if (order.state !== "cancelled") return [{ ...line, quantity, unit_cost, returned }];
    // Shipped units stay away, and the channel's line does not know the store's own shipments.
    const ofItem = left.get(line.item_number) ?? 0;
    const back = Math.min(returned + Math.max(quantity - Math.max(shipped, returned), 0), ofItem);
    left.set(line.item_number, ofItem - back);
    return [{ ...line, quantity, unit_cost, returned: back }];
  });
}
