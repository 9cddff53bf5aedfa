//! The stock on each shelf at the end of a day.

import { count, h, isolated, many } from "../../shared/dom.js";
import { money } from "../../shared/settings.js";
import { ZONE, daysAgo } from "../ui/format.js";
import { Filters } from "../ui/lists.js";
import { locationFilter, locationName } from "../store/locations.js";
import { badge, blank, link, stats } from "../ui/widgets.js";
import { narrowFigures, withSku } from "./cells.js";
import { itemWords, longTable } from "./long-table.js";
import { FIRST_DAY, dateName, isDay, monthsAgo } from "./periods.js";
import { PAGE_ROWS, Report } from "./report.js";

/** @typedef {import("../types.js").StockReport} StockReport */
/** @typedef {import("../types.js").ShelfRow} Row */
/** @typedef {import("../types.js").Location} Location */
/** @typedef {import("./report.js").Reading} Reading */

/**
 * Reads all pages. They are empty while the store works backwards through its journal.
 * @type {(reading: Reading, day: string, location?: string) => Promise<StockReport>}
 */
async function readStock({ get, progress }, day, location) {
  /** @type {Row[]} */
  const rows = [];
  let incomplete = false;
  for (let after; ;) {
    /** @type {StockReport} */
    const page = await get("/v1/stock", { day, zone: ZONE, location, limit: PAGE_ROWS, after });
    rows.push(...page.rows);
    incomplete ||= page.incomplete;
    if (!page.next) return { ...page, rows, incomplete };
    after = page.next;
    if (page.percent < 100) progress(`Working out the stock of ${dateName(day)}: ${page.percent}% done`, page.percent);
    else progress(`Reading the stock of ${dateName(day)}: ${many(rows.length, "row")} so far`);
  }
}

/**
 * Says which figures are incomplete, and why.
 * @type {(report: StockReport) => HTMLElement[]}
 */
function caveats({ rows, incomplete }) {
  const untracked = new Set(rows.filter((row) => row.incomplete === "untracked").map((row) => row.item_number)).size;
  const negative = rows.filter((row) => row.incomplete === "negative").length;
  const texts = [
    incomplete && "This day is incomplete: it ended before the store began to record what is on each shelf. The figures are estimates, and items may be missing, so check them against a count.",
    untracked && `${many(untracked, "item is", "items are")} marked “Not tracked”: the store was not counting the units on that day or at some time since, `
      + "so the figures are only what is known.",
    negative && `${many(negative, "row is", "rows are")} marked “Incomplete”: sales that were reported later took more units than the shelf had on record. `
      + "Look for a delivery or a transfer that was entered late.",
  ];
  return texts.flatMap((text) => (text ? [h("p", { class: "notice" }, text)] : []));
}

/** @type {(report: StockReport, locations: Location[]) => import("../ui/widgets.js").Column<Row>[]} */
function columnsOf({ rows, currency }, locations) {
  const hasPlaces = locations.length > 1 || rows.some(({ location }) => location !== rows[0].location);
  const hasCommitted = rows.some(({ committed }) => committed);
  const place = (/** @type {Row} */ { location }) => locationName(locations, location);
  const price = (/** @type {Row} */ { unit_cost }) => (unit_cost === undefined ? "Unknown" : currency ? money(unit_cost, currency) : count(unit_cost));
  const item = (/** @type {Row} */ row) => [
    ...withSku(row),
    narrowFigures([hasPlaces && place(row), row.committed && `To ship ${count(row.committed)}`, `List price ${price(row)}`]),
    row.incomplete && h("div", {}, badge(row.incomplete === "untracked" ? "Not tracked" : "Incomplete", "warn")),
  ];
  /** @type {(import("../ui/widgets.js").Column<Row> | false)[]} */
  const columns = [
    ["Item", item, "text"],
    hasPlaces && ["Location", place, "text wide place"],
    ["On shelf", (row) => count(row.on_shelf), "number"],
    hasCommitted && ["To ship", (row) => count(row.committed), "number wide"],
    ["List price", price, "number wide"],
  ];
  return columns.flatMap((column) => (column ? [column] : []));
}

/** @type {(reading: Reading, filter: Record<string, string>) => Promise<import("./report.js").Result | string>} */
async function readReport(reading, { day, location }) {
  if (!isDay(day)) return "Enter the day whose stock you want, with a year after 1970.";
  const noLocation = () => h("p", { class: "notice" },
    `The shop has no location “${isolated(location ?? "")}” today. `, link("Show all locations", "reports/stock", { day }));
  const report = await readStock(reading, day, location).catch((error) => {
    if (error.code !== "no-such-location") throw error;
  });
  if (!report) return { title: `Stock on ${dateName(day)}`, content: [noLocation()] };
  /** @type {{locations: Location[]}} */
  const { locations } = await reading.get("/v1/locations", {});
  const { rows } = report;
  const isOver = report.day < daysAgo(0);
  const where = location ? `, ${isolated(locationName(locations, location))}` : "";
  const title = `Stock ${isOver ? "at the end of" : "so far on"} ${dateName(report.day)}${where}`;
  const head = [h("p", { class: "muted" }, `The day ends at midnight in the time zone ${report.zone}.`), ...caveats(report)];
  if (location && !locations.some(({ code }) => code === location)) head.push(noLocation());
  const name = ["stock", report.day, !isOver && "so-far", location].filter(Boolean).join("-");
  const file = { name, path: "/v1/stock:export", query: { day: report.day, zone: ZONE, location } };
  if (!rows.length) return { title, file, content: [...head, blank(report.incomplete ? "No stock is known for that day." : "Nothing was on the shelves.")] };

  const sum = (/** @type {"on_shelf" | "committed"} */ key) => rows.reduce((units, row) => units + row[key], 0);
  const committed = sum("committed");
  const totals = stats(
    [rows.some((row) => row.incomplete) ? "Known units on shelf" : "Units on shelf", count(sum("on_shelf"))],
    ["Units to ship", committed > 0 && count(committed)],
    ["Items", count(new Set(rows.map((row) => row.item_number)).size)]);
  const hint = `${committed ? "Units to ship were sold but had not left. Those that were in stock are part of On shelf. " : ""}`
    + "The list price is that day’s selling price. To value the stock at cost, add your purchase prices to the CSV.";
  const words = (/** @type {Row} */ row) => `${itemWords(row)} ${locationName(locations, row.location)}`;
  return { title, file, content: [...head, totals, h("p", { class: "hint" }, hint), longTable("Stock", columnsOf(report, locations), rows, words)] };
}

/** @type {(page: import("../page-types.js").Page) => HTMLElement[]} */
export function stockReport(page) {
  page.query.day ??= monthsAgo(1).to;
  const report = new Report(page, (reading) => readReport(reading, page.query));
  const filters = new Filters(page, report);
  report.reload();
  const day = filters.input("day", "At the end of", { type: "date", min: FIRST_DAY, max: daysAgo(0) });
  return [h("div", { class: "filters" }, day, locationFilter(filters)), report.element];
}
