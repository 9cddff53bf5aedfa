//! What the pages of orders and holds have in common.

import { count, h, isolated } from "../dom.js";
import { partsOf } from "../sold.js";
import { fullTitle, lineTitle } from "../variants.js";
import { badge, link, muted } from "./widgets.js";

/** @typedef {import("./types.js").Purchase} Purchase */
/** @typedef {import("./types.js").Line & {returned: number}} OrderLine */

/** @type {Record<string, {label: string, tone?: string}>} */
export const ORDER_STATES = {
  placed: { label: "Placed", tone: "good" },
  "partly-returned": { label: "Partly returned", tone: "warn" },
  returned: { label: "Returned" },
  cancelled: { label: "Cancelled", tone: "bad" },
};

/** @type {(order: import("./types.js").Order) => import("./types.js").Child} */
function shippingStatus({ to_ship, shipped }) {
  if (to_ship?.length) return badge(shipped?.length ? "Partly shipped" : "To ship", "info");
  return shipped?.length ? badge("Shipped") : null;
}

/** @type {(order: import("./types.js").Order) => HTMLElement} */
export const orderStatus = (order) =>
  h("span", {}, badge(ORDER_STATES[order.state]?.label ?? order.state, ORDER_STATES[order.state]?.tone), order.fulfilment && " ", shippingStatus(order),
    Boolean(order.refunded) && [" ", badge("Refund", "warn")],
    order.reported?.unmatched && [" ", badge("Unmatched", "warn")]);

/** @type {(lines: import("./types.js").Units[] | undefined, number?: number) => number} Those of one item, or of all. */
export const unitsIn = (lines = [], number = undefined) =>
  lines.reduce((sum, line) => sum + (number === undefined || line.item_number === number ? line.quantity : 0), 0);

/** @type {(id: string) => string} The end of an id, because ids made at about the same time begin alike. */
export const shortId = (id) => `…${id.slice(-8)}`;

/** @type {(order: import("./types.js").Order) => string} The shop's own number, or a channel's. Only an order with neither goes by its id. */
export const orderName = ({ id, channel, reference, reported }) => (reference?.trim() ? `${reported ? `${channel} ` : ""}${isolated(reference)}` : shortId(id));

/** @type {(order: import("./types.js").Order, query?: import("./types.js").Query, section?: string) => HTMLElement} */
export const orderLink = (order, query, section = "orders") => link(order.reference ? orderName(order) : h("code", {}, orderName(order)), `${section}/${order.id}`, query);

/** @type {(purchase: Purchase) => string | HTMLElement} */
export const customerOf = ({ customer, erased }) => customer ?? muted(erased ? "Erased" : "No customer");

/** @typedef {import("../variants.js").Named & {quantity: number}} NamedUnits */

/** @type {(purchase: {lines: NamedUnits[], basket?: NamedUnits[]}) => string} "2 × Shirt and 3 more" */
export function contents({ lines, basket }) {
  const [first, ...others] = basket ?? lines;
  if (!first) return "No known item";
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
  return order.reported?.lines.flatMap(({ item_number, quantity, unit_cost = 0, returned, unmatched }) => {
    const line = quantity > 0 && !unmatched && order.lines.find((one) => one.item_number === item_number);
    return line ? [{ ...line, quantity, unit_cost, returned: order.state === "cancelled" ? quantity : returned }] : [];
  }) ?? linesOf(order);
}
