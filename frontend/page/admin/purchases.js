//! What the pages of orders and holds have in common.

import { count } from "../dom.js";
import { badge, muted } from "./widgets.js";

/** @typedef {import("./types.js").Purchase} Purchase */
/** @typedef {import("./types.js").Line & {returned: number}} OrderLine */

/** @type {Record<string, {label: string, tone?: string}>} */
export const ORDER_STATES = {
  placed: { label: "Placed", tone: "good" },
  "partly-returned": { label: "Partly returned", tone: "warn" },
  returned: { label: "Returned" },
  cancelled: { label: "Cancelled", tone: "bad" },
};

/** @type {(order: Purchase) => HTMLElement} */
export const orderStatus = ({ state }) => badge(ORDER_STATES[state]?.label ?? state, ORDER_STATES[state]?.tone);

/** @type {(id: string) => string} The end of an id, because ids made at about the same time begin alike. */
export const shortId = (id) => `…${id.slice(-8)}`;

/** @type {(purchase: Purchase) => string | HTMLElement} */
export const customerOf = ({ customer, erased }) => customer ?? muted(erased ? "Erased" : "No customer");

/** @type {(purchase: Purchase) => string} "2 × Shirt and 3 more" */
export const contents = ({ lines: [first, ...others] }) =>
  `${count(first.quantity)} × ${first.title}${others.length ? ` and ${others.length} more` : ""}`;

/** @type {(order: import("./types.js").Order) => OrderLine[]} One line for each item, because returns count by item. */
export function linesOf(order) {
  /** @type {Map<number, OrderLine>} */
  const lines = new Map();
  for (const line of order.lines) {
    const returned = order.returned?.find((other) => other.item_number === line.item_number)?.quantity ?? 0;
    lines.set(line.item_number, { ...line, returned, quantity: line.quantity + (lines.get(line.item_number)?.quantity ?? 0) });
  }
  return [...lines.values()];
}
