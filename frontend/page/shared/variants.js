//! Groups items into products, and names their variants.

/**
 * @typedef {object} Item
 * @property {number} item_number
 * @property {string} title
 * @property {number} quantity
 * @property {string} [sku]
 * @property {string} [product]
 * @property {Record<string, string>} [options]
 * @property {boolean} [tracked]
 * @property {import("./sold.js").Part[]} [parts] the parts, if the item is a kit
 */

/** @typedef {Pick<Item, "title" | "sku" | "options">} Named An item, or a line of an order. */

/** @type {(item: Named) => string[]} */
const optionValues = (item) => Object.values(item.options ?? {});

/** @type {(item: Item) => number} How many units can be bought. */
export const available = (item) => (item.tracked === false ? Infinity : item.quantity);

/**
 * Returns a variant's option values, like "Blue / L", or else its SKU or title.
 * @type {(item: Named) => string}
 */
export const variantName = (item) => optionValues(item).join(" / ") || item.sku || item.title;

/**
 * The title without the options at its end: "Shirt" for "Shirt - Blue / L".
 * @param {Named} item
 * @returns {string}
 */
export function productTitle(item) {
  if (!item.options) return item.title;
  const names = [" / ", ", "].map((separator) => optionValues(item).join(separator));
  const endings = names.flatMap((name) => [` - ${name}`, ` – ${name}`, `, ${name}`, ` (${name})`]);
  const ending = endings.find((text) => item.title.endsWith(text));
  return (ending && item.title.slice(0, -ending.length)) || item.title;
}

/**
 * Returns an item's title including its options, which distinguishes it from the other variants of its product.
 * @param {Named} item
 * @returns {string}
 */
export function fullTitle(item) {
  return item.options && productTitle(item) === item.title ? `${item.title} - ${variantName(item)}` : item.title;
}

/**
 * Returns the title of an order's line. Lines of older orders have no options, so their SKU is appended instead.
 * @type {(line: Named) => string}
 */
export const lineTitle = (line) => (line.sku && !line.options ? `${line.title} (${line.sku})` : fullTitle(line));

/**
 * The item numbers of each product, by its handle. An item without a product stands alone, under its number.
 * @param {Item[]} items
 * @returns {Map<string | number, number[]>}
 */
export function byProduct(items) {
  const products = new Map();
  for (const { item_number, product } of items) {
    const key = product ?? item_number;
    if (products.has(key)) products.get(key).push(item_number);
    else products.set(key, [item_number]);
  }
  return products;
}
