//! Builds the titles of variants and the handle (group id) of their product, and decides when two variants are equal.

import { newKey } from "../../shared/api.js";
import { productTitle } from "../../shared/variants.js";
import { may } from "../store/access.js";
import { getItems } from "../ui/item-search.js";

/** @typedef {import("../types.js").Item} Item */
/** @typedef {Record<string, string>} Options */

/** The most characters in a generated product handle, which keeps the handle within the store's limit of 255 bytes. */
const MAX_HANDLE = 50;

/**
 * Normalises text for comparisons that ignore case and white space.
 * @type {(text: string) => string}
 */
export const loose = (text) => text.normalize("NFKC").toLowerCase().replace(/\s/g, "");

/**
 * Returns a key that is equal for variants with the same options, ignoring order, case and white space.
 * @type {(options?: Options | null) => string}
 */
export const signature = (options) => JSON.stringify(Object.entries(options ?? {}).map((pair) => pair.map(loose)).sort());

/** @type {(options?: Options) => string} */
const valuesOf = (options = {}) => Object.values(options).join(" / ");

/**
 * Builds a variant's title, like "Shirt - M / Red", in the same format that an import uses.
 * @type {(title: string, options: Options) => string}
 */
export const variantTitle = (title, options) => (valuesOf(options) ? `${title} - ${valuesOf(options)}` : title);

/**
 * Returns a variant's title after an edit. A custom title is kept, except for the option values at its end.
 * @param {Item} item
 * @param {Options} options the variant's new options
 * @param {{from: string, to: string}} [rename] the product's old and new title
 * @returns {string}
 */
export function retitled(item, options, rename = undefined) {
  const own = productTitle(item);
  const ending = item.title.slice(own.length);
  const title = own === rename?.from ? rename.to : own;
  if (valuesOf(options) === valuesOf(item.options)) return title + ending;
  return ending || !item.options ? variantTitle(title, options) : title;
}

/**
 * Returns an unused product handle for a title. With a handle in use, the new variants would join the existing product.
 * @type {(title: string) => Promise<string>}
 */
export async function freeHandle(title) {
  const words = title.normalize("NFKC").toLowerCase().match(/[\p{L}\p{M}\p{N}]+/gu) ?? ["product"];
  const handle = [...words.join("-")].slice(0, MAX_HANDLE).join("");
  // Without the right `read`, lists omit hidden products, so the handle cannot be checked and gets a random suffix.
  const isFree = may("read") && (await getItems({ product: handle, read: "linearizable", limit: 1 })).rows.length === 0;
  return isFree ? handle : `${handle}-${newKey().slice(0, 8)}`;
}
