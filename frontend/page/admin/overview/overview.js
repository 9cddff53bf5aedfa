//! The overview: what needs doing, sales by day, best sellers, and what is low or sold out.

import { count, h, many } from "../../shared/dom.js";
import { hasShipments, lowStock, money } from "../../shared/settings.js";
import { locked, may } from "../store/access.js";
import { firstStepsOr } from "./first-steps.js";
import { ZONE, balance, signedMoney } from "../ui/format.js";
import { itemSearch } from "../ui/item-search.js";
import { Filters } from "../ui/lists.js";
import { Panel } from "../store/live.js";
import { owedItems } from "../item/owed.js";
import { recentWarnings } from "./recent-warnings.js";
import { withSku } from "../reports/cells.js";
import { lastDays } from "../reports/periods.js";
import { chartOf, hasSales, otherCurrencies, salesColumns, salesTotals } from "../reports/sales-figures.js";
import { get, getRows } from "../store/requests.js";
import { toDoCard } from "./to-do.js";
import { actions, badge, blank, card, link, muted, table, titleBar } from "../ui/widgets.js";

/** @typedef {import("../page-types.js").Page} Page */

const PERIODS = [["1", "Today"], ["7", "Last 7 days"], ["", "Last 30 days"], ["90", "Last 90 days"]];
const ROWS = 8;
const INTERVAL_MS = 5000;

/** @param {Page} page */
function period({ query }) {
  const days = Number(PERIODS.find(([value]) => value === query.days)?.[0]) || 30;
  return { ...lastDays(days), zone: ZONE, currency: query.currency, channel: query.channel?.toLowerCase() };
}

/** @type {(page: Page) => Panel} */
const salesByDay = (page) => new Panel(page, async (signal) => {
  const query = period(page);
  /** @type {import("../types.js").SalesReport} */
  const report = await get("/v1/sales", { ...query, by: "day" }, signal);
  const others = otherCurrencies(page, report);
  if (!hasSales(report)) return [others, blank("No sales in this period.")];
  const asTable = () => table("Sales by day", salesColumns(report, query), report.rows.reverse(), ({ day = "" }) => day);
  return [salesTotals(report), others, page.query.as === "table" ? asTable() : chartOf(report)];
}, INTERVAL_MS);

/** @type {(page: Page) => Panel} */
const bestSellers = (page) => new Panel(page, async (signal) => {
  /** @type {{rows: import("../page-types.js").ItemSales[], currency?: string}} */
  const { rows, currency } = await get("/v1/sales", { ...period(page), by: "item", kits: page.query.kits, limit: ROWS }, signal);
  const sellers = rows.filter(({ net }) => net.units > 0);
  if (!sellers.length) return [blank("No sales in this period.")];
  /** @type {import("../ui/widgets.js").Column<import("../page-types.js").ItemSales>[]} */
  const columns = [
    ["Item", withSku, "text"],
    ["Units", ({ net }) => count(net.units), "number"],
    ["Net sales", ({ net, refunded, corrected }) => [
      balance(net.amount, currency),
      refunded?.amount ? h("div", { class: "hint" }, `${money(refunded.amount, currency)} refunded`) : null,
      corrected?.amount ? h("div", { class: "hint" }, `${signedMoney(corrected.amount, currency)} corrected`) : null,
    ], "number"],
  ];
  return [table("Best sellers", columns, sellers, (row) => row.item_number)];
}, INTERVAL_MS);

/** @type {(page: Page) => Panel} */
const lowItems = (page) => new Panel(page, async (signal) => {
  // The store lists items by number, so query the sold-out items separately to be able to show them first.
  const lists = await Promise.all([0, lowStock()].map((most) => getRows("items", { max_quantity: most, stock: true, limit: ROWS }, signal)));
  /** @type {import("../types.js").Item[]} */
  const items = [...lists[0].rows, ...lists[1].rows.filter((item) => item.quantity > 0)].sort((a, b) => a.quantity - b.quantity);
  if (!items.length) return [blank(lowStock() ? `No active item is down to ${many(lowStock(), "unit")}.` : "No active item is sold out.")];
  return [table("Low or sold out", [
    ["Item", withSku, "text"],
    ["Available", ({ quantity, held }) => (quantity ? badge(`${quantity} left`, "warn") : held ? badge("All held", "warn") : badge("Sold out", "bad")), "number"],
  ], items.slice(0, ROWS), (item) => item.item_number)];
}, INTERVAL_MS);

/** @param {Page} page */
export function overviewPage(page) {
  const top = [itemSearch(new Filters(page)), titleBar(page.title("Overview"), hasShipments() && may("read") && link("Orders to ship", "pack"))];
  const work = [toDoCard(page), owedItems(page)];
  const low = card("Low or sold out", link("View all", "items", { show: "low" }), lowItems(page).element);
  if (!may("read")) return [...top, ...firstStepsOr(page, ...work, locked("read", "sales"), low)];
  work.push(recentWarnings(page));
  const days = salesByDay(page);
  const best = bestSellers(page);
  const filters = new Filters(page, days, best);
  const controls = h("div", { class: "filters inline" },
    filters.select("days", "Period", PERIODS), filters.select("as", "View", [["", "Chart"], ["table", "Table"]]), filters.channel());
  const kits = h("div", { class: "filters inline" }, filters.select("kits", "Count kits", [["", "As their parts"], ["whole", "As kits"]]));
  const reports = titleBar(actions(link("Sales of any month or year", "reports"), link("Stock on a day", "reports/stock")), muted(`Time zone: ${ZONE}`));
  return [...top, ...firstStepsOr(page, ...work, card("Sales by day", controls, days.element, reports), h("div", { class: "columns" }, card("Best sellers", kits, best.element), low))];
}
