//! Tells "sold out" from "all in other baskets". An item's `quantity` is 0 in both cases, so its stock must be read.

import { ask } from "./api.js";
import { available } from "./variants.js";

/**
 * @typedef {import("./variants.js").Item & {cost: number, revision: number, opens_at?: string}} Item
 * @typedef {"available" | "scheduled" | "held" | "mine" | "sold-out" | "unknown"} State
 */

/** Buying a hold sends no event, so held units are counted again this often while their item is shown. */
const RECOUNT_MS = 3000;
/** A longer list is an expensive read. */
const BATCH = 100;

/** @type {(numbers: number[]) => Promise<Map<number, number>>} The units that are available or held. Items that cannot be read are missing. */
async function readUnsold(numbers) {
  const list = await ask(`/v1/items?numbers=${numbers}&stock=true&attributes=false`).catch(() => null);
  /** @type {(Item & {held: number})[]} */
  const items = list?.status === 200 ? list.data.items : [];
  const unsold = new Map(items.map((item) => [item.item_number, item.quantity + item.held]));
  // During an upgrade, older servers refuse that list.
  for (const number of list?.status === 400 || list?.status === 409 ? numbers : []) {
    const answer = await ask(`/v1/items/${number}/stock`).catch(() => null);
    if (answer?.status === 200) unsold.set(number, answer.data.available + answer.data.held);
  }
  return unsold;
}

export class Availability {
  /** @type {Map<number, {unsold: number | null, revision: number, at: number}>} `unsold` is null if the read failed. */
  #counts = new Map();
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
   * What is known now. Starts a read if that is out of date.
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
    // A kit has no held units of its own that would tell.
    if (item.parts) return this.#ownUnits(number) > 0 ? "mine" : "unknown";
    const known = this.#counts.get(number);
    if (known?.unsold === 0 && known.revision === item.revision) return "sold-out";
    if (!known || known.unsold === 0 || performance.now() - known.at > RECOUNT_MS) {
      this.#pending.set(number, item.revision);
      if (!this.#isReading) this.#readAll().catch(reportError);
    }
    if (!known?.unsold) return "unknown";
    return this.#ownUnits(number) > 0 ? "mine" : "held";
  }

  /** One request at a time, because a browser has six connections. The newest first, because the others may have scrolled away. */
  async #readAll() {
    this.#isReading = true;
    // The other rows that are being drawn join the first request.
    await Promise.resolve();
    while (this.#pending.size > 0) {
      const batch = [...this.#pending].slice(-BATCH);
      const unsold = await readUnsold(batch.map(([number]) => number));
      for (const [number, revision] of batch) {
        this.#counts.set(number, { unsold: unsold.get(number) ?? null, revision, at: performance.now() });
        this.#pending.delete(number);
      }
      this.#onChange();
    }
    this.#isReading = false;
  }
}
