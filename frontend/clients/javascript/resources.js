// The methods for the `/v1` routes, grouped by resource. They are documented in index.d.ts.

import { OutcomeUnknown, refusalOf, Refused } from "./errors.js";
import { AlreadyBought, NoSuchHold, NoSuchOrder } from "./refusals.js";
import { hasMore } from "./transport.js";
import { verifyWebhook } from "./webhooks.js";
import { MAX_REPORT_PAGE, channelOrderPath, checked, checkedKey, itemOf, itemPath, matchesNothing, members, named, queryString, segment, skuGroups } from "./wire.js";

/** @typedef {import("./index.js").Store} Declared */
/** @typedef {import("./types.js").Order} Order */

/** The minimum timeout for testing a webhook, because a front end waits up to 35 s for the webhook's receiver. */
const TEST_SECONDS = 45;

/** Front ends cache only small pages of items, so a list of items asks for this many before it asks for large ones. */
const CACHED_PAGES = 10;

/** The refusals with which the store says that a hold has ended, and that this customer cannot have its units now. */
const UNITS_GONE = ["cannot-fill", "customer-needed", "limit-reached", "no-such-item", "not-open", "not-served", "out-of-stock"];

/** @param {import("./transport.js").Transport} http */
export function resources(http) {
  /**
   * Returns the first page that has entries. A filter can make the server return empty pages, which are skipped.
   * @param {string} path
   * @param {string} member
   * @param {object} query
   * @param {(entry: any) => any} [convert]
   */
  async function firstPage(path, member, query, convert = (entry) => entry) {
    for await (const page of http.pages(path, query)) {
      if (page[member].length > 0) return { data: page[member].map(convert), next: hasMore(page) ? String(page.next) : null };
    }
    return { data: [], next: null };
  }

  /** @param {string} path @param {string} member @param {object} query @param {(entry: any) => any} [convert] */
  async function* list(path, member, query, convert = (entry) => entry, growAfter = 1) {
    for await (const page of http.pages(path, query, growAfter)) yield* page[member].map(convert);
  }

  /** @param {number | string} item */
  const pathOf = async (item) => itemPath(await http.withoutPrefix(item));

  /** @param {string} id */
  async function standingOrder(id) {
    const order = await orders.get(id, { read: "linearizable" });
    return order.state === "cancelled" ? null : order;
  }

  /** @type {Declared["items"]} */
  const items = {
    async get(given, options = {}) {
      const { stock, ...recency } = named(options);
      const item = await http.withoutPrefix(given);
      const path = itemPath(item);
      if (!stock) return itemOf(await http.read(path, recency));
      // Only lists have an item together with its stock.
      const filters = { ...recency, stock: true, [typeof item === "string" ? "sku" : "numbers"]: [item] };
      const [onSale] = (await items.page(filters)).data;
      if (onSale) return onSale;
      // Throws `NoSuchItem`, also for a token that may not list the items that are off sale.
      await http.read(path, recency);
      const [offSale] = (await items.page({ ...filters, on_sale: "any" })).data;
      if (!offSale) throw noSuchItem(item);
      return offSale;
    },
    async bySku(skus, filters) {
      const found = new Map();
      for (const sku of skuGroups(skus)) {
        for await (const item of list("/items", "items", { ...filters, sku }, itemOf)) found.set(item.sku, item);
      }
      return found;
    },
    list: (filters = {}) => list("/items", "items", filters, itemOf, CACHED_PAGES),
    page: (filters = {}) => firstPage("/items", "items", filters, itemOf),
    summary: async (filters = {}) =>
      (matchesNothing(filters) ? { ...(await http.read("/items:summary", {})), total: 0, topics: [] } : http.read("/items:summary", filters)),
    create: async ({ key, ...item }) => itemOf(await http.write("POST", "/items", members(item), key)),
    update: async (item, { key, ...change }) => itemOf(await http.write("PATCH", await pathOf(item), checked(change), key)),
    withdraw: async (item, { key, ...query } = {}) => void (await http.write("DELETE", (await pathOf(item)) + queryString(query), null, key)),
    batch: async (items, { key, ...options } = {}) => http.write("POST", "/items:batch", members({ ...options, items }), key),
    async *changes(query = {}) {
      for await (const page of http.pages("/items:changes", query)) {
        const all = /** @type {{item_number: number, withdrawn?: true}[]} */ (page.items);
        const withdrawn = all.filter((item) => item.withdrawn).map((item) => item.item_number);
        yield { items: all.filter((item) => !item.withdrawn).map(itemOf), withdrawn, next: page.next };
      }
    },
    watch: (options = {}) => http.events("/watch", options, "change"),
    waitingList: async (item) => http.read(`${await pathOf(item)}/waiting-list`, {}),
    open: async (item) => http.write("POST", `${await pathOf(item)}/open`),
  };

  /** @type {Declared["stock"]} */
  const stock = {
    get: async (item, query = {}) => http.read(`${await pathOf(item)}/stock`, query),
    count: async (item, { key, ...count }) => http.write("PUT", `${await pathOf(item)}/stock`, members(count), key),
    batch: async (counts, { key, ...options } = {}) => http.write("POST", "/stock:batch", members({ ...options, counts }), key),
    transfer: async (lines, { key, ...options }) => http.write("POST", "/transfers", members({ ...options, lines }), key),
    async report({ progress, ...filters } = {}) {
      const pages = [];
      for await (const page of http.pages("/stock", filters, 1, MAX_REPORT_PAGE)) {
        pages.push(page);
        progress?.(page.percent);
      }
      return { ...pages.at(-1), rows: pages.flatMap((page) => page.rows) };
    },
  };

  /** @type {Declared["orders"]} */
  const orders = {
    async create(lines, options) {
      const { key, ahead, lost, ...order } = keyed(options);
      return placed(await http.write("POST", `/orders${queryString({ ahead, lost })}`, members({ ...order, lines }), key));
    },
    async batch(orders, options) {
      const { key, lost, ...rest } = keyed(options);
      return (await http.write("POST", `/orders:batch${queryString({ lost })}`, checked({ ...rest, orders }), key)).orders.map(batchOutcome);
    },
    get: async (id, query = {}) => http.read(`/orders/${segment(id)}`, query),
    list: (filters = {}) => list("/orders", "orders", filters),
    page: (filters = {}) => firstPage("/orders", "orders", filters),
    cancel: async (id, options = {}) => http.write("POST", `/orders/${segment(id)}/cancel`, members(options), null, id),
    async takeBack(id, options) {
      const { key, ...rest } = keyed(options);
      return http.write("POST", `/orders/${segment(id)}/returns`, members(rest), key);
    },
    async refund(id, options) {
      const { key, ...rest } = keyed(options);
      return http.write("POST", `/orders/${segment(id)}/refunds`, members(rest), key);
    },
    async ship(id, options = {}) {
      const { key, lost, ...rest } = named(options);
      return http.write("POST", `/orders/${segment(id)}/shipments${queryString({ lost })}`, members(rest), key);
    },
    shipments: async (id, query = {}) => (await http.read(`/orders/${segment(id)}/shipments`, query)).shipments,
    updateShipment: async (id, shipment, { key, ...change }) => http.write("PATCH", shipmentPath(id, shipment), change, key),
    cancelShipment: async (id, shipment, { key, ...options } = {}) => http.write("POST", `${shipmentPath(id, shipment)}/cancel`, members(options), key),
    reallocate: async (id, { key, ...options }) => http.write("POST", `/orders/${segment(id)}/reallocations`, members(options), key),
    erase: async (id) => void (await http.write("POST", `/orders/${segment(id)}/erase`, null, null, id)),
  };

  /** @type {Declared["channels"]} */
  const channels = {
    report: async (channel, number, lines, options) =>
      http.write("PUT", channelOrderPath(channel, number), members({ ...options, lines }), null, `${channel}/${number}`),
    get: async (channel, number, query = {}) => http.read(channelOrderPath(channel, number), query),
  };

  /** @type {Declared["holds"]} */
  const holds = {
    async create(lines, options) {
      const { key, lost, ...hold } = keyed(options);
      return http.write("POST", `/holds${queryString({ lost })}`, members({ ...hold, lines }), key);
    },
    async buy(id, options = {}) {
      const { shipped, locations, ...query } = /** @type {typeof options} */ (checked(options));
      const body = shipped || locations ? { shipped, locations } : null;
      return placed(await http.write("POST", `/holds/${segment(id)}/order${queryString(query)}`, body, null, id));
    },
    async settle(id, options = {}) {
      const { lost, keep, ...unknown } = named(options);
      for (const name in unknown) throw new TypeError(`there is no option ${name}: known are lost and keep`);
      try {
        return await holds.buy(id, { lost });
      } catch (refusal) {
        if (!(refusal instanceof Refused)) throw refusal;
        const { cancelled, released } = refusal.problem;
        const { code } = refusal;
        if (code === "cancelled" || cancelled) return null;
        if (code === "no-such-hold" && !released) {
          // The order may have been placed without a hold, under the same key.
          return standingOrder(id).catch((error) => Promise.reject(error instanceof NoSuchOrder ? refusal : error));
        }
        if (!(released || (UNITS_GONE.includes(code) && !keep && !lost))) throw refusal;
      }
      try {
        await orders.cancel(id, { unless_bought: true });
        return null;
      } catch (error) {
        if (!(error instanceof AlreadyBought)) throw error;
        return standingOrder(id);
      }
    },
    extend: async (id, { key, ...change }) => http.write("PATCH", `/holds/${segment(id)}`, change, key),
    async release(id) {
      await http.write("DELETE", `/holds/${segment(id)}`, null, null, id).catch((error) => {
        if (!(error instanceof NoSuchHold && (error.released || error.cancelled))) throw error;
      });
    },
    get: async (id, query = {}) => http.read(`/holds/${segment(id)}`, query),
    async *list(filters = {}) {
      yield* list("/holds", "holds", checked(filters, ["by"]));
    },
    page: async (filters = {}) => firstPage("/holds", "holds", checked(filters, ["by"])),
    summary: async (query = {}) => http.read("/holds:summary", query),
    async releaseBy(name) {
      let total = { holds: 0, places: 0, next: null, revision: 0 };
      do {
        const step = await http.write("POST", "/holds:release", { by: name, after: total.next });
        total = { ...step, holds: total.holds + step.holds, places: total.places + step.places };
      } while (total.next);
      return total;
    },
  };

  /** @type {Declared["journal"]} */
  const journal = {
    list: (filters = {}) => list("/journal", "entries", filters),
    page: (filters = {}) => firstPage("/journal", "entries", filters),
    follow: (options = {}) => http.events("/journal", options, "entry"),
  };

  /** @type {Declared["sales"]} */
  const sales = { get: (filters = {}) => http.read("/sales", filters) };

  /** @type {Declared["locations"]} */
  const locations = {
    list: () => list("/locations", "locations", {}),
    put: async (code, { key, ...change } = {}) => http.write("PUT", `/locations/${segment(code)}`, members(change), key),
    remove: async (code, { key } = {}) => void (await http.write("DELETE", `/locations/${segment(code)}`, null, key)),
    countSheet: async (code) => (await http.read(`/items:export?location=${segment(code)}`)).csv,
  };

  /** @type {Declared["shop"]} */
  const shop = {
    get: () => http.read("/shop", {}),
    update: ({ key, ...change }) => http.write("PATCH", "/shop", change, key),
    reopen: ({ key } = {}) => http.write("PATCH", "/shop", { closed: false }, key),
    async previewErasure(days) {
      let last;
      for await (const count of http.pages(`/retention/${segment(String(days))}/preview`, {})) last = count;
      return last;
    },
    retention: async (query = {}) => http.read("/retention", query),
  };

  /** @type {Declared["customers"]} */
  const customers = {
    async erase(customer) {
      while ((await http.write("POST", "/customers:erase", { customer })).more);
    },
  };

  /** @type {Declared["webhooks"]} */
  const webhooks = {
    verify: /** @type {Declared["webhooks"]["verify"]} */ (verifyWebhook),
    create: async ({ key, ...webhook }) => http.write("POST", "/webhooks", members(webhook), key),
    get: async (id) => http.read(`/webhooks/${segment(id)}`, {}),
    list: () => list("/webhooks", "webhooks", {}),
    update: async (id, { key, ...change }) => http.write("PATCH", `/webhooks/${segment(id)}`, members(change), key),
    seek: async (id, { key, ...position }) => http.write("POST", `/webhooks/${segment(id)}/seek`, position, key),
    rotate: async (id, { key } = {}) => http.write("POST", `/webhooks/${segment(id)}/rotate`, null, key),
    test: async (id, { key } = {}) =>
      http.with({ timeout: Math.max(http.limits.timeout, TEST_SECONDS) }).write("POST", `/webhooks/${segment(id)}/test`, null, key),
    remove: async (id, { key } = {}) => void (await http.write("DELETE", `/webhooks/${segment(id)}`, null, key)),
  };

  return { items, stock, orders, channels, holds, journal, sales, locations, shop, customers, webhooks };
}

