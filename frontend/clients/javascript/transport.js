// Sends HTTP requests and reads event streams. The class `Attempts` decides when and where to retry.

import { refusalOf } from "./errors.js";
import { NoSuchItem, NotPermitted, TokenNeeded } from "./refusals.js";
import { Attempts, now } from "./retries.js";
import { checkedKey, eventParser, filtersOf, itemPath, matchesNothing, nextPageSize, queryString, webCrypto } from "./wire.js";

/** @typedef {(url: string, request: RequestInit) => Promise<Response>} Fetch */

/**
 * @param {number} seconds
 * @param {AbortSignal} [signal] ends the sleep early
 */
async function sleep(seconds, signal) {
  const alarm = new Alarm(seconds, signal);
  await new Promise((resolve) => alarm.signal.addEventListener("abort", resolve));
}

/** @type {(page: any) => boolean} */
export const hasMore = (page) => page.more ?? page.next != null;

/**
 * Returns a `fetch` function that adds the access token. The token is kept in a closure, so that printing a client does
 * not reveal the token.
 * @param {string | null} [token]
 * @param {Fetch} [own]
 * @returns {Fetch}
 */
export function fetchWith(token, own) {
  // Validate the token here, because the error from `fetch` for an invalid header would reveal the token.
  if (token && !/^[!-~]+$/.test(token.trim())) throw new TypeError("the token has invalid characters: pass it as it was issued, without spaces");
  if (own != null && typeof own !== "function") throw new TypeError("fetch must be a function");
  return async (url, request) => {
    const headers = { ...request.headers, ...(token ? { Authorization: `Bearer ${token.trim()}` } : {}) };
    // Without `no-store`, frameworks such as Next.js would cache responses and show outdated stock.
    return (own ?? fetch)(url, { ...request, headers, redirect: "manual", cache: "no-store" });
  };
}

export class Transport {
  /**
   * @param {import("./retries.js").FrontEnds} frontEnds
   * @param {Fetch} fetch
   * @param {import("./retries.js").Limits} limits
   */
  constructor(frontEnds, fetch, limits) {
    if (!(limits.timeout > 0 && limits.attemptTimeout > 0)) throw new TypeError("timeout and attemptTimeout must be positive numbers of seconds");
    this.frontEnds = frontEnds;
    this.fetch = fetch;
    this.limits = limits;
  }

  /** @param {import("./index.js").CallOptions} options */
  with({ timeout, signal }) {
    const limits = { ...this.limits, timeout: timeout ?? this.limits.timeout, signal: signal ?? this.limits.signal };
    return new Transport(this.frontEnds, this.fetch, limits);
  }

  /**
   * @param {string} path
   * @param {object} [query] omit the query for a route that may not accept the parameter `read`
   */
  async read(path, query) {
    const began = now();
    const catchesUp = query && this.frontEnds.mayLagDelivery();
    const { min_revision = 0, ...filters } = filtersOf(query ?? {});
    if (catchesUp) filters.read = "linearizable";
    const attempts = new Attempts(this.frontEnds, this.limits, `GET /v1${path}`);
    const result = await this.send(attempts, path + queryString(filters), {}, BigInt(min_revision));
    if (catchesUp) this.frontEnds.caughtUpAt = began;
    return result;
  }

  /**
   * @param {string} method
   * @param {string} path
   * @param {unknown} [body]
   * @param {string | null} [key]
   * @param {string} [id] identifies the order or hold of a write that is safe to repeat without a key; `OutcomeUnknown`
   *   reports `id` as its key
   */
  async write(method, path, body, key, id) {
    key = key == null ? (await webCrypto()).randomUUID() : checkedKey(key);
    const headers = { "Idempotency-Key": key, ...(body == null ? {} : { "Content-Type": "application/json" }) };
    const request = { method, headers, body: body == null ? undefined : JSON.stringify(body, refuseNaN) };
    return this.send(new Attempts(this.frontEnds, this.limits, `${method} /v1${path}`, id ?? key), path, request);
  }

