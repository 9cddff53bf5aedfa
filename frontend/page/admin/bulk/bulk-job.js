//! The latest bulk change of items, with their old and new values. The job is kept in `localStorage`, so that any tab
//! can continue or undo it. Tabs need no lock: each row has one idempotency key for applying and one for undoing, so
//! all tabs get the same response. Each write states the value that it replaces, so even a late write cannot overwrite
//! another change. A job is valid only until the store is restored or replaced. After that, finished rows may be lost,
//! and item numbers may refer to other items.

import { newKey } from "../../shared/api.js";
import { Problem, get, unlessMissing } from "../store/requests.js";
import { RETRY_WITHIN_MS, attempt, isUncertain } from "../store/writes.js";

/** @typedef {"cost" | "topic" | "on_sale" | "withdrawn"} Field */
/**
 * The change of one item. `guard` has other fields that must be unchanged if the new value is risky (see `isRisky`).
 * @typedef {{number: number, title: string, revision?: number, from: any, to: any, guard?: object}} Row
 */
/** @typedef {{name: string, field: Field, rows: Row[]}} Plan */
/** @typedef {"apply" | "undo"} Direction */
/**
 * How far a job has got. `sentAt` is when the row at index `next` was first sent, if its response is outstanding.
 * @typedef {{next: number, sentAt?: number, refused: Record<number, string>}} Progress
 */
/** @typedef {{revision: number, cursor?: string}} Position The store's revision and feed cursor. */

export const STORAGE_KEY = "admin-bulk";
const CHECK_STORE_MS = 2000;
/** A row that still fails after this many checks of the store pauses the job. */
const MAX_CHECKS = 5;
/** A jump in the revision of more than this value indicates a restore. Ordinary writes cannot cause such a jump. */
const RESTORE_JUMP = 1e9;

/** @type {Record<string, string>} */
const REASONS = {
  "edit-conflict": "Somebody has changed it in the meantime.",
  "no-such-item": "It has been withdrawn.",
  "price-needed": "It has no price. Set one first.",
  unconfirmed: "Its change was never confirmed, and is too old to repeat safely. Check it.",
};

/**
 * The values that `localStorage` refused to store, which are kept in memory instead.
 * @type {Map<string, any>}
 */
const unsaved = new Map();

/** @type {(part: string) => any} */
function load(part) {
  try {
    return unsaved.get(part) ?? JSON.parse(localStorage.getItem(`${STORAGE_KEY}.${part}`) ?? "null");
  } catch {
    return null;
  }
}

/**
 * Saves one part of the job in `localStorage`. A `null` value removes the part.
 * @type {(part: string, value: unknown) => void}
 */
function save(part, value) {
  unsaved.delete(part);
  try {
    if (value) localStorage.setItem(`${STORAGE_KEY}.${part}`, JSON.stringify(value));
    else localStorage.removeItem(`${STORAGE_KEY}.${part}`);
  } catch {
    if (value) unsaved.set(part, value);
  }
}

/**
 * Whether the new value is a price of zero or an activation. Combined with somebody else's edit, either change could
 * put an item on sale for free.
 * @type {(value: unknown) => boolean}
 */
const isRisky = (value) => value === 0 || value === true;

/** @type {(row: Row) => Row} */
const reversed = (row) => ({ ...row, from: row.to, to: row.from });

/**
 * Caches the latest job, so that its plan is not parsed again each time another tab reports progress.
 * @type {BulkJob | null}
 */
let last = null;

/** @returns {BulkJob | null} */
export function lastJob() {
  if (last?.isCurrent) return last;
  const plan = load("plan");
  return (last = plan && plan.id === load("id") ? new BulkJob(plan) : null);
}

/**
 * Creates and saves a job in place of the previous job, without sending anything.
 * @type {(plan: Plan) => BulkJob}
 */
export function newJob(plan) {
  lastJob()?.forget();
  const job = new BulkJob({ ...plan, id: newKey(), time: new Date().toISOString() });
  save("plan", job.plan);
  save("id", job.plan.id);
  return (last = job);
}

export class BulkJob {
  /**
   * The progress last read from storage, kept for the final report in case another tab deletes the job.
   * @type {Partial<Record<Direction, Progress>>}
   */
  #known = {};
  #checkedAt = 0;
  /**
   * Whether the store was restored or replaced after the job began. The flag is not saved, because the original store
   * may come back at the same address.
   */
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

  /**
   * Counts the job's rows, and the rows still to send, for applying or for undoing.
   * @returns {{total: number, left: number}}
   */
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

  /**
   * Returns the rows that an undo would send. The list is empty if an undo is impossible or has already started.
   * @returns {Row[]}
   */
  undoRows() {
    return this.isStale || this.plan.field === "withdrawn" || this.direction === "undo" ? [] : this.#touched().map((index) => reversed(this.plan.rows[index]));
  }

  beginUndo() {
    this.#save("undo", this.#progress("undo"));
  }

