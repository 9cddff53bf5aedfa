//! Interprets the lines of an order or hold. `lines` lists the units that leave the stock: a kit appears as its parts,
//! and an item can have several rows. Only `basket` lists what the customer asked for.

import { count, isolated } from "./dom.js";
import { money } from "./settings.js";

/**
 * @typedef {object} Part
 * @property {number} item_number
 * @property {string} [title] missing in a kit whose part was withdrawn
 * @property {string} [sku]
 * @property {number} quantity the units of this part in one kit
 * @property {number} [returned] in an order, the returned units of this part, summed over all kits of the line
 */

/**
 * @typedef {object} SoldLine
 * @property {string} [id] the line's id; absent if the order has no basket
 * @property {number} item_number
 * @property {string} title
 * @property {string} [sku]
 * @property {Record<string, string>} [options]
 * @property {number} quantity
 * @property {number} total the price of all units, after the discount
 * @property {number} returned the number of returned units, or of returned whole kits
 * @property {number} [discount]
 * @property {number} [list_cost]
 * @property {number} [returned_total]
 * @property {number} [refunded]
 * @property {Part[]} [parts]
 * @property {boolean} [fee]
 */

/** @typedef {import("../admin/types.js").Order} Order */

/** @type {(purchase: Pick<Order, "basket" | "lines" | "returned">) => SoldLine[]} */
export const soldLines = ({ basket, lines, returned = [] }) => basket ?? lines.map((row) => ({
  ...row,
  total: row.quantity * row.unit_cost,
  returned: returned.find((units) => units.item_number === row.item_number)?.quantity ?? 0,
}));

/**
 * Returns the parts of a kit's line. For an ordinary item, returns the item itself as the only part.
 * @type {(line: SoldLine) => Part[]}
 */
export const partsOf = (line) => line.parts ?? [{ ...line, quantity: 1 }];

/** @type {(line: SoldLine, part: Part) => number} The units of a part that were not returned. */
export const keptOfPart = (line, { quantity, returned = 0 }) => line.quantity * quantity - returned;

/** @type {(line: SoldLine) => number} The units, or the complete kits, that can still be returned. */
export const keptOf = (line) =>
  Math.min(...partsOf(line).map((part) => Math.floor(keptOfPart(line, part) / part.quantity)));

/**
 * Says whether a line of an order or hold waits for units that are promised or owed. Returns "" if it does not.
 * @type {(purchase: Pick<Order, "waiting_for">, line: SoldLine) => string}
 */
export function waitingText({ waiting_for = [] }, line) {
  const absent = waiting_for.filter((units) => partsOf(line).some((part) => part.item_number === units.item_number));
  const units = absent.reduce((sum, { quantity }) => sum + quantity, 0);
  if (units === 0) return "";
  return !line.parts && units < line.quantity ? `${count(units)} waiting for stock` : "Waiting for stock";
}

/** @type {(part: Pick<Part, "item_number" | "title">) => string} */
export const partTitle = ({ title, item_number }) => title ?? `Item #${item_number}`;

/**
 * Formats a kit's parts, like "6 × Can, 1 × Box".
 * @type {(parts: Part[]) => string}
 */
export const partsText = (parts) =>
  parts.map((part) => `${count(part.quantity)}\u00a0×\u00a0${isolated(partTitle(part))}`).join(", ");

/** @type {(line: SoldLine) => number | undefined} The price of a unit, unless that would have to be rounded. */
export const unitPrice = ({ total, quantity }) => (total % quantity === 0 ? total / quantity : undefined);

/**
 * Formats a line's price: "at €2.50" per unit, or "for €10.00" in total if the unit price is not a whole amount.
 * @type {(line: SoldLine, currency?: string) => string}
 */
export function priceText(line, currency) {
  const each = unitPrice(line);
  return each === undefined ? `for\u00a0${money(line.total, currency)}` : `at\u00a0${money(each, currency)}`;
}
