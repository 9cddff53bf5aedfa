//! Sends many writes in sequence, and shows the progress. Retries reuse a write's idempotency key, so no write takes
//! effect twice.

import { newKey } from "../../shared/api.js";
import { count, h, setText } from "../../shared/dom.js";
import { openDialog } from "../ui/dialogs.js";
import { refreshPanels } from "./live.js";
import { Problem } from "./requests.js";
import { actions, button, toast } from "../ui/widgets.js";
import { RETRY_WITHIN_MS, attempt, isUncertain } from "./writes.js";

/**
 * @typedef {object} Step
 * @property {{method: string, path: string, body?: object}} write
 * @property {number} size how much the step counts in the progress bar
 * @property {(problem: Problem) => Step[] | Promise<Step[]>} onRefusal returns the steps to send instead if the write
 * is refused, or rethrows the problem to stop the job
 * @property {string} [key]
 * @property {() => Step[]} [split] returns smaller steps to send instead of this step
 * @property {(key: string) => Promise<void>} [onSend] runs before each sending, and may throw a `Problem` to stop
 * @property {(answer: any, tookMs: number) => Promise<void>} [onDone]
 */

/** @type {import("./writes.js").MayRetry} A job retries for longer than a form, because nobody may be watching it. */
export const patiently = (_, seconds) => seconds < 8;

/**
 * @typedef {object} Report
 * @property {string} title
 * @property {string} noun what the work counts, in the plural
 * @property {() => import("../page-types.js").Child[]} remarks returns extra notes to show at the end
 * @property {() => string} success
 * @property {() => import("../page-types.js").Child} [otherAction] offered when the work has stopped or ended
 * @property {() => void} [onClose]
 */

/**
 * @typedef {object} Work
 * @property {() => {total: number, left: number, isDone?: boolean}} measure returns the progress. `isDone` defaults to
 *   `left === 0`
 * @property {() => Promise<void>} sendNext throws a `Problem` to stop
 * @property {string} [warning]
 * @property {() => string | false} [failure] returns a message that replaces the result if the completed work may have
 *   been lost
 * @property {() => void} [onRest] called when the work has stopped or ended
 */

/**
 * Sends a list of writes in a progress dialog. The job is not saved, and ends when the dialog closes.
 * @param {Report & {steps: Step[]}} job
 */
export function runJob({ steps, ...report }) {
  const sizeOf = () => steps.reduce((sum, { size }) => sum + size, 0);
  const total = sizeOf();
  const begun = Date.now();
  const sendNext = async () => {
    if (Date.now() - begun > RETRY_WITHIN_MS) throw new Problem({ status: 422, data: { detail: "this job began too long ago to continue safely. Check what was saved, then start again" } });
    // Split only a step that has no idempotency key yet. A step with a key may have taken effect, and must not change.
    if (!steps[0].key && steps[0].split) steps.splice(0, 1, ...steps[0].split());
    const [step] = steps;
    const key = (step.key ??= newKey());
    await step.onSend?.(key);
    try {
      const sent = performance.now();
      const answer = await attempt(step.write, key, patiently);
      await step.onDone?.(answer, performance.now() - sent);
      steps.shift();
    } catch (error) {
      if (!(error instanceof Problem) || isUncertain(error)) throw error;
      steps.splice(0, 1, ...await step.onRefusal(error));
    }
  };
  showProgress({ ...report, sendNext, measure: () => ({ total, left: sizeOf(), isDone: steps.length === 0 }) });
}

/**
 * Runs a job in a progress dialog, which stays open to show the result.
 * @param {Report & Work} job
 */
export function showProgress({ title, noun, measure, sendNext, warning, remarks, success, failure, otherAction, onRest, onClose }) {
  const status = h("p", { role: "status" });
  const progress = h("progress", { "aria-label": title, value: 0 });
  const details = h("div", { class: "remarks" });
  const foot = h("div", { class: "dialog-foot" });
  const dialog = openDialog(title, h("p", { class: "notice" }, warning), status, progress, details, foot);
  let isStopping = false;
  let soFar = "";
  /** Updates the progress bar, and returns whether there is more to send. */
  const update = () => {
    const { total, left, isDone = left === 0 } = measure();
    soFar = `${count(total - left)} of ${count(total)} ${noun}`;
    progress.value = isDone ? 1 : (total - left) / (total || 1);
    return !isDone;
  };
  const offer = (/** @type {import("../page-types.js").Child[]} */ ...buttons) => {
    foot.replaceChildren(actions(...buttons));
    // The buttons are always in view, and scrolling to them would hide the result above a long list of remarks.
    foot.querySelector("button")?.focus({ preventScroll: true });
  };
  const warn = (/** @type {Event} */ event) => event.preventDefault();
  const stop = (/** @type {Event} */ event) => {
    event.preventDefault();
    isStopping = true;
  };

  const run = async () => {
    let message = "Stopped.";
    let mayContinue = true;
    isStopping = false;
    addEventListener("beforeunload", warn);
    dialog.addEventListener("cancel", stop);
    offer(button("Stop", () => (isStopping = true)));
    try {
      while (update() && !isStopping && dialog.open) {
        setText(status, `${soFar}…`);
        await sendNext();
      }
    } catch (error) {
      if (!(error instanceof Problem)) throw error;
      mayContinue = isUncertain(error);
      message = `${error.message}${mayContinue ? " The last step may have been saved. Continuing will not repeat it." : ""}`;
    } finally {
      removeEventListener("beforeunload", warn);
      dialog.removeEventListener("cancel", stop);
      refreshPanels();
    }
    const hasMore = update();
    setText(status, failure?.() || (hasMore ? `${message} ${soFar} are done${otherAction ? "" : ", and stay so"}.` : success()));
    if (!dialog.open) toast(`${title}: ${status.textContent}`);
    details.replaceChildren(h("div", {}, remarks()));
    offer(hasMore && mayContinue && button("Continue", () => run().catch(reportError), "primary"), button("Close", () => dialog.close()), otherAction?.());
    onRest?.();
  };
  dialog.addEventListener("close", () => onClose?.());
  run().catch(reportError);
}
