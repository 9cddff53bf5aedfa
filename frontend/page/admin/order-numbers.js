//! Finds orders by the numbers that people know them by.

import { orderName, shortId } from "./purchases.js";
import { Problem, getRows } from "./requests.js";

/** @typedef {import("./page-types.js").Query} Query */
/** @typedef {import("./types.js").Order} Order */

/** A reference need not be unique. */
const MAX_MATCHES = 20;

/** @type {(text?: string) => string | undefined} The digits of an id as the list shows it. */
export const suffixIn = (text = "") => /^(?:…|\.{3}|#)?\s*([\da-f]{8})$/i.exec(text)?.[1];

/** @type {(text: string) => Query[]} The filters that a number can stand for, the most literal first. */
function readingsOf(text) {
  // A name that is copied from the page has the marks that keep its direction.
  const reference = text.replace(/[\u2068\u2069]/g, "");
  const [, channel, number] = /^([a-z\d][\w-]{0,63}) (.+)$/i.exec(reference) ?? [];
  const [, hash, digits] = /^(#?)(\d{1,9})$/.exec(reference) ?? [];
  return [{ reference }, ...(channel ? [{ channel: channel.toLowerCase(), reference: number }] : []), ...(digits ? [{ reference: hash ? digits : `#${digits}` }] : [])];
}

/** @type {(error: unknown) => {rows: Order[]}} For `catch`: a store that cannot filter by something has no order with it. */
export function noneIfTooOld(error) {
  if (error instanceof Problem && error.code === "upgrade-required") return { rows: [] };
  throw error;
}

/**
 * The orders with a number such as "SO-7", "#1042" or "etsy 1042", and the filter that lists them.
 * @type {(text: string, signal?: AbortSignal) => Promise<{filter: Query, rows: Order[]} | undefined>}
 */
export async function byNumber(text, signal = undefined) {
  const found = await Promise.all(readingsOf(text).map(async (filter) =>
    ({ filter, rows: (await getRows("orders", { ...filter, order: "newest", limit: MAX_MATCHES }, signal).catch(noneIfTooOld)).rows })));
  return found.find(({ rows }) => rows.length > 0);
}

/** @type {(ids: string[], item: number) => Promise<string[]>} The names of the oldest orders that wait for an item, of which a refusal has only the ids. */
export async function waitingOrderNames(ids, item) {
  /** @type {Order[]} */
  const orders = await getRows("orders", { item, fulfilment: "unshipped", limit: 1000 }).then(({ rows }) => rows, () => []);
  const names = new Map(orders.map((order) => [order.id, orderName(order)]));
  return ids.map((id) => names.get(id) ?? shortId(id));
}
