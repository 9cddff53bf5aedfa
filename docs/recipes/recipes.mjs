// A receiver of webhooks, and a page of a storefront.

/** @typedef {import("catalog-store").Store} Store */

/** @param {Store} store @param {string | Uint8Array} body @param {Headers} headers @param {string} secret */
export async function receive(store, body, headers, secret) {
  for (const event of await store.webhooks.verify(body, headers, secret)) {
    if (event.type === "order.placed") {
      const order = await store.orders.get(event.data.order, { min_revision: event.revision });
      console.log("invoice", order.customer, order.total);
    } else if (event.type === "item.changed" && !("withdrawn" in event.data)) {
      console.log("stock", event.data.sku, event.data.quantity);
    }
  }
}

/**
 * Returns `after` for the link to the next page.
 * @param {Store} store @param {string} topic @param {string | null} after
 */
export async function show(store, topic, after) {
  console.log((await store.items.summary({ topic })).total, "products");
  const page = await store.items.page({ topic, sort: "cost", limit: 2, after, timeout: 5 });
  for (const item of page.data) console.log(item.title, item.cost, item.in_stock ? "in stock" : "sold out");
  return page.next;
}
