// Reads an item's `sellable` field, in which null means unlimited and undefined means not fetched. See index.d.ts.

/** @type {typeof import("./index.js").sellableUnits} */
export function sellableUnits({ sellable }, options) {
  if (typeof options?.unlimited !== "number") {
    throw new TypeError("give the number for an item that never runs out, as in { unlimited: 99 }");
  }
  if (sellable === undefined) {
    throw new TypeError("sellable was not fetched: pass { stock: true } to items.get or a list, or use stock.get");
  }
  return sellable ?? options.unlimited;
}
