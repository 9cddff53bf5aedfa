// Retry logic: chooses the front end and the timeout for each attempt of a call, and interprets the response. This
// module does no I/O. Times are in seconds.

import { OutcomeUnknown, refusalOf, Unavailable } from "./errors.js";
import { HEAVY, Hedging } from "./hedging.js";
import { jsonObject } from "./wire.js";

/** @typedef {import("./hedging.js").Attempt} Attempt */

/**
 * For how many seconds reads demand the newest revision that the client has seen. Front ends catch up within a second.
 * The revision must expire, because after the store is wiped it would make every read fail.
 */
const SESSION = 5;
const FIRST_PAUSE = 0.05;
const LONGEST_PAUSE = 1;
/** Seconds until a call that was not allowed to hedge (send a parallel attempt) checks again. */
const RECHECK = 0.05;
/** Node.js error codes for a failed connection or TLS handshake, which prove that the request was never sent. */
const NEVER_SENT = /^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN|UND_ERR_CONNECT_TIMEOUT)$|CERT|UNABLE_TO_VERIFY|SSL_(WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG)/;
const NEVER_SENT_TEXT = /^bad port$|before secure TLS connection/;

export const now = () => performance.now() / 1000;

/**
 * When this process last verified a webhook delivery. The delivery's revision cannot be used for reads, because the
 * delivery may come from a different store.
 */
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

/** The state that all calls of a client share: the URLs, the preferred front end and the newest revision seen. */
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

  /** Whether the next read must be linearizable, so that it includes the changes that a recent webhook announced. */
  mayLagDelivery() {
    return deliveredAt >= Math.max(this.caughtUpAt, now() - SESSION);
  }
}

/**
 * The shop's web page also sets the last two, which are not options of `Store`.
 * @typedef {object} Limits
 * @property {number} timeout
 * @property {number} attemptTimeout
 * @property {AbortSignal} [signal]
 * @property {() => boolean} [mayRetry] is asked after each failed attempt
 * @property {boolean} [isRepeated] whether an earlier call with the same key may have taken effect
 */

/** Tracks the attempts (first request, retries and hedges) of one call. At most one attempt runs per front end. */
export class Attempts {
  /**
   * @param {FrontEnds} frontEnds
   * @param {Limits} limits
   * @param {string} what
   * @param {string} [key] the idempotency key of a write; absent for a read
   */
  constructor(frontEnds, limits, what, key) {
    this.frontEnds = frontEnds;
    this.limits = limits;
    this.what = what;
    this.key = key;
    /** The request id and the last response's headers, which are copied onto every error of this call. */
    this.trace = { requestId: Date.now().toString(36) + Math.random().toString(36).slice(2), headers: {} };
    this.first = this.index = frontEnds.current;
    /**
     * When the next attempt should start, or null if no attempt is scheduled.
     * @type {number | null}
     */
    this.due = -Infinity;
    this.notBefore = -Infinity;
    /** @type {Attempt[]} */
    this.running = [];
    /** @type {Set<number>} */
    this.failures = new Set();
    /** @type {Error | null} */
    this.refusal = null;
    this.mayHedge = frontEnds.hedging.delay < Infinity;
    this.mayHaveHappened = Boolean(limits.isRepeated);
    this.end = this.backoff = 0;
    this.restart();
  }

  /** Throws if the caller has aborted the call. The error is `OutcomeUnknown` if a write may have taken effect. */
  throwIfAborted() {
    const { signal } = this.limits;
    if (!signal?.aborted) return;
    if (this.key && this.running.length > 0) this.mayHaveHappened = true;
    throw this.mayHaveHappened ? this.error("it was aborted", signal.reason) : signal.reason;
  }

  /** Resets the call's deadline and backoff. A stream calls this method again after each event. */
  restart() {
    this.end = now() + this.limits.timeout;
    this.failures.clear();
    this.backoff = FIRST_PAUSE;
  }

  /** Whether an attempt should start now: the first attempt, a retry, or a hedge (a parallel duplicate). */
  isDue() {
    if (this.due !== null) return now() >= this.due;
    if (!this.wantsHedge()) return false;
    const { current, hedging } = this.frontEnds;
    const hasLeft = current !== this.first && this.idleAfter(this.last).includes(current) && !this.failures.has(current);
    if (!hedging.grants(this.last, now(), { isHeavy: HEAVY.test(this.what), hasLeft })) return false;
    this.index = hasLeft ? current : this.after(this.last);
    return true;
  }

