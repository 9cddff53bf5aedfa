//! Sends many writes, one after the other, and shows the progress. Each keeps its idempotency key, so none takes effect twice.

import { newKey } from "../api.js";
import { count, h, setText } from "../dom.js";
import { openDialog } from "./dialogs.js";
import { refreshPanels } from "./live.js";
import { Problem, retrying } from "./requests.js";
import { actions, button, toast } from "./widgets.js";
import { RETRY_WITHIN_MS, attempt, isUncertain } from "./writes.js";

/**
 * @typedef {object} Step
 * @property {{method: string, path: string, body?: object}} write
 * @property {number} size its part of the work
 * @property {(problem: Problem) => Step[]} onRefusal what to send in its place. Throws the problem to stop the job
 * @property {string} [key]
 */

const RETRIES = 5;

/**
 * Opens a dialog that stays until the user has seen the result.
 * @param {object} job
 * @param {string} job.title
 * @param {string} job.noun what the sizes of the steps count, in the plural
 * @param {Step[]} job.steps
 * @param {() => import("./types.js").Child[]} job.remarks what else there is to say at the end
 * @param {() => string} job.success
 * @param {() => void} job.onClose
 */
export function runJob({ title, noun, steps, remarks, success, onClose }) {
  const sizeOf = () => steps.reduce((sum, { size }) => sum + size, 0);
  const [total, begun] = [sizeOf(), Date.now()];
  const status = h("p", { role: "status" });
  const progress = h("progress", { "aria-label": title, max: total || 1, value: 0 });
  const details = h("div", { class: "remarks" });
  const foot = h("div", { class: "dialog-foot" });
  const dialog = openDialog(title, status, progress, details, foot);
  let isStopping = false;
  const soFar = () => `${count(total - sizeOf())} of ${count(total)} ${noun}`;
  const offer = (/** @type {import("./types.js").Child[]} */ ...buttons) => {
    foot.replaceChildren(actions(...buttons));
    foot.querySelector("button")?.focus();
  };
  const warn = (/** @type {Event} */ event) => event.preventDefault();
  const stop = (/** @type {Event} */ event) => {
    event.preventDefault();
    isStopping = true;
  };

  const sendNext = async () => {
    const [step] = steps;
    const key = (step.key ??= newKey());
    try {
      await retrying(RETRIES, () => attempt(step.write, key));
      steps.shift();
    } catch (error) {
      if (!(error instanceof Problem) || isUncertain(error)) throw error;
      steps.splice(0, 1, ...step.onRefusal(error));
    }
  };
  const run = async () => {
    let [message, mayContinue] = ["Stopped.", true];
    isStopping = false;
    addEventListener("beforeunload", warn);
    dialog.addEventListener("cancel", stop);
    offer(button("Stop", () => (isStopping = true)));
    try {
      while (steps.length > 0 && !isStopping && dialog.open) {
        if (Date.now() - begun > RETRY_WITHIN_MS) throw new Problem({ status: 422, data: { detail: "this was begun too long ago to continue safely" } });
        setText(status, `${soFar()}…`);
        await sendNext();
        progress.value = total - sizeOf();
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
    if (steps.length === 0) progress.value = progress.max;
    setText(status, steps.length ? `${message} ${soFar()} are done, and stay so.` : success());
    if (!dialog.open) toast(`${title}: ${status.textContent}`);
    details.replaceChildren(h("div", {}, remarks()));
    offer(steps.length > 0 && mayContinue && button("Continue", () => run().catch(reportError), "primary"), button("Close", () => dialog.close()));
  };
  dialog.addEventListener("close", onClose);
  run().catch(reportError);
}
