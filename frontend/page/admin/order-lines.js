//! Shows an order's lines, including the parts of its kits, and its totals.

import { count, h, isolated } from "../dom.js";
import { money } from "../settings.js";
import { partsOf, soldLines, unitPrice } from "../sold.js";
import { balance } from "./format.js";
import { origins } from "./locations.js";
import { netOf, returnedTotal, unitsIn } from "./purchases.js";
import { takenBackTotal } from "./reported.js";
import { facts, muted, table, variantLink } from "./widgets.js";

/** @typedef {import("./types.js").Order} Order */
/** @typedef {import("./types.js").Location} Location */
/** @typedef {import("../sold.js").SoldLine} SoldLine */
/** @typedef {{line: SoldLine, part?: import("../sold.js").Part}} Row */

/** @type {(order: Order, line: SoldLine, number: number) => import("./types.js").UnitsAt[]} */
function sourcesOf(order, line, number) {
  const rows = order.lines.filter((row) => row.item_number === number && row.line === line.id);
  const sums = new Map();
  for (const { location, quantity } of rows.flatMap((row) => row.from ?? [])) {
    sums.set(location, quantity + (sums.get(location) ?? 0));
  }
  return [...sums].map(([location, quantity]) => ({ location, quantity }));
}

/**
 * Describes an item's unshipped units. The store counts them per item, so only the item's first line shows them.
 * @type {(order: Order, line: SoldLine, number: number) => string}
 */
function toShipRemark(order, line, number) {
  const units = unitsIn(order.to_ship, number);
  const sharing = order.basket?.filter((one) => partsOf(one).some((part) => part.item_number === number)) ?? [line];
  if (!units || sharing[0] !== line) return "";
  return `${count(units)} to ship${sharing.length > 1 ? " in the whole order" : ""}`;
}

/** @type {(line: SoldLine, currency?: string) => unknown[]} */
const amountRemarks = ({ id, list_cost, discount, returned_total, refunded }, currency) => (id === undefined ? [] : [
  `line ${isolated(id)}`,
  list_cost !== undefined && `list price ${money(list_cost, currency)}`,
  discount && `${money(discount, currency)} discount`,
  returned_total && `returns worth ${money(returned_total, currency)}`,
  refunded && `${money(refunded, currency)} refunded`,
]);

/** @type {(order: Order, row: Row, locations: Location[]) => HTMLElement} */
function itemCell(order, { line, part }, locations) {
  const { item_number, sku, returned } = part ?? line;
  const remarks = [
    sku,
    locations.length && origins(locations, sourcesOf(order, line, item_number)),
    toShipRemark(order, line, item_number),
    returned && `${count(returned)} returned`,
    ...(part ? [] : amountRemarks(line, order.currency)),
  ];
  // A kit part's options are only in `order.lines`, not in the basket.
  const named = part ? order.lines.find((row) => row.item_number === item_number) ?? part : line;
  return h("div", { class: part && "kit-part" },
    variantLink(named), h("div", { class: "muted" }, remarks.filter(Boolean).join(" · ")));
}

/** @type {(order: Order, locations: Location[]) => HTMLElement} */
export function soldTable(order, locations) {
  /** @type {Row[]} */
  const rows = soldLines(order).flatMap((line) => [{ line }, ...(line.parts ?? []).map((part) => ({ line, part }))]);
  const price = (/** @type {SoldLine} */ line) => {
    const each = unitPrice(line);
    return each === undefined ? muted("–") : money(each, order.currency);
  };
  const units = (/** @type {Row} */ { line, part }) =>
    (part ? muted(count(line.quantity * part.quantity)) : count(line.quantity));
  return table("Items", [
    ["Item", (row) => itemCell(order, row, locations), "text"],
    ["Price", ({ line, part }) => !part && price(line), "number extra"],
    ["Units", units, "number"],
    ["Amount", ({ line, part }) => !part && money(line.total, order.currency), "number"],
  ], rows, (_, index) => index);
}

/** @type {(order: Order) => HTMLElement} */
export function orderSums(order) {
  const { total, discount = 0, refunded = 0, currency } = order;
  // When a sales channel cancels an order, all the money is taken back, whether or not the goods were returned.
  const isCancelledThere = Boolean(order.reported) && order.state === "cancelled";
  const hasReturns = isCancelledThere || Boolean(order.returned?.length);
  const takenBack = takenBackTotal(order);
  return facts(
    ["Before the discount", discount > 0 && money(total + discount, currency)],
    ["Discount", discount > 0 && balance(-discount, currency)],
    ["Total", money(total, currency)],
    [isCancelledThere ? "Cancelled" : "Returned", hasReturns && balance(0 - returnedTotal(order), currency)],
    ["Refunded", refunded > 0 && balance(-refunded, currency)],
    ["Taken back", takenBack > 0 && balance(-takenBack, currency)],
    ["Net", (hasReturns || refunded > 0 || takenBack > 0) && balance(netOf(order) - takenBack, currency)]);
}
