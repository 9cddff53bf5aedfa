//! Re-reads changed items in batches, because the change stream's events do not say whether an item is on sale, tracked
//! or a variant.

import { ask } from "../shared/api.js";

/** @typedef {{item_number: number, revision: number}} Change */

/** The most item numbers per request, which keeps the URL short enough for proxies. */
const BATCH = 200;
/**
 * The delay before re-reading an item whose only change is its stock, which nearly always means a sale. Without the
 * delay, each sale would cause a request from every visitor.
 */
const LAZY_MS = 5000;
/**
 * The delay before re-reading an item that may have a waiting list. Each change of the list is an event for the item,
 * so in a rush every visitor would otherwise read continuously.
 */
const RUSH_MS = 1000;
const SOON_MS = 50;
const RETRY_MS = 1000;

export class Refresher {
  /** @type {Map<number, Change>} The last event of each item that must be read. */
  #pending = new Map();
  #timer = 0;
  #due = Infinity;
  #isReading = false;
  #onRead;

  /**
   * @param {(items: Change[], missing: number[], revision: number) => void} onRead receives the items that were read,
   *   and the numbers of the items that are not on sale at `revision`
   */
  constructor(onRead) {
    this.#onRead = onRead;
  }

  /**
   * @param {Change} change
   * @param {boolean} isUrgent
   * @param {boolean} [mayHaveList]
   */
  add(change, isUrgent, mayHaveList) {
    this.#pending.set(change.item_number, change);
    this.#schedule(mayHaveList ? RUSH_MS : isUrgent ? SOON_MS : LAZY_MS);
  }

  /** @param {number} delay */
  #schedule(delay) {
    const due = performance.now() + delay;
    if (due >= this.#due) return;
    this.#due = due;
    clearTimeout(this.#timer);
    this.#timer = window.setTimeout(() => this.#readAll().catch(reportError), delay);
  }

  async #readAll() {
    this.#due = Infinity;
    if (this.#isReading) return this.#schedule(SOON_MS);
    this.#isReading = true;
    try {
      const changes = [...this.#pending.values()];
      for (let at = 0; at < changes.length; at += BATCH) {
        if (!(await this.#read(changes.slice(at, at + BATCH)))) return this.#schedule(RETRY_MS);
      }
    } finally {
      this.#isReading = false;
    }
  }

  /**
   * @param {Change[]} changes
   * @returns {Promise<boolean>} whether the store answered
   */
  async #read(changes) {
    const numbers = changes.map((change) => change.item_number);
    const minRevision = Math.max(...changes.map((change) => change.revision));
    const answer = await ask(`/v1/items?numbers=${numbers}&limit=${BATCH}`, { minRevision }).catch(() => null);
    if (answer?.status !== 200) return false;
    /** @type {{items: Change[], revision: number}} */
    const { items, revision } = answer.data;
    const found = new Set(items.map((item) => item.item_number));
    this.#onRead(items, numbers.filter((number) => !found.has(number)), revision);
    for (const change of changes) {
      if (this.#pending.get(change.item_number) === change) this.#pending.delete(change.item_number);
    }
    return true;
  }
}
