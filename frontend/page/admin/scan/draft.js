//! The draft: scans that have not been saved to the store yet. It is kept in `localStorage`, and shared by all tabs. A
//! scanned or typed input first joins the queue, and becomes an entry once its item has been looked up. Only the most
//! recently used tab processes the queue, so that two tabs never write at the same time.

import { newKey } from "../../shared/api.js";

/** @typedef {"count" | "receive" | "write-off" | "transfer"} Mode */
/**
 * A mode and a location. `at` is the location's code, or empty while the location is unknown.
 * @typedef {{mode: Mode, at: string}} Place
 */

/**
 * A snapshot of an item, taken when the item was first scanned.
 * @typedef {object} Seen
 * @property {number} number
 * @property {string} title
 * @property {string} [sku]
 * @property {boolean} isTracked whether the item has stock of its own
 * @property {string} [parts] a kit's parts, as text
 * @property {number} stock what a count should have found at the location
 * @property {number} revision
 * @property {boolean} [isLate] true if the stock was read long after the scan
 */

/**
 * How many more units a count found than the store expected, which is negative if some are missing.
 * @typedef {{name: string, units: number}} Gap
 */

/**
 * The user's answers to the questions of one save, and the progress of that save.
 * @typedef {object} Consent
 * @property {boolean} [huge]
 * @property {boolean} [late]
 * @property {boolean} [difference]
 * @property {boolean} [shortage]
 * @property {Record<string, boolean>} [arrived] by line: whether a delivery brings promised units
 * @property {Record<string, number>} [sold] by line: how many of the counted units a withdrawn item has sold
 * @property {number[]} [saved] how many units and items were saved by earlier batches
 * @property {Gap[]} [gaps] the differences that earlier batches of a count have saved
 * @property {number} [races] how often the stock has changed between the last read and the write
 */

/**
 * @typedef {object} Action
 * @property {"code" | "number" | "remove" | "undo" | "save"} kind
 * @property {string} [text]
 * @property {boolean} [isSure] true if the number is certainly a quantity, and not a code
 * @property {Seen} [target] the item whose total the number sets. Without a target, a number applies to the last scan
 * @property {Consent} [consent]
 * @property {string} [to] where the save of a transfer takes the units, as chosen when the user pressed Save
 */

/** @typedef {Place & Action & {id: string, time: number}} Input */

/**
 * @typedef {object} Scan
 * @property {string} id
 * @property {string} code the scanned code, kept only if scanning it again must mean the same item
 * @property {number} [units] 1 unless a number was typed
 * @property {boolean} [isTotal] true if the entry replaces the item's earlier entries
 * @property {number} [item] the item's number; absent while the scan is ambiguous
 * @property {"unknown" | "shared" | "untracked" | "number"} [doubt]
 * @property {Seen[]} [choices]
 * @property {Seen} [target]
 * @property {number} [time] when an ambiguous scan was made
 * @property {boolean} [isParked] true if the ambiguous scan stays in the draft without blocking a save
 */

/** @typedef {Place & Scan} Entry */
/**
 * The sum of the draft's entries for one item, mode and location.
 * @typedef {Place & {key: string, seen: Seen, units: number}} Line
 */
/**
 * A write that was sent, or is about to be sent, and has no final response yet.
 * @typedef {{key: string, body: object, lines: string[], time: number, revision: number, input: Input}} Sent
 */
/**
 * @typedef {{queue: Input[], entries: Entry[], seen: Record<string, Seen>, reasons: Record<string, string>, sent: Sent
 *   | null}} Draft
 */

const DRAFT_KEY = "admin-scan.draft";
const TAB_KEY = "admin-scan.tab";
const TAB = newKey();

/** @type {Record<Mode, {name: string, done: string}>} */
export const MODES = {
  count: { name: "Count", done: "Counted" },
  receive: { name: "Receive", done: "Received" },
  "write-off": { name: "Write off", done: "Wrote off" },
  transfer: { name: "Transfer", done: "Moved" },
};

/** @type {() => Draft} */
const empty = () => ({ queue: [], entries: [], seen: {}, reasons: {}, sent: null });

let current = empty();
/** @type {string | null} */
let stored = null;
let isKept = true;

/** Fires `change` when the scan screen needs redrawing, preceded by `elsewhere` if another tab caused the change. */
export const changes = new EventTarget();
export const redraw = () => changes.dispatchEvent(new Event("change"));
addEventListener("storage", ({ key }) => key === DRAFT_KEY && changes.dispatchEvent(new Event("elsewhere")) && redraw());
addEventListener("beforeunload", (event) => !isKept && current.entries.length + current.queue.length > 0 && event.preventDefault());

/** @returns {boolean} whether the draft would survive a reload */
export const isDraftKept = () => isKept;

