//! Finds items by title, SKU, barcode or number.

import { withSeparators } from "../scan/separators.js";
import { may } from "../store/access.js";
import { PAGE_SIZE } from "./lists.js";
import { Problem, get, getRows } from "../store/requests.js";
import { address } from "./widgets.js";

/** @typedef {import("../types.js").Item} Item */
/** @typedef {import("../page-types.js").Query} Query */
/** @typedef {{rows: Item[], next: string | null, revision?: number, total?: number, exact?: Item[]}} Items */
/** @typedef {{items: Item[], revision: number, isProductNumber: boolean}} Coded */

/** Limits the item numbers per request, so that the URL is short enough for any proxy. */
const NUMBERS_PER_READ = 200;
const PARALLEL_READS = 5;

const defaults = () => ({ stock: true, on_sale: may("read") && "any", limit: PAGE_SIZE });

/** @type {(query: Query, signal?: AbortSignal) => Promise<Items>} */
export const getItems = (filter, signal = undefined) => getRows("items", { ...defaults(), ...filter }, signal);

/**
 * Reads any number of items. Withdrawn items are omitted, and so are hidden ones without the right `read`.
 * @type {(numbers: number[], filter: Query, signal?: AbortSignal) => Promise<Item[]>}
 */
export async function getItemsByNumber(numbers, filter, signal = undefined) {
  const left = [...numbers];
  const items = [];
  while (left.length > 0) {
    const parts = Array.from({ length: PARALLEL_READS }, () => left.splice(0, NUMBERS_PER_READ)).filter((part) => part.length > 0);
    const pages = await Promise.all(parts.map((part) => getItems({ ...filter, numbers: part.join(), limit: NUMBERS_PER_READ }, signal)));
    items.push(...pages.flatMap(({ rows }) => rows));
  }
  return items;
}

/** @type {(items: Item[]) => Item[]} */
const distinct = (items) => [...new Map(items.map((item) => [item.item_number, item])).values()];

/**
 * Extracts the digits from an item number written like "#12".
 * @type {(text: string) => string | undefined}
 */
export const numberIn = (text) => /^#([1-9]\d{0,15})$/.exec(text)?.[1];

/**
 * Finds the items that a scanned or typed code means: a SKU, a barcode, or a number written like "#12". Only the store
 * knows the other spellings of a barcode, and whether a code is a product number.
 * @type {(code: string, filter?: Query, signal?: AbortSignal) => Promise<Coded>}
 */
export async function lookUpCode(code, filter = {}, signal = undefined) {
  const numbers = numberIn(code);
  const read = (/** @type {Query} */ query) => get("/v1/items", { ...defaults(), ...filter, ...query }, signal);
  const pages = await Promise.all([{ sku: code }, { barcode: code }, ...(numbers ? [{ numbers }] : [])].map(read));
  // Only the separators show where a field of variable length ends, and so where a GTIN after that field begins.
  const scanned = withSeparators(code);
  if (scanned && pages.every(({ items }) => items.length === 0) && !pages[1].is_product_number) pages[1] = await read({ barcode: scanned });
  const { revision, is_product_number } = pages[1];
  // Only a clear "no" lets a code ship an order without a question.
  return { items: distinct(pages.flatMap(({ items }) => items)), revision, isProductNumber: is_product_number !== false };
}

/** @type {(code: string, filter?: Query, signal?: AbortSignal) => Promise<Item[]>} */
export const byCode = async (code, filter = {}, signal = undefined) => (await lookUpCode(code, filter, signal)).items;

/**
 * Suggests at most `limit` items for a typed text: those with that code, and then the best matches.
 * @type {(text: string, limit: number, signal?: AbortSignal) => Promise<{rows: Item[], hasMore: boolean}>}
 */
export async function suggestItems(text, limit, signal = undefined) {
  const [exact, { rows, next }] = await Promise.all([
    text ? byCode(text, {}, signal) : [],
    getItems({ limit, ...(text && { q: text, match: "fuzzy", sort: "relevance" }) }, signal),
  ]);
  const isNumbered = Boolean(numberIn(text)) && exact.length > 0;
  const all = isNumbered ? exact : distinct([...exact, ...rows]);
  return { rows: all.slice(0, limit), hasMore: all.length > limit || (!isNumbered && Boolean(next)) };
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