  forget() {
    if (this.isCurrent) ["id", "plan", ...["apply", "undo", "position"].map((part) => `${this.plan.id}.${part}`)].forEach((part) => save(part, null));
  }

  /** Checks whether the store was restored or replaced, and sets `isStale`. Throws a `Problem` if the check fails. */
  async checkStore() {
    const part = `${this.plan.id}.position`;
    const position = await positionAfter(load(part));
    this.isStale = !position;
    this.#checkedAt = Date.now();
    if (position && this.isCurrent) save(part, position);
  }

  /**
   * Sends the job's next row. Throws a `Problem` if the job cannot continue at the moment.
   * @param {Direction} direction
   */
  async sendNext(direction) {
    if (!this.isCurrent || direction !== this.direction) {
      throw new Problem({ status: 409, data: { detail: `another tab has ${this.isCurrent ? "begun to undo" : "dismissed"} this change` } });
    }
    const { next } = this.#progress(direction);
    const index = direction === "apply" ? next : this.#touched().find((one) => one >= next);
    if (index === undefined || index === this.plan.rows.length) return;
    // A write without a response could still take effect after its undo, so complete that write first.
    await this.#settle(index === this.#progress("apply").next ? "apply" : direction, index);
  }

  /** @type {(direction: Direction, index: number) => Promise<void>} */
  async #settle(direction, index) {
    const { refused, sentAt = Date.now() } = this.#progress(direction);
    this.#save(direction, { next: index, refused, sentAt });
    const row = direction === "apply" ? this.plan.rows[index] : reversed(this.plan.rows[index]);
    const key = `${this.plan.id}.${direction}.${index}`;
    const why = await this.#send(row, key, sentAt);
    // Save the progress only if no other tab has moved past this row in the meantime.
    if (this.#progress(direction).next === index) this.#save(direction, { next: index + 1, refused: why ? { ...refused, [index]: why } : refused });
  }

  /**
   * Sends a row. Its retries pause whenever a check is due, so that none reaches a store that was restored meanwhile.
   * @type {(row: Row, key: string, sentAt: number) => Promise<string>}
   */
  async #send(row, key, sentAt) {
    const isChecked = () => Math.abs(Date.now() - this.#checkedAt) <= CHECK_STORE_MS;
    for (let checks = 1; ; checks += 1) {
      if (!isChecked()) await this.checkStore();
      if (this.isStale) throw new Problem({ status: 410, data: {} });
      try {
        return await sendRow(this.plan.field, row, { key, sentAt, mayRetry: isChecked });
      } catch (error) {
        if (!(error instanceof Problem && error.isTransient) || checks === MAX_CHECKS) throw error;
      }
    }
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

/**
 * Returns the store's current revision and feed cursor, or `null` if the store was restored or replaced since
 * `earlier`.
 * @type {(earlier: Position | null) => Promise<Position | null>}
 */
async function positionAfter(earlier) {
  const query = { limit: 1, read: "linearizable" };
  let page;
  try {
    page = await get("/v1/items:changes", { ...query, after: earlier?.cursor });
  } catch (error) {
    const code = error instanceof Problem ? error.code : "";
    if (code === "cursor-gone") return null;
    if (!["token-needed", "not-permitted"].includes(code)) throw error;
    // This token may not read the change feed, whose cursor detects a restore. Detect a restore from the revision.
    page = { ...(await get("/v1/items", query)), next: earlier?.cursor };
  }
  const advance = earlier ? page.revision - earlier.revision : 0;
  return advance < 0 || advance > RESTORE_JUMP ? null : { revision: page.revision, cursor: page.next };
}

/**
 * Sends the change for one item. Returns the reason if the item was left unchanged, and otherwise "".
 * @type {(field: Field, row: Row, sending: {key: string, sentAt: number, mayRetry: () => boolean}) => Promise<string>}
 */
async function sendRow(field, { number, revision, from, to, guard }, { key, sentAt, mayRetry }) {
  const path = `/v1/items/${number}`;
  const read = async () => {
    const item = await get(path, { read: "linearizable" }).catch(unlessMissing);
    return item ? { on_sale: true, ...item } : { withdrawn: true };
  };
  // After this long, the store may have forgotten the idempotency key, so a retry could overwrite an old value that
  // somebody has put back on purpose.
  if (Date.now() - sentAt > RETRY_WITHIN_MS) {
    const item = await read();
    if (item[field] === to) return "";
    if (item.revision !== revision) return "unconfirmed";
  }
  const body = { [field]: to, if_unchanged: { [field]: from, ...(isRisky(to) && guard) } };
  try {
    await attempt(field === "withdrawn" ? { method: "DELETE", path } : { method: "PATCH", path, body }, key, mayRetry);
    return "";
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    // Only the operator can lift a block, and the other rows must not wait for that.
    if (error.code === "request-blocked") return (await read())[field] === to ? "" : error.message;
    if (isUncertain(error)) throw error;
    if (error.code === "expired") return (await read())[field] === to ? "" : "unconfirmed";
    return error.code in REASONS ? error.code : error.message;
  }
}
