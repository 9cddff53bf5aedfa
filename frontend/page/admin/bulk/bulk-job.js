//! The latest bulk change of items, with their old and new values. The job is kept in `localStorage`, so that any tab
//! can continue or undo it. Tabs need no lock: all divide the rows into the same steps, and derive a request's
//! idempotency key from its rows, so all get the same response. Each row states the value that it replaces, so even a
//! late write cannot overwrite another change. A job is valid only until the store is restored or replaced. After that,
//! finished rows may be lost, and item numbers may refer to other items.

import { newKey } from "../../shared/api.js";
import { REASONS, sendRows } from "./bulk-request.js";
import { Problem, get } from "../store/requests.js";

/** @typedef {"cost" | "topic" | "on_sale" | "withdrawn"} Field */
/**
 * The change of one item. `guard` has other fields that must be unchanged if the new value is risky.
 * @typedef {{number: number, title: string, from: any, to: any, guard?: object}} Row
 */
/** @typedef {{name: string, field: Field, rows: Row[]}} Plan */
/** @typedef {"apply" | "undo"} Direction */
/**
 * How far a job has got. The current step begins at the row with the index `next`. While its response is outstanding,
 * `sentAt` is when it was first sent, and `revision` one that the store had reached before.
 * @typedef {{next: number, sentAt?: number, revision?: number, refused: Record<number, string>}} Progress
 */
/** @typedef {{revision: number, cursor?: string}} Position The store's revision and feed cursor. */

export const STORAGE_KEY = "admin-bulk";
/** The most rows that the store takes in a batch. */
const BATCH_ROWS = 1000;
/** Each withdrawal is a request of its own. A browser sends this many requests at once, even over HTTP/1.1. */
const PARALLEL_WITHDRAWALS = 6;
const CHECK_STORE_MS = 2000;
/** A request that still fails after this many checks of the store pauses the job. */
const MAX_CHECKS = 5;
/** A jump in the revision of more than this value indicates a restore. Ordinary writes cannot cause such a jump. */
const RESTORE_JUMP = 1e9;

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
  const stepRows = plan.field === "withdrawn" ? PARALLEL_WITHDRAWALS : BATCH_ROWS;
  const job = new BulkJob({ ...plan, stepRows, id: newKey(), time: new Date().toISOString() });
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
  /** The store's revision at the last check. */
  #revision = 0;
  /**
   * Whether the store was restored or replaced after the job began. The flag is not saved, because the original store
   * may come back at the same address.
   */
  isStale = false;

  /** @param {Plan & {id: string, time: string, stepRows?: number}} plan without `stepRows`, a step has one row */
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
    const { next, refused } = this.#progress(direction);
    const indexes = this.#indexes(direction);
    return { total: indexes.length, left: indexes.filter((index) => index >= next && !refused[index]).length };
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
    this.#revision = position?.revision ?? 0;
    if (position && this.isCurrent) save(part, position);
  }

  /**
   * Sends the job's next step. Throws a `Problem` if the job cannot continue at the moment.
   * @param {Direction} direction
   */
  async sendNext(direction) {
    await this.#requireSameStore();
    if (!this.isCurrent || direction !== this.direction) {
      throw new Problem({ status: 409, data: { detail: `another tab has ${this.isCurrent ? "begun to undo" : "dismissed"} this change` } });
    }
    // A write without a response could still take effect after its undo, so complete that write first.
    await this.#settle(this.#progress("apply").sentAt ? "apply" : direction);
  }

  /**
   * Sends the current step, and records the results. After a refusal, the step stays current with its other rows.
   * @param {Direction} direction
   */
  async #settle(direction) {
    const progress = this.#progress(direction);
    const { next, refused, sentAt = Date.now(), revision = progress.sentAt ? 0 : this.#revision } = progress;
    const end = this.#endOfStep(next);
    const openRows = () => this.#indexes(direction).filter((index) => index >= next && index < end && !this.#progress(direction).refused[index]);
    const indexes = openRows();
    this.#save(direction, { next, refused, sentAt, revision });
    const requests = this.plan.field === "withdrawn" || indexes.length === 0 ? indexes.map((index) => [index]) : [indexes];
    const sent = requests.map((request) => this.#send(direction, request, { sentAt, revision }));
    // Report a failure only once no request is under way.
    await Promise.allSettled(sent);
    const results = (await Promise.all(sent)).flat();
    // Save the progress only if no other tab has recorded these results in the meantime.
    if (this.#progress(direction).next !== next || openRows().length !== indexes.length) return;
    const reasons = Object.fromEntries(indexes.map((index, at) => [index, results[at]]).filter(([, why]) => why));
    this.#save(direction, { next: results.includes(null) ? next : end, refused: { ...refused, ...reasons } });
  }

  /**
   * Sends a request. Its retries pause whenever a check is due, so that none reaches a store that was restored
   * meanwhile.
   * @type {(direction: Direction, indexes: number[], first: {sentAt: number, revision: number}) =>
   * Promise<import("./bulk-request.js").Result[]>}
   */
  async #send(direction, indexes, first) {
    const rows = indexes.map((index) => (direction === "apply" ? this.plan.rows[index] : reversed(this.plan.rows[index])));
    // A step only ever loses rows, so its first row and the number of the others identify the request.
    const others = indexes.length > 1 ? `.${indexes.length - 1}` : "";
    const key = `${this.plan.id}.${direction}.${indexes[0]}${others}`;
    for (let checks = 1; ; checks += 1) {
      await this.#requireSameStore();
      try {
        return await sendRows(this.plan.field, rows, { ...first, key, mayRetry: () => this.#isChecked });
      } catch (error) {
        if (!(error instanceof Problem && error.isTransient) || checks === MAX_CHECKS) throw error;
      }
    }
  }

  get #isChecked() {
    return Math.abs(Date.now() - this.#checkedAt) <= CHECK_STORE_MS;
  }

  async #requireSameStore() {
    if (!this.#isChecked) await this.checkStore();
    if (this.isStale) throw new Problem({ status: 410, data: {} });
  }

  /** @param {number} first the index of the step's first row */
  #endOfStep(first) {
    return Math.min(first + (this.plan.stepRows ?? 1), this.plan.rows.length);
  }

  /** @type {(direction: Direction) => number[]} */
  #indexes(direction) {
    return direction === "apply" ? [...this.plan.rows.keys()] : this.#touched();
  }

  /** @returns {number[]} the indexes of the rows that were changed, or may have been */
  #touched() {
    const { next, sentAt, refused } = this.#progress("apply");
    return [...Array(sentAt ? this.#endOfStep(next) : next).keys()].filter((index) => !refused[index]);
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
