//! The overview: what needs doing, sales by day, best sellers, and what is low or sold out.

import { count, h, many } from "../dom.js";
import { hasShipments, lowStock, money } from "../settings.js";
import { locked, may } from "./access.js";
import { salesChart } from "./chart.js";
import { firstStepsOr } from "./first-steps.js";
import { ZONE, balance, dayName, daysAgo, signedMoney } from "./format.js";
import { itemSearch } from "./item-search.js";
import { Filters } from "./lists.js";
import { Panel } from "./live.js";
import { owedItems } from "./owed.js";
import { recentWarnings } from "./recent-warnings.js";
import { get, getRows } from "./requests.js";
import { toDoCard } from "./to-do.js";
import { badge, blank, card, link, muted, stats, table, titleBar, variantLink } from "./widgets.js";

/** @typedef {import("./page-types.js").Page} Page */

const PERIODS = [["1", "Today"], ["7", "Last 7 days"], ["", "Last 30 days"], ["90", "Last 90 days"]];
const ROWS = 8;
const INTERVAL_MS = 5000;

/**
 * Shows a link to an item with its SKU, which tells apart variants that share a title.
 * @param {{item_number: number, title?: string, sku?: string, options?: Record<string, string>}} item
 */
const withSku = (item) => [variantLink(item), item.sku && h("div", { class: "hint" }, muted(item.sku))];

/** @param {Page} page */
function period({ query }) {
  const days = Number(PERIODS.find(([value]) => value === query.days)?.[0]) || 30;
  return { from: daysAgo(days - 1), to: daysAgo(0), zone: ZONE, currency: query.currency, channel: query.channel?.toLowerCase() };
}

/**
 * Links to the period's sales in other currencies, because a sales report covers only one currency.
 * @type {(page: Page, currency?: string, others?: string[]) => HTMLElement[]}
 */
function otherCurrencies({ query }, currency, others) {
  const links = others?.flatMap((code) => [" ", link(`Show ${code}`, "", { ...query, currency: code })]);
  return links ? [h("p", { class: "muted" }, `These are the sales in ${currency ?? "no currency"}. There are others in this period.`, links)] : [];
}

/** @typedef {import("./widgets.js").Column<import("./page-types.js").DaySales>} DayColumn */

/** @type {(total: import("./types.js").SalesTotals, currency?: string, channel?: string) => DayColumn[]} */
function dayColumns(total, currency, channel) {
  /** @type {DayColumn} */
  const refunds = ["Refunded", ({ refunded }) => money(refunded?.amount ?? 0, currency), "number"];
  /** @type {DayColumn} */
  const corrections = ["Corrected", ({ corrected }) => signedMoney(corrected?.amount ?? 0, currency), "number"];
  return [
    ["Day", ({ day }) => link(dayName(day), "orders", { from: day, to: day, channel })],
    ["Net units", ({ net }) => count(net.units), "number extra"],
    ["Sold", ({ sold }) => money(sold.amount, currency), "number"],
    ["Returned", ({ returned }) => money(returned.amount, currency), "number"],
    ...(total.refunded ? [refunds] : []),
    ...(total.corrected ? [corrections] : []),
    ["Net", ({ net }) => balance(net.amount, currency), "number"],
  ];
}

/** @type {(page: Page) => Panel} */
const salesByDay = (page) => new Panel(page, async (signal) => {
  const { rows, total, currency, other_currencies } = await get("/v1/sales", { ...period(page), by: "day" }, signal);
  const totals = stats(["Net sales", balance(total.net.amount, currency)], ["Sold", money(total.sold.amount, currency)],
    ["Returned", money(total.returned.amount, currency)], ["Refunded", total.refunded && money(total.refunded.amount, currency)],
    ["Corrected", total.corrected && signedMoney(total.corrected.amount, currency)],
    ["Net units", count(total.net.units)]);
  const others = otherCurrencies(page, currency, other_currencies);
  const hasSales = total.sold.units || total.returned.units || total.refunded || total.corrected;
  if (!hasSales) return [...others, blank("No sales in this period.")];
  return [totals, ...others, page.query.as === "table" ? table("Sales by day", dayColumns(total, currency, page.query.channel), rows.reverse(), ({ day }) => day) : salesChart(rows, currency)];
}, INTERVAL_MS);

/** @type {(page: Page) => Panel} */
const bestSellers = (page) => new Panel(page, async (signal) => {
  /** @type {{rows: import("./page-types.js").ItemSales[], currency?: string}} */
  const { rows, currency } = await get("/v1/sales", { ...period(page), by: "item", kits: page.query.kits, limit: ROWS }, signal);
  const sellers = rows.filter(({ net }) => net.units > 0);
  if (!sellers.length) return [blank("No sales in this period.")];
  /** @type {import("./widgets.js").Column<import("./page-types.js").ItemSales>[]} */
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
  /** @type {import("./types.js").Item[]} */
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
  return [...top, ...firstStepsOr(page, ...work, card("Sales by day", controls, days.element), h("div", { class: "columns" }, card("Best sellers", kits, best.element), low))];
}
