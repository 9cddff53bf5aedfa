//! Shows the progress of the latest bulk change of items, with buttons to continue or undo the change.

import { count, h, many } from "../../shared/dom.js";
import { onToken } from "../../shared/token.js";
import { STORAGE_KEY, lastJob } from "./bulk-job.js";
import { openPreview } from "./bulk-preview.js";
import { closeDialog, openDialog, openForm } from "../ui/dialogs.js";
import { dateTime } from "../ui/format.js";
import { showProgress } from "../store/job.js";
import { patch } from "../store/live.js";
import { Problem, get } from "../store/requests.js";
import { actions, button, itemLink } from "../ui/widgets.js";
import { unconfirmedNotices } from "../store/writes.js";

/** @typedef {import("./bulk-job.js").BulkJob} BulkJob */

const RETRY_MS = 2000;
const STALE = "The store has been restored or replaced, so this change can be neither continued nor undone. Check its items.";
const OVERTAKEN = "Another tab has begun to undo this change.";

/** The notice about the latest bulk change, which appears above every page of the admin. */
const notice = h("section", { class: "bulk-status", "aria-label": "Last change of many items" });
let mayEdit = false;

/** @type {(job: BulkJob) => string} */
const nameOf = ({ direction, plan }) => (direction === "undo" ? `Undo “${plan.name}”` : plan.name);

/**
 * Sends the remaining rows of a bulk change, and shows the result.
 * @type {(job: BulkJob, onClose?: () => void) => void}
 */
export function run(job, onClose = undefined) {
  const { direction } = job;
  const remarks = () => {
    const refusals = job.refusals(direction);
    return refusals.length === 0 ? [] : [
      h("p", {}, h("b", {}, `${many(refusals.length, "item")} left unchanged:`)),
      h("ul", {}, refusals.map(({ row, why }) => h("li", {}, h("bdi", {}, itemLink({ item_number: row.number, title: row.title })), `: ${why}`))),
    ];
  };
  mayEdit = true;
  notice.remove();
  showProgress({
    title: nameOf(job),
    noun: "items",
    warning: job.isSaved ? "" : "This browser cannot store the change. After a reload, you can neither continue nor undo it.",
    measure: () => job.count(direction),
    sendNext: () => job.sendNext(direction),
    remarks,
    success: () => `${direction === "undo" ? "Undone" : "Done"}: ${many(job.count(direction).total - job.refusals(direction).length, "item")}.`,
    failure: () => (job.isStale ? STALE : job.direction !== direction && OVERTAKEN),
    otherAction: () => undoButton(job),
    onRest: drawNotice,
    onClose,
  });
}

/** @type {(job: BulkJob) => HTMLElement | false} */
const undoButton = (job) => job.isCurrent && job.undoRows().length > 0 && button("Undo", () =>
  openPreview({ ...job.plan, name: `Undo “${job.plan.name}”?`, rows: job.undoRows() }, {
    notes: ["An item that has been given another value since then keeps it."],
    verb: "Change back",
    onConfirm: () => {
      job.beginUndo();
      run(job);
    },
  }));

/** @param {BulkJob} job */
function dismiss(job) {
  const write = () => {
    job.forget();
    drawNotice();
    return null;
  };
  const intro = "All items stay as they are now. You can no longer continue or undo this change.";
  if (job.canContinue) return openForm({ title: "Leave this change unfinished?", intro, submit: "Leave unfinished", isDestructive: true, write });
  write();
  document.getElementById("admin-title")?.focus();
}

/** @type {(job: BulkJob) => HTMLElement} */
function describe(job) {
  if (job.isStale) return h("p", {}, h("b", {}, "Out of date: "), `${job.plan.name}, from ${dateTime(job.plan.time)}. ${STALE}`);
  const [{ total, left }, refused] = [job.count(), job.refusals().length];
  return h("p", {}, h("b", {}, `${left ? "Not finished" : "Finished"}: `), `${nameOf(job)}, from ${dateTime(job.plan.time)}. `,
    `${count(total - left - refused)} of ${many(total, "item")} done${refused ? `, ${count(refused)} left unchanged` : ""}.`);
}

/** @type {(job: BulkJob) => import("../page-types.js").Child[]} */
const choices = (job) => [
  job.canContinue ? button("Continue", () => run(job), "primary") : !job.isStale && job.refusals().length > 0 && button("Details", () => run(job)),
  undoButton(job),
  button("Dismiss", () => dismiss(job)),
];

/**
 * Explains that a new bulk change was not started because of an earlier job, whose items could otherwise be changed
 * twice.
 * @param {BulkJob} job
 */
export function showEarlier(job) {
  const isOpen = job.canContinue;
  openDialog(isOpen ? "Finish the last change first" : "Another tab has just changed items", describe(job),
    h("p", {}, "Your new change has not been made."),
    h("div", { class: "dialog-foot" }, actions(button("Close", closeDialog), ...(isOpen ? choices(job) : []))));
}

function drawNotice() {
  const job = mayEdit && lastJob();
  if (!job) return notice.remove();
  patch(notice, [h("div", { class: "notice", "data-key": job.plan.id, "data-finished": !job.isStale && job.count().left === 0 }, describe(job), actions(...choices(job)))]);
  if (!notice.isConnected) unconfirmedNotices.after(notice);
}

/** Shows the notice about the latest bulk change to users with the right `edit`. The job survives a sign-out. */
async function refreshNotice() {
  try {
    mayEdit = (await get("/v1/access")).rights.includes("edit");
    if (mayEdit) await lastJob()?.checkStore();
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    if (error.isTransient) setTimeout(refreshNotice, RETRY_MS);
  }
  drawNotice();
}

addEventListener("storage", ({ key }) => (key ?? STORAGE_KEY).startsWith(STORAGE_KEY) && drawNotice());
onToken(refreshNotice);
refreshNotice();
