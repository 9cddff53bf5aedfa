//! Interprets the order lines that a sales channel has reported, in terms of stock and money.

/** @typedef {import("../types.js").Order} Order */
/** @typedef {import("../types.js").ReportedLine} ReportedLine */

/**
 * Whether a channel's line has an item number, SKU or source id. Other lines, such as a tip, can never match an item.
 * @type {(line: ReportedLine) => boolean}
 */
export const hasIdentifier = ({ item_number, sku, source_id }) => Boolean(item_number || sku || source_id);

/**
 * Whether a channel's line should move stock but matches no item. The store's filter `unmatched` uses the same rule.
 * @type {(order: Order, line: ReportedLine) => boolean}
 */
export function awaitsItem({ state }, line) {
  const { quantity, shipped, returned, taken_back = 0 } = line;
  const movesStock = shipped > returned || (state !== "cancelled" && (quantity > returned || taken_back > 0));
  return line.unmatched && hasIdentifier(line) && movesStock;
}

/** @type {(order: Order) => boolean} */
export const awaitsItems = (order) => Boolean(order.reported?.lines.some((line) => awaitsItem(order, line)));

/**
 * Returns the amount of a channel's line before the order's discount, if known. The amount is never negative.
 * @type {(line: ReportedLine) => number | undefined}
 */
export const amountOf = ({ total, unit_cost, quantity, taken_back }) =>
  total ?? (unit_cost === undefined ? undefined : unit_cost * (taken_back ?? quantity));

/**
 * Returns the lines of a channel's order that put units from a different sale back into stock.
 * @type {(order: Order) => ReportedLine[]}
 */
const takenBackLines = ({ reported, state }) =>
  (reported?.lines ?? []).filter((line) => line.taken_back && !line.unmatched && state !== "cancelled");

/** @type {(order: Order) => number} */
export const takenBackTotal = (order) => takenBackLines(order).reduce((sum, line) => sum + (amountOf(line) ?? 0), 0);
