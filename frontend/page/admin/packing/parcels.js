//! Works out what goes into a parcel, and what follows later.

import { unitsIn, waitingAt } from "../purchases.js";
import { hasIdentifier } from "../reported.js";

/** @typedef {import("../types.js").Order} Order */
/** @typedef {import("../types.js").Item} Item */
/** @typedef {import("../types.js").UnitsOfItem} Units */

/**
 * @typedef {object} Parcel The part of an order that leaves one location.
 * @property {Order} order
 * @property {string} [location]
 * @property {Units[]} lines what is in it
 * @property {import("../types.js").Shipment} [shipment] if it has left
 */

/** @type {(order: Order, only?: string) => string[]} The locations that have something of it to ship. */
export const sourcesOf = ({ to_ship = [] }, only) => [...new Set(to_ship.map(({ location }) => location))].filter((code) => !only || code === only);

/** @type {(rows: Units[]) => Units[]} One line for each item. */
export const byItem = (rows) =>
  [...new Set(rows.map((row) => row.item_number))].map((item_number) => ({ item_number, quantity: unitsIn(rows, item_number) }));

/** @type {(order: Order, location?: string) => Units[]} What is left to ship there, or anywhere, with one line for each item. */
export function dueAt({ to_ship = [] }, location = undefined) {
  return byItem(to_ship.filter((units) => !location || units.location === location));
}

/** @type {(lines: Units[], taken: Units[]) => Units[]} */
export const without = (lines, taken) =>
  lines.map(({ item_number, quantity }) => ({ item_number, quantity: quantity - unitsIn(taken, item_number) })).filter(({ quantity }) => quantity > 0);

/** @type {(order: Order, number: number) => Pick<import("../types.js").OrderLine, "title" | "sku" | "options">} A channel can have dropped the line since it was shipped. */
export const lineOf = (order, number) => order.lines.find((line) => line.item_number === number) ?? { title: `Item #${number}` };

/**
 * A channel's lines that have no item here, and have not left.
 * @type {(order: Order) => {title: string, sku?: string, quantity: number, canMatch: boolean}[]}
 */
export function unmatchedOf({ reported, state }) {
  if (!reported || state === "cancelled") return [];
  const unshipped = (/** @type {import("../types.js").ReportedLine} */ line) =>
    line.quantity - Math.max(line.shipped, line.returned);
  // A renamed product is both a kept line and an unmatched one, and must not be packed twice.
  const remark = reported.kept?.some((line) => unshipped(line) > 0) ? " (may also be listed under its old name)" : "";
  return reported.lines.filter((line) => line.unmatched && unshipped(line) > 0).map((line) => ({
    title: `${line.title ?? "No title"}${remark}`,
    sku: line.sku ?? line.source_id,
    quantity: unshipped(line),
    canMatch: hasIdentifier(line),
  }));
}

/** @type {(order: Order) => string} Differs whenever a packer would have to pack something else. */
export const packingState = (order) => JSON.stringify([order.to_ship, order.shipments?.map(({ id, cancelled }) => [id, cancelled]), unmatchedOf(order)]);

/** Hands out the units that are really on the shelves, so that two parcels never count on the same one. */
export class Shelves {
  /** @type {Map<string, number>} */
  #taken = new Map();

  /** @param {Item[]} items with their stock. A withdrawn one is missing, and has no limit */
  constructor(items) {
    this.items = new Map(items.map((item) => [item.item_number, item]));
  }

  /** @type {(number: number, location: string) => {on_shelf?: number, committed?: number, owed?: number, promised?: number}} */
  stockAt(number, location) {
    const item = this.items.get(number);
    return (item?.locations ? item.locations.find((one) => one.location === location) : item) ?? {};
  }

  /** @type {(number: number, location: string) => string} Why sold units are missing there. */
  shortage(number, location) {
    const { owed, promised } = this.stockAt(number, location);
    return [owed && "owed", promised && "promised"].filter(Boolean).join(" or ");
  }

  /** @type {(number: number, location: string) => string} Why the parcels that were packed so far lack units. */
  whyMissing(number, location) {
    const { on_shelf = 0 } = this.stockAt(number, location);
    if (on_shelf > (this.#taken.get(`${number} ${location}`) ?? 0)) return "missing: other orders come first";
    return ["not on the shelf", this.shortage(number, location)].filter(Boolean).join(": ");
  }

  /** @type {(order: Order, location: string) => Parcel} Takes as much of an order as the shelves there still have. */
  pack(order, location) {
    const lines = dueAt(order, location).map(({ item_number, quantity }) => {
      const key = `${item_number} ${location}`;
      const taken = this.#taken.get(key) ?? 0;
      // The store limits a shipment by the same rule.
      const there = this.shortage(item_number, location) ? this.stockAt(item_number, location).on_shelf ?? 0 : Infinity;
      // Older orders have their units even if they are not in this list. Replicas of 1.3.0 do not tell.
      const own = quantity - unitsIn(waitingAt(order, location), item_number);
      const units = Math.min(own, there - taken);
      this.#taken.set(key, taken + units);
      return { item_number, quantity: units };
    });
    return { order, location, lines: lines.filter(({ quantity }) => quantity > 0) };
  }
}
