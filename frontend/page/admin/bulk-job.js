//! The last change of many items, with their old and new values. The browser keeps it, so that any tab can continue or undo it.
//!
//! Tabs need no lock. A row has one idempotency key in each direction, so all tabs get the same answer for it. A write names the
//! value that it replaces, so it overwrites no other change, however late it comes.
//!
//! A job belongs to one history of one store. In any other, its finished rows may be lost, its numbers may name other items, and an
//! activation may resume a sale that the restore has paused.

import { newKey } from "../api.js";
import { RETRIES } from "./job.js";
import { Problem, get, retrying, unlessMissing } from "./requests.js";
import { RETRY_WITHIN_MS, attempt, isUncertain } from "./writes.js";

/** @typedef {"cost" | "topic" | "on_sale" | "withdrawn"} Field */
/** @typedef {{number: number, title: string, revision?: number, from: any, to: any, guard?: object}} Row `guard`: other values that must still hold when it `isRisky` */
/** @typedef {{name: string, field: Field, rows: Row[]}} Plan */
/** @typedef {"apply" | "undo"} Direction */
/** @typedef {{next: number, sentAt?: number, refused: Record<number, string>}} Progress `sentAt`: since when the row `next` awaits its answer */
/** @typedef {{revision: number, cursor?: string}} Position where the store's history stood */

export const STORAGE_KEY = "admin-bulk";
const CHECK_STORE_MS = 2000;
/** Sales do not raise the revision this far during the life of a job. */
const RESTORE_JUMP = 1e9;

/** @type {Record<string, string>} */
const REASONS = {
  "edit-conflict": "Somebody has changed it in the meantime.",
  "no-such-item": "It has been withdrawn.",
  unconfirmed: "Its change was never confirmed, and is too old to repeat safely. Check it.",
};

/** @type {Map<string, any>} What the browser has refused to store. */
const unsaved = new Map();

/** @type {(part: string) => any} */
function load(part) {
  try {
    return unsaved.get(part) ?? JSON.parse(localStorage.getItem(`${STORAGE_KEY}.${part}`) ?? "null");
  } catch {
    return null;
  }
}

/** @type {(part: string, value: unknown) => void} `null` removes it. */
function save(part, value) {
  unsaved.delete(part);
  try {
    if (value) localStorage.setItem(`${STORAGE_KEY}.${part}`, JSON.stringify(value));
    else localStorage.removeItem(`${STORAGE_KEY}.${part}`);
  } catch {
    if (value) unsaved.set(part, value);
  }
}

/** @type {(value: unknown) => boolean} Whether a price of zero or an activation could give an item away, after another's edit. */
const isRisky = (value) => value === 0 || value === true;

/** @type {(row: Row) => Row} */
const reversed = (row) => ({ ...row, from: row.to, to: row.from });

/** @type {BulkJob | null} Saves parsing the plan again for each row that another tab sends. */
let last = null;

/** @returns {BulkJob | null} */
export function lastJob() {
  if (last?.isCurrent) return last;
  const plan = load("plan");
  return (last = plan && plan.id === load("id") ? new BulkJob(plan) : null);
}

/** @type {(plan: Plan) => BulkJob} Replaces the last job. It sends nothing yet. */
export function newJob(plan) {
  lastJob()?.forget();
  const job = new BulkJob({ ...plan, id: newKey(), time: new Date().toISOString() });
  save("plan", job.plan);
  save("id", job.plan.id);
  return (last = job);
}

export class BulkJob {
  /** @type {Partial<Record<Direction, Progress>>} As last read, for the report if another tab dismisses the job. */
  #known = {};
  #checkedAt = 0;
  /** Whether the store was restored or replaced. It is not saved, since the job's own store may return to this address. */
  isStale = false;

  /** @param {Plan & {id: string, time: string}} plan */
  constructor(plan) {
    this.plan = plan;
  }

  get isCurrent() {
    return load("id") === this.plan.id;
  }

  get canContinue() {
    return !this.isStale && this.count().left > 0;
  }

  get isSaved() {
    return unsaved.size === 0;
  }

  /** @returns {Direction} */
  get direction() {
    return this.#read("undo") ? "undo" : "apply";
  }

  /** @returns {{total: number, left: number}} rows in that direction */
  count(direction = this.direction) {
    const { next } = this.#progress(direction);
    if (direction === "apply") return { total: this.plan.rows.length, left: this.plan.rows.length - next };
    const touched = this.#touched();
    return { total: touched.length, left: touched.filter((index) => index >= next).length };
  }

