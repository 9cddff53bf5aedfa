// Decides where each attempt goes, how long it may take, and what its result means. No I/O. Times are in seconds.

import { OutcomeUnknown, refusalOf, Unavailable } from "./errors.js";
import { jsonObject } from "./wire.js";

/** Front ends show every write within a second. After a wipe, an older revision would fail all reads, so it is dropped. */
const OWN_WRITES = 5;
const [FIRST_PAUSE, LONGEST_PAUSE] = [0.05, 1];
/** The codes of Node.js for a connection or a handshake that has failed. */
const NEVER_SENT = /^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN|UND_ERR_CONNECT_TIMEOUT)$|CERT|UNABLE_TO_VERIFY/;

const now = () => performance.now() / 1000;

/** What all calls of a client share. */
export class FrontEnds {
  /** @param {string | string[]} urls @param {number} timeout @param {number} attemptTimeout */
  constructor(urls, timeout, attemptTimeout) {
    this.urls = (typeof urls === "string" ? urls.split(",") : urls ?? []).map((url) => url.trim().replace(/\/+$/, ""));
    if (this.urls.length === 0 || !this.urls.every((url) => /^https?:\/\/[^/?#@\s]+(\/[^?#\s]*)?$/.test(url))) {
      throw new TypeError("give the URLs of the front ends, such as https://host:35303, without a user or a query");
    }
    if (!(timeout > 0 && attemptTimeout > 0)) throw new TypeError("timeout and attemptTimeout must be positive numbers of seconds");
    this.timeout = timeout;
    this.attemptTimeout = attemptTimeout;
    this.current = 0;
    this.written = { revision: -1n, at: -Infinity };
  }

  /** @param {bigint} revision */
  wrote(revision) {
    if (revision >= (this.minRevision() ?? 0n)) this.written = { revision, at: now() };
  }

  minRevision() {
    return now() - this.written.at <= OWN_WRITES ? this.written.revision : undefined;
  }
}

/** The attempts of one call. */
export class Attempts {
  /** @param {FrontEnds} frontEnds @param {string} what @param {string} [key] absent for a read */
  constructor(frontEnds, what, key) {
    this.frontEnds = frontEnds;
    this.what = what;
    this.key = key;
    this.index = frontEnds.current;
    this.mayHaveHappened = false;
    this.end = this.failures = this.pause = 0;
    this.restart();
  }

  /** Starts the deadline, which a stream does again after each event. */
  restart() {
    this.end = now() + this.frontEnds.timeout;
    this.failures = 0;
    this.pause = FIRST_PAUSE;
  }

  get url() {
    return this.frontEnds.urls[this.index];
  }

  /** How long the next attempt may take. */
  seconds() {
    return Math.max(Math.min(this.frontEnds.attemptTimeout, this.end - now()), 0.001);
  }

  /**
   * Returns the pause before the next attempt, or throws if there is no time for one.
   * @param {any} error from `fetch`
   */
  broke(error) {
    const cause = error.cause ?? error;
    return this.failed(cause.message || cause.code, cause.syscall === "connect" || NEVER_SENT.test(cause.code));
  }

  /**
   * Returns the result or the pause before the next attempt, or throws.
   * @param {Response} response @param {string} text @returns {object | number}
   */
  judge({ status, ok, headers }, text) {
    if (status === 200 && headers.get("Content-Type")?.startsWith("text/csv")) return { csv: text };
    const body = status === 204 ? {} : jsonObject(text);
    const [revision, retryAfter] = ["X-Revision", "Retry-After"].map((name) => headers.get(name)?.match(/^\d+$/)?.[0]);
    if (this.key && revision) this.frontEnds.wrote(BigInt(revision));
    if (body && ok) return body;
    const wait = status === 429 ? Number(retryAfter ?? 1) : undefined;
    if (!String(body?.type).startsWith("/problems/")) return this.failed(`status ${status} with a body that is not the store's`, false, wait);
    const refusal = refusalOf(body);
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
    if (now() + pause + FIRST_PAUSE >= this.end) throw this.error(`no final response within ${frontEnds.timeout} s; the last attempt: ${url}: ${why}`);
    return pause;
  }

  /** @param {string} why @param {Error} [cause] */
  error(why, cause) {
    const message = `${this.what}: ${why}`;
    return this.key && this.mayHaveHappened ? new OutcomeUnknown(message, this.key, cause && { cause }) : new Unavailable(message);
  }
}