/** @type {(order: string, shipment: number) => string} */
const shipmentPath = (order, shipment) => `/orders/${segment(order)}/shipments/${Number(shipment)}`;

/** @type {<T extends {key: string}>(options: T) => T} */
function keyed(options) {
  checkedKey(options?.key);
  return options;
}

/** @param {number | string} item */
function noSuchItem(item) {
  const detail = `there is no item ${JSON.stringify(item)}: check its number or SKU`;
  return refusalOf({ type: "/problems/no-such-item", title: "No such item", status: 404, detail });
}

/** @param {Order} order */
function cancelled({ id }) {
  const detail = "the order was placed and then cancelled: to order again, use a new key";
  return refusalOf({ type: "/problems/cancelled", title: "Cancelled", status: 409, detail, order: id });
}

/**
 * Returns the order, or throws `Cancelled` if the order was cancelled. A retried order request gets status 201 even
 * after a cancellation, which a caller would mistake for a sale.
 * @param {Order} order
 */
function placed(order) {
  if (order.state === "cancelled") throw cancelled(order);
  return order;
}

/** @param {{status: number, idempotency_key: string, order: Order, problem: import("./types.js").Problem}} entry */
function batchOutcome({ status, idempotency_key, order, problem }) {
  if (status === 429 || (status >= 500 && problem.type !== "/problems/store-closed")) return new OutcomeUnknown(problem.detail, idempotency_key);
  if (status >= 300) return refusalOf(problem);
  return order.state === "cancelled" ? cancelled(order) : order;
}
