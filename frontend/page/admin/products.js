//! Reads pages of products. The store lists items, so the variants of a product may lie on any of its pages.

import { findItems, getItems } from "./item-search.js";
import { PAGE_SIZE } from "./lists.js";

/** @typedef {import("./types.js").Item} Item */
/** @typedef {import("./types.js").Query} Query */

/**
 * @typedef {object} Product
 * @property {Item[]} variants
 * @property {boolean} isWhole false if it has more variants than were read
 * @property {Item[]} matches the variants that match the filters
 * @property {Item} [cover] the first of those, with its attributes
 */

/** @typedef {{rows: Product[], next: string | null, total?: number}} Products `total` counts items. */

const MAX_VARIANTS = 3000;
/** The most items that are read at once to fill a page, and how often. */
const WINDOW = 1000;
const MAX_WINDOWS = 4;
/** Leaves some of the browser's connections to writes. */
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
 * Adds the variants that lie outside a page.
 * @param {Item[]} seen those on the page
 * @param {Query} query that of the page
 * @param {boolean} isOnlyPage
 * @param {AbortSignal} signal
 * @returns {Promise<Product[]>} none if the product began on an earlier page
 */
async function completed(seen, { after, sort, location, ...filter }, isOnlyPage, signal) {
  const [{ product }] = seen;
  const isFiltered = Object.values(filter).some((value) => value || value === 0);
  if (!product || (isOnlyPage && !isFiltered)) return [{ variants: seen, matches: seen, isWhole: true }];
  const read = (/** @type {Query} */ query) => getItems({ ...query, product, location, attributes: "false", limit: MAX_VARIANTS }, signal);
  const all = await read({ sort: !isFiltered && sort });
  let found = all.rows;
  if (isFiltered) found = isOnlyPage || found.length === seen.length ? seen : (await read({ ...filter, sort, match: filter.q && "fuzzy" })).rows;
  // Its variants may have changed between the reads.
  if (all.rows.length === 0) return [];
  const matches = found.length ? found : seen;
  if (after && seen.every((item) => item.item_number !== matches[0].item_number)) return [];
  return [{ variants: all.rows, matches, isWhole: !all.next }];
}

/** @type {(query: Query, most: number, size: number, signal: AbortSignal) => ReturnType<typeof findItems>} The next items, of about `most` products. */
async function readWindow(query, most, size, signal) {
  const read = (/** @type {number} */ limit) => findItems({ ...query, attributes: "false", limit }, signal);
  const wide = await read(size);
  const surplus = grouped(wide.rows)[most];
  // Only the store can make the cursor at which the page ends.
  return surplus ? read(wide.rows.indexOf(surplus[0])) : wide;
}

/** @type {(query: Query, first: Awaited<ReturnType<typeof findItems>>, signal: AbortSignal) => Promise<Products>} */
async function fillPage(query, first, signal) {
  /** @type {Map<string, Product>} */
  const products = new Map();
  const variantsEach = first.rows.length / grouped(first.rows).length;
  const size = Math.min(WINDOW, Math.ceil(2 * PAGE_SIZE * variantsEach));
  let page = first.next && variantsEach > 1 ? await readWindow(query, PAGE_SIZE, size, signal) : first;
  for (let windows = 1, { after } = query; ; windows += 1) {
    const groups = grouped(page.rows).filter(([item]) => !products.has(productKey(item)));
    while (groups.length > 0) {
      const found = await Promise.all(groups.splice(0, PARALLEL_READS).map((seen) => completed(seen, { ...query, after }, !after && !page.next, signal)));
      found.flat().forEach((product) => products.set(productKey(product.matches[0]), product));
    }
    if (!page.next || products.size >= PAGE_SIZE / 2 || windows === MAX_WINDOWS) break;
    after = page.next;
    page = await readWindow({ ...query, after }, PAGE_SIZE - products.size, WINDOW, signal);
  }
  const rows = [...products.values()];
  const numbers = rows.map(({ matches }) => matches[0].item_number);
  const covers = numbers.length ? (await getItems({ numbers: numbers.join(), limit: numbers.length }, signal)).rows : [];
  rows.forEach((product, index) => (product.cover = covers.find((item) => item.item_number === numbers[index])));
  return { rows, next: page.next, total: first.total };
}

/** @returns {(query: Query, signal: AbortSignal) => Promise<Products>} It reads the variants again only if the store has changed. */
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
