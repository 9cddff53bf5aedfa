//! The list of orders to ship, from which a packer prints pick lists and slips, and starts packing.

import { count, h, many } from "../../shared/dom.js";
import { hasShipments } from "../../shared/settings.js";
import { locked, may } from "../store/access.js";
import { dateTime } from "../ui/format.js";
import { Filters, PAGE_SIZE, pagedList } from "../ui/lists.js";
import { Panel } from "../store/live.js";
import { locationFilter } from "../store/locations.js";
import { contents, customerOf, orderAlerts, orderLink, orderStatus, unitsIn } from "../orders/purchases.js";
import { getRows } from "../store/requests.js";
import { readyFilter } from "../orders/waiting-orders.js";
import { actions, address, button, link, muted, table, titleBar } from "../ui/widgets.js";
import { dueAt, lineOf } from "./parcels.js";
import { pickListPage } from "./pick-list.js";
import { scopeOf, toShipFilter, withUnmatchedLines } from "./queue.js";
import { slipsPage } from "./slips.js";
import { Station } from "./station.js";

/** @typedef {import("../page-types.js").Page} Page */
/** @typedef {import("../types.js").Order} Order */
/** @typedef {import("../page-types.js").Child} Child */

const UNMATCHED_INTERVAL_MS = 30_000;

/** @type {(scope: import("./queue.js").Scope) => import("../ui/widgets.js").Column<Order>[]} */
function columnsOf(scope) {
  const due = (/** @type {Order} */ order) => contents({ lines: dueAt(order, scope.location).map((units) => ({ ...lineOf(order, units.item_number), ...units })) });
  return [
    ["Order", (order) => [orderLink(order, may("stock") ? scope : {}, may("stock") ? "pack" : "orders"), h("div", { class: "on-phone muted" }, dateTime(order.time))], "order-name"],
    ["Time", ({ time }) => muted(dateTime(time)), "extra"],
    ["Customer", customerOf, "clip extra"],
    ["Items", (order) => [due(order), h("div", { class: "on-phone" }, orderAlerts(order, scope.location))], "clip"],
    ["Status", (order) => orderStatus(order, scope.location), "extra"],
    ["Units", (order) => count(unitsIn(dueAt(order, scope.location))), "number"],
  ];
}

/**
 * Warns about channel orders in which no line matches an item. These orders are missing from the list of orders to
 * ship, although their customers are waiting.
 * @type {(page: Page) => Panel}
 */
const unlistedOrders = (page) => new Panel({ ...page, onState: () => {} }, async (signal) => {
  const orders = (await withUnmatchedLines(scopeOf(page.query), signal)).filter((order) => order.lines.length === 0);
  return [orders.length > 0 && h("p", { class: "notice" }, `Not in this list: ${many(orders.length, "order")} of other channels without any known item. `,
    link("View unmatched orders", "orders", { unmatched: true }))];
}, UNMATCHED_INTERVAL_MS);

/** @type {(page: Page) => Child[]} */
export function toShipPage(page) {
  const title = page.title("Orders to ship");
  if (!hasShipments()) return [title, h("p", { class: "card blank" }, h("span", {}, "This shop does not record shipments. Turn them on under ", link("Settings", "settings"), "."))];
  const { query } = page;
  const list = pagedList(page, {
    load: async (signal) => getRows("orders", { ...(await toShipFilter(scopeOf(query), signal)), after: query.after, limit: PAGE_SIZE }, signal),
    draw: (orders) => table("Orders to ship", columnsOf(scopeOf(query)), orders, (order) => order.id),
    empty: () => (Object.values(scopeOf(query)).some(Boolean) ? "No orders to ship match these filters." : "No orders to ship."),
    noun: "order",
  });
  const unlisted = unlistedOrders(page);
  const filters = new Filters(page, list, unlisted);
  const go = (/** @type {string} */ path) => () => (location.hash = address(path, scopeOf(query)));
  return [
    // The packing screen does the lookup of the number, because that screen queues any codes scanned in the meantime.
    may("stock") && new Filters(page).search("Scan or type an order’s number", async (number) => address("pack/next", { ...scopeOf(query), number })),
    titleBar(title, actions(button("Pick list", go("pack/pick-list")), button("Packing slips", go("pack/slips")), may("stock") && button("Start packing", go("pack/next"), "primary"))),
    h("div", { class: "aside" }, unlisted.element),
    h("div", { class: "card" },
      filters.folded(readyFilter(filters), locationFilter(filters), filters.channel(), filters.item()),
      list.element),
  ];
}

/**
 * Routes the subpages of the orders to ship: the pick list, the packing slips and the packing screen.
 * @type {(page: Page, id: string) => Child[]}
 */
export function packingPage(page, id) {
  if (id === "pick-list") return pickListPage(page);
  if (id === "slips") return slipsPage(page);
  return may("stock") ? new Station(page, id).content : [page.title("Pack orders"), locked("stock", "the packing screen")];
}
