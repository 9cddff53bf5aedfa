//! Reads the orders to ship, oldest first, and the stock of their items.

import { isolated } from "../../shared/dom.js";
import { getItemsByNumber, itemFilter } from "../ui/item-search.js";
import { locationName } from "../store/locations.js";
import { getRows } from "../store/requests.js";
import { dueAt, unmatchedOf } from "./parcels.js";

/** @typedef {import("../types.js").Order} Order */
/** @typedef {import("../page-types.js").Query} Query */
/**
 * The filters on the orders to ship, which are carried along between all packing pages.
 * @typedef {{location?: string, channel?: string, item?: string, ready?: string}} Scope
 */

const PAGE_SIZE = 1000;

/** @type {(query: Record<string, string>) => Scope} */
export const scopeOf = ({ location, channel, item, ready }) => ({ location, channel, item, ready });

/**
 * Describes the packing filters as the end of a sentence, like " at North in the channel etsy".
 * @type {(scope: Scope, locations: import("../types.js").Location[]) => string}
 */
export const describeScope = ({ location, channel, item, ready }, locations) => [
  location && ` at ${isolated(locationName(locations, location))}`,
  channel && ` in the channel ${isolated(channel)}`,
  item && ` with the item ${isolated(item)}`,
  ready && ` (${ready === "true" ? "ready" : "waiting"} orders only)`,
].filter(Boolean).join("");

/** @type {(scope: Scope, signal: AbortSignal) => Promise<Query>} */
export const toShipFilter = async ({ location, channel, item, ready }, signal) => ({
  fulfilment: "unshipped", order: "oldest", location, ready,
  channel: channel?.toLowerCase(), item: await itemFilter(item, signal),
});

/** @type {(scope: Scope, most: number, signal: AbortSignal) => Promise<{orders: Order[], hasMore: boolean}>} */
export async function oldestToShip(scope, most, signal) {
  const filter = await toShipFilter(scope, signal);
  /** @type {Order[]} */
  const orders = [];
  /** @type {string | null} */
  let after = null;
  do {
    // Read one order more than needed, because a cursor does not prove that more orders exist.
    /** @type {Query & {limit: number}} */
    const query = { ...filter, after, limit: Math.min(PAGE_SIZE, most + 1 - orders.length) };
    const { rows, next } = await getRows("orders", query, signal);
    orders.push(...rows);
    after = next;
  } while (after && orders.length <= most);
  return { orders: orders.slice(0, most), hasMore: orders.length > most };
}

/**
 * Reads the oldest orders that are ready to pack. Orders that wait for stock are included only if `scope` asks for
 * them.
 * @type {typeof oldestToShip}
 */
export const oldestToPack = (scope, most, signal) => oldestToShip({ ...scope, ready: scope.ready || "true" }, most, signal);

/**
 * Whether `oldestToPack` leaves out any orders because they wait for stock.
 * @type {(scope: Scope, signal: AbortSignal) => Promise<boolean>}
 */
export async function skipsWaiting(scope, signal) {
  if (scope.ready === "false") return false;
  const { orders } = await oldestToShip({ ...scope, ready: "false" }, 1, signal);
  return orders.length > 0;
}

/**
 * Reads the latest orders with a line that matches no item. These lines have no location, and the store never lists
 * them as units to ship.
 * @type {(scope: Scope, signal: AbortSignal) => Promise<Order[]>}
 */
export async function withUnmatchedLines({ channel, item }, signal) {
  if (item) return [];
  const query = { unmatched: true, channel: channel?.toLowerCase(), order: "newest", limit: PAGE_SIZE };
  const { rows } = await getRows("orders", query, signal);
  return rows.filter((order) => unmatchedOf(order).length > 0).reverse();
}

/**
 * Reads the items, with their stock, that the orders still have to ship.
 * @type {(orders: Order[], signal: AbortSignal, withAttributes?: boolean) => Promise<import("../types.js").Item[]>}
 */
export function itemsOf(orders, signal, withAttributes = false) {
  const all = [...new Set(orders.flatMap((order) => dueAt(order).map(({ item_number }) => item_number)))];
  return getItemsByNumber(all, { attributes: String(withAttributes) }, signal);
}
