//! Distinguishes "sold out" from "all units are held by other customers". An item's `quantity` is 0 in both cases, so
//! the item's held units must be read too. The same read tells promised units from those on the shelf.

import { ask } from "../shared/api.js";
import { hasShipments } from "../shared/settings.js";
import { available } from "../shared/variants.js";

/**
 * @typedef {import("../shared/variants.js").Item & {cost: number, revision: number, opens_at?: string}} Item
 * @typedef {"available" | "scheduled" | "held" | "mine" | "sold-out" | "unknown"} State
 */

/** How often the held units of a visible item are read again. Buying a hold produces no event that would report it. */
const RECOUNT_MS = 3000;
/** The most items to read in one request. The server treats a longer list as an expensive read. */
const BATCH = 100;

/** @typedef {Item & {held: number, preorder?: number}} Stocked */

/**
 * Reads items with their stock. Items that cannot be read are omitted.
 * @type {(numbers: number[]) => Promise<Map<number, Stocked>>}
 */
async function readStock(numbers) {
  const list = await ask(`/v1/items?numbers=${numbers}&stock=true&attributes=false`).catch(() => null);
  /** @type {Stocked[]} */
  const items = list?.status === 200 ? list.data.items : [];
  return new Map(items.map((item) => [item.item_number, item]));
}

export class Availability {
  /**
   * The last reading of each item's unsold units, by item number. `unsold` is null if the read failed.
   * @type {Map<number, {unsold: number | null, revision: number, at: number}>}
   */
  #counts = new Map();
  /** @type {Map<number, {stock?: Stocked, at: number}>} The last reading of each item's promised units. */
  #promises = new Map();
  /** @type {Map<number, number>} The items to read, each with its revision. */
  #pending = new Map();
  #isReading = false;
  #ownUnits;
  #onChange;

  /**
   * @param {(number: number) => number} ownUnits how many units of an item this browser holds
   * @param {() => void} onChange
   */
  constructor(ownUnits, onChange) {
    this.#ownUnits = ownUnits;
    this.#onChange = onChange;
  }

  /**
   * Returns an item's availability as currently known, and starts a background read if that knowledge is outdated.
   * @param {Item} item
   * @returns {State}
   */
  of(item) {
    const number = item.item_number;
    if (item.opens_at) return "scheduled";
    if (available(item) > 0) {
      this.#counts.delete(number);
      return "available";
    }
    // A kit has no held units of its own, so "sold out" cannot be distinguished from "all held".
    if (item.parts) return this.#ownUnits(number) > 0 ? "mine" : "unknown";
    const known = this.#counts.get(number);
    if (known?.unsold === 0 && known.revision === item.revision) return "sold-out";
    if (!known || known.unsold === 0 || performance.now() - known.at > RECOUNT_MS) this.#read(item);
    if (!known?.unsold) return "unknown";
    return this.#ownUnits(number) > 0 ? "mine" : "held";
  }

  /**
   * Returns how many of an item's available units are on a shelf, or `undefined` until that is known. `isSettled` is
   * false if the caller should ask again soon: the arrival of promised units leaves the item's `quantity` as it is.
   * @param {Item} item
   * @returns {{units?: number, isSettled: boolean}}
   */
  onShelf(item) {
    const left = available(item);
    if (!hasShipments() || left === 0 || left === Infinity) return { units: left, isSettled: true };
    const { stock, at = -Infinity } = this.#promises.get(item.item_number) ?? {};
    const isSettled = stock !== undefined && !stock.preorder && stock.quantity >= left && stock.revision >= item.revision;
    if (!isSettled && performance.now() - at > RECOUNT_MS) this.#read(item);
    // Sales take the units on the shelf first, so a reading outlasts them. New units may be of either kind.
    return { units: stock && stock.quantity >= left ? Math.max(left - (stock.preorder ?? 0), 0) : undefined, isSettled };
  }

  /** @param {Item} item */
  #read({ item_number, revision }) {
    this.#pending.set(item_number, revision);
    if (!this.#isReading) this.#readAll().catch(reportError);
  }

  /**
   * Reads the pending items, one request at a time, because a browser has only six connections per host. The newest
   * items are read first, because older items may have scrolled out of view.
   */
  async #readAll() {
    this.#isReading = true;
    // Yield once, so that the other rows of the current render are included in the first request.
    await Promise.resolve();
    while (this.#pending.size > 0) {
      const batch = [...this.#pending].slice(-BATCH);
      const items = await readStock(batch.map(([number]) => number));
      for (const [number, revision] of batch) {
        const stock = items.get(number);
        this.#counts.set(number, { unsold: stock ? stock.quantity + stock.held : null, revision, at: performance.now() });
        this.#promises.set(number, { stock, at: performance.now() });
        this.#pending.delete(number);
      }
      this.#onChange();
    }
    this.#isReading = false;
  }
}
