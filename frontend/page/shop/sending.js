//! Repeats requests until the store has answered them for good.
//!
//! A transient failure is about one attempt only: an earlier attempt may have taken effect, or still may. So the page
//! does not say what happened before the answer is final. Work that outlives a tab is sent one attempt at a time,
//! because another tab may take it over, or the customer may want something else by then.

import { TokenNeeded } from "../shared/api.js";
import { askForToken, onToken, tokenForClick } from "../shared/token.js";

const FIRST_PAUSE_MS = 500;
const LONGEST_PAUSE_MS = 3000;
/** How long a tab waits for its turn. Then it sends anyway: no request does harm when it is sent twice. */
const TURN_MS = 20_000;
/** What a tab saved before it gave up the lock reaches the other tabs a little later than the lock does. */
const STORAGE_DELAY_MS = 200;
/** The tab with the click makes the first attempt, with its own token. After this time it has probably been closed. */
const HEAD_START_MS = 5000;
/** For this long after a click, a request is sent again automatically. */
const BY_ITSELF_MS = 600_000;

/** Whether a click is so recent that its request may be sent without asking. The clock may have been set back. */
export const isRecent = (at) => Math.abs(Date.now() - at) < BY_ITSELF_MS;

/**
 * Whether an answer refuses this attempt because the store is closed, or because another token made the order or hold.
 * Like a refusal for want of rights, that says nothing of earlier attempts.
 */
export const isBarred = (data) => ["/problems/store-closed", "/problems/not-owner"].includes(data?.type);

/** The answer if it is final, or else `null`. Passes `TokenNeeded` on. */
export async function settled(asking) {
  try {
    const answer = await asking;
    // These refusals are remembered under their key, unlike those of a busy server.
    const isRemembered = ["/problems/too-many-holds", "/problems/too-many-places"].includes(answer.data?.type);
    return answer.isTransient && !isRemembered ? null : answer;
  } catch (error) {
    if (error instanceof TokenNeeded) throw error;
    return null;
  }
}

/**
 * Sends a request until its answer is final. Calls `onDelay()` when an attempt has failed. Returns `null` if the user
 * declines to give a token.
 */
export async function insist(request, onDelay) {
  const mayRetry = () => {
    onDelay();
    return true;
  };
  for (;;) {
    try {
      return await request(mayRetry);
    } catch (error) {
      if (!(error instanceof TokenNeeded)) throw error;
      if (!(await tokenForClick(error))) return null;
    }
  }
}

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

const pauseAfter = (failures) => Math.min(FIRST_PAUSE_MS * 2 ** (failures - 1), LONGEST_PAUSE_MS);

/** Makes attempts at work that all tabs share, in one tab at a time. */
export class Sender {
  /** Whether the last attempt ended without a final answer. */
  isDelayed = false;
  /** Whether the click was in this tab. Then it continues even if it is hidden. */
  isMine = false;
  #isRunning = false;
  #wake = () => {};

  /**
   * `name` is the work's field in `saved`. `attempt()` returns whether it got a final answer, and `onChange()` is
   * called when something must be drawn. `suspend()` is called when an attempt needs a token. If a click waits for that
   * attempt, it returns a function, which is told whether the user gave a token.
   */
  constructor({ name, saved, hasWork, attempt, suspend, onChange }) {
    Object.assign(this, { name, saved, hasWork, attempt, suspend, onChange });
    document.addEventListener("visibilitychange", () => this.wake());
    addEventListener("online", () => this.wake());
    onToken(() => this.wake());
  }

  /** Makes the next attempt now. */
  wake() {
    this.#wake();
  }

  /** Makes attempts until there is no work left. */
  async run() {
    if (this.#isRunning) return;
    this.#isRunning = true;
    try {
      for (let failures = 0; this.hasWork(); ) {
        if (document.hidden && !this.isMine) {
          // A visible tab continues with it.
          await this.#pause(3_600_000);
          continue;
        }
        const { isAnswered, isTooEarly, refusal, resume } = await inTurn(this.name, () => this.#takeTurn());
        if (isTooEarly) {
          await this.#pause(FIRST_PAUSE_MS);
          continue;
        }
        if (refusal) {
          this.isMine = false;
          // Outside the lock, so that other tabs can go on.
          this.onChange();
          if (resume) resume(await tokenForClick(refusal));
          else if (askForToken(refusal)) await this.#pause(3_600_000);
          continue;
        }
        this.isDelayed = !isAnswered;
        failures = isAnswered ? 0 : failures + 1;
        if (isAnswered) continue;
        this.onChange();
        await this.#pause(pauseAfter(failures));
      }
    } finally {
      this.#isRunning = this.isMine = false;
    }
    this.onChange();
  }

  async #takeTurn() {
    if (!this.isMine) await sleep(STORAGE_DELAY_MS);
    this.saved.load();
    const { isUnsent, at } = this.saved[this.name] ?? {};
    if (isUnsent && !this.isMine && Math.abs(Date.now() - at) < HEAD_START_MS) return { isTooEarly: true };
    try {
      return { isAnswered: !this.hasWork() || (await this.attempt()) };
    } catch (error) {
      if (!(error instanceof TokenNeeded)) throw error;
      this.saved.load();
      return { refusal: error, resume: this.suspend() };
    }
  }

  #pause(ms) {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, ms);
      this.#wake = () => { clearTimeout(timer); resolve(); };
    });
  }
}

/** Runs `work` in one tab at a time, if the browser has locks. It has none on insecure connections. */
async function inTurn(name, work) {
  if (!navigator.locks) return work();
  let isBegun = false;
  const begin = () => { isBegun = true; return work(); };
  try {
    return await navigator.locks.request(name, { signal: AbortSignal.timeout(TURN_MS) }, begin);
  } catch (error) {
    if (isBegun) throw error;
    return work();
  }
}
