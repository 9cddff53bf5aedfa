//! Works out what goes into a parcel, and what follows later.

import { unitsIn, waitingAt } from "../orders/purchases.js";
import { hasIdentifier } from "../orders/reported.js";

/** @typedef {import("../types.js").Order} Order */
/** @typedef {import("../types.js").Item} Item */
/** @typedef {import("../types.js").UnitsOfItem} Units */

/**
 * @typedef {object} Parcel The part of an order that leaves one location.
 * @property {Order} order
 * @property {string} [location]
 * @property {Units[]} lines the parcel's contents
 * @property {import("../types.js").Shipment} [shipment] set once the parcel has been shipped
 */

/**
 * Returns the codes of the locations that still have units of the order to ship, optionally limited to `only`.
 * @type {(order: Order, only?: string) => string[]}
 */
export const sourcesOf = ({ to_ship = [] }, only) => [...new Set(to_ship.map(({ location }) => location))].filter((code) => !only || code === only);

/**
 * Merges rows into one row per item, summing the quantities.
 * @type {(rows: Units[]) => Units[]}
 */
export const byItem = (rows) =>
  [...new Set(rows.map((row) => row.item_number))].map((item_number) => ({ item_number, quantity: unitsIn(rows, item_number) }));

/**
 * Returns the order's unshipped units at `location`, or at all locations, with one line per item.
 * @type {(order: Order, location?: string) => Units[]}
 */
export function dueAt({ to_ship = [] }, location = undefined) {
  return byItem(to_ship.filter((units) => !location || units.location === location));
}

/** @type {(lines: Units[], taken: Units[]) => Units[]} */
export const without = (lines, taken) =>
  lines.map(({ item_number, quantity }) => ({ item_number, quantity: quantity - unitsIn(taken, item_number) })).filter(({ quantity }) => quantity > 0);

/**
 * Returns the order's line for an item, or a placeholder if a sales channel has removed the line after shipping.
 * @type {(order: Order, number: number) => Pick<import("../types.js").OrderLine, "title" | "sku" | "options">}
 */
export const lineOf = (order, number) => order.lines.find((line) => line.item_number === number) ?? { title: `Item #${number}` };

/**
 * Returns the unshipped lines of a sales channel's order that match no item in the store.
 * @type {(order: Order) => {title: string, sku?: string, quantity: number, canMatch: boolean}[]}
 */
export function unmatchedOf({ reported, state }) {
  if (!reported || state === "cancelled") return [];
  const unshipped = (/** @type {import("../types.js").ReportedLine} */ line) =>
    line.quantity - Math.max(line.shipped, line.returned);
  // If a channel renames a product, the order lists it under both names. Warn, so that it is not packed twice.
  const remark = reported.kept?.some((line) => unshipped(line) > 0) ? " (may also be listed under its old name)" : "";
  return reported.lines.filter((line) => line.unmatched && unshipped(line) > 0).map((line) => ({
    title: `${line.title ?? "No title"}${remark}`,
    sku: line.sku ?? line.source_id,
    quantity: unshipped(line),
    canMatch: hasIdentifier(line),
  }));
}

/**
 * Returns a fingerprint of the order that changes whenever the packer would have to pack something else.
 * @type {(order: Order) => string}
 */
export const packingState = (order) => JSON.stringify([order.to_ship, order.shipments?.map(({ id, cancelled }) => [id, cancelled]), unmatchedOf(order)]);

/** Allocates the units that are physically on the shelves to parcels, so that no unit is planned for two parcels. */
export class Shelves {
  /** @type {Map<string, number>} */
  #taken = new Map();

  /**
   * @param {Item[]} items the items with their stock. Items missing from the list (withdrawn items) are treated as
   *   unlimited
   */
  constructor(items) {
    this.items = new Map(items.map((item) => [item.item_number, item]));
  }

  /**
   * @type {(number: number, location: string) => {on_shelf?: number, committed?: number, owed?: number, promised?:
   *   number}}
   */
  stockAt(number, location) {
    const item = this.items.get(number);
    return (item?.locations ? item.locations.find((one) => one.location === location) : item) ?? {};
  }

  /**
   * Returns why sold units of an item are missing at a location: "owed", "promised", both, or "" if none are missing.
   * @type {(number: number, location: string) => string}
   */
  shortage(number, location) {
    const { owed, promised } = this.stockAt(number, location);
    return [owed && "owed", promised && "promised"].filter(Boolean).join(" or ");
  }

  /**
   * Explains why the parcels planned so far could not get all their units of an item at a location.
   * @type {(number: number, location: string) => string}
   */
  whyMissing(number, location) {
    const { on_shelf = 0 } = this.stockAt(number, location);
    if (on_shelf > (this.#taken.get(`${number} ${location}`) ?? 0)) return "missing: other orders come first";
    return ["not on the shelf", this.shortage(number, location)].filter(Boolean).join(": ");
  }

  /**
   * Plans a parcel with as much of the order as the location's shelves still have, and marks those units as taken.
   * @type {(order: Order, location: string) => Parcel}
   */
  pack(order, location) {
    const lines = dueAt(order, location).map(({ item_number, quantity }) => {
      const key = `${item_number} ${location}`;
      const taken = this.#taken.get(key) ?? 0;
      // The shelf limits a parcel only if the item has owed or promised units. The store applies the same rule.
      const there = this.shortage(item_number, location) ? this.stockAt(item_number, location).on_shelf ?? 0 : Infinity;
      // Leave out units that this order waits for, because older orders, even unlisted ones, come first.
      const own = quantity - unitsIn(waitingAt(order, location), item_number);
      const units = Math.min(own, there - taken);
      this.#taken.set(key, taken + units);
      return { item_number, quantity: units };
    });
    return { order, location, lines: lines.filter(({ quantity }) => quantity > 0) };
  }
}
