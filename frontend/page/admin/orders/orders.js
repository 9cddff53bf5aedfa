//! The list of orders.

import { h } from "../../shared/dom.js";
import { hasShipments, money } from "../../shared/settings.js";
import { locked, may } from "../store/access.js";
import { withKey } from "../counter/line-form.js";
import { newOrder } from "../counter/new-order.js";
import { download } from "../ui/download.js";
import { ZONE, dateTime, daysAgo } from "../ui/format.js";
import { byCode, itemFilter } from "../ui/item-search.js";
import { Filters, PAGE_SIZE, pagedList } from "../ui/lists.js";
import { locationFilter } from "../store/locations.js";
import { byNumber, suffixIn } from "./order-numbers.js";
import { ORDER_STATES, contents, customerOf, orderLink, orderStatus } from "./purchases.js";
import { get, getRows, unlessMissing } from "../store/requests.js";
import { readyFilter } from "./waiting-orders.js";
import { actions, address, button, link, muted, table, titleBar } from "../ui/widgets.js";

const FULFILMENTS = [["", "Any"], ["unshipped", "To ship"], ["partly-shipped", "Partly shipped"], ["shipped", "Shipped"]];

/**
 * Returns the columns of the order list. The filter `location` is passed on in the links to the orders.
 * @type {(location?: string) => import("../ui/widgets.js").Column<import("../types.js").Order>[]}
 */
const columnsOf = (location) => [
  ["Order", (order) => [orderLink(order, { location }), h("div", { class: "on-phone muted" }, dateTime(order.time))], "order-name"],
  ["Time", ({ time }) => muted(dateTime(time)), "extra"],
  ["Customer", (order) => [customerOf(order), h("div", { class: "on-phone" }, orderStatus(order, location))], "clip"],
  ["Items", contents, "clip extra"],
  ["Status", (order) => orderStatus(order, location), "extra"],
  ["Total", ({ total, currency }) => money(total, currency), "number"],
];

/**
 * Finds the newest order whose id ends in the typed digits. Id suffixes have no index, so the scan stops at the first
 * match.
 * @type {(query: import("../page-types.js").Query, text: string, signal?: AbortSignal) => ReturnType<typeof getRows>}
 */
const byShortId = (query, text, signal) => getRows("orders", { order: "newest", ...query, customer: undefined, id_suffix: suffixIn(text), limit: 1 }, signal);

/**
 * Whether any order has this customer. Errors count as no, so that searches by id or number keep working while the
 * customer index is unavailable.
 * @type {(customer: string, signal?: AbortSignal) => Promise<boolean>}
 */
const isCustomer = (customer, signal = undefined) => getRows("orders", { customer, limit: 1 }, signal).then(({ rows }) => rows.length > 0, () => false);

/**
 * Converts search text to a filter: by customer if that customer has orders, and otherwise by order number.
 * @type {(text: string | undefined, signal: AbortSignal) => Promise<import("../page-types.js").Query>}
 */
const searchFilter = async (text, signal) =>
  (text && !(await isCustomer(text, signal)) && (await byNumber(text, signal).catch(() => null))?.filter) || { customer: text };

/**
 * Creates the search box for orders. Enter opens the order with the typed number. Unless the text is a customer's name,
 * Enter also finds an order by id, idempotency key or tracking number, and the orders of a product by its code.
 * @type {(filters: Filters) => HTMLElement}
 */
