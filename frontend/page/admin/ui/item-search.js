//! Finds items by title, SKU, barcode or number.

import { may } from "../store/access.js";
import { PAGE_SIZE } from "./lists.js";
import { Problem, get, getRows } from "../store/requests.js";
import { address } from "./widgets.js";

/** @typedef {import("../types.js").Item} Item */
/** @typedef {import("../page-types.js").Query} Query */
/** @typedef {{rows: Item[], next: string | null, revision?: number, total?: number, exact?: Item[]}} Items */

/** @type {(query: Query, signal?: AbortSignal) => Promise<Items>} */
export const getItems = (filter, signal = undefined) =>
  getRows("items", { stock: true, on_sale: may("read") && "any", limit: PAGE_SIZE, ...filter }, signal);

/** @type {(items: Item[]) => Item[]} */
export const distinct = (items) => [...new Map(items.map((item) => [item.item_number, item])).values()];

/**
 * Extracts the digits from an item number written like "#12".
 * @type {(text: string) => string | undefined}
 */
export const numberIn = (text) => /^#([1-9]\d{0,15})$/.exec(text)?.[1];

/**
 * Returns the barcodes to look up for a scan. Scanners send a UPC-A with or without the leading zero of its EAN-13
 * form.
 * @type {(code: string) => string[]}
 */
function barcodesFor(code) {
  if (/^\d{12}$/.test(code)) return [code, `0${code}`];
  return /^0\d{12}$/.test(code) ? [code, code.slice(1)] : [code];
}

/**
 * Returns a query for each thing that a code can be: a SKU, a barcode, or a number written like "#12".
 * @type {(code: string) => Query[]}
 */
export function queriesFor(code) {
  const numbers = numberIn(code);
  return [{ sku: code }, ...barcodesFor(code).map((barcode) => ({ barcode })), ...(numbers ? [{ numbers }] : [])];
}

/**
 * Finds the items whose SKU, barcode or number (written like "#12") equals `code`.
 * @type {(code: string, filter?: Query, signal?: AbortSignal) => Promise<Item[]>}
 */
export async function byCode(code, filter = {}, signal = undefined) {
  const found = await Promise.all(queriesFor(code).map((query) => getItems({ ...filter, ...query }, signal)));
  return distinct(found.flatMap(({ rows }) => rows));
}

/**
 * Searches for items, with exact matches of `q` first. `earlier` is a previous page with the same filters, whose count
 * and exact matches are reused.
 * @type {(query: Query, signal: AbortSignal, earlier?: Items) => Promise<Items>}
 */
export async function findItems({ q, after, sort, attributes, limit = PAGE_SIZE, ...filter }, signal, earlier = undefined) {
  const text = String(q ?? "");
  const query = { ...filter, q, after, sort, attributes, limit };
  const [exact, summary, { rows, next, revision }] = await Promise.all([
    earlier?.exact ?? (text ? byCode(text, filter, signal) : []),
    earlier ?? get("/v1/items:summary", { on_sale: may("read") && "any", ...filter, q, match: "fuzzy" }, signal),
    getItems({ ...query, match: text && "fuzzy" }, signal),
  ]);
  // The server's text search and count do not understand item numbers like "#12", so return only the exact matches.
  if (text && numberIn(text) && exact.length) return { rows: exact, next: null, revision, total: exact.length, exact };
  const others = rows.filter((row) => exact.every((item) => item.item_number !== row.item_number));
  return { rows: after ? others : [...exact, ...others], next, revision, total: summary.total, exact };
}

/**
 * Converts a typed SKU, barcode or "#12" to the item number for an `item` filter. "#12" needs no lookup, so it also
 * works for withdrawn items.
 * @param {string | undefined} code
 * @param {AbortSignal} signal
 * @returns {Promise<string | number | undefined>}
 */
export async function itemFilter(code, signal) {
  if (!code) return undefined;
  if (numberIn(code)) return numberIn(code);
  const items = await byCode(code, {}, signal);
  if (items.length === 1 || items[0]?.sku === code) return items[0].item_number;
  if (items.length === 0 && numberIn(`#${code}`)) return code;
  const detail = items.length ? `several items have the barcode “${code}”. Enter a SKU instead` : `no item has the SKU or barcode “${code}”`;
  throw new Problem({ status: 404, data: { detail } });
}

/**
 * Creates the search box for items. Enter opens the item whose code was typed or scanned.
 * @type {(filters: import("./lists.js").Filters) => HTMLElement}
 */
export const itemSearch = (filters) => filters.search("Search by title, SKU or barcode", async (text) => {
  const items = await byCode(text);
  if (items.length === 1) return address(`items/${items[0].item_number}`);
  return filters.page.path === "items" ? null : address("items", { q: text });
});
