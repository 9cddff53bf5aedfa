// Decides where each attempt goes, how long it may take, and what its result means. No I/O. Times are in seconds.

import { OutcomeUnknown, refusalOf, Unavailable } from "./errors.js";
import { jsonObject } from "./wire.js";

/** Front ends show every write within a second. After a wipe, an older revision would fail all reads, so it is dropped. */
const SESSION = 5;
const [FIRST_PAUSE, LONGEST_PAUSE] = [0.05, 1];
/** The codes of Node.js for a connection or a handshake that has failed. */
const NEVER_SENT = /^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN|UND_ERR_CONNECT_TIMEOUT)$|CERT|UNABLE_TO_VERIFY|SSL_(WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG)/;
const NEVER_SENT_TEXT = /^bad port$|before secure TLS connection/;

export const now = () => performance.now() / 1000;

/** When this process last verified a webhook. Its revision is of no use here: it may be another store's. */
let deliveredAt = -Infinity;
export const noteDelivery = () => void (deliveredAt = now());

/** @param {string} url */
function isUrl(url) {
  try {
    return /^https?:\/\/[^/?#@\s]+(\/[^?#\s]*)?$/.test(url) && Boolean(new URL(url));
  } catch {
    return false;
  }
}

/** What all calls of a client share. */
export class FrontEnds {
  /** @param {string | string[]} urls */
  constructor(urls) {
    this.urls = (typeof urls === "string" ? urls.split(",") : urls ?? []).map((url) => url.trim().replace(/\/+$/, ""));
    if (this.urls.length === 0 || !this.urls.every(isUrl)) {
      throw new TypeError("give the URLs of the front ends, such as https://host:35303, without a user or a query");
    }
    this.current = 0;
    this.seen = { revision: 0n, at: -Infinity };
    this.caughtUpAt = -Infinity;
  }

  /** @param {bigint} revision */
  saw(revision) {
    if (revision >= this.minRevision()) this.seen = { revision, at: now() };
  }

  minRevision(atLeast = 0n) {
    return now() - this.seen.at <= SESSION && this.seen.revision > atLeast ? this.seen.revision : atLeast;
  }

  /** Whether the next read must be linearizable to include what a webhook has told of. */
  mayLagDelivery() {
    return deliveredAt >= Math.max(this.caughtUpAt, now() - SESSION);
  }
}

/** @typedef {{timeout: number, attemptTimeout: number, signal?: AbortSignal}} Limits */

/** The attempts of one call. */
export class Attempts {
  /** @param {FrontEnds} frontEnds @param {Limits} limits @param {string} what @param {string} [key] absent for a read */
  constructor(frontEnds, limits, what, key) {
    this.frontEnds = frontEnds;
    this.limits = limits;
    this.what = what;
    this.key = key;
    /** What its errors carry. */
    this.trace = { requestId: Date.now().toString(36) + Math.random().toString(36).slice(2), headers: {} };
    this.index = frontEnds.current;
    this.mayHaveHappened = false;
    this.end = this.failures = this.pause = 0;
    this.restart();
  }

  /** An abort must not hide that a write may have happened. */
  throwIfAborted() {
    const { signal } = this.limits;
    if (signal?.aborted) throw this.mayHaveHappened ? this.error("it was aborted", signal.reason) : signal.reason;
  }

  /** Starts the deadline, which a stream does again after each event. */
  restart() {
    this.end = now() + this.limits.timeout;
    this.failures = 0;
    this.pause = FIRST_PAUSE;
  }

  get url() {
    return this.frontEnds.urls[this.index];
  }

  /** How long the next attempt may take. */
  seconds() {
    return Math.max(Math.min(this.limits.attemptTimeout, this.end - now()), 0.001);
  }

  /**
   * Returns the pause before the next attempt, or throws if there is no time for one.
   * @param {any} error from `fetch`
   */
  broke(error) {
    const cause = error.cause ?? error;
    return this.failed(cause.message || cause.code, cause.syscall === "connect" || NEVER_SENT.test(cause.code) || NEVER_SENT_TEXT.test(cause.message));
  }

  /**
   * Returns the result or the pause before the next attempt, or throws.
   * @param {Response} response @param {string} text @returns {object | number}
   */
  judge({ status, ok, headers }, text) {
    if (status === 200 && headers.get("Content-Type")?.startsWith("text/csv")) return { csv: text };
    const body = status === 204 ? {} : jsonObject(text);
    const [revision, retryAfter] = ["X-Revision", "Retry-After"].map((name) => headers.get(name)?.match(/^\d+$/)?.[0]);
    this.trace.headers = Object.fromEntries(headers);
    if (revision) this.frontEnds.saw(BigInt(revision));
    if (body && ok) return body;
    const wait = status === 429 ? Number(retryAfter ?? 1) : undefined;
    if (!String(body?.type).startsWith("/problems/")) return this.failed(`status ${status} with a body that is not the store's`, false, wait);
    const refusal = Object.assign(refusalOf(body), this.trace);
    if (status === 408 || status === 429 || status >= 500) return this.failed(refusal.message, status < 500 || refusal.code === "unavailable", wait);
    // Only these come from the replicas, which know what became of an earlier attempt.
    const isDecided = [404, 409, 412, 422].includes(status) && !["not-found", "upgrade-required", "expired"].includes(refusal.code);
    if (this.mayHaveHappened && !isDecided) throw this.error(`an attempt had no answer, and a later one got ${refusal.message}`, refusal);
    throw refusal;
  }

  /**
   * Moves on to the next front end, unless this one has asked to wait.
   * @param {string} why @param {boolean} didNothing @param {number} [wait]
   */
  failed(why, didNothing, wait) {
    const { frontEnds, index, url } = this;
    if (this.key && !didNothing) this.mayHaveHappened = true;
    this.throwIfAborted();
    let pause = 0;
    if (wait === undefined) {
      this.index = (index + 1) % frontEnds.urls.length;
      if (frontEnds.current === index) frontEnds.current = this.index;
      if (++this.failures % frontEnds.urls.length === 0) {
        pause = (this.pause * (1 + Math.random())) / 2;
        this.pause = Math.min(this.pause * 2, LONGEST_PAUSE);
      }
    } else {
      pause = wait + Math.random() * FIRST_PAUSE;
    }
    // An attempt without time to finish could only turn "nothing was done" into "unknown".
    if (now() + pause + FIRST_PAUSE >= this.end) throw this.error(`no final response within ${this.limits.timeout} s; the last attempt: ${url}: ${why}`);
    return pause;
  }

  /** @param {string} why @param {Error} [cause] */
  error(why, cause) {
    const message = `${this.what}: ${why}`;
    const error = this.key && this.mayHaveHappened ? new OutcomeUnknown(message, this.key, cause && { cause }) : new Unavailable(message);
    return Object.assign(error, this.trace);
  }
}
