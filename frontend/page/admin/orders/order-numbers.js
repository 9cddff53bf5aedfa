//! Finds orders by human-readable numbers: the shop's reference, a channel's order number, or a shortened id.

import { orderName, shortId } from "./purchases.js";
import { getRows } from "../store/requests.js";

/** @typedef {import("../page-types.js").Query} Query */
/** @typedef {import("../types.js").Order} Order */

/** The most orders to fetch for one order number. Order numbers (references) need not be unique. */
const MAX_MATCHES = 20;

/**
 * Extracts the eight hex digits from a shortened order id, as the order list displays it.
 * @type {(text?: string) => string | undefined}
 */
export const suffixIn = (text = "") => /^(?:…|\.{3}|#)?\s*([\da-f]{8})$/i.exec(text)?.[1];

/**
 * Returns the order filters that a typed order number could mean, the most literal first.
 * @type {(text: string) => Query[]}
 */
function readingsOf(text) {
  // Remove the invisible text-direction marks that come along when a number is copied from the page.
  const reference = text.replace(/[\u2068\u2069]/g, "");
  const [, channel, number] = /^([a-z\d][\w-]{0,63}) (.+)$/i.exec(reference) ?? [];
  const [, hash, digits] = /^(#?)(\d{1,9})$/.exec(reference) ?? [];
  return [{ reference }, ...(channel ? [{ channel: channel.toLowerCase(), reference: number }] : []), ...(digits ? [{ reference: hash ? digits : `#${digits}` }] : [])];
}

/**
 * The orders with a number such as "SO-7", "#1042" or "etsy 1042", and the filter that lists them.
 * @type {(text: string, signal?: AbortSignal) => Promise<{filter: Query, rows: Order[]} | undefined>}
 */
export async function byNumber(text, signal = undefined) {
  const found = await Promise.all(readingsOf(text).map(async (filter) =>
    ({ filter, rows: (await getRows("orders", { ...filter, order: "newest", limit: MAX_MATCHES }, signal)).rows })));
  return found.find(({ rows }) => rows.length > 0);
}

/**
 * Returns the display names for the ids of orders that wait for `item`. The store's error response lists only ids.
 * @type {(ids: string[], item: number) => Promise<string[]>}
 */
export async function waitingOrderNames(ids, item) {
  /** @type {Order[]} */
  const orders = await getRows("orders", { item, fulfilment: "unshipped", limit: 1000 }).then(({ rows }) => rows, () => []);
  const names = new Map(orders.map((order) => [order.id, orderName(order)]));
  return ids.map((id) => names.get(id) ?? shortId(id));
}
