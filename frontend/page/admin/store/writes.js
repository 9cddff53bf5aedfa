//! Sends writes so that each takes effect once. A write keeps its idempotency key until the store has sent a final
//! response, even across a reload of the page. If the store refuses a write that could mean two things, the user is
//! asked, and the answer is sent under a new key.

import { TokenNeeded, newKey, tryOnce } from "../../shared/api.js";
import { h } from "../../shared/dom.js";
import { tokenForClick } from "../../shared/token.js";
import { isolateQuoted } from "../ui/format.js";
import { patch, refreshPanels } from "./live.js";
import { warningsOfWrite } from "../orders/order-warnings.js";
import { openQuestion } from "../questions/dialog.js";
import { QUESTIONS } from "../questions/table.js";
import { Problem, readFrom } from "./requests.js";
import { showWarnings, warningsOfWithdrawal } from "./warnings.js";
import { button, toast } from "../ui/widgets.js";

/** @typedef {{method: string, path: string, body?: Record<string, any>, ifMatch?: string}} Request */
/** @typedef {(answer: unknown, seconds: number) => boolean} MayRetry gets the seconds since the first failure */
/** @typedef {{code: string, facts: Record<string, any>}} Doubt */

/**
 * @typedef {object} Write
 * @property {string} method
 * @property {string} path
 * @property {Record<string, any>} [body]
 * @property {string} done the success message for the user
 * @property {string} [nonce] makes this a write of its own, although an unconfirmed one has the same request
 * @property {Doubt[]} [doubts] the refusals that the form foresees. Their questions come before the first request,
 *   because a store whose upgrade is not finished would guess instead of refusing
 * @property {() => Promise<unknown>} [check] runs after each answer, which may have taken a while. Throws `Invalid` if
 *   the form is out of date by then
 */

/**
 * `request` is the write with the user's answers, which a retry must repeat.
 * @typedef {{write: Write, request?: Request, key: string, at: number}} Pending
 */

const STORAGE_KEY = "admin-writes";
/**
 * How long a write may be retried. The store may forget a key after 24 hours, so a later retry could apply twice.
 */
export const RETRY_WITHIN_MS = 23 * 3_600_000;
/** For how many seconds a write is retried, before the user is told that it is not confirmed. */
const RETRY_SECONDS = 2;
/** Refusals that last until somebody removes their cause. The same write can then be sent again. */
const OBSTACLES = ["token-needed", "not-permitted", "not-owner", "store-closed", "upgrade-required", "request-blocked"];

/** @type {Pending[]} */
let pending = [];
try {
  pending = JSON.parse(sessionStorage.getItem(STORAGE_KEY) ?? "[]");
} catch {
  // Without storage, keys last until the page is reloaded.
}

/** Thrown if it is unknown whether the store has applied a write. */
export class Unconfirmed extends Error {}

/** The notices about writes whose outcome is unknown, each with a button to retry. */
export const unconfirmedNotices = h("div", { class: "unconfirmed", role: "status" });
draw();

/** @param {Pending[]} writes */
function save(writes) {
  pending = writes;
  try {
    sessionStorage.setItem(STORAGE_KEY, JSON.stringify(pending));
  } catch {
    // Without storage, idempotency keys last until the page is reloaded.
  }
}

/** @param {string} [key] the idempotency key of the write to forget; all writes by default */
export function forgetUnconfirmed(key) {
  save(pending.filter((other) => key && other.key !== key));
  draw();
}

function draw() {
  patch(unconfirmedNotices, pending.map(({ write, key }) => h("div", { class: "notice", "data-key": key },
    h("p", {}, h("b", {}, "Not confirmed: "), isolateQuoted(write.done)),
    button("Try again", () => send(write).catch((error) => toast(error.message))),
    button("Dismiss", () => forgetUnconfirmed(key)))));
}

/**
 * Returns the newest write with the same request whose outcome is unknown.
 * @type {(write: Write) => Write | undefined}
 */
export function unconfirmedTwin(write) {
  const requestOf = (/** @type {Write} */ { method, path, body }) => JSON.stringify([method, path, body]);
  return pending.filter((other) => requestOf(other.write) === requestOf(write)).at(-1)?.write;
}