/** @returns {Draft} */
export function draft() {
  try {
    const text = isKept ? localStorage.getItem(DRAFT_KEY) : stored;
    if (text !== stored) [current, stored] = [{ ...empty(), ...JSON.parse(text ?? "{}") }, text];
  } catch {
    // `localStorage` is unavailable, so use the draft in memory.
  }
  return current;
}

/** @param {(draft: Draft) => unknown} change */
export function update(change) {
  change(draft());
  const keys = new Set(current.entries.map(keyOf));
  current.seen = Object.fromEntries(Object.entries(current.seen).filter(([key]) => keys.has(key)));
  try {
    const text = JSON.stringify(current);
    localStorage.setItem(DRAFT_KEY, text);
    [stored, isKept] = [text, true];
  } catch {
    isKept = false;
    try {
      // Remove the outdated draft, so that a reload cannot bring back scans that may have been saved since.
      localStorage.removeItem(DRAFT_KEY);
    } catch {
      // `localStorage` is unavailable, so no older draft exists.
    }
  }
  redraw();
}

/** Makes this tab the only tab that processes the queue of scans. */
export function takeOver() {
  try {
    localStorage.removeItem(TAB_KEY);
    localStorage.setItem(TAB_KEY, TAB);
  } catch {
    // A tab without `localStorage` has a private draft, and needs no coordination with other tabs.
  }
}

/** @returns {boolean} */
export function isInCharge() {
  try {
    return !isKept || (localStorage.getItem(TAB_KEY) ?? TAB) === TAB;
  } catch {
    return true;
  }
}

/**
 * Returns the key that identifies a line of the draft: its mode, location and item.
 * @type {(entry: Place & {item?: number}) => string}
 */
export const keyOf = ({ mode, at, item }) => `${mode} ${at} ${item}`;

/**
 * Sums the draft's entries for `mode` into one line per item and location, in the order of their first scans.
 * @type {(mode: Mode) => Line[]}
 */
export function linesOf(mode) {
  const { entries, seen } = draft();
  /** @type {Map<string, Line>} */
  const lines = new Map();
  for (const entry of entries.filter((one) => one.mode === mode && one.item)) {
    const key = keyOf(entry);
    const earlier = entry.isTotal ? 0 : lines.get(key)?.units ?? 0;
    lines.set(key, { key, mode, at: entry.at, seen: seen[key], units: earlier + (entry.units ?? 1) });
  }
  return [...lines.values()];
}

/** @type {(lines: Line[]) => [units: number, items: number]} */
export const sizeOf = (lines) => [lines.reduce((sum, { units }) => sum + units, 0), new Set(lines.map(({ seen }) => seen.number)).size];

/** @type {(mode: Mode) => Entry[]} */
export const doubtsOf = (mode) => draft().entries.filter((entry) => entry.mode === mode && entry.doubt);

/**
 * Returns the stock that saving this line would produce, if nothing else changes the stock.
 * @type {(line: Line) => number}
 */
export const resultOf = ({ mode, seen, units }) => (mode === "count" ? units : seen.stock + (mode === "receive" ? units : -units));

/**
 * Assigns the item `seen` to a draft entry, or marks the entry as a doubt if the item has no stock of its own.
 * @type {(draft: Draft, entry: Entry, seen: Seen) => void}
 */
export function assign(draft, entry, seen) {
  Object.assign(entry, { item: seen.isTracked ? seen.number : undefined, doubt: seen.isTracked ? undefined : "untracked" });
  Object.assign(entry, { choices: seen.isTracked ? undefined : [seen], target: undefined });
  if (seen.isTracked) draft.seen[keyOf(entry)] ??= seen;
}

/** @type {(draft: Draft, keys: string[]) => void} */
export function removeLines(draft, keys) {
  const gone = new Set(keys);
  draft.entries = draft.entries.filter((entry) => !gone.has(keyOf(entry)));
}

/**
 * Returns the entry just before `entry`, if it has the same mode and location. A typed quantity applies to that entry.
 * @type {(draft: Draft, entry: Entry) => Entry | undefined}
 */
export function scanBefore({ entries }, entry) {
  const last = entries.slice(0, entries.findIndex(({ id }) => id === entry.id)).pop();
  return last?.mode === entry.mode && last.at === entry.at ? last : undefined;
}

/**
 * Treats an entry as a quantity for its target or for the previous scan, and returns the entry that gets the quantity.
 * @type {(draft: Draft, entry: Entry, units: number) => Entry | undefined}
 */
export function useAsQuantity(draft, entry, units) {
  if (entry.target) {
    assign(draft, Object.assign(entry, { code: "", units, isTotal: true }), entry.target);
    return entry;
  }
  const last = scanBefore(draft, entry);
  if (!last) return undefined;
  draft.entries = draft.entries.filter(({ id }) => id !== entry.id);
  return Object.assign(last, { units });
}