  /** @param {Attempts} attempts @param {string} path @param {RequestInit} request @returns {Promise<any>} */
  async send(attempts, path, request, atLeast = 0n) {
    /** @type {Set<Alarm>} */
    const running = new Set();
    /**
     * Callbacks that interpret finished attempts. Only the main loop runs the callbacks, so an attempt that finishes
     * after the call has returned changes no state.
     * @type {(() => object | void)[]}
     */
    const ended = [];
    let wake = () => {};
    const begin = async () => {
      const revision = attempts.key ? 0n : this.frontEnds.minRevision(atLeast);
      const headers = { ...request.headers, "X-Request-Id": attempts.trace.requestId, ...(revision ? { "X-Min-Revision": String(revision) } : {}) };
      const alarm = new Alarm(attempts.seconds(), this.limits.signal);
      const attempt = attempts.begin();
      running.add(alarm);
      try {
        const response = await this.fetch(`${attempts.url(attempt)}/v1${path}`, { ...request, headers, signal: alarm.signal });
        const text = await response.text();
        ended.push(() => attempts.judge(attempt, response, text));
      } catch (error) {
        ended.push(() => attempts.broke(attempt, error));
      }
      alarm.release();
      running.delete(alarm);
      wake();
    };
    try {
      for (;;) {
        attempts.throwIfAborted();
        if (attempts.isDue()) begin();
        // While an attempt runs, the pause ignores the caller's abort signal: the attempt reports the abort, together
        // with whether the request was sent.
        const pause = new Alarm(attempts.pause(), running.size > 0 ? undefined : this.limits.signal);
        await new Promise((resolve) => pause.signal.addEventListener("abort", (wake = () => resolve(null))));
        pause.release();
        for (const judge of ended.splice(0)) {
          const result = judge();
          if (result) return result;
        }
      }
    } finally {
      for (const alarm of running) alarm.abort();
    }
  }

  /**
   * Turns `sku:X` into the SKU `X`, but only if the store says that no item has the SKU `sku:X` itself.
   * @param {number | string} item
   */
  async withoutPrefix(item) {
    if (typeof item !== "string" || !item.startsWith("sku:")) return item;
    try {
      await this.read(itemPath(item), { read: "linearizable" });
    } catch (error) {
      if (error instanceof NoSuchItem) return item.slice("sku:".length);
      if (!(error instanceof NotPermitted || error instanceof TokenNeeded)) throw error;
    }
    return item;
  }

  /**
   * Replaces a SKU in the filter `item` with the item's number, because the server accepts only numbers. A string of
   * digits that matches no SKU is used as an item number.
   * @param {object} query
   */
  async resolved(query) {
    const filters = filtersOf(query);
    if (typeof filters.item !== "string") return filters;
    const path = itemPath(await this.withoutPrefix(filters.item));
    try {
      filters.item = (await this.read(path, { read: "linearizable" })).item_number;
    } catch (error) {
      if (!(error instanceof NoSuchItem && /^\d+$/.test(filters.item))) throw error;
    }
    return filters;
  }

  /**
   * Yields each page. After `growAfter` pages it asks for larger ones, unless the caller has given a `limit`.
   * @param {string} path
   * @param {object} query
   * @param {number} [growAfter]
   * @param {number} [most] the largest page that the store offers
   * @returns {AsyncGenerator<any, void>}
   */
  async *pages(path, query, growAfter = Infinity, most = undefined) {
    const filters = await this.resolved(query);
    let smallPagesLeft = "limit" in filters ? Infinity : growAfter;
    while (!matchesNothing(filters)) {
      const began = now();
      const page = await this.read(path, filters);
      const seconds = now() - began;
      yield page;
      if (!hasMore(page)) return;
      filters.after = page.next;
      smallPagesLeft -= 1;
      // A page that only reports progress says nothing about the link.
      const hasRows = (page.percent ?? 100) === 100;
      if (smallPagesLeft <= 0 && hasRows) filters.limit = nextPageSize(filters.limit, seconds, this.limits.attemptTimeout, most);
    }
  }

