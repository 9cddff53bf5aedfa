//! The parts of a sales report that the overview shows too: its totals, chart and columns.

import { count, h, many } from "../../shared/dom.js";
import { salesChart } from "./chart.js";
import { balance, dayName, signedMoney } from "../ui/format.js";
import { link, stats } from "../ui/widgets.js";
import { narrowFigures, withSku } from "./cells.js";
import { calendarPeriod, dateName } from "./periods.js";

/** @typedef {import("../types.js").SalesReport} SalesReport */
/** @typedef {import("../types.js").SalesRow} SalesRow */
/** @typedef {import("../types.js").SalesTotals} SalesTotals */
/** @typedef {import("./periods.js").Period} Period */
/** @typedef {import("../ui/widgets.js").Column<SalesRow>} Column */
/** @typedef {import("../page-types.js").Child} Child */

/** @type {{key: keyof SalesTotals, label: string, format: typeof balance}[]} */
const AMOUNTS = [
  { key: "sold", label: "Sold", format: balance },
  { key: "returned", label: "Returned", format: balance },
  { key: "refunded", label: "Refunded", format: balance },
  { key: "corrected", label: "Corrected", format: signedMoney },
  { key: "discounted", label: "Discounts given", format: balance },
];
const SHORT_MONTH = new Intl.DateTimeFormat("en", { month: "short", year: "numeric", timeZone: "UTC" });

/**
 * Returns the kinds of amounts that a report has, each with a function that formats it for a row or the total.
 * @param {SalesReport} report
 */
const amountsOf = ({ total, currency }) => AMOUNTS.filter(({ key }) => total[key]).map(({ key, label, format }) => ({
  key, label, of: (/** @type {SalesTotals} */ sums) => format(sums[key]?.amount ?? 0, currency),
}));

/** @type {(report: SalesReport) => boolean} */
export const hasSales = ({ total }) =>
  Boolean(total.sold.units || total.sold.amount || total.returned.units || total.returned.amount || total.refunded
    || total.corrected || total.discounted || total.unmatched);

/** @type {(report: SalesReport) => HTMLElement} */
export function salesTotals(report) {
  const { total, currency } = report;
  const amounts = amountsOf(report).map(({ label, of }) => [label, of(total)]);
  const unmatched = ["Unmatched", total.unmatched && balance(total.unmatched.amount, currency)];
  const late = ["Reported later", total.late && balance(total.late.amount, currency)];
  const units = ["Net units", count(total.net.units)];
  return stats(["Net sales", balance(total.net.amount, currency)], ...amounts, unmatched, late, units);
}

/**
 * Links to the period's sales in other currencies, because a sales report covers only one currency.
 * @type {(page: import("../page-types.js").Page, report: SalesReport) => HTMLElement | undefined}
 */
export function otherCurrencies({ path, query }, { currency, other_currencies }) {
  const links = other_currencies?.flatMap((code) => [" ", link(`Show ${code}`, path, { ...query, currency: code })]);
  return links && h("p", { class: "notice" }, `These are the sales in ${currency ?? "no currency"}. There are others in this period.`, links);
}

/** @type {(report: SalesReport) => HTMLElement} */
export const chartOf = ({ rows, by, currency }) =>
  salesChart(rows.map(({ day, month = "", net }) => ({ name: day ? dayName(day) : SHORT_MONTH.format(new Date(month)), net })), by, currency);

/**
 * Returns the heading and the content of the column that names a report's rows. A day or month links to its orders.
 * @type {(by: string, filter: Period & {channel?: string}) => [string, (row: SalesRow) => Child[]]}
 */
function nameColumn(by, { from, to, channel }) {
  if (by === "item") return ["Item", ({ item_number = 0, ...row }) => withSku({ item_number, ...row })];
  const nameOf = from.slice(0, 4) === to.slice(0, 4) ? dayName : dateName;
  if (by === "day") return ["Day", ({ day = "" }) => [link(nameOf(day), "orders", { from: day, to: day, channel })]];
  return ["Month", ({ month = "" }) => {
    const whole = /** @type {Period} */ (calendarPeriod(month));
    const part = { from: whole.from < from ? from : whole.from, to: whole.to > to ? to : whole.to };
    const isWhole = part.from === whole.from && part.to === whole.to;
    return [link(whole.name, "orders", { ...part, channel }), !isWhole && h("div", { class: "hint" }, `Only ${dayName(part.from)} to ${dayName(part.to)}`)];
  }];
}

/** @type {(report: SalesReport, filter: Period & {channel?: string}) => Column[]} */
export function salesColumns(report, filter) {
  const [heading, name] = nameColumn(report.by, filter);
  const amounts = amountsOf(report);
  const unmatched = (/** @type {SalesRow} */ row) => balance(row.unmatched?.amount ?? 0, report.currency);
  const figures = (/** @type {SalesRow} */ row) => narrowFigures([
    row.net.units && many(row.net.units, "net unit"),
    ...amounts.map(({ key, label, of }) => row[key]?.amount && `${label} ${of(row)}`),
    row.unmatched && `Unmatched ${unmatched(row)}`,
  ]);
  /** @type {Column[]} */
  const columns = amounts.map(({ label, of }) => [label, of, "number wide"]);
  // Discounts and unmatched lines come after the net sales, because they are not among its terms.
  const besides = report.total.discounted ? columns.splice(-1) : [];
  if (report.rows.some((row) => row.unmatched)) besides.push(["Unmatched", unmatched, "number wide"]);
  return [
    [heading, (row) => [...name(row), figures(row)], "text"],
    ["Net units", ({ net }) => count(net.units), "number wide"],
    ...columns,
    ["Net sales", ({ net }) => balance(net.amount, report.currency), "number"],
    ...besides,
  ];
}