/**
 * Whether a write that failed with this problem is still open: it may have taken effect, or can be sent again later.
 * @type {(problem: Problem) => boolean}
 */
export const isUncertain = ({ isTransient, mayHaveHappened, code }) => isTransient || mayHaveHappened || OBSTACLES.includes(code);

/**
 * Sends a write, with retries while `mayRetry` allows them, and throws a `Problem` if it fails. `isRepeated` says that
 * the key has been sent before.
 * @type {(request: Request, key: string, mayRetry?: MayRetry, isRepeated?: boolean) => Promise<any>}
 */
export async function attempt({ method, path, body, ifMatch }, key, mayRetry = undefined, isRepeated = false) {
  for (;;) {
    /** @type {any} */
    const answer = await tryOnce(path, { method, body, key, ifMatch, mayRetry, isRepeated }).catch((error) => (error instanceof TokenNeeded ? error : null));
    if (answer instanceof TokenNeeded) {
      isRepeated = answer.mayHaveHappened;
      if (await tokenForClick(answer)) continue;
      throw new Problem({ status: answer.problem.status, data: answer.problem, mayHaveHappened: isRepeated });
    }
    if (!answer || answer.status >= 300) throw new Problem(answer);
    readFrom(answer.revision ?? 0);
    showWarnings([...warningsOfWrite(answer.data), ...warningsOfWithdrawal(path, answer.headers)]);
    return answer.data;
  }
}

/**
 * Sends a write with retries, and with the answers to its questions. An identical unconfirmed write is repeated with
 * its answers and its idempotency key. Throws `Unconfirmed` if the outcome is unknown, or a `Problem` if the store
 * refused the write, or the user gave no answer.
 * @param {Write} write
 * @returns {Promise<any>} the body of the response
 */
export async function send(write) {
  // Compare only these fields, because a write in the browser's storage can have others.
  const identityOf = (/** @type {Write} */ { method, path, body, done, nonce }) => JSON.stringify([method, path, body, done, nonce]);
  let earlier = pending.find((other) => identityOf(other.write) === identityOf(write));
  /** @type {Request} */
  let request = earlier?.request ?? { method: write.method, path: write.path, body: write.body };
  for (const doubt of earlier ? [] : write.doubts ?? []) request = (await clarify(write, request, doubt)) ?? request;
  for (;;) {
    try {
      return await deliver(earlier ?? { write, request, key: newKey(), at: Date.now() }, request);
    } catch (error) {
      if (!(error instanceof Problem)) throw error;
      error.sent = request.body;
      const answered = await clarify(write, request, error);
      if (!answered) throw error;
      request = answered;
      earlier = undefined;
    }
  }
}

/**
 * Asks the question behind a refusal, and returns the request with the answer, or nothing if there is no question.
 * @type {(write: Write, request: Request, doubt: Doubt) => Promise<Request | undefined>}
 */
async function clarify({ check }, request, { code, facts }) {
  const question = await QUESTIONS[code]?.(facts, request);
  if (!question) return undefined;
  const answer = await openQuestion(question);
  if (!answer) throw new Problem({ status: 409, data: { detail: "this change was not saved" } });
  await check?.();
  const { first, ...changes } = answer;
  if (first) await send(first);
  return { ...request, ...changes };
}

/**
 * Sends one request under the entry's key, and keeps the entry until the response is final.
 * @type {(entry: Pending, request: Request) => Promise<any>}
 */
async function deliver(entry, request) {
  const isRetry = pending.includes(entry);
  if (Date.now() - entry.at > RETRY_WITHIN_MS) {
    throw new Unconfirmed("This change is too old to repeat safely. Check whether it took effect, then dismiss its notice.");
  }
  if (!isRetry) save([...pending, entry]);
  try {
    const data = await attempt(request, entry.key, (_, seconds) => seconds < RETRY_SECONDS, isRetry);
    forgetUnconfirmed(entry.key);
    toast(entry.write.done);
    return data;
  } catch (error) {
    if (error instanceof Problem && (error.isTransient || error.mayHaveHappened)) {
      draw();
      throw new Unconfirmed(`${error.message} The change may have been saved. Try again: it will not count twice.`);
    }
    forgetUnconfirmed(entry.key);
    throw error;
  } finally {
    refreshPanels();
  }
}