  /**
   * Yields the data of each server-sent event named `wanted`, exactly once. After a failure, the stream resumes at any
   * working front end.
   * @param {string} path
   * @param {object} filters
   * @param {string} wanted
   * @returns {AsyncGenerator<any, void>}
   */
  async *events(path, filters, wanted) {
    const { signal, ...limits } = this.limits;
    // A stream needs no `min_revision`, because it eventually delivers every revision.
    const query = queryString({ ...(await this.resolved(filters)), min_revision: null });
    const attempts = new Attempts(this.frontEnds, limits, `GET /v1${path}`);
    /** @type {Record<string, string>} */
    const headers = { Accept: "text/event-stream", "X-Request-Id": attempts.trace.requestId };
    while (!signal?.aborted) {
      const attempt = attempts.begin();
      const alarm = new Alarm(attempts.secondsToOpen(), signal);
      const parse = eventParser();
      /** @type {unknown} */
      let failure = new Error("the stream has ended");
      /**
       * Records a connection error. Errors from the caller's loop body are deliberately not caught.
       * @param {unknown} error
       */
      const note = (error) => void (failure = error);
      let isJudged = false;
      try {
        const response = await this.fetch(`${attempts.url(attempt)}/v1${path}${query}`, { headers, signal: alarm.signal }).catch(note);
        if (response?.status === 200 && response.body) {
          alarm.stop();
          alarm.start(attempts.seconds());
          const reader = response.body.getReader();
          for (let chunk; (chunk = (await reader.read().catch(note))?.value); ) {
            // Only real events restart the timeout. A front end that cannot reach the replicas still sends SSE
            // comments.
            for (const event of parse(chunk)) {
              alarm.stop();
              if (event.event === wanted) {
                const data = JSON.parse(event.data);
                this.frontEnds.saw(BigInt(data.revision ?? 0));
                yield data;
              }
              if (signal?.aborted) return;
              throwIfLost(event);
              if (event.id) headers["Last-Event-ID"] = event.id;
              attempts.restart();
              alarm.start(attempts.seconds());
            }
          }
        } else if (response) {
          const text = await response.text().catch(note);
          if (text !== undefined) isJudged = !attempts.judge(attempt, response, text);
        }
      } finally {
        alarm.abort();
      }
      if (signal?.aborted) return;
      if (!isJudged) attempts.broke(attempt, failure);
      await sleep(attempts.pause(), signal);
    }
  }
}

/** An `AbortController` that aborts after a timeout, or when the caller's signal aborts. */
class Alarm extends AbortController {
  /** @param {number} seconds @param {AbortSignal} [caller] */
  constructor(seconds, caller) {
    super();
    const abort = () => this.abort();
    caller?.addEventListener("abort", abort);
    this.release = () => {
      this.stop();
      caller?.removeEventListener("abort", abort);
    };
    this.signal.addEventListener("abort", this.release);
    this.start(seconds);
  }

  /** @param {number} seconds */
  start(seconds) {
    this.timer = setTimeout(() => this.abort(new Error("timed out")), Math.min(seconds * 1000, 2 ** 31 - 1));
  }

  stop() {
    clearTimeout(this.timer);
  }
}

/**
 * A replacer for `JSON.stringify` that rejects NaN, infinity and invalid dates. JSON would turn these values into null,
 * which disables a check such as `max_unit_cost`.
 * @this {any}
 * @param {string} name
 * @param {unknown} value
 */
function refuseNaN(name, value) {
  if (value === null && this[name] instanceof Date) throw new TypeError(`${name} is an invalid Date`);
  if (typeof value === "number" && !Number.isFinite(value)) throw new TypeError(`${name} is ${value}, and must be an integer`);
  return value;
}

/** @param {Record<string, string>} event */
function throwIfLost({ event, data }) {
  if (event === "problem") throw refusalOf(JSON.parse(data));
  if (event === "compacted") {
    const detail = "changes since this revision are no longer kept: read the items again, then watch";
    throw refusalOf({ type: "/problems/compacted", title: "Compacted", status: 410, detail, ...JSON.parse(data) });
  }
}
