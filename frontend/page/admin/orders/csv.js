//! Downloads all orders of a search as CSV, one row for each item and price of an order.

import { many, setText } from "../../shared/dom.js";
import { currency } from "../../shared/settings.js";
import { optionsCell, textCell } from "../reports/csv-cells.js";
import { runDownload } from "../ui/dialogs.js";
import { saveCsv } from "../ui/files.js";
import { daysAgo, decimal, localTime } from "../ui/format.js";
import { pricedLinesOf, returnedTotal, unitsIn } from "./purchases.js";
import { amountOf, takenBackLines } from "./reported.js";
import { get, retrying } from "../store/requests.js";

/** The CSV header. It starts with a byte order mark, without which Excel does not read the file as UTF-8. */
const HEADER = "\uFEFForder,time,state,customer,note,item_number,sku,title,quantity,returned,unit_price,amount,currency,options,day,to_ship,reference,list_price,channel"
  + ",line,kit,kit_title,kit_quantity,discount,returned_total,refunded,taken_back,taken_back_total\r\n";
const PAGE_SIZE = 1000;
/** Enough retries to outlast a leader election in the store. */
const RETRIES = 6;

/** @typedef {import("./purchases.js").OrderLine & {takenBack?: number, paidBack?: number}} Row */

/**
 * Returns the CSV row for units that a sales channel took back. The row sells nothing, so its sales columns are 0.
 * @type {(line: import("../types.js").ReportedLine) => Row}
 */
const takenBackRow = (line) => ({
  item_number: line.item_number ?? 0, sku: line.sku, title: line.title ?? "", line: line.id,
  quantity: 0, returned: 0, unit_cost: 0, takenBack: line.taken_back, paidBack: amountOf(line),
});

/** @type {(order: import("../types.js").Order) => string[]} */
function rowsOf(order) {
  const { code, decimals } = currency(order.currency);
  const day = localTime(new Date(order.time)).slice(0, 10);
  /** @type {Row[]} */
  const lines = [...pricedLinesOf(order), ...takenBackLines(order).map(takenBackRow)];
  const toShip = (/** @type {Row} */ line) =>
    (line === lines.find((one) => one.item_number === line.item_number) ? unitsIn(order.to_ship, line.item_number) : 0);
  const kitCells = (/** @type {Row} */ row) => {
    const kit = order.basket?.find(({ id, parts }) => parts && id === row.line);
    if (!kit) return ["", "", ""];
    return [kit.item_number, textCell(kit.title), row === lines.find((one) => one.line === kit.id) ? kit.quantity : 0];
  };
  // Order-level amounts appear only in the order's first row, so that their columns can be summed.
  const sums = [order.discount ?? 0, returnedTotal(order), order.refunded ?? 0];
  return lines.map((line, index) => `${[
    order.id, order.time, order.state, textCell(order.customer), textCell(order.note),
    line.item_number, textCell(line.sku), textCell(line.title), line.quantity, line.returned,
    decimal(line.unit_cost, decimals), decimal(BigInt(line.unit_cost) * BigInt(line.quantity), decimals), code,
    optionsCell(line.options), day,
    order.to_ship ? toShip(line) : "",
    textCell(order.reference), line.list_cost === undefined ? "" : decimal(line.list_cost, decimals), textCell(order.channel),
    textCell(line.line), ...kitCells(line), ...sums.map((amount) => decimal(index === 0 ? amount : 0, decimals)),
    line.takenBack ?? 0, decimal(line.paidBack ?? 0, decimals),
  ].join(",")}\r\n`);
}

/**
 * @param {(signal: AbortSignal) => Promise<import("../page-types.js").Query>} selection returns the filters that select
 *   the orders
 */
export const downloadOrders = (selection) => runDownload("Download CSV", "Reading orders", async (signal, status) => {
  const parts = [new Blob([HEADER])];
  let total = 0;
  const query = { ...(await selection(signal)), limit: PAGE_SIZE, after: null };
  do {
    const { orders, next } = await retrying(RETRIES, () => get("/v1/orders", query, signal));
    parts.push(new Blob([orders.flatMap(rowsOf).join("")]));
    total += orders.length;
    setText(status, `${many(total, "order")} read so far…`);
    query.after = next;
  } while (query.after);
  saveCsv(`orders-${daysAgo(0)}.csv`, parts);
  return `Downloaded ${many(total, "order")}.`;
});
