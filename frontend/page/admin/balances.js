//! The units on hand after each of an item's journal entries.
//!
//! The journal has only changes, and a page of it may be filtered or far back. So the balances are worked out from the stock at
//! one revision, through all entries between that and the page.

import { getItems } from "./item-search.js";
import { Problem, get } from "./requests.js";

/** @typedef {import("./types.js").JournalEntry & {revision: number}} Entry */
/** @typedef {{cursor: string, units: number}} End An entry at the edge of the known ones, and the balance on its far side. */

const FIRST_PAGE = 100;
const PAGE = 1000;
/** A long history is read in parts, one for each refresh of the list. */
const MAX_READS = 5;

export class Balances {
  /** @type {Map<string, number>} By cursor. */
  #known = new Map();
  /** @type {{newest: End, oldest: End, revision: number} | null} `revision`: that of the stock from which they began */
  #ends = null;

  /** @param {number} number of the item */
  constructor(number) {
    this.number = number;
  }

  /** @type {(entry: {cursor: string}) => number | undefined} Unknown for kits and untracked items, and at first. */
  after({ cursor }) {
    return this.#known.get(cursor);
  }

  /** @type {(entries: Entry[], signal: AbortSignal) => Promise<void>} Works out the balances of these entries. */
  async cover(entries, signal) {
    try {
      for (let reads = 0; reads < MAX_READS; reads += 1) {
        const missing = entries.find(({ cursor }) => !this.#known.has(cursor));
        if (!missing) return;
        if (!this.#ends) await this.#begin(signal);
        else if (missing.revision > this.#ends.revision) await this.#readNewer(this.#ends.newest, signal);
        else await this.#readOlder(this.#ends.oldest, signal);
        if (!this.#ends) return;
      }
    } catch (error) {
      // The entries are worth showing without balances.
      if (!(error instanceof Problem)) throw error;
      if (error.code === "cursor-gone") [this.#known, this.#ends] = [new Map(), null];
    }
  }

  /** @param {Entry} entry */
  #changeOf({ lines }) {
    return lines.reduce((sum, line) => sum + (line.item_number === this.number ? line.on_hand_change : 0), 0);
  }

  /** @type {(query: import("./page-types.js").Query, signal: AbortSignal) => Promise<{entries: Entry[], next: string}>} */
  #read(query, signal) {
    return get("/v1/journal", { item: this.number, limit: PAGE, read: "linearizable", ...query }, signal);
  }

  /** @param {AbortSignal} signal */
  async #begin(signal) {
    const { rows: [item], revision = 0 } = await getItems({ numbers: this.number, read: "linearizable" }, signal);
    if (item?.tracked === false || item?.parts) return;
    const page = await this.#read({ order: "newest", limit: FIRST_PAGE }, signal);
    // What was sold between the two reads is not in that stock.
    const entries = page.entries.filter((entry) => entry.revision <= revision);
    if (entries.length === 0) return;
    // A withdrawal takes all units.
    const units = item?.on_hand ?? 0;
    this.#ends = { newest: { cursor: entries[0].cursor, units }, oldest: { cursor: page.next, units }, revision };
    this.#walkBack(this.#ends.oldest, entries);
  }

  /** @type {(end: End, entries: Entry[]) => void} */
  #walkBack(end, entries) {
    for (const entry of entries) {
      this.#known.set(entry.cursor, end.units);
      end.units -= this.#changeOf(entry);
    }
  }

  /** @type {(end: End, signal: AbortSignal) => Promise<void>} */
  async #readOlder(end, signal) {
    const { entries, next } = await this.#read({ order: "newest", after: end.cursor }, signal);
    this.#walkBack(end, entries);
    end.cursor = next;
  }

  /** @type {(end: End, signal: AbortSignal) => Promise<void>} */
  async #readNewer(end, signal) {
    const { entries, next } = await this.#read({ after: end.cursor }, signal);
    for (const entry of entries) {
      end.units += this.#changeOf(entry);
      this.#known.set(entry.cursor, end.units);
    }
    end.cursor = next;
  }
}
