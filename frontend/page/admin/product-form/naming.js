//! The titles of variants, the handle of their product, and what makes two of them equal.

import { newKey } from "../../api.js";
import { productTitle } from "../../variants.js";
import { may } from "../access.js";
import { getItems } from "../item-search.js";

/** @typedef {import("../types.js").Item} Item */
/** @typedef {Record<string, string>} Options */

/** In characters, which leaves a handle within its 255 bytes. */
const MAX_HANDLE = 50;

/** @type {(text: string) => string} What texts have in common that differ only in case or spaces. */
export const loose = (text) => text.normalize("NFKC").toLowerCase().replace(/\s/g, "");

/** @type {(options?: Options | null) => string} The same for equal variants, in whatever order they have their options. */
export const signature = (options) => JSON.stringify(Object.entries(options ?? {}).map((pair) => pair.map(loose)).sort());

/** @type {(options?: Options) => string} */
const valuesOf = (options = {}) => Object.values(options).join(" / ");

/** @type {(title: string, options: Options) => string} "Shirt - M / Red", as an import writes it. */
export const variantTitle = (title, options) => (valuesOf(options) ? `${title} - ${valuesOf(options)}` : title);

/**
 * The title of a variant after an edit. One that was written by hand stays, except for the options at its end.
 * @param {Item} item
 * @param {Options} options its new ones
 * @param {{from: string, to: string}} [rename] of the product
 * @returns {string}
 */
export function retitled(item, options, rename = undefined) {
  const own = productTitle(item);
  const ending = item.title.slice(own.length);
  const title = own === rename?.from ? rename.to : own;
  if (valuesOf(options) === valuesOf(item.options)) return title + ending;
  return ending || !item.options ? variantTitle(title, options) : title;
}

/** @type {(title: string) => Promise<string>} A handle that no product has, because the new variants would join that one. */
export async function freeHandle(title) {
  const words = title.normalize("NFKC").toLowerCase().match(/[\p{L}\p{M}\p{N}]+/gu) ?? ["product"];
  const handle = [...words.join("-")].slice(0, MAX_HANDLE).join("");
  // Without this right, a list leaves hidden products out.
  const isFree = may("read") && (await getItems({ product: handle, read: "linearizable", limit: 1 })).rows.length === 0;
  return isFree ? handle : `${handle}-${newKey().slice(0, 8)}`;
}
