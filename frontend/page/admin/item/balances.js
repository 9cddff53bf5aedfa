//! Calculates an item's units on hand (the balance) after each of its journal entries. The journal records only
//! changes, and a page of entries may be filtered or old. So the calculation starts from the stock at one revision, and
//! applies all entries between that revision and the page.

import { getItems } from "../ui/item-search.js";
import { Problem, get } from "../store/requests.js";

/** @typedef {import("../types.js").JournalEntry & {revision: number}} Entry */
/**
 * The cursor at one end of the calculated range, and the balance there.
 * @typedef {{cursor: string, units: number}} End
 */

const FIRST_PAGE = 100;
const PAGE = 1000;
/** The most journal requests per refresh of the list. A longer history is completed over several refreshes. */
const MAX_READS = 5;

export class Balances {
  /**
   * The balances calculated so far, by the cursor of their journal entry.
   * @type {Map<string, number>}
   */
  #known = new Map();
  /**
   * The two ends of the range of entries with known balances, and the revision of the stock that the calculation
   * started from.
   * @type {{newest: End, oldest: End, revision: number} | null}
   */
  #ends = null;

  /** @param {number} number the item's number */
  constructor(number) {
    this.number = number;
  }

  /**
   * Returns the units on hand after a journal entry. Undefined for kits, for untracked items, and until `cover` has
   * calculated the balance.
   * @type {(entry: {cursor: string}) => number | undefined}
   */
  after({ cursor }) {
    return this.#known.get(cursor);
  }

  /**
   * Calculates the units on hand after each of these journal entries, reading more of the journal as needed.
   * @type {(entries: Entry[], signal: AbortSignal) => Promise<void>}
   */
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
      // Ignore a failed request: the entries are still worth showing without balances.
      if (!(error instanceof Problem)) throw error;
      if (error.code === "cursor-gone") [this.#known, this.#ends] = [new Map(), null];
    }
  }

  /** @param {Entry} entry */
  #changeOf({ lines }) {
    return lines.reduce((sum, line) => sum + (line.item_number === this.number ? line.on_hand_change : 0), 0);
  }

  /**
   * @type {(query: import("../page-types.js").Query, signal: AbortSignal) => Promise<{entries: Entry[], next: string}>}
   */
  #read(query, signal) {
    return get("/v1/journal", { item: this.number, limit: PAGE, read: "linearizable", ...query }, signal);
  }

  /** @param {AbortSignal} signal */
  async #begin(signal) {
    const { rows: [item], revision = 0 } = await getItems({ numbers: this.number, read: "linearizable" }, signal);
    if (item?.tracked === false || item?.parts) return;
    const page = await this.#read({ order: "newest", limit: FIRST_PAGE }, signal);
    // Skip entries written after the stock was read, because the stock figure does not include them.
    const entries = page.entries.filter((entry) => entry.revision <= revision);
    if (entries.length === 0) return;
    // A missing item has been withdrawn, which leaves no units on hand.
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