  /** Returns how many seconds to wait for a response before calling `isDue` again. */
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

  /** Returns the timeout for the next attempt, in seconds. */
  seconds() {
    return Math.max(Math.min(this.limits.attemptTimeout, this.end - now()), 0.001);
  }

  /**
   * Returns the timeout for opening a stream, in seconds. Streams are never opened twice in parallel. Instead, the
   * first pass over the front ends uses a short timeout for each front end except the last.
   */
  secondsToOpen() {
    const isEarly = this.mayHedge && this.backoff === FIRST_PAUSE && this.failures.size + 1 < this.frontEnds.urls.length;
    return isEarly ? Math.min(2 * this.frontEnds.hedging.delay, (this.end - now()) / 2, this.seconds()) : this.seconds();
  }

  /** @param {Attempt} attempt @param {any} error from `fetch` */
  broke(attempt, error) {
    // Next.js throws errors with a `digest` to stop prerendering, and needs them rethrown unchanged. But if a write may
    // have taken effect, the caller must get `OutcomeUnknown` instead.
    if (error.digest !== undefined) {
      if (this.key && this.running.length > 1) this.mayHaveHappened = true;
      throw this.mayHaveHappened ? this.error("fetch has ended the call", error) : error;
    }
    const cause = error.cause ?? error;
    const didNothing = cause.syscall === "connect" || NEVER_SENT.test(cause.code) || NEVER_SENT_TEXT.test(cause.message);
    this.failed(attempt, cause.message || cause.code, didNothing, undefined, error);
  }

  /**
   * Interprets a response. Returns the call's result, returns nothing if the call continues with other attempts, or
   * throws the call's error.
   * @param {Attempt} attempt
   * @param {Response} response
   * @param {string} text
   * @returns {object | void}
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
    // A closed store says the same at every front end, until a person reopens it.
    const isTransient = status === 408 || status === 429 || (status >= 500 && refusal.code !== "store-closed");
    if (isTransient) return this.failed(attempt, refusal.message, status < 500 || refusal.code === "unavailable", wait);
    if (!this.key || this.bindsAllAttempts(status, refusal.code)) throw this.won(attempt, refusal);
    this.running = this.running.filter((other) => other !== attempt);
    this.refusal = refusal;
    this.giveUp(refusal.message);
  }

  /**
   * Records a failed attempt, and schedules a retry. The retry goes to the next front end, or to the same front end
   * after `wait` seconds if `wait` is given. Throws if the call cannot continue.
   * @param {Attempt} attempt
   * @param {string} why
   * @param {boolean} didNothing
   * @param {number} [wait]
   * @param {Error} [cause]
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
    // Do not start an attempt just before the deadline: it would time out, and turn "nothing was done" into "outcome
    // unknown".
    const isTooLate = this.due + FIRST_PAUSE >= this.end;
    if (this.refusal || isTooLate || this.limits.mayRetry?.() === false) this.giveUp(`${this.url(attempt)}: ${why}`, cause);
  }

  /** @param {Attempt} attempt */
  idleAfter(attempt) {
    const inTurn = this.frontEnds.urls.map((_, step, urls) => (attempt.index + 1 + step) % urls.length);
    return inTurn.filter((index) => this.running.every((other) => other.index !== index));
  }

  /**
   * Returns the next front end without a running attempt, preferring front ends that have not failed recently.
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
    // A late response from the call's first front end must not undo the client's switch to another front end.
    if (attempt.index !== this.first) this.frontEnds.current = attempt.index;
    return result;
  }

  /** @param {number} status @param {string} code */
  bindsAllAttempts(status, code) {
    // A refusal to buy a hold is not final unless the hold was cancelled: another attempt that is still in flight may
    // succeed.
    if (status === 409 && /^POST \/v1\/holds\/[^/]+\/order/.test(this.what)) return code === "cancelled";
    // A refusal is final for all attempts only if it comes from the replicas, which detect duplicate requests. The
    // codes listed here describe only the one attempt.
    const isAboutAttempt = ["not-found", "upgrade-required", "expired", "request-blocked"].includes(code);
    return [404, 409, 412, 422].includes(status) && !isAboutAttempt;
  }

  /**
   * Stops scheduling attempts. Throws the call's error only if no attempt is running, because a running attempt can
   * still succeed.
   * @param {string} why
   * @param {Error} [cause]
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
