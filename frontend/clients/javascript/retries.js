// Decides where each attempt goes, how long it may take, and what its result means. No I/O. Times are in seconds.

import { OutcomeUnknown, refusalOf, Unavailable } from "./errors.js";
import { HEAVY, Hedging } from "./hedging.js";
import { jsonObject } from "./wire.js";

/** @typedef {import("./hedging.js").Attempt} Attempt */

/** Front ends show every write within a second. After a wipe, an older revision would fail all reads, so it is dropped. */
const SESSION = 5;
const [FIRST_PAUSE, LONGEST_PAUSE] = [0.05, 1];
/** How often a call that was denied a hedge asks again. */
const RECHECK = 0.05;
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
  /** @param {string | string[]} urls @param {number} hedgeAfter */
  constructor(urls, hedgeAfter) {
    this.urls = (typeof urls === "string" ? urls.split(",") : urls ?? []).map((url) => url.trim().replace(/\/+$/, ""));
    if (this.urls.length === 0 || !this.urls.every(isUrl)) {
      throw new TypeError("give the URLs of the front ends, such as https://host:35303, without a user or a query");
    }
    this.current = 0;
    this.hedging = new Hedging(hedgeAfter);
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

/** The attempts of one call, at most one at a time for each front end. */
export class Attempts {
  /** @param {FrontEnds} frontEnds @param {Limits} limits @param {string} what @param {string} [key] absent for a read */
  constructor(frontEnds, limits, what, key) {
    this.frontEnds = frontEnds;
    this.limits = limits;
    this.what = what;
    this.key = key;
    /** What its errors carry. */
    this.trace = { requestId: Date.now().toString(36) + Math.random().toString(36).slice(2), headers: {} };
    this.first = this.index = frontEnds.current;
    /** @type {number | null} When the attempt at `index` is to begin. Null if there is none to make. */
    this.due = -Infinity;
    this.notBefore = -Infinity;
    /** @type {Attempt[]} */
    this.running = [];
    /** @type {Set<number>} */
    this.failures = new Set();
    /** @type {Error | null} */
    this.refusal = null;
    this.mayHedge = frontEnds.hedging.delay < Infinity;
    this.mayHaveHappened = false;
    this.end = this.backoff = 0;
    this.restart();
  }

  /** An abort must not hide that a write may have happened. */
  throwIfAborted() {
    const { signal } = this.limits;
    if (!signal?.aborted) return;
    if (this.key && this.running.length > 0) this.mayHaveHappened = true;
    throw this.mayHaveHappened ? this.error("it was aborted", signal.reason) : signal.reason;
  }

  /** Starts the deadline, which a stream does again after each event. */
  restart() {
    this.end = now() + this.limits.timeout;
    this.failures.clear();
    this.backoff = FIRST_PAUSE;
  }

  /** Whether to `begin` an attempt now: the first, a retry or a hedge. */
  isDue() {
    if (this.due !== null) return now() >= this.due;
    if (!this.wantsHedge()) return false;
    const { current, hedging } = this.frontEnds;
    const hasLeft = current !== this.first && this.idleAfter(this.last).includes(current) && !this.failures.has(current);
    if (!hedging.grants(this.last, now(), { isHeavy: HEAVY.test(this.what), hasLeft })) return false;
    this.index = hasLeft ? current : this.after(this.last);
    return true;
  }

  /** How long to wait for a response before asking `isDue` again. */
  pause() {
    if (this.due !== null) return Math.max(this.due - now(), 0);
    if (!this.wantsHedge()) return LONGEST_PAUSE;
    const left = this.frontEnds.hedging.overdueAt(this.last) - now();
    return left > 0 ? left : RECHECK;
  }

  begin() {
    this.due = null;
    this.running.push({ index: this.index, began: now(), halfway: (now() + this.end) / 2 });
    return this.last;
  }

  get last() {
    return this.running[this.running.length - 1];
  }

  /** @param {Attempt} attempt */
  url({ index }) {
    return this.frontEnds.urls[index];
  }

  /** How long the next attempt may take. */
  seconds() {
    return Math.max(Math.min(this.limits.attemptTimeout, this.end - now()), 0.001);
  }

  /** A stream is not hedged. In the first round, it gives up early on each front end but the last. */
  secondsToOpen() {
    const isEarly = this.mayHedge && this.backoff === FIRST_PAUSE && this.failures.size + 1 < this.frontEnds.urls.length;
    return isEarly ? Math.min(2 * this.frontEnds.hedging.delay, (this.end - now()) / 2, this.seconds()) : this.seconds();
  }

  /** @param {Attempt} attempt @param {any} error from `fetch` */
  broke(attempt, error) {
    // Next.js throws such errors to leave prerendering, and must get them back. But they must not hide that a write may have happened.
    if (error.digest !== undefined) {
      if (this.key && this.running.length > 1) this.mayHaveHappened = true;
      throw this.mayHaveHappened ? this.error("fetch has ended the call", error) : error;
    }
    const cause = error.cause ?? error;
    const didNothing = cause.syscall === "connect" || NEVER_SENT.test(cause.code) || NEVER_SENT_TEXT.test(cause.message);
    this.failed(attempt, cause.message || cause.code, didNothing, undefined, error);
  }

  /**
   * Returns the result, or nothing if the call goes on, or throws.
   * @param {Attempt} attempt @param {Response} response @param {string} text @returns {object | void}
   */
  judge(attempt, { status, ok, headers }, text) {
    if (status === 200 && headers.get("Content-Type")?.startsWith("text/csv")) return this.won(attempt, { csv: text });
    const body = status === 204 ? {} : jsonObject(text);
    const [revision, retryAfter] = ["X-Revision", "Retry-After"].map((name) => headers.get(name)?.match(/^\d+$/)?.[0]);
    this.trace.headers = Object.fromEntries(headers);
    if (revision) this.frontEnds.saw(BigInt(revision));
    if (body && ok) return this.won(attempt, body);
    const wait = status === 429 ? Number(retryAfter ?? 1) : undefined;
    if (!String(body?.type).startsWith("/problems/")) return this.failed(attempt, `status ${status} with a body that is not the store's`, false, wait);
    const refusal = Object.assign(refusalOf(body), this.trace);
    if (status === 408 || status === 429 || status >= 500) return this.failed(attempt, refusal.message, status < 500 || refusal.code === "unavailable", wait);
    if (!this.key || this.bindsAllAttempts(status, refusal.code)) throw this.won(attempt, refusal);
    this.running = this.running.filter((other) => other !== attempt);
    this.refusal = refusal;
    this.giveUp(refusal.message);
  }

  /**
   * Plans a retry at the next front end, unless this one has asked to wait. Throws if the call is over.
   * @param {Attempt} attempt @param {string} why @param {boolean} didNothing @param {number} [wait] @param {Error} [cause]
   */
  failed(attempt, why, didNothing, wait, cause) {
    const { frontEnds, failures } = this;
    this.running = this.running.filter((other) => other !== attempt);
    if (this.key && !didNothing) this.mayHaveHappened = true;
    this.throwIfAborted();
    let pause = 0;
    if (wait === undefined) {
      if (frontEnds.current === attempt.index) frontEnds.current = (attempt.index + 1) % frontEnds.urls.length;
      failures.add(attempt.index);
      if (this.idleAfter(attempt).every((index) => failures.has(index))) {
        failures.clear();
        pause = (this.backoff * (1 + Math.random())) / 2;
        this.backoff = Math.min(this.backoff * 2, LONGEST_PAUSE);
      }
      this.index = this.after(attempt);
    } else {
      frontEnds.hedging.throttled(now());
      this.index = attempt.index;
      this.mayHedge = false;
      this.notBefore = now() + wait + Math.random() * FIRST_PAUSE;
    }
    this.due = Math.max(now() + pause, this.notBefore);
    // An attempt without time to finish could only turn "nothing was done" into "unknown".
    if (this.refusal || this.due + FIRST_PAUSE >= this.end) this.giveUp(`${this.url(attempt)}: ${why}`, cause);
  }

  /** @param {Attempt} attempt */
  idleAfter(attempt) {
    const inTurn = this.frontEnds.urls.map((_, step, urls) => (attempt.index + 1 + step) % urls.length);
    return inTurn.filter((index) => this.running.every((other) => other.index !== index));
  }

  /**
   * The next idle front end, preferably one that has not failed in this round.
   * @param {Attempt} attempt
   */
  after(attempt) {
    const idle = this.idleAfter(attempt);
    return idle.find((index) => !this.failures.has(index)) ?? idle[0];
  }

  wantsHedge() {
    return this.mayHedge && now() + FIRST_PAUSE < this.end && this.running.length < this.frontEnds.urls.length;
  }

  /** @param {Attempt} attempt @param {object} result */
  won(attempt, result) {
    this.frontEnds.hedging.served(attempt, now());
    // A late response must not bring the client back to a front end that it has left.
    if (attempt.index !== this.first) this.frontEnds.current = attempt.index;
    return result;
  }

  /** @param {number} status @param {string} code */
  bindsAllAttempts(status, code) {
    // A hold that could not be bought can be bought later, and so by an attempt that is still on its way.
    if (status === 409 && /^POST \/v1\/holds\/[^/]+\/order/.test(this.what)) return code === "cancelled";
    // Only these come from the replicas, which know what became of an earlier attempt.
    const isAboutAttempt = ["not-found", "upgrade-required", "expired", "request-blocked"].includes(code);
    return [404, 409, 412, 422].includes(status) && !isAboutAttempt;
  }

  /**
   * Begins no more attempts. Throws once none is running, because until then one can still succeed.
   * @param {string} why @param {Error} [cause]
   */
  giveUp(why, cause) {
    this.due = null;
    this.mayHedge = false;
    if (this.running.length > 0) return;
    if (!this.refusal) throw this.error(`no final response within ${this.limits.timeout} s; the last attempt: ${why}`, cause);
    throw this.mayHaveHappened ? this.error(`an attempt had no answer, and another got ${this.refusal.message}`, this.refusal) : this.refusal;
  }

  /** @param {string} why @param {Error} [cause] */
  error(why, cause) {
    const message = `${this.what}: ${why}`;
    const error = this.key && this.mayHaveHappened ? new OutcomeUnknown(message, this.key, cause && { cause }) : new Unavailable(message, cause && { cause });
    return Object.assign(error, this.trace);
  }
}
