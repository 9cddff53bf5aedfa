//! Finds the items that a location should have, but that nobody has counted there lately.

import { may } from "../store/access.js";
import { getRows } from "../store/requests.js";
import { getItems } from "../ui/item-search.js";
import { PAGE_SIZE } from "../ui/lists.js";
import { linesOf } from "./draft.js";
import { isOtherHistory } from "./review.js";
import { recorded } from "./units.js";

/** @typedef {import("../types.js").Item} Item */
/**
 * Items that this browser has counted at the location `at`. `revision` is the store's when the first was scanned.
 * @typedef {{at: string, time: number, revision: number, items: number[]}} Count
 */

const STORAGE_KEY = "admin-scan.counts";
const DAY_MS = 86_400_000;
export const KEPT_DAYS = 30;
/** The most items that the store lists in one response. */
const ITEMS_PER_READ = 1000;

/**
 * This tab's copy of the saved counts, which has to do if the browser cannot store them.
 * @type {Count[]}
 */
let known = [];

/** @type {(days: number) => Count[]} */
export function savedCounts(days) {
  try {
    known = JSON.parse(localStorage.getItem(STORAGE_KEY) ?? "null") ?? known;
  } catch {
    // Use this tab's copy.
  }
  return known.filter(({ time }) => Date.now() - time < days * DAY_MS);
}

/** @type {(lines: import("./draft.js").Line[]) => Count[]} */
const asCounts = (lines) => [...new Set(lines.map(({ at }) => at))].map((at) => {
  const items = lines.filter((line) => line.at === at).map(({ seen }) => seen);
  return { at, time: Date.now(), revision: Math.min(...items.map(({ revision }) => revision)), items: items.map(({ number }) => number) };
});

/**
 * Remembers the lines of a saved count, because a whole location is counted in many saves.
 * @param {import("./draft.js").Line[]} lines
 */
export function noteCounted(lines) {
  known = [...savedCounts(KEPT_DAYS), ...asCounts(lines)];
  try {
    // Remove first, so that a full storage leaves no older list that would hide this tab's copy.
    localStorage.removeItem(STORAGE_KEY);
    localStorage.setItem(STORAGE_KEY, JSON.stringify(known));
  } catch {
    // The counts are then known until the page is reloaded.
  }
}

/**
 * Returns this browser's counts at a location, saved or not, without those that a restore may have undone.
 * @type {(at: string, days: number, revision: number) => Count[]}
 */
export const ownCounts = (at, days, revision) =>
  [...savedCounts(days), ...asCounts(linesOf("count"))].filter((count) => count.at === at && !isOtherHistory(count.revision, revision));

/**
 * Reads the numbers of the items that were counted at a location: in this browser, and by anybody if the token may read
 * the journal.
 * @type {(at: string, days: number, revision: number, signal?: AbortSignal) => Promise<Set<number>>}
 */
export async function readCounted(at, days, revision, signal = undefined) {
  const from = new Date(Date.now() - days * DAY_MS).toISOString();
  /** @type {import("../types.js").JournalEntry[]} */
  const entries = may("read") ? (await getRows("journal", { kind: "count", location: at, from, limit: Infinity }, signal)).rows : [];
  const own = ownCounts(at, days, revision).flatMap(({ items }) => items);
  return new Set([...own, ...entries.flatMap(({ lines }) => lines.map(({ item_number }) => item_number))]);
}

/**
 * Reads one page of the items that have stock at `at`, and were not counted there in the last `days`. The store's own
 * filter `in_stock` would miss an item whose only unit is sold or held, and still on the shelf.
 * @type {(at: string, days: number, query: import("../page-types.js").Query, signal: AbortSignal) =>
 *   Promise<{rows: Item[], next: string | null, revision: number}>}
 */
export async function findUncounted(at, days, query, signal) {
  const read = (/** @type {unknown} */ after) => getItems({ ...query, after: String(after ?? ""), read: "linearizable", limit: ITEMS_PER_READ }, signal);
  let page = await read(query.after);
  const { revision = 0 } = page;
  const counted = await readCounted(at, days, revision, signal);
  const isMissed = (/** @type {Item} */ item) => item.tracked !== false && !item.parts && recorded(item, at) > 0 && !counted.has(item.item_number);
  const rows = page.rows.filter(isMissed);
  while (page.next && rows.length <= PAGE_SIZE) {
    page = await read(page.next);
    rows.push(...page.rows.filter(isMissed));
  }
  return { rows: rows.slice(0, PAGE_SIZE), next: rows.length > PAGE_SIZE ? String(rows[PAGE_SIZE - 1].item_number) : null, revision };
}
