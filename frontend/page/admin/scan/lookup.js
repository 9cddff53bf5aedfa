//! Looks up items, with their latest stock, by scanned code or by item number.

import { partsText } from "../../shared/sold.js";
import { fullTitle } from "../../shared/variants.js";
import { may } from "../store/access.js";
import { getItems, lookUpCode, numberIn } from "../ui/item-search.js";
import { Problem, get, getLatestStock, unlessMissing } from "../store/requests.js";
import { recorded } from "./units.js";

/** @typedef {import("../types.js").Item} Item */
/** @typedef {{items: Item[], revision: number}} Found */

/** Limits the item numbers per request, to keep the URL short. */
const NUMBERS_PER_READ = 200;
/** Reads are linearizable, because cached stock can be a second old and miss a sale. */
const LATEST = { read: "linearizable", attributes: "false", limit: NUMBERS_PER_READ };

/** @type {(query: import("../page-types.js").Query) => Promise<Found>} */
async function list(query) {
  const { rows, revision = 0 } = await getItems({ ...LATEST, ...query });
  return { items: rows, revision };
}

/**
 * Reads one item directly, by number or "sku:…". Tokens without the right `read` get no hidden items in lists.
 * @type {(name: string | number) => Promise<Item[]>}
 */
async function hidden(name) {
  if (may("read")) return [];
  const item = await get(`/v1/items/${name}`).catch(unlessMissing);
  const stock = item && (await getLatestStock(item.item_number).catch(unlessMissing));
  return stock ? [{ ...item, ...stock, quantity: stock.available }] : [];
}

/**
 * Finds the items that a scanned or typed code means. If there are several, the user must choose.
 * @type {(code: string) => Promise<import("../ui/item-search.js").Coded>}
 */
export async function findByCode(code) {
  try {
    // The attributes tell several matches apart.
    const found = await lookUpCode(code, { ...LATEST, attributes: "true" });
    if (found.items.some(({ sku, barcode, item_number }) => [sku, barcode, `#${item_number}`].includes(code))) return found;
    // A hidden item's exact SKU wins over another item's spelling.
    const items = await hidden(numberIn(code) ?? `sku:${encodeURIComponent(code)}`);
    return items.length ? { ...found, items } : found;
  } catch (error) {
    // If the store rejects the code as invalid, such as the long text of a QR code, then no item has that code.
    if (error instanceof Problem && [400, 414, 422, 431].includes(error.status)) return { items: [], revision: 0, isProductNumber: false };
    throw error;
  }
}

/**
 * Reads items by number, with their latest stock. Withdrawn items are omitted.
 * @type {(numbers: number[]) => Promise<Found>}
 */
export async function findByNumbers(numbers) {
  /** @type {Found} */
  const all = { items: [], revision: 0 };
  for (let start = 0; start < numbers.length; start += NUMBERS_PER_READ) {
    const part = numbers.slice(start, start + NUMBERS_PER_READ);
    const { items, revision } = await list({ numbers: part.join() });
    for (const number of part.filter((one) => items.every((item) => item.item_number !== one))) items.push(...(await hidden(number)));
    all.items.push(...items);
    all.revision = revision;
  }
  return all;
}

/** @returns {Promise<number>} */
export const latestRevision = async () => (await list({ limit: 1 })).revision;

/** @type {(item: Item, at: string, revision: number) => import("./draft.js").Seen} */
export const seenAs = (item, at, revision) => ({
  number: item.item_number,
  title: fullTitle(item),
  sku: item.sku,
  isTracked: item.tracked !== false && !item.parts,
  parts: item.parts && partsText(item.parts),
  stock: recorded(item, at),
  revision,
});
