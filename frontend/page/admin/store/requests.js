//! Reads from the store, and turns its error responses into messages for the user.

import { ask } from "../../shared/api.js";

/** @typedef {import("../page-types.js").Query} Query */
/** @typedef {{status: number, data: any, isTransient?: boolean, mayHaveHappened?: boolean}} Answer */

/**
 * How long reads demand the revision of this tab's last write. Behind a load balancer, another front end may lag
 * briefly.
 */
const READ_OWN_WRITE_MS = 5000;
const MAX_PAGE = 1000;
/** For how many seconds a read is retried. A panel shows the failure after that, and then tries again by itself. */
const RETRY_SECONDS = 2;
/** The same after a rate-limit error, because a page that restarted all its reads would exceed the limit again. */
const RATE_RETRY_SECONDS = 5;
let lastWrite = { revision: 0, at: 0 };

/** @type {Record<string, (facts: any) => string>} */
const MESSAGES = {
  "upgrade-required": () => "This needs a finished upgrade. Ask whoever runs the store to run “catalogctl upgrade finish”.",
  "index-not-ready": ({ percent }) => `The store is indexing earlier orders: ${percent ?? 0}% done. This will appear when it has finished.`,
  "request-blocked": () => "This request is blocked, because it triggers a bug in the store. Ask whoever runs the store to lift the block.",
  "store-closed": () => "The store is closed after a restore, and takes this only once it is reopened.",
  "not-owner": () => "Another token made this order or hold. Sign in with that one, or with one that has the right “read”.",
  "token-needed": () => "Sign in to do this.",
  "not-permitted": ({ right }) => `Your token lacks the right “${right}”. Sign in with another one.`,
  "sku-taken": ({ item_number }) => `Item #${item_number} already has this SKU. Choose another, or remove it there first.`,
  "below-zero": ({ left }) => `That is more than the ${left} available. To correct the stock, count it.`,
  "not-on-shelf": ({ item_number, left }) => `Not saved: the shelf has ${left} of item #${item_number}. The others are promised or owed, so receive them first.`,
  "units-promised": () => "Not saved: promised units need shipments and a tracked item that ships. Receive them, or take the promise back, first.",
  "returns-changed": () => "Not saved: somebody has returned units of this order since you opened this form. Close it and check the order.",
  "shipments-changed": () => "Not saved: somebody has just shipped units of this order. Check the order.",
  "already-bought": () => "The customer has bought this hold in the meantime. It is now under Orders.",
  "sale-running": () => "Customers are already waiting in line. An opening time can be set once the waiting list is empty.",
};

/** A failed request, with a message for the user. */
export class Problem extends Error {
  /** @param {Answer | null} answer the response, or `null` if none arrived */
  constructor(answer) {
    super();
    this.status = answer?.status ?? 0;
    this.facts = answer?.data ?? {};
    /** @type {Record<string, any> | undefined} The body of a refused write, with the user's answers. */
    this.sent = undefined;
    this.code = String(this.facts.type ?? "").replace("/problems/", "");
    this.isTransient = !answer || Boolean(answer.isTransient);
    /** Of a write: whether this or an earlier attempt may have taken effect. */
    this.mayHaveHappened = !answer || Boolean(answer.mayHaveHappened);
    this.message = MESSAGES[this.code]?.(this.facts) ?? this.#describe();
  }

  #describe() {
    if (this.status === 0) return "The store cannot be reached.";
    if (this.isTransient) return this.status === 429 ? "The store is too busy." : "The store cannot answer at the moment.";
    const detail = this.facts.detail || `the store answered ${this.status}`;
    return `${detail[0].toUpperCase()}${detail.slice(1)}.`;
  }
}

/** @type {(path: string, query: Query) => string} */
export function withQuery(path, query) {
  const pairs = Object.entries(query).filter(([, value]) => value || value === 0);
  return pairs.length ? `${path}?${new URLSearchParams(pairs.flatMap(([name, value]) => [value].flat().map((one) => [name, String(one)])))}` : path;
}

/** @param {number} revision the revision of a write that the next reads must include */
export function readFrom(revision) {
  lastWrite = { revision, at: performance.now() };
}

/**
 * Sends a GET request, with retries for `patience` seconds, and throws a `Problem` unless the status is 200.
 * `isLong` says that the response may take minutes over a slow link.
 * @type {(path: string, query?: Query, signal?: AbortSignal, patience?: number, isLong?: boolean) => Promise<any>}
 */
export function get(path, query = {}, signal = undefined, patience = RETRY_SECONDS, isLong = false) {
  const minRevision = performance.now() - lastWrite.at < READ_OWN_WRITE_MS ? lastWrite.revision : 0;
  return load(withQuery(path, query), { signal, minRevision, isLong }, patience);
}

/**
 * Sends a request that changes nothing, and returns the body of its response.
 * @type {(path: string, options: {method?: string, file?: ArrayBuffer, signal?: AbortSignal, minRevision?: number,
 * isLong?: boolean}, patience?: number) => Promise<any>}
 */
export async function load(path, options, patience = RETRY_SECONDS) {
  /** @type {(answer: Answer | null, seconds: number) => boolean} */
  const mayRetry = (answer, seconds) => {
    const { code } = new Problem(answer);
    // Indexing takes long, and its refusal has the progress to show.
    return code !== "index-not-ready" && seconds < Math.max(patience, code === "rate-exceeded" ? RATE_RETRY_SECONDS : 0);
  };
  const answer = await ask(path, { ...options, mayRetry, isOptional: true }).catch(() => null);
  options.signal?.throwIfAborted();
  if (answer?.status !== 200) throw new Problem(answer);
  return answer.data;
}

/** @type {(number: number | string, signal?: AbortSignal) => Promise<any>} */
export const getLatestStock = (number, signal = undefined) =>
  get(`/v1/items/${number}/stock`, { read: "linearizable" }, signal);

/**
 * Returns a `catch` handler that turns an expected `Problem` into `fallback`, and rethrows every other error.
 * @type {<T>(isExpected: (problem: Problem) => boolean, fallback: T) => (error: unknown) => T}
 */
export const ignoring = (isExpected, fallback) => (error) => {
  if (error instanceof Problem && isExpected(error)) return fallback;
  throw error;
};

/** A `catch` handler that turns a 404 into `null`. */
export const unlessMissing = ignoring(({ status }) => status === 404, null);

/**
 * Reads up to `limit` rows, following the cursor as needed. The store limits how much it scans per request, so a
 * filtered page may be short or empty although more rows follow.
 * @param {"items" | "orders" | "holds" | "journal"} list
 * @param {Query & {limit: number}} query
 * @param {AbortSignal} [signal]
 * @returns {Promise<{rows: any[], next: string | null, revision: number}>}
 */
export async function getRows(list, query, signal) {
  const rows = [];
  for (let { after } = query; ;) {
    /** @type {any} */
    const page = await get(`/v1/${list}`, { ...query, after, limit: Math.min(query.limit - rows.length, MAX_PAGE) }, signal);
    rows.push(...page[list === "journal" ? "entries" : list]);
    const next = page.more === false ? null : page.next;
    if (!next || rows.length >= query.limit) return { rows, next, revision: page.revision };
    after = next;
  }
}
