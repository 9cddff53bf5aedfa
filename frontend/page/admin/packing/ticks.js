//! Tracks the units of a parcel that the packer has scanned. The check is optional, and starts with the first scan.

import { count, isolated } from "../../shared/dom.js";
import { fullTitle } from "../../shared/variants.js";
import { invalid } from "../ui/fields.js";
import { unitsIn } from "../orders/purchases.js";
import { byItem, lineOf, without } from "./parcels.js";

/** @typedef {import("../types.js").Item} Item */
/** @typedef {import("../types.js").UnitsOfItem} Units */
/** @typedef {import("./kit-rows.js").Row} Row */

export class Ticks {
  /** @type {{number: number, units: Units[]}[]} The item of each scan, and the units that it stands for. */
  #scans = [];

  /**
   * @param {import("../types.js").Order} order
   * @param {Row[]} rows the rows that are to ship from this location
   */
  constructor(order, rows) {
    this.order = order;
    this.rows = rows;
  }

  /** @returns {Units[]} */
  get units() {
    return byItem(this.#scans.flatMap(({ units }) => units));
  }

  clear() {
    this.#scans = [];
  }

  /**
   * Records a scanned unit, or the parts of a scanned kit. Throws `Invalid` if the parcel needs no more of the item.
   * @param {Item} item
   * @param {Units[]} entered what is to go into the parcel
   */
  add(item, entered) {
    if (!this.includes(item)) invalid(`“${fullTitle(item)}” does not belong in this parcel.`);
    const units = this.#unitsOf(item.item_number);
    if (units.length === 0 || without(units, without(entered, this.units)).length > 0) invalid(this.#whyNoRoom(item, entered));
    this.#scans.push({ number: item.item_number, units });
  }

  /** @type {(item: Item) => boolean} */
  includes({ item_number }) {
    return this.rows.some((row) => row.item_number === item_number);
  }

  /**
   * Describes how the scanned units differ from the entered units. Returns "" if they agree or nothing was scanned.
   * @type {(entered: Units[]) => string}
   */
  difference(entered) {
    if (this.#scans.length === 0) return "";
    const list = (/** @type {Units[]} */ lines) =>
      lines.map(({ item_number, quantity }) => `${count(quantity)} × ${isolated(fullTitle(lineOf(this.order, item_number)))}`).join(", ");
    const missing = list(without(entered, this.units));
    const extra = list(without(this.units, entered));
    return [missing && `Not scanned: ${missing}.`, extra && `Scanned, but not entered: ${extra}.`].filter(Boolean).join(" ");
  }

  /**
   * Returns the units that one scan of an item stands for. For a kit whose whole kits are all scanned, returns none.
   * @type {(number: number) => Units[]}
   */
  #unitsOf(number) {
    const kits = this.rows.flatMap(({ item_number, heads }) => (heads && item_number === number ? [heads] : []));
    if (kits.length === 0) return [{ item_number: number, quantity: 1 }];
    const whole = kits.filter(({ complete }) => complete > 0);
    const scanned = this.#scans.filter((scan) => scan.number === number).length;
    if (scanned >= whole.reduce((sum, { complete }) => sum + complete, 0)) return [];
    return whole[0].parts.map(({ item_number, quantity }) => ({ item_number, quantity: quantity / whole[0].complete }));
  }

  /** @type {(item: Item, entered: Units[]) => string} */
  #whyNoRoom(item, entered) {
    const title = fullTitle(item);
    const number = item.item_number;
    if (item.parts) return `This parcel has room for no further whole “${title}”. Take it out, and scan single parts if any are missing.`;
    const units = unitsIn(entered, number);
    if (units >= unitsIn(this.rows, number)) return `One “${title}” too many: the parcel gets ${count(units)}. Take it out.`;
    return `The parcel gets only ${count(units)} of “${title}” for now, and the rest follows later. Take it out, or raise its units and scan it again.`;
  }
}
