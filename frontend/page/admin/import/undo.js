//! Takes back an import. The front end plans that from the import's undo file, and this page sends the plan.

import { newKey } from "../../shared/api.js";
import { h, many } from "../../shared/dom.js";
import { patiently, showProgress } from "../store/job.js";
import { Problem, load } from "../store/requests.js";
import { RETRY_WITHIN_MS, attempt, isUncertain } from "../store/writes.js";
import { closeDialog, openDialog } from "../ui/dialogs.js";
import { saveFile } from "../ui/files.js";
import { actions, button } from "../ui/widgets.js";
import { messageList, planList, rowTable } from "./preview.js";
import { MAX_FILE_MIB } from "./upload.js";

/** @typedef {import("../types.js").ImportPreview} Preview */
/** @typedef {import("./record.js").ImportRecord} ImportRecord */

const FIRST_ROWS = 10;
/** How often the undo is planned, if the store refuses requests because it has changed meanwhile. */
const MAX_ROUNDS = 8;

/** @type {(detail: string) => Problem} */
const refusal = (detail) => new Problem({ status: 409, data: { detail } });

/** @type {(record: ImportRecord) => Promise<Preview>} */
async function planOf(record) {
  const file = await record.file();
  if (file.size > MAX_FILE_MIB * 2 ** 20) throw refusal("this import is too large to undo here: download its undo file, and use “catalogctl undo”");
  /** @type {Preview} */
  const plan = await load("/v1/items:preview", { method: "POST", file: await file.arrayBuffer() });
  if (plan.undoes !== record.id) throw refusal(`this import cannot be undone, because ${plan.errors[0]?.detail}`);
  return plan;
}

/** @type {(record: ImportRecord) => HTMLElement} */
export const downloadButton = (record) => button("Download the undo file", async () => saveFile(`${record.name}.undo`, await record.file()));

/**
 * Shows the plan of an undo, and carries it out once the user has confirmed it.
 * @type {(record: ImportRecord, onEnd: () => void) => Promise<void>}
 */
export async function offerUndo(record, onEnd) {
  const content = h("div", { class: "stack import" }, h("p", { role: "status" }, "Comparing the import with the store…"));
  const cancel = button("Cancel", closeDialog);
  const buttons = actions(cancel);
  openDialog(`Undo the import of “${record.name}”?`, content, h("div", { class: "dialog-foot" }, buttons));
  cancel.focus();
  try {
    const plan = await planOf(record);
    const isUnsettled = record.unanswered.length > 0;
    const hasWork = plan.requests.length > 0 || isUnsettled;
    content.replaceChildren(h("div", { class: "stack" },
      planList(plan.plan),
      messageList("warn", plan.warnings),
      isUnsettled && h("p", {}, "The rows without an answer are sent again first, so that they cannot arrive late. They are then taken back too."),
      plan.rows.length > 0 && rowTable("The first changes", plan.rows.slice(0, FIRST_ROWS)),
      !hasWork && h("p", {}, "There is nothing to take back.")));
    if (hasWork) buttons.append(button("Undo the import", () => carryOut(record, plan, onEnd), "primary"));
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    content.replaceChildren(h("p", { class: "refusal", role: "alert" }, error.message));
  }
}

/**
 * Repeats the requests that were sent without an answer, to learn whether they took effect.
 * @param {ImportRecord} record
 */
async function settle(record) {
  for (const { part, key, request } of record.unanswered.filter(({ time_ms }) => Date.now() - time_ms < RETRY_WITHIN_MS)) {
    try {
      await record.settle(part, await attempt(request, key, patiently, true));
    } catch (error) {
      if (!(error instanceof Problem) || error.isTransient) throw error;
      if (!isUncertain(error)) await record.settle(part, null);
    }
  }
}

/** @type {(record: ImportRecord, confirmed: Preview, onEnd: () => void) => void} */
function carryOut(record, confirmed, onEnd) {
  let plan = confirmed;
  let items = 0;
  let rounds = 0;
  let next = 0;
  let isDone = false;
  /** The key of the request that is being sent. */
  let key = "";
  /** @type {Problem[]} */
  let refusals = [];
  const left = new Set(confirmed.warnings);
  /**
   * How often the store has refused each request that has a key of its own: see `common/import/src/undo.rs`.
   * @type {Record<string, number>}
   */
  const attempts = {};

  const planAgain = async () => {
    if (rounds === MAX_ROUNDS) throw refusal(`the rest is taken back, but correct this by hand: ${refusals[0].message}`);
    if (rounds === 0) {
      await record.close();
      await planOf(record);
      await settle(record);
      left.clear();
    }
    plan = await planOf(record);
    plan.warnings.forEach((text) => left.add(text));
    items ||= plan.updated;
    rounds += 1;
    next = 0;
    refusals = [];
  };
  const send = async (/** @type {Preview["requests"][number]} */ { method, path, body, if_match, key: own }) => {
    key ||= own ? `${own}.${attempts[own] ?? 0}` : newKey();
    try {
      await attempt({ method, path, body: if_match ? undefined : body, ifMatch: if_match }, key, patiently);
    } catch (error) {
      if (!(error instanceof Problem) || isUncertain(error)) throw error;
      refusals.push(error);
      if (own) attempts[own] = (attempts[own] ?? 0) + 1;
    }
    key = "";
    next += 1;
  };
  const sendNext = async () => {
    if (rounds > 0 && next < plan.requests.length) return send(plan.requests[next]);
    if (rounds === 0 || refusals.length > 0) return planAgain();
    await record.markUndone();
    isDone = true;
  };
  const sizeOf = (/** @type {Preview["requests"]} */ requests) => requests.reduce((sum, { lines }) => sum + lines.length, 0);
  showProgress({
    title: `Undo the import of “${record.name}”`,
    noun: "rows",
    measure: () => ({ total: sizeOf(plan.requests), left: sizeOf(plan.requests.slice(next)), isDone }),
    sendNext,
    success: () => `The import is taken back: ${many(items, "item")} changed.`,
    remarks: () => [messageList("warn", [...left])],
    onClose: onEnd,
  });
}
