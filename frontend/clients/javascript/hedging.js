// Decides whether a call may hedge, that is, send another attempt while an earlier attempt is still running. This
// module does no I/O and reads no clock. Times are in seconds.

const TOKENS = 5;
const CALLS_PER_TOKEN = 10;
const PROBE_INTERVAL = 1;
const QUIET = 5;
const LATENCY_DECAY = 0.9;
/** Matches the routes that are slow even on a healthy store, and expensive to run twice. */
export const HEAVY = /^[^?]*(\/v1\/(sales|stock)|\/preview|:(batch|erase|export|import)|\/webhooks\/[^/]+\/test)(\?|$)/;

/**
 * One attempt of a call, sent to the front end at `index`. `halfway` is the time at which the attempt has used half of
 * the time that the call had left.
 * @typedef {{index: number, began: number, halfway: number}} Attempt
 */

/** Limits how many hedged (parallel duplicate) requests a client sends. */
export class Hedging {
  /** @param {number} delay */
  constructor(delay) {
    if (!(typeof delay === "number" && delay > 0)) throw new TypeError("hedgeAfter must be a positive number of seconds");
    this.delay = delay;
    this.tokens = TOKENS;
    /** @type {Map<number, number>} */
    this.heard = new Map();
    this.calls = this.peakLatency = 0;
    this.nextProbe = this.quietUntil = -Infinity;
  }

  /** @param {Attempt} attempt @param {number} now */
  served({ index, began }, now) {
    this.heard.set(index, now);
    this.peakLatency = Math.max(now - began, this.peakLatency * LATENCY_DECAY);
    if (++this.calls % CALLS_PER_TOKEN === 0) this.tokens = Math.min(this.tokens + 1, TOKENS);
  }

  /** @param {number} now */
  throttled(now) {
    this.quietUntil = now + QUIET;
  }

  /** @param {Attempt} attempt */
  overdueAt({ began, halfway }) {
    return Math.min(began + this.delay, halfway);
  }

  /**
   * Whether to send a parallel duplicate of `attempt` now. `hasLeft` means that the client has switched to another
   * front end since the call began.
   * @param {Attempt} attempt
   * @param {number} now
   */
  grants(attempt, now, { isHeavy = false, hasLeft = false } = {}) {
    if (now < Math.max(this.overdueAt(attempt), this.quietUntil)) return false;
    // An overloaded front end still answers some calls, and hedging would add to the load. So a hedge that exceeds the
    // token budget is allowed only if the front end has sent no responses at all for a while.
    const silence = now - Math.max(attempt.began, this.heard.get(attempt.index) ?? -Infinity);
    if (silence >= attempt.halfway - attempt.began || (hasLeft && silence >= this.delay)) return true;
    if (isHeavy && this.heard.has(attempt.index)) return false;
    if (this.tokens > 0) {
      this.tokens--;
      return true;
    }
    if (now < this.nextProbe || silence < 2 * Math.max(this.delay, this.peakLatency)) return false;
    this.nextProbe = now + PROBE_INTERVAL;
    return true;
  }
}
