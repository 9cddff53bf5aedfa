//! Reads pages of products. The store lists items, so one product's variants may be spread over several of its pages.

import { findItems, getItems } from "../ui/item-search.js";
import { PAGE_SIZE } from "../ui/lists.js";
import { withQuery } from "../store/requests.js";

/** @typedef {import("../types.js").Item} Item */
/** @typedef {import("../ui/item-search.js").Items} Items */
/** @typedef {import("../page-types.js").Query} Query */

/**
 * @typedef {object} Product
 * @property {Item[]} variants
 * @property {boolean} isWhole false if the product has more variants than were read
 * @property {Item[]} matches the variants that match the filters
 * @property {Item} [cover] the first matching variant, with its attributes, for the picture
 */

/**
 * A page of products. `total` counts items (variants), not products.
 * @typedef {{rows: Product[], next: string | null, total?: number}} Products
 */

const MAX_VARIANTS = 3000;
/** The most variants to read for several products in one request. Above this limit, each product is read separately. */
const MAX_SHARED_READ = 10_000;
/** Proxies such as nginx refuse a request line of more than 8 KiB. */
const MAX_QUERY_BYTES = 6000;
/**
 * The most items to read in one request while filling a page of products. `MAX_WINDOWS` limits the number of requests.
 */
const WINDOW = 1000;
const MAX_WINDOWS = 4;
/** The most concurrent reads, which leaves some of the browser's connections free for writes. */
const PARALLEL_READS = 4;

/** @type {(item: Partial<Item>) => string} */
export const productKey = ({ product, item_number }) => (product ? `product ${product}` : `item ${item_number}`);

/** @type {(items: Item[]) => Item[][]} */
function grouped(items) {
  const groups = new Map(items.map((item) => [productKey(item), /** @type {Item[]} */ ([])]));
  items.forEach((item) => groups.get(productKey(item))?.push(item));
  return [...groups.values()];
}

/**
 * Splits product handles into batches that each fit in one URL.
 * @type {(handles: string[]) => string[][]}
 */
function batches(handles) {
  /** @type {string[][]} */
  const all = [];
  for (const handle of handles) {
    const last = all.at(-1);
    if (last && withQuery("", { product: [...last, handle] }).length <= MAX_QUERY_BYTES) last.push(handle);
    else all.push([handle]);
  }
  return all;
}

/**
 * Reads the variants that match `query` for each of the products `handles`. The result is keyed by handle.
 * @type {(handles: string[], query: Query, signal: AbortSignal) => Promise<Map<string, {rows: Item[], next?: string |
 *   null}>>}
 */
async function readVariants(handles, query, signal) {
  const read = (/** @type {string[]} */ product, /** @type {number} */ limit) => getItems({ ...query, product, attributes: "false", limit }, signal);
  const found = new Map();
  for (const batch of batches(handles)) {
    const all = batch.length > 1 ? await read(batch, MAX_SHARED_READ) : null;
    if (all && !all.next) {
      grouped(all.rows).forEach((rows) => found.set(rows[0].product, { rows }));
      continue;
    }
    while (batch.length > 0) {
      await Promise.all(batch.splice(0, PARALLEL_READS).map(async (handle) => found.set(handle, await read([handle], MAX_VARIANTS))));
    }
  }
  return found;
}

/**
 * Turns a page of items into products, by reading each product's variants that are not on the page.
 * @param {Item[][]} groups the items on the page, by product
 * @param {Query} query the page's query
 * @param {boolean} isOnlyPage
 * @param {AbortSignal} signal
 * @returns {Promise<Product[]>} without the products that began on an earlier page
 */
async function completed(groups, { after, sort, location, ...filter }, isOnlyPage, signal) {
  const isFiltered = Object.values(filter).some((value) => value || value === 0);
  const handlesOf = (/** @type {Item[][]} */ some) => some.flatMap(([{ product }]) => product ?? []);
  const isComplete = isOnlyPage && !isFiltered;
  const all = await readVariants(isComplete ? [] : handlesOf(groups), { location, sort: !isFiltered && sort }, signal);
  const partial = isFiltered && !isOnlyPage ? groups.filter((seen) => all.get(seen[0].product ?? "")?.rows.length !== seen.length) : [];
  const matching = await readVariants(handlesOf(partial), { ...filter, location, sort, match: filter.q && "fuzzy" }, signal);
  return groups.flatMap((seen) => {
    const [{ product }] = seen;
    if (!product || isComplete) return [{ variants: seen, matches: seen, isWhole: true }];
    const { rows: variants, next } = all.get(product) ?? { rows: [], next: null };
    // The product's variants were withdrawn or moved between the two reads.
    if (variants.length === 0) return [];
    const found = isFiltered ? matching.get(product)?.rows : variants;
    const matches = found?.length ? found : seen;
    if (after && seen.every((item) => item.item_number !== matches[0].item_number)) return [];
    return [{ variants, matches, isWhole: !next }];
  });
}

/**
 * Reads the next items, covering about `most` products, with at most `size` items.
 * @type {(query: Query, first: Items, most: number, size: number, signal: AbortSignal) => Promise<Items>}
 */
async function readWindow(query, first, most, size, signal) {
  const read = (/** @type {number} */ limit) => findItems({ ...query, attributes: "false", limit }, signal, first);
  const wide = await read(size);
  const surplus = grouped(wide.rows)[most];
  // If there are too many products, read again with a lower limit, because only the store can create the cursor.
  return surplus ? read(wide.rows.indexOf(surplus[0])) : wide;
}

/** @type {(query: Query, first: Items, signal: AbortSignal) => Promise<Products>} */
async function fillPage(query, first, signal) {
  /** @type {Map<string, Product>} */
  const products = new Map();
  const variantsEach = first.rows.length / grouped(first.rows).length;
  const size = Math.min(WINDOW, Math.ceil(2 * PAGE_SIZE * variantsEach));
  let page = first.next && variantsEach > 1 ? await readWindow(query, first, PAGE_SIZE, size, signal) : first;
  for (let windows = 1, { after } = query; ; windows += 1) {
    const groups = grouped(page.rows).filter(([item]) => !products.has(productKey(item)));
    const found = await completed(groups, { ...query, after }, !after && !page.next, signal);
    found.forEach((product) => products.set(productKey(product.matches[0]), product));
    if (!page.next || products.size >= PAGE_SIZE / 2 || windows === MAX_WINDOWS) break;
    after = page.next;
    page = await readWindow({ ...query, after }, first, PAGE_SIZE - products.size, WINDOW, signal);
  }
  const rows = [...products.values()];
  const numbers = rows.map(({ matches }) => matches[0].item_number);
  const covers = numbers.length ? (await getItems({ numbers: numbers.join(), limit: numbers.length }, signal)).rows : [];
  rows.forEach((product, index) => (product.cover = covers.find((item) => item.item_number === numbers[index])));
  return { rows, next: page.next, total: first.total };
}

/**
 * Returns a function that reads a page of products, and reuses its previous result if the store has not changed.
 * @returns {(query: Query, signal: AbortSignal) => Promise<Products>}
 */
export function productReader() {
  /** @type {{version: string, page: Products} | undefined} */
  let last;
  return async (query, signal) => {
    const first = await findItems({ ...query, attributes: "false" }, signal);
    const version = JSON.stringify([query, first]);
    if (last?.version !== version) last = { version, page: await fillPage(query, first, signal) };
    return last.page;
  };
}
