// Encodes arguments as URL paths, queries and bodies, and parses responses and events. No I/O.

import { BODY_SELECTORS, FILTERS } from "./selectors.js";

const MAX_SKUS = 200;
const DEFAULT_PAGE = 100;
const MAX_PAGE = 1000;
export const MAX_REPORT_PAGE = 50_000;
const MAX_QUERY_BYTES = 7000; // Proxies such as nginx refuse a request line of more than 8 KiB.

/**
 * Returns the Web Crypto API, which is not a global in Node 18. The module's name is a variable, so that bundlers for
 * other runtimes do not try to resolve the import.
 */
export async function webCrypto(name = "node:crypto") {
  return globalThis.crypto ?? /** @type {Crypto} */ ((await import(name)).webcrypto);
}

/** @param {unknown} key */
export function checkedKey(key) {
  // "." and ".." are not valid URL path segments, so an order with either key could not be read or cancelled.
  if (typeof key !== "string" || !/^[!-~]{1,255}$/.test(key) || key === "." || key === "..") {
    throw new TypeError(`a key or id must be text of 1 to 255 visible ASCII characters, not ${JSON.stringify(key)}`);
  }
  return key;
}

/** @param {string} key */
export const segment = (key) => encodeURIComponent(checkedKey(key));

/**
 * Returns the URL path of an item, given its item number or, as a string, its SKU.
 * @param {number | string} item
 */
export function itemPath(item) {
  if (typeof item === "string") return `/items/sku:${encodeURIComponent(item)}`;
  if (!Number.isInteger(item)) throw new TypeError(`an item is a number or a SKU, not ${item}`);
  return `/items/${item}`;
}

/**
 * Returns the URL path of a sales channel's order. The channel assigns the order number, which can be any text that is
 * valid as a path segment.
 * @param {string} channel
 * @param {string | number | bigint} number
 */
export function channelOrderPath(channel, number) {
  // A number beyond the safe integer range has lost precision, and could identify the wrong order.
  const text = typeof number === "bigint" || Number.isSafeInteger(number) ? String(number) : number;
  if ([channel, text].some((part) => typeof part !== "string" || ["", ".", ".."].includes(part))) {
    throw new TypeError(`a channel's order needs a code, and a number as text or a safe integer, not ${channel} and ${number}`);
  }
  return `/channels/${encodeURIComponent(channel)}/orders/${encodeURIComponent(text)}`;
}

/**
 * Throws unless `options` is an object with named fields. An array or a number would be treated as empty options, which
 * means all lines or no filter.
 * @type {<T>(options: T) => T}
 */
export function named(options) {
  if (typeof options !== "object" || Symbol.iterator in Object(options)) throw new TypeError("options must be an object with names, such as { lines }");
  return options;
}

/** @param {object} options */
export function checked(options, selectors = BODY_SELECTORS) {
  for (const [name, value] of Object.entries(named(options))) {
    if (value == null && selectors.includes(name)) throw new TypeError(`${name} is ${value}: give it a value, or leave it out if you mean all or the default`);
    if (["counts", "items", "orders"].includes(name) && Array.isArray(value)) value.forEach((row) => checked(row));
    if (name === "lines" && Array.isArray(value)) value.forEach(checkBasketLine);
  }
  return options;
}

/**
 * Rejects a return row with a null `line` or part. Treating the value as omitted would return units from any line, or
 * whole kits instead of one part.
 * @param {Record<string, unknown>} row
 */
function checkBasketLine(row) {
  if (!("line" in Object(row))) return;
  const namesPart = row.sku != null || row.item_number != null;
  checked(row, namesPart ? ["line"] : ["line", "sku", "item_number"]);
}

/**
 * Validates `options`, and returns a copy without the null and undefined values.
 * @param {object} options
 */
export const members = (options) => Object.fromEntries(Object.entries(checked(options)).filter(([, value]) => value != null));

