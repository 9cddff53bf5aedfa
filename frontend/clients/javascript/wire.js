// Arguments as paths and queries; responses and events as JSON. No I/O.

const MAX_SKUS = 200;
const MAX_QUERY_BYTES = 7000; // Proxies such as nginx refuse a request line of more than 8 KiB.
// These choose what is changed or read, so a missing value must not pass for an absent argument.
const BODY_SELECTORS = ["from", "line", "lines", "location", "locations"];
const FILTERS = ["barcode", "currency", "customer", "fulfilment", "id_suffix", "in_stock", "item", "kind", "max_quantity",
  "numbers", "product", "q", "reference", "shipment_reference", "sku", "state", "to", "topic", "channel", "owed", "promised", "unmatched",
  "ready"];

/** Node 18 has no global `crypto`. The name is a variable, so that bundlers for other runtimes leave it alone. */
export async function webCrypto(name = "node:crypto") {
  return globalThis.crypto ?? /** @type {Crypto} */ ((await import(name)).webcrypto);
}

/** @param {unknown} key */
export function checkedKey(key) {
  // URLs cannot have the segments "." and "..", so such an order could not be read or cancelled by its key.
  if (typeof key !== "string" || !/^[!-~]{1,255}$/.test(key) || key === "." || key === "..") {
    throw new TypeError(`a key or id must be text of 1 to 255 visible ASCII characters, not ${JSON.stringify(key)}`);
  }
  return key;
}

/** @param {string} key */
export const segment = (key) => encodeURIComponent(checkedKey(key));

/**
 * A number is an item's number, and text is its SKU.
 * @param {number | string} item
 */
export function itemPath(item) {
  if (typeof item === "string") return `/items/sku:${encodeURIComponent(item)}`;
  if (!Number.isInteger(item)) throw new TypeError(`an item is a number or a SKU, not ${item}`);
  return `/items/${item}`;
}

/**
 * A channel chooses its numbers, so they can be any text that a URL can have as a segment.
 * @param {string} channel @param {string | number | bigint} number
 */
export function channelOrderPath(channel, number) {
  // A larger number has lost digits, and would name another order.
  const text = typeof number === "bigint" || Number.isSafeInteger(number) ? String(number) : number;
  if ([channel, text].some((part) => typeof part !== "string" || ["", ".", ".."].includes(part))) {
    throw new TypeError(`a channel's order needs a code, and a number as text or a safe integer, not ${channel} and ${number}`);
  }
  return `/channels/${encodeURIComponent(channel)}/orders/${encodeURIComponent(text)}`;
}

/**
 * A list or a number in place of the options would read as none, which means all lines or no filter.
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
 * Without its `line`, a return would take from any line, and without its part, whole kits.
 * @param {Record<string, unknown>} row
 */
function checkBasketLine(row) {
  if (!("line" in Object(row))) return;
  const namesPart = row.sku != null || row.item_number != null;
  checked(row, namesPart ? ["line"] : ["line", "sku", "item_number"]);
}

/**
 * Leaves out what is null or undefined.
 * @param {object} options
 */
export const members = (options) => Object.fromEntries(Object.entries(checked(options)).filter(([, value]) => value != null));

/** @type {(query: object) => Record<string, any>} */
export const filtersOf = (query) => Object.fromEntries(Object.entries(members(checked(query, FILTERS)))
  .map(([name, value]) => [name, typeof value === "object" && Symbol.iterator in value ? [...value] : value]));

/**
 * The store would take an empty list, or a search without a word, for no filter.
 * @param {Record<string, any>} filters
 */
export const matchesNothing = (filters) =>
  Object.values(filters).some((value) => Array.isArray(value) && value.length === 0) || !/[\p{L}\p{N}]/u.test(filters.q ?? "any");

/** @type {(value: unknown) => string} */
function asText(value) {
  if (value == null) throw new TypeError(`a list has the element ${value}`);
  if (Array.isArray(value)) return value.map(asText).join();
  return value instanceof Date ? value.toISOString() : String(value);
}

/**
 * Repeats `sku`, and joins other lists by commas.
 * @param {object} query
 */
export function queryString(query) {
  const filters = filtersOf(query);
  if (matchesNothing(filters)) throw new TypeError("a filter is empty: leave it out if you mean all");
  const pairs = Object.entries(filters).flatMap(([name, value]) =>
    (name === "sku" || name === "product" ? [value].flat() : [value]).map((one) => [name, asText(one)]));
  return pairs.length > 0 ? `?${new URLSearchParams(pairs)}` : "";
}

/**
 * The SKUs in as few requests as possible.
 * @param {Iterable<string>} skus
 */
export function* skuGroups(skus) {
  if (typeof skus === "string") throw new TypeError("bySku takes a list of SKUs: for one, use get");
  let [group, size] = [/** @type {string[]} */ ([]), 0];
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
 * The store omits `tracked` and `on_sale` when they are true, and undefined would read as false.
 * @type {(item: any) => any}
 */
export const itemOf = (item) => ({ tracked: true, on_sale: true, ...item, in_stock: item.tracked === false || item.quantity > 0 });

/** Splits Server-Sent Events. One that is cut off never comes out. */
export function eventParser() {
  const decoder = new TextDecoder();
  let [rest, fields] = ["", /** @type {Record<string, string>} */ ({})];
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
