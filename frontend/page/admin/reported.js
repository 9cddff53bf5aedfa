//! What the lines that a channel reports mean for stock and money.

/** @typedef {import("./types.js").Order} Order */
/** @typedef {import("./types.js").ReportedLine} ReportedLine */

/** @type {(line: ReportedLine) => boolean} A line without one, such as a tip, can never match an item. */
export const hasIdentifier = ({ item_number, sku, source_id }) => Boolean(item_number || sku || source_id);

/** @type {(order: Order, line: ReportedLine) => boolean} The rule of the store's filter `unmatched`. */
export function awaitsItem({ state }, line) {
  const { quantity, shipped, returned, taken_back = 0 } = line;
  const movesStock = shipped > returned || (state !== "cancelled" && (quantity > returned || taken_back > 0));
  return line.unmatched && hasIdentifier(line) && movesStock;
}

/** @type {(order: Order) => boolean} */
export const awaitsItems = (order) => Boolean(order.reported?.lines.some((line) => awaitsItem(order, line)));

/** @type {(line: ReportedLine) => number | undefined} Before the order's discount, and never negative. */
export const amountOf = ({ total, unit_cost, quantity, taken_back }) =>
  total ?? (unit_cost === undefined ? undefined : unit_cost * (taken_back ?? quantity));

/** @type {(order: Order) => ReportedLine[]} Those that have brought units of another sale back into stock. */
export const takenBackLines = ({ reported, state }) =>
  (reported?.lines ?? []).filter((line) => line.taken_back && !line.unmatched && state !== "cancelled");

/** @type {(order: Order) => number} */
export const takenBackTotal = (order) => takenBackLines(order).reduce((sum, line) => sum + (amountOf(line) ?? 0), 0);