export const orderSearch = (filters) => filters.search(may("read") ? "Number, customer or barcode" : "Open an order by its id", async (text) => {
  const path = `orders/${encodeURIComponent(text)}`;
  if (!may("read")) return address(path);
  const open = (/** @type {{id: string}[]} */ rows, /** @type {import("../page-types.js").Query} */ filter) => (rows.length === 1 ? address(`orders/${rows[0].id}`) : address("orders", filter));
  const [numbered, hasCustomer] = await Promise.all([byNumber(text).catch(() => null), isCustomer(text)]);
  if (numbered) return open(numbered.rows, hasCustomer ? numbered.filter : { q: text });
  if (!hasCustomer) {
    const order = /^[!-~]+$/.test(text) && (await get(`/v1/${path}`).catch(unlessMissing));
    if (order) return address(`orders/${order.id}`);
    const labelled = (await getRows("orders", { shipment_reference: text, limit: 2 }).catch(() => null))?.rows;
    if (labelled?.length) return open(labelled, { shipment_reference: text });
    const items = await byCode(text);
    if (items.length) return address("orders", { item: items.length === 1 ? items[0].sku ?? `#${items[0].item_number}` : text });
    const [short] = suffixIn(text) ? (await byShortId({}, text)).rows : [];
    if (short) return address(`orders/${short.id}`);
  }
  return filters.page.path === "orders" ? null : address("orders", { q: text });
});

/** @param {import("../page-types.js").Page} page */
export function ordersPage(page) {
  if (!may("read")) return [orderSearch(new Filters(page)), titleBar(page.title("Orders")), locked("read", "all orders")];
  const { query } = page;
  const selection = async (/** @type {AbortSignal} */ signal) => {
    const { q, reference, shipment_reference, location, item, state, fulfilment, from, to, channel, unmatched } = query;
    // The store rejects the filter `ready` in combination with `fulfilment=shipped`.
    const ready = fulfilment !== "shipped" && query.ready;
    // List orders to ship oldest first, so that the order that has waited longest is shipped first.
    const order = fulfilment === "unshipped" || ready ? "oldest" : "newest";
    const found = await searchFilter(q, signal);
    return {
      reference, ...found, shipment_reference, location, item: await itemFilter(item, signal), state, fulfilment,
      from, to, zone: (from || to) && ZONE, channel: found.channel ?? channel?.toLowerCase(), unmatched, ready, order,
    };
  };
  const list = pagedList(page, {
    load: async (signal) => {
      const filter = { ...(await selection(signal)), after: query.after };
      const found = await getRows("orders", { ...filter, limit: PAGE_SIZE }, signal);
      return found.rows.length === 0 && suffixIn(query.q) ? byShortId(filter, query.q, signal) : found;
    },
    draw: (orders) => table("Orders", columnsOf(query.location), orders, (order) => order.id),
    empty: () => {
      if (query.q) return "No orders match. Enter a customer or an order’s number exactly as the list shows it. For a whole id, a tracking number or a product’s code, press Enter too.";
      return Object.values(query).some(Boolean) ? "No orders match these filters." : "No orders yet.";
    },
    noun: "order",
  });
  const filters = new Filters(page, list);
  const downloadOrders = () => download("Download CSV", "Reading orders", {
    name: `orders-${daysAgo(0)}`,
    path: "/v1/orders:export",
    query: async (signal) => ({ ...(await selection(signal)), zone: ZONE }),
    done: "Downloaded the orders.",
  });
  const date = { type: "date", max: "9999-12-31" };
  return [
    orderSearch(filters),
    titleBar(page.title("Orders"), actions(
      hasShipments() && link("Orders to ship", "pack"),
      button("Download CSV", downloadOrders),
      may("buy") && withKey(button("New order", () => newOrder(), "primary")))),
    h("div", { class: "card" },
      filters.folded(
        filters.item(),
        filters.select("state", "Status", [["", "Any"], ...Object.entries(ORDER_STATES).map(([state, { label }]) => [state, label])]),
        hasShipments() && filters.select("fulfilment", "Shipping", FULFILMENTS),
        hasShipments() && readyFilter(filters),
        locationFilter(filters),
        filters.input("from", "From", date),
        filters.input("to", "To", date),
        filters.channel(),
        filters.select("unmatched", "Lines", [["", "Any"], ["true", "Unmatched"]])),
      list.element),
  ];
}
