//! The list of orders.

import { h } from "../dom.js";
import { hasShipments, money } from "../settings.js";
import { locked, may } from "./access.js";
import { downloadOrders } from "./csv.js";
import { ZONE, dateTime } from "./format.js";
import { itemFilter } from "./item-search.js";
import { Filters, PAGE_SIZE, pagedList } from "./lists.js";
import { locationFilter } from "./locations.js";
import { ORDER_STATES, contents, customerOf, orderLink, orderStatus } from "./purchases.js";
import { get, getRows, unlessMissing } from "./requests.js";
import { address, button, muted, table, titleBar } from "./widgets.js";

const FULFILMENTS = [["", "Any"], ["unshipped", "To ship"], ["partly-shipped", "Partly shipped"], ["shipped", "Shipped"]];

/** @type {(location?: string) => import("./widgets.js").Column<import("./types.js").Order>[]} A packer's location goes along to the order. */
const columnsOf = (location) => [
  ["Order", (order) => [orderLink(order, { location }), h("div", { class: "on-phone muted" }, dateTime(order.time))], "order-name"],
  ["Time", ({ time }) => muted(dateTime(time)), "extra"],
  ["Customer", (order) => [customerOf(order), h("div", { class: "on-phone" }, orderStatus(order))], "clip"],
  ["Items", contents, "clip extra"],
  ["Status", orderStatus, "extra"],
  ["Total", ({ total, currency }) => money(total, currency), "number"],
];

/** @type {(text?: string) => string | undefined} The digits of an id as the list shows it. */
const suffixIn = (text = "") => /^(?:…|\.{3}|#)?\s*([\da-f]{8})$/i.exec(text)?.[1];

/**
 * The newest order that ends in a short id. There is no index for that, so the scan stops at the first.
 * @type {(query: import("./types.js").Query, text: string, signal?: AbortSignal) => ReturnType<typeof getRows>}
 */
const byShortId = (query, text, signal) => getRows("orders", { order: "newest", ...query, customer: undefined, id_suffix: suffixIn(text), limit: 1 }, signal);

/** @type {(filters: Filters) => HTMLElement} Enter opens the order with that id, idempotency key, reference or tracking number, unless a customer has that name. */
export const orderSearch = (filters) => filters.search(may("read") ? "Search by customer or order id" : "Open an order by its id", async (text) => {
  const path = `orders/${encodeURIComponent(text)}`;
  if (!may("read")) return address(path);
  // Ids work even while the index of customers does not.
  const byCustomer = await getRows("orders", { customer: text, limit: 1 }).catch(() => null);
  const order = !byCustomer?.rows.length && /^[!-~]+$/.test(text) && (await get(`/v1/${path}`).catch(unlessMissing));
  if (order) return address(`orders/${order.id}`);
  for (const name of byCustomer?.rows.length ? [] : ["reference", "shipment_reference"]) {
    const rows = (await getRows("orders", { [name]: text, limit: 2 }).catch(() => null))?.rows ?? [];
    if (rows.length) return rows.length === 1 ? address(`orders/${rows[0].id}`) : address("orders", { [name]: text });
  }
  const [short] = !byCustomer?.rows.length && suffixIn(text) ? (await byShortId({}, text)).rows : [];
  if (short) return address(`orders/${short.id}`);
  return filters.page.path === "orders" ? null : address("orders", { q: text });
});

/** @param {import("./types.js").Page} page */
export function ordersPage(page) {
  if (!may("read")) return [orderSearch(new Filters(page)), titleBar(page.title("Orders")), locked("read", "all orders")];
  const { query } = page;
  const selection = async (/** @type {AbortSignal} */ signal) => {
    const { q, reference, shipment_reference, location, item, state, fulfilment, from, to, channel, unmatched } = query;
    // What has waited longest is shipped first.
    const order = fulfilment === "unshipped" ? "oldest" : "newest";
    return {
      customer: q, reference, shipment_reference, location, item: await itemFilter(item, signal), state, fulfilment,
      from, to, zone: (from || to) && ZONE, channel: channel?.toLowerCase(), unmatched, order,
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
      if (query.q) return "No orders match. A customer must match exactly. For an order, enter its id as the list shows it. For its whole id, your own number or a tracking number, press Enter too.";
      return Object.values(query).some(Boolean) ? "No orders match these filters." : "No orders yet.";
    },
    noun: "order",
  });
  const filters = new Filters(page, list);
  const date = { type: "date", max: "9999-12-31" };
  return [
    orderSearch(filters),
    titleBar(page.title("Orders"), button("Download CSV", () => downloadOrders(selection))),
    h("div", { class: "card" },
      h("div", { class: "filters" },
        filters.input("item", "Item", { placeholder: "SKU or #number" }),
        filters.select("state", "Status", [["", "Any"], ...Object.entries(ORDER_STATES).map(([state, { label }]) => [state, label])]),
        hasShipments() && filters.select("fulfilment", "Shipping", FULFILMENTS),
        locationFilter(filters),
        filters.input("from", "From", date),
        filters.input("to", "To", date),
        filters.channel(),
        filters.select("unmatched", "Lines", [["", "Any"], ["true", "Unmatched"]])),
      list.element),
  ];
}