  /** @returns {{row: Row, why: string}[]} */
  refusals(direction = this.direction) {
    return Object.entries(this.#progress(direction).refused).map(([index, why]) => ({ row: this.plan.rows[Number(index)], why: REASONS[why] ?? why }));
  }

  /** @returns {Row[]} what an undo would do. None if it is impossible or has begun */
  undoRows() {
    return this.isStale || this.plan.field === "withdrawn" || this.direction === "undo" ? [] : this.#touched().map((index) => reversed(this.plan.rows[index]));
  }

  beginUndo() {
    this.#save("undo", this.#progress("undo"));
  }

  forget() {
    if (this.isCurrent) ["id", "plan", ...["apply", "undo", "position"].map((part) => `${this.plan.id}.${part}`)].forEach((part) => save(part, null));
  }

  /** Updates `isStale`. Throws a `Problem` if the store does not tell. */
  async checkStore() {
    const part = `${this.plan.id}.position`;
    const position = await positionAfter(load(part));
    this.isStale = !position;
    this.#checkedAt = Date.now();
    if (position && this.isCurrent) save(part, position);
  }

  /** @param {Direction} direction Throws a `Problem` if the job cannot go on for now. */
  async sendNext(direction) {
    if (!this.isCurrent || direction !== this.direction) {
      throw new Problem({ status: 409, data: { detail: `another tab has ${this.isCurrent ? "begun to undo" : "dismissed"} this change` } });
    }
    const { next } = this.#progress(direction);
    const index = direction === "apply" ? next : this.#touched().find((one) => one >= next);
    if (index === undefined || index === this.plan.rows.length) return;
    // An unanswered write could still arrive after its undo, so it is settled first.
    await this.#settle(index === this.#progress("apply").next ? "apply" : direction, index);
  }

  /** @type {(direction: Direction, index: number) => Promise<void>} */
  async #settle(direction, index) {
    const { refused, sentAt = Date.now() } = this.#progress(direction);
    this.#save(direction, { next: index, refused, sentAt });
    const row = direction === "apply" ? this.plan.rows[index] : reversed(this.plan.rows[index]);
    const key = `${this.plan.id}.${direction}.${index}`;
    const why = await retrying(RETRIES, async () => {
      if (Math.abs(Date.now() - this.#checkedAt) > CHECK_STORE_MS) await this.checkStore();
      if (this.isStale) throw new Problem({ status: 410, data: {} });
      return sendRow(this.plan.field, row, key, sentAt);
    });
    // Another tab may be ahead by now.
    if (this.#progress(direction).next === index) this.#save(direction, { next: index + 1, refused: why ? { ...refused, [index]: why } : refused });
  }

  /** @returns {number[]} the indexes of the rows that were changed, or may have been */
  #touched() {
    const { next, sentAt, refused } = this.#progress("apply");
    return [...Array(sentAt ? next + 1 : next).keys()].filter((index) => !refused[index]);
  }

  /** @param {Direction} direction */
  #read(direction) {
    return (this.#known[direction] = load(`${this.plan.id}.${direction}`) ?? this.#known[direction]);
  }

  /** @type {(direction: Direction) => Progress} */
  #progress(direction) {
    return this.#read(direction) ?? { next: 0, refused: {} };
  }

  /** @type {(direction: Direction, progress: Progress) => void} */
  #save(direction, progress) {
    this.#known[direction] = progress;
    if (this.isCurrent) save(`${this.plan.id}.${direction}`, progress);
  }
}

/** @type {(earlier: Position | null) => Promise<Position | null>} `null` if the store's history does not go on from `earlier`. */
async function positionAfter(earlier) {
  const query = { limit: 1, read: "linearizable" };
  let page;
  try {
    page = await get("/v1/items:changes", { ...query, after: earlier?.cursor });
  } catch (error) {
    const code = error instanceof Problem ? error.code : "";
    if (code === "cursor-gone") return null;
    if (!["token-needed", "not-permitted", "upgrade-required"].includes(code)) throw error;
    // Only the feed's cursor names the history. Without it, the revision has to tell.
    page = { ...(await get("/v1/items", query)), next: earlier?.cursor };
  }
  const advance = earlier ? page.revision - earlier.revision : 0;
  return advance < 0 || advance > RESTORE_JUMP ? null : { revision: page.revision, cursor: page.next };
}

/** @type {(field: Field, row: Row, key: string, sentAt: number) => Promise<string>} Returns why the item was left alone, if it was. */
async function sendRow(field, { number, revision, from, to, guard }, key, sentAt) {
  const path = `/v1/items/${number}`;
  const read = async () => {
    const item = await get(path, { read: "linearizable" }).catch(unlessMissing);
    return item ? { on_sale: true, ...item } : { withdrawn: true };
  };
  // The store may have forgotten the key, and somebody may have put the old value back on purpose.
  if (Date.now() - sentAt > RETRY_WITHIN_MS) {
    const item = await read();
    if (item[field] === to) return "";
    if (item.revision !== revision) return "unconfirmed";
  }
  const body = { [field]: to, if_unchanged: { [field]: from, ...(isRisky(to) && guard) } };
  try {
    await attempt(field === "withdrawn" ? { method: "DELETE", path } : { method: "PATCH", path, body }, key);
    return "";
  } catch (error) {
    if (!(error instanceof Problem) || isUncertain(error)) throw error;
    if (error.code === "expired") return (await read())[field] === to ? "" : "unconfirmed";
    return error.code in REASONS ? error.code : error.message;
  }
}