/** @type {(query: object) => Record<string, any>} */
export const filtersOf = (query) => Object.fromEntries(Object.entries(members(checked(query, FILTERS)))
  .map(([name, value]) => [name, typeof value === "object" && Symbol.iterator in value ? [...value] : value]));

/**
 * Whether a filter is an empty list, or a search without any word. Callers must not send these filters, because the
 * store would ignore them and return everything.
 * @param {Record<string, any>} filters
 */
export const matchesNothing = (filters) =>
  Object.values(filters).some((value) => Array.isArray(value) && value.length === 0) || !/[\p{L}\p{N}]/u.test(filters.q ?? "any");

/** @type {(value: unknown) => string} */
function asText(value) {
  if (value == null) throw new TypeError(`a filter's list has the element ${value}: remove that element`);
  if (Array.isArray(value)) return value.map(asText).join();
  return value instanceof Date ? value.toISOString() : String(value);
}

/**
 * Builds a query string. A list in `sku`, `product` or `lookup` repeats the parameter; others are joined by commas.
 * @param {object} query
 */
export function queryString(query) {
  const filters = filtersOf(query);
  if (matchesNothing(filters)) throw new TypeError("a filter is empty: leave it out if you mean all");
  const pairs = Object.entries(filters).flatMap(([name, value]) =>
    (["sku", "product", "lookup"].includes(name) ? [value].flat() : [value]).map((one) => [name, asText(one)]));
  return pairs.length > 0 ? `?${new URLSearchParams(pairs)}` : "";
}

/**
 * Splits the SKUs into as few groups as possible, each small enough for one request.
 * @param {Iterable<string>} skus
 */
export function* skuGroups(skus) {
  if (typeof skus === "string") throw new TypeError("bySku takes a list of SKUs: for one, use get");
  let group = /** @type {string[]} */ ([]);
  let size = 0;
  for (const sku of new Set(skus)) {
    const length = queryString({ sku }).length;
    if (group.length > 0 && (group.length === MAX_SKUS || size + length > MAX_QUERY_BYTES)) {
      yield group;
      [group, size] = [[], 0];
    }
    group.push(sku);
    size += length;
  }
  if (group.length > 0) yield group;
}

/**
 * Returns how many entries to ask for, after a page of `size` took `seconds`. A page should take at most a quarter of
 * `attemptTimeout`, so that a narrow link or a busy store gets small pages.
 * @param {number | undefined} size
 * @param {number} seconds
 * @param {number} attemptTimeout
 * @param {number} [most] the largest page that the store offers
 */
export function nextPageSize(size, seconds, attemptTimeout, most = MAX_PAGE) {
  const fitting = ((size ?? DEFAULT_PAGE) * attemptTimeout) / 4 / Math.max(seconds, 0.001);
  return Math.floor(Math.max(DEFAULT_PAGE, Math.min(fitting, most)));
}

/** @type {(text: string) => any} */
export function jsonObject(text) {
  try {
    const value = JSON.parse(text);
    return typeof value === "object" && !Array.isArray(value) ? value : null;
  } catch {
    return null;
  }
}

/**
 * Adds `in_stock` and the defaults to an item. The store omits `tracked` and `on_sale` when they are true, and callers
 * would mistake undefined for false.
 * @type {(item: any) => any}
 */
export const itemOf = (item) => ({ tracked: true, on_sale: true, ...item, in_stock: item.tracked === false || item.quantity > 0 });

/** Parses a byte stream into Server-Sent Events. An incomplete event is never returned. */
export function eventParser() {
  const decoder = new TextDecoder();
  let rest = "";
  let fields = /** @type {Record<string, string>} */ ({});
  return function* (/** @type {Uint8Array} */ chunk) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split(/\r?\n/);
    rest = lines.pop() ?? "";
    for (const line of lines) {
      const colon = line.indexOf(":");
      if (colon > 0) fields[line.slice(0, colon)] = line.slice(colon + 1).replace(/^ /, "");
      if (line === "" && Object.keys(fields).length > 0) {
        yield fields;
        fields = {};
      }
    }
  };
}
