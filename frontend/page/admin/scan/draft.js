//! What was scanned and not yet saved. The browser keeps it, and all tabs show the same draft.
//!
//! An input joins the queue the moment it is scanned or typed, and becomes an entry once the store has said which item it means.
//! Only the tab that was used last works on the queue, so that no two tabs write at the same time.

import { newKey } from "../../api.js";

/** @typedef {"count" | "receive" | "write-off"} Mode */
/** @typedef {{mode: Mode, at: string}} Place `at`: a location's code, empty until it is known */

/**
 * @typedef {object} Seen An item as the store had it when it was first scanned.
 * @property {number} number
 * @property {string} title
 * @property {string} [sku]
 * @property {boolean} isTracked whether it has stock of its own
 * @property {string} [parts] those of a kit, as text
 * @property {number} stock what a count should have found at the location
 * @property {number} revision
 * @property {boolean} [isLate] the stock was read long after the scan
 */

/**
 * @typedef {object} Consent What the user has answered during one save, and how far it has come.
 * @property {boolean} [huge]
 * @property {boolean} [late]
 * @property {boolean} [difference]
 * @property {boolean} [shortage]
 * @property {Record<string, boolean>} [arrived] by line: whether a delivery brings promised units
 * @property {number[]} [saved] the units and the items of a long list that are saved already
 * @property {number} [races] how often the stock has changed between the last read and the write
 */

/**
 * @typedef {object} Action
 * @property {"code" | "number" | "remove" | "undo" | "save"} kind
 * @property {string} [text]
 * @property {boolean} [isSure] a number that cannot be a code
 * @property {Seen} [target] the item whose total a number sets. Without it, a number belongs to the last scan
 * @property {Consent} [consent]
 */

/** @typedef {Place & Action & {id: string, time: number}} Input */

/**
 * @typedef {object} Scan
 * @property {string} id
 * @property {string} code empty unless scanning it again can only mean the same item
 * @property {number} [units] 1 unless a number was typed
 * @property {boolean} [isTotal] it replaces the item's earlier entries
 * @property {number} [item] missing while there is a doubt
 * @property {"unknown" | "shared" | "untracked" | "number"} [doubt]
 * @property {Seen[]} [choices]
 * @property {Seen} [target]
 * @property {number} [time] of a scan with a doubt
 * @property {boolean} [isParked] it stays in the draft, and does not hold up a save
 */

/** @typedef {Place & Scan} Entry */
/** @typedef {Place & {key: string, seen: Seen, units: number}} Line The sum of an item's entries. */
/** @typedef {{key: string, body: object, lines: string[], time: number, revision: number, input: Input}} Sent A write without a final answer. */
/** @typedef {{queue: Input[], entries: Entry[], seen: Record<string, Seen>, reasons: Record<string, string>, sent: Sent | null}} Draft */

const DRAFT_KEY = "admin-scan.draft";
const TAB_KEY = "admin-scan.tab";
const TAB = newKey();

/** @type {Record<Mode, {name: string, done: string}>} */
export const MODES = {
  count: { name: "Count", done: "Counted" },
  receive: { name: "Receive", done: "Received" },
  "write-off": { name: "Write off", done: "Wrote off" },
};

/** @type {() => Draft} */
const empty = () => ({ queue: [], entries: [], seen: {}, reasons: {}, sent: null });

let current = empty();
/** @type {string | null} */
let stored = null;
let isKept = true;

/** Fires `change` when there is something new to draw, and before that `elsewhere` if another tab has caused it. */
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
    // The copy in memory is all there is.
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
      // An older draft must not come back after a reload: it may have been saved since.
      localStorage.removeItem(DRAFT_KEY);
    } catch {
      // Then none was stored.
    }
  }
  redraw();
}

/** Makes this the tab that works on the queue. */
export function takeOver() {
  try {
    localStorage.removeItem(TAB_KEY);
    localStorage.setItem(TAB_KEY, TAB);
  } catch {
    // A tab that cannot store anything has a draft of its own.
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

/** @type {(entry: Place & {item?: number}) => string} Names a line. */
export const keyOf = ({ mode, at, item }) => `${mode} ${at} ${item}`;

/** @type {(mode: Mode) => Line[]} In the order of their first scans. */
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

/** @type {(line: Line) => number} The stock that a line leads to, if nothing else changes it. */
export const resultOf = ({ mode, seen, units }) => (mode === "count" ? units : seen.stock + (mode === "receive" ? units : -units));

/** @type {(draft: Draft, entry: Entry, seen: Seen) => void} Says which item an entry means. */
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

/** @type {(draft: Draft, entry: Entry) => Entry | undefined} The scan to which a number belongs. */
export function scanBefore({ entries }, entry) {
  const last = entries.slice(0, entries.findIndex(({ id }) => id === entry.id)).pop();
  return last?.mode === entry.mode && last.at === entry.at ? last : undefined;
}

/** @type {(draft: Draft, entry: Entry, units: number) => Entry | undefined} Takes an entry as a quantity. Returns the one that has it then. */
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
