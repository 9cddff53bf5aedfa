//! The lines of an order that another sales channel reports.

import { count, h } from "../dom.js";
import { money } from "../settings.js";
import { partsText } from "../sold.js";
import { dateTime } from "./format.js";
import { origins } from "./locations.js";
import { badge, link, muted, table, variantLink } from "./widgets.js";

/** @typedef {import("./types.js").Order} Order */
/** @typedef {import("./types.js").Report} Report */
/** @typedef {import("./types.js").ReportedLine} ReportedLine */

/** @type {(order: Order, report: Report, locations: import("./types.js").Location[]) => import("./types.js").Child[]} */
export function reportedLines(order, { lines, unmatched }, locations) {
  const describe = (/** @type {ReportedLine} */ line) => {
    const kit = order.basket?.find((one) => one.parts && one.item_number === line.item_number);
    const item = line.unmatched ? undefined : kit ?? order.lines.find((one) => one.item_number === line.item_number);
    // What is left to ship is known for an item, and not for each of its lines.
    const isFirst = item && line === lines.find((one) => one.item_number === line.item_number && !one.unmatched);
    const toShip = (isFirst && order.to_ship?.filter((units) => units.item_number === line.item_number)) || [];
    const left = toShip.reduce((sum, { quantity }) => sum + quantity, 0);
    const remarks = [
      item?.sku ?? line.sku ?? line.source_id,
      left && `${count(left)} to ship${order.basket ? " in the whole order" : ""}${locations.length ? ` (${origins(locations, toShip)})` : ""}`,
      line.shipped && `${count(line.shipped)} reported as shipped`,
      line.returned && `${count(line.returned)} returned`,
    ];
    const parts = item && kit?.parts && h("div", { class: "kit-part muted" }, `Each: ${partsText(kit.parts)}`);
    const name = item ? variantLink(item) : line.title ?? (line.item_number ? `Item #${line.item_number}` : "No title");
    return [name, line.unmatched && " ", line.unmatched && badge("Unmatched", "warn"), h("div", { class: "muted" }, remarks.filter(Boolean).join(" · ")), parts];
  };
  const amount = (/** @type {ReportedLine} */ { unit_cost }, /** @type {number} */ units) => (unit_cost === undefined ? muted("–") : money(unit_cost * units, order.currency));
  return [
    unmatched && h("p", { class: "notice" }, "An unmatched line has no item here, so it took no stock and is not in the total. Add the item, and have the channel send the order again."),
    table("Items", [
      ["Item", describe, "text"],
      ["Price", (line) => amount(line, 1), "number extra"],
      ["Units", (line) => count(line.quantity), "number"],
      ["Amount", (line) => amount(line, line.quantity), "number"],
    ], lines, (_, index) => index),
    h("p", { class: "hint" }, `Return or cancel this order in ${order.channel}, which reports each change.`),
  ];
}

/** @type {(order: Order, mayList: boolean) => import("./types.js").Child[][]} For `facts`. */
export const channelFacts = ({ channel, reference, reported }, mayList) => [
  ["Channel", channel && mayList ? link(channel, "orders", { channel }) : channel],
  [reported ? "Channel’s number" : "Your number", reference],
  ["Sold there", reported?.sold_at && dateTime(reported.sold_at)],
];
