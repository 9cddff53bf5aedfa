//! Shows an order's lines, including the parts of its kits, and its totals.

import { count, h, isolated } from "../../shared/dom.js";
import { money } from "../../shared/settings.js";
import { partsOf, soldLines, unitPrice, waitingText } from "../../shared/sold.js";
import { balance } from "../ui/format.js";
import { origins } from "../store/locations.js";
import { needsId, netOf, returnedTotal, unitsIn } from "./purchases.js";
import { takenBackTotal } from "./reported.js";
import { badge, facts, muted, table, variantLink } from "../ui/widgets.js";

/** @typedef {import("../types.js").Order} Order */
/** @typedef {import("../types.js").Location} Location */
/** @typedef {import("../../shared/sold.js").SoldLine} SoldLine */
/** @typedef {{line: SoldLine, part?: import("../../shared/sold.js").Part}} Row */

/** @type {(order: Order, line: SoldLine, number: number) => import("../types.js").UnitsAt[]} */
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

/** @type {(line: SoldLine, currency?: string) => string} */
function priceRemark({ quantity, total, list_cost, discount = 0 }, currency) {
  const isListed = list_cost === undefined || list_cost * quantity === total + discount;
  const list = isListed ? "" : `The list price was ${money(list_cost, currency)}${quantity > 1 ? " each" : ""}. `;
  return `${list}${discount ? `${money(total + discount, currency)} less ${money(discount, currency)} discount` : ""}`.trim();
}

/** @type {(row: Row, currency?: string) => string} */
function returnRemark({ line, part }, currency) {
  const { returned } = part ?? line;
  const worth = !part && line.returned_total ? money(line.returned_total, currency) : "";
  if (returned) return `${count(returned)} returned${worth && (line.parts ? `. Its returns are worth ${worth}` : ` for ${worth}`)}`;
  return worth && `Parts returned for ${worth}`;
}

/** @type {(order: Order, row: Row, locations: Location[]) => HTMLElement} */
function itemCell(order, { line, part }, locations) {
  const { item_number, sku } = part ?? line;
  const sources = locations.length ? origins(locations, sourcesOf(order, line, item_number)) : "";
  const remarks = [
    [sku && isolated(sku), !part && needsId(order, line) && `line ${isolated(line.id)}`].filter(Boolean).join(", "),
    sources && `Sold ${sources}`,
    toShipRemark(order, line, item_number),
    !part && priceRemark(line, order.currency),
    returnRemark({ line, part }, order.currency),
    !part && line.refunded && `${money(line.refunded, order.currency)} refunded`,
  ];
  // A kit part's options are only in `order.lines`, not in the basket.
  const named = part ? order.lines.find((row) => row.item_number === item_number) ?? part : line;
  const waits = !part && waitingText(order, line);
  return h("div", { class: part && "kit-part" },
    variantLink(named), waits && [" ", badge(waits, "warn")], remarks.filter(Boolean).map((remark) => h("div", { class: "muted" }, remark)));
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
