//! Shows the lines of an order that an external sales channel, such as a marketplace, has reported.

import { count, h, isolated, many } from "../../shared/dom.js";
import { money } from "../../shared/settings.js";
import { partsText } from "../../shared/sold.js";
import { balance, dateTime, signed } from "../ui/format.js";
import { locationName, origins } from "../store/locations.js";
import { unitsIn } from "./purchases.js";
import { amountOf, awaitsItem, awaitsItems } from "./reported.js";
import { badge, link, muted, table, variantLink } from "../ui/widgets.js";

/** @typedef {import("../types.js").Order} Order */
/** @typedef {import("../types.js").ReportedOrder} Report */
/** @typedef {import("../types.js").ReportedLine} ReportedLine */
/** @typedef {import("../types.js").Location} Location */
/** @typedef {import("../page-types.js").Child} Child */

const UNMATCHED = "An unmatched line has no item here, so it took no stock and is not in the total. "
  + "Add the item, and have the channel send the order again.";
const PERHAPS_RENAMED = "An unmatched line has no item here. If it is a kept line under a new SKU, "
  + "give that item the SKU; otherwise add the item. Then have the channel send the order again.";
const KEPT = "A kept line has units that the channel reported earlier, and no longer accounts for. "
  + "They stay out of stock until it does.";

/** @type {(report: Report) => ReportedLine[]} */
const allLines = ({ lines, kept = [] }) => [...lines, ...kept];

/** @type {(order: Order, report: Report, line: ReportedLine, locations: Location[]) => string} */
function toShipRemark(order, report, line, locations) {
  // The store counts unshipped units per item, not per line, so show the count on the item's first line only.
  const first = allLines(report).find((one) => one.item_number === line.item_number && !one.unmatched && one.quantity);
  const toShip = order.to_ship?.filter((units) => units.item_number === line.item_number) ?? [];
  if (line !== first || toShip.length === 0) return "";
  const isShared = unitsIn(order.lines, line.item_number) > line.quantity;
  const where = locations.length ? ` (${origins(locations, toShip)})` : "";
  return `${count(unitsIn(toShip))} to ship${isShared ? " in the whole order" : ""}${where}`;
}

/** @type {(order: Order, report: Report, line: ReportedLine, locations: Location[]) => Child[]} */
function itemCell(order, report, line, locations) {
  const number = line.unmatched ? undefined : line.item_number;
  const kit = order.basket?.find((one) => one.parts && one.item_number === number);
  const item = kit ?? order.lines.find((one) => one.item_number === number);
  const remarks = [
    [item?.sku ?? line.sku ?? line.source_id, line.id && `line ${isolated(line.id)}`].filter(Boolean).join(", "),
    line.location && `At ${isolated(locationName(locations, line.location))}`,
    toShipRemark(order, report, line, locations),
    line.shipped && `${count(line.shipped)} reported as shipped`,
    line.returned && `${count(line.returned)} returned`,
    line.unmatched && !awaitsItem(order, line) && "No item here, so not in the total",
  ];
  const marks = [
    awaitsItem(order, line) && badge("Unmatched", "warn"),
    report.kept?.includes(line) && badge("Kept", "warn"),
    line.taken_back && badge("Taken back", "info"),
  ];
  const title = line.title ?? (line.item_number ? `Item #${line.item_number}` : "No title");
  return [
    number ? variantLink(item ?? { item_number: number, title }) : title,
    ...marks.flatMap((mark) => (mark ? [" ", mark] : [])),
    ...remarks.filter(Boolean).map((remark) => h("div", { class: "muted" }, remark)),
    kit?.parts && h("div", { class: "kit-part muted" }, `Each: ${partsText(kit.parts)}`),
  ];
}

/** @type {(order: Order, report: Report) => Child[]} */
function footnotes(order, { kept, discount = 0 }) {
  const stillOut = order.state === "cancelled" ? unitsIn(order.lines) - unitsIn(order.returned) : 0;
  const elsewhere = discount - (order.discount ?? 0);
  return [
    kept && KEPT,
    elsewhere > 0 && `Of the channel’s discount of ${money(discount, order.currency)}, `
      + `${money(elsewhere, order.currency)} is on lines without an item.`,
    stillOut > 0 && `Shipped and not back: ${many(stillOut, "unit")}. A cancellation does not restock shipped goods.`,
    order.state === "cancelled"
      ? stillOut > 0 && `If they come back, record the return in ${order.channel}.`
      : `Return or cancel this order in ${order.channel}, which reports each change.`,
  ].map((text) => text && h("p", { class: "hint" }, text));
}

/** @type {(order: Order, report: Report, locations: Location[]) => Child[]} */
export function reportedLines(order, report, locations) {
  const price = (/** @type {ReportedLine} */ { total, unit_cost, quantity, taken_back }) => {
    const each = total === undefined ? unit_cost : total / (taken_back ?? quantity);
    return Number.isInteger(each) ? money(Number(each), order.currency) : muted("–");
  };
  const amount = (/** @type {ReportedLine} */ line) => {
    const sum = amountOf(line);
    return sum === undefined ? muted("–") : balance(line.taken_back ? 0 - sum : sum, order.currency);
  };
  return [
    awaitsItems(order) && h("p", { class: "notice" }, report.kept ? PERHAPS_RENAMED : UNMATCHED),
    table("Items", [
      ["Item", (line) => itemCell(order, report, line, locations), "text"],
      ["Price", price, "number extra"],
      ["Units", ({ quantity, taken_back }) => (taken_back ? signed(-taken_back) : count(quantity)), "number"],
      ["Amount", amount, "number"],
    ], allLines(report), (_, index) => index),
    ...footnotes(order, report),
  ];
}

/**
 * Returns the labels and values that describe an order's sales channel, as rows for the widget `facts`.
 * @type {(order: Order, mayList: boolean) => import("../page-types.js").Child[][]}
 */
export const channelFacts = ({ channel, reference, reported }, mayList) => [
  ["Channel", channel && mayList ? link(channel, "orders", { channel }) : channel],
  [reported ? "Channel’s number" : "Order number", reference],
  ["Sold there", reported?.sold_at && dateTime(reported.sold_at)],
];
