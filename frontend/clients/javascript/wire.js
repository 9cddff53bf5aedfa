// Arguments as paths and queries; responses and events as JSON. No I/O.

const MAX_SKUS = 200;
const MAX_QUERY_BYTES = 7000; // Proxies such as nginx refuse a request line of more than 8 KiB.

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
 * Leaves out what is null or undefined.
 * @param {object} options
 */
export const members = (options) => Object.fromEntries(Object.entries(options).filter(([, value]) => value != null));

/**
 * Repeats `sku`, and joins other lists by commas.
 * @param {object} query
 */
export function queryString(query) {
  const pairs = Object.entries(members(query)).flatMap(([name, value]) =>
    (name === "sku" ? [value].flat() : [value]).map((one) => [name, String(one)]));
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
