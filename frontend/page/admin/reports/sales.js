//! The sales of any period by day, month or item.

import { count, h, many } from "../../shared/dom.js";
import { channelFilter } from "../orders/channel-filter.js";
import { ZONE, dateTime, daysAgo, localTime } from "../ui/format.js";
import { Filters } from "../ui/lists.js";
import { blank } from "../ui/widgets.js";
import { itemWords, longTable } from "./long-table.js";
import { periodFilter } from "./period-filter.js";
import { dayCount, periodFileName, periodName, periodOf } from "./periods.js";
import { PAGE_ROWS, Report } from "./report.js";
import { chartOf, hasSales, otherCurrencies, salesColumns, salesTotals } from "./sales-figures.js";

/** @typedef {import("../types.js").SalesReport} SalesReport */
/** @typedef {import("../page-types.js").Page} Page */
/** @typedef {import("../page-types.js").Query} Query */
/** @typedef {import("./report.js").Reading} Reading */
/** @typedef {import("./report.js").Result} Result */
/** @typedef {import("./periods.js").Period} Period */

const GROUPINGS = [["", "Day"], ["month", "Month"], ["item", "Item"]];
const MAX_DAYS = 1000;
/** The store sums sales by quarter hours. */
const STEP_MS = 15 * 60_000;

/**
 * Reads all pages of a report by item. Returns `null` if its sales changed meanwhile, because a new sale changes the
 * ranking, and an item that moves to an earlier page would be missing.
 * @type {(reading: Reading, query: Query) => Promise<SalesReport | null>}
 */
async function readItems({ get, progress }, query) {
  /** @type {SalesReport} */
  const report = await get("/v1/sales", { ...query, limit: PAGE_ROWS });
  const sums = (/** @type {SalesReport} */ { total, currency }) => JSON.stringify([total, currency]);
  while (report.more) {
    progress(`${many(report.rows.length, "item")} read so far…`);
    /** @type {SalesReport} */
    const next = await get("/v1/sales", { ...query, limit: PAGE_ROWS, offset: report.rows.length });
    if (sums(next) !== sums(report)) return null;
    report.rows.push(...next.rows);
    report.more = next.more;
  }
  return report;
}

/**
 * Reads a whole report. If new sales disturb that, the report ends at the last quarter hour, which is its `cutOff`.
 * @type {(reading: Reading, query: Query & Period) => Promise<SalesReport & {cutOff?: Date} | null>}
 */
async function readSales(reading, query) {
  if (query.by !== "item") return reading.get("/v1/sales", query);
  const whole = await readItems(reading, query);
  if (whole) return whole;
  const cutOff = new Date(Date.now() - (Date.now() % STEP_MS));
  const time = localTime(cutOff);
  if (time <= `${query.from}T00:00` || time.slice(0, 10) > query.to) return null;
  const earlier = await readItems(reading, { ...query, to: cutOff.toISOString() });
  return earlier && { ...earlier, cutOff };
}

/**
 * Says how the report's amounts add up.
 * @type {(report: SalesReport) => string}
 */
const arithmetic = ({ total }) => `Net sales are Sold less Returned${total.refunded ? " and Refunded" : ""}${total.corrected ? ", plus Corrected" : ""}.`
  + `${total.discounted ? " The discounts are already taken off Sold." : ""}`
  + " A return or refund counts on the day on which it was made."
  + (total.unmatched ? " Unmatched is what channels sold of unknown items. It is in no other figure." : "")
  + (total.late ? " Reported later is the part of the net sales that channels reported only after this period had ended." : "");

/** @type {(page: Page, reading: Reading, period: Period) => Promise<Result | string>} */
async function readReport(page, reading, period) {
  const { from, to } = period;
  const by = page.query.by || "day";
  const channel = page.query.channel?.toLowerCase();
  const kits = by === "item" ? page.query.kits : "";
  if (by === "day" && dayCount(period) > MAX_DAYS) return `A report by day covers at most ${count(MAX_DAYS)} days. Choose Month under By, or a shorter period.`;
  const query = { from, to, zone: ZONE, by, channel, kits, currency: page.query.currency };
  const report = await readSales(reading, query);
  if (!report) return "New sales kept changing the report while its items were read. Choose a period that is over.";

  const { cutOff } = report;
  const title = `Sales for ${periodName(period)}${channel ? `, channel ${channel}` : ""}`;
  const end = dateTime((cutOff ?? new Date()).toISOString());
  const state = cutOff ? ` New sales keep arriving, so the report ends at ${end}.` : to >= daysAgo(0) ? ` The period is not over: these are the sales until ${end}.` : "";
  const days = period.name ? `${periodName({ from, to })}. ` : "";
  const head = [h("p", { class: "muted" }, `${days}Days are those of the time zone ${report.zone}.${state}`), otherCurrencies(page, report)];
  const name = [
    "sales", periodFileName(period), cutOff && `until-${localTime(cutOff).replace(":", "")}`, `by-${by}`, kits === "whole" && "whole-kits", channel,
    report.other_currencies && report.currency,
  ];
  const shown = { ...query, to: cutOff?.toISOString() ?? to, currency: report.other_currencies ? report.currency : query.currency };
  const file = { name: name.filter(Boolean).join("-"), path: "/v1/sales:export", query: shown };
  if (!hasSales(report)) return { title, file, content: [...head, blank("No sales in this period.")] };
  const rows = longTable(`Sales by ${by}`, salesColumns(report, { from, to, channel }), report.rows, by === "item" ? itemWords : undefined);
  const chart = by !== "item" && report.rows.length > 1 && chartOf(report);
  return { title, file, content: [...head, salesTotals(report), h("p", { class: "hint" }, arithmetic(report)), chart, rows] };
}

/** @type {(page: Page) => HTMLElement[]} */
export function salesReport(page) {
  let sampled = "";
  const report = new Report(page, async (reading) => {
    kits.hidden = page.query.by !== "item";
    const period = periodOf(page.query);
    if (typeof period === "string") return period;
    // A channel of an earlier period may have no recent order.
    if (sampled !== periodFileName(period)) channels.offerFrom({ from: period.from, to: period.to, zone: ZONE });
    sampled = periodFileName(period);
    return readReport(page, reading, period);
  });
  const filters = new Filters(page, report);
  const channels = channelFilter(filters);
  const kits = filters.select("kits", "Count kits", [["", "As their parts"], ["whole", "As kits"]]);
  report.reload();
  return [h("div", { class: "filters" }, periodFilter(filters), filters.select("by", "By", GROUPINGS), kits, channels.element), report.element];
}
