//! Sends the requests of a preview that the user has confirmed, and records them for an undo.

import { count, h, many } from "../../shared/dom.js";
import { BatchSize } from "./batch-size.js";
import { runJob } from "../store/job.js";
import { actions, button, link } from "../ui/widgets.js";
import { skippedRowsButton } from "./preview.js";
import { lineName } from "./terms.js";
import { downloadButton, offerUndo } from "./undo.js";

/** @typedef {import("../types.js").ImportPreview} Preview */
/** @typedef {import("../store/requests.js").Problem} Problem */

const ASK_AGAIN = "The store has changed since the preview. Choose the file again, and answer what it asks.";
/**
 * What to do after a refusal, by its code.
 * @type {Record<string, string>}
 */
const ADVICE = {
  "below-held": ASK_AGAIN,
  "withdrawn-committed": "A withdrawn item with the same SKU has sold units that are not shipped yet. "
    + "Ship or cancel those orders, then import the file again. "
    + "Or leave all sold units out of the file’s quantities, "
    + "and choose “Sold, unshipped units: Left out” under “More options”.",
  "count-unclear": ASK_AGAIN,
  "delivery-unclear": ASK_AGAIN,
  "count-needed": ASK_AGAIN,
  "price-needed": ASK_AGAIN,
};

/** What is said about the rows that a refusal leaves out, by its code. The other rows are imported without them. */
const LEFT_OUT = {
  "no-such-item": "Skipped, because their items were withdrawn",
  "stock-changed": "Count these again. Their stock has changed since the preview, so it was left alone",
  "edit-conflict": "Check these. Somebody has changed their items since the preview, so they were left alone",
};

/**
 * An import that is running.
 * @typedef {object} Run
 * @property {import("./record.js").ImportRecord} record
 * @property {BatchSize} batchSize
 * @property {string[]} remarks
 * @property {Record<string, string[]>} leftOut the names of lines, by the keys of `LEFT_OUT`
 * @property {number} added
 */

/** @type {(request: Preview["requests"][number], run: Run) => import("../store/job.js").Step} */
function stepOf({ lines, sheets, key, ...write }, run) {
  const member = write.path === "/v1/stock:batch" ? "counts" : "items";
  const nameOf = (/** @type {number} */ index) => lineName({ line: lines[index], sheet: sheets?.[index] });
  const only = (/** @type {(row: unknown, index: number) => boolean} */ isKept) => {
    const body = { ...write.body, [member]: write.body[member].filter(isKept) };
    const rest = { ...write, lines: lines.filter(isKept), sheets: sheets?.filter(isKept), body };
    return rest.lines.length ? [stepOf(rest, run)] : [];
  };
  /** @type {number | undefined} */
  let part;
  const onSend = async (/** @type {string} */ key) => {
    part ??= await run.record.send(key, { ...write, lines });
  };
  const onRefusal = async (/** @type {Problem} */ problem) => {
    await run.record.settle(part ?? 0, null);
    /** @type {{index: number, why: string}[]} */
    const rows = problem.facts.items ?? [];
    const isNamed = (/** @type {number} */ index) => (problem.code in LEFT_OUT ? write.body[member][index].item_number === problem.facts.item_number
      : rows.some((row) => row.index === index && row.why === "withdrawn"));
    const named = [...lines.keys()].filter(isNamed);
    if (named.length === 0) {
      const index = problem.facts.index ?? rows[0]?.index;
      const advice = ADVICE[problem.code] ?? "Correct the file, then import it again.";
      run.remarks.push(`${lines[index] ? `This is about ${nameOf(index)}. ` : ""}${advice}`);
      throw problem;
    }
    (run.leftOut[problem.code in LEFT_OUT ? problem.code : "no-such-item"] ??= []).push(...new Set(named.map(nameOf)));
    return only((_, index) => !named.includes(index));
  };
  const isItems = write.path === "/v1/items:batch";
  const onDone = async (/** @type {Record<string, any>} */ answer, /** @type {number} */ tookMs) => {
    run.added += answer.added ?? 0;
    if (isItems) run.batchSize.record(write.body.items, tookMs);
    await run.record.settle(part ?? 0, answer);
  };
  const split = () => {
    const first = run.batchSize.countOf(write.body.items);
    return [...only((_, index) => index < first), ...only((_, index) => index >= first)];
  };
  return { write, key, size: lines.length, onSend, onRefusal, onDone, split: isItems ? split : undefined };
}

/**
 * @param {Preview} preview
 * @param {import("./record.js").ImportRecord} record
 * @param {{isDelivery: boolean, remarks: string[], onClose: () => void}} context
 */
export function carryOut({ requests, updated, kept, skipped_rows }, record, { isDelivery, remarks, onClose }) {
  /** @type {Run} */
  const run = { record, batchSize: new BatchSize(), remarks, leftOut: {}, added: 0 };
  const leftOutTexts = () => Object.entries(LEFT_OUT).filter(([code]) => run.leftOut[code])
    .map(([code, why]) => `${why}: ${many(run.leftOut[code].length, "row")} (${run.leftOut[code].slice(0, 50).join(", ")}).`);
  runJob({
    title: "Import",
    noun: "rows",
    steps: requests.map((request) => stepOf(request, run)),
    success: () => (isDelivery ? `The delivery was added to ${many(updated, "item")}.`
      : `Imported: ${count(run.added)} new, ${count(updated)} changed, ${count(kept)} unchanged.`),
    remarks: () => [
      ...[...remarks, ...leftOutTexts()].map((text) => h("p", {}, text)),
      !record.isSaved && h("p", { class: "notice" }, "This browser could not save the undo. Download it now, or it is lost."),
      !record.isSaved && actions(downloadButton(record)),
      skippedRowsButton(skipped_rows),
      link("Go to the products", "items"),
    ],
    otherAction: () => button("Undo", () => offerUndo(record, onClose).catch(reportError)),
    onClose,
  });
}

/**
 * Whether the preview that the user confirmed still matches a fresh preview. The store may have been edited or restored
 * in between. Differences in stock counts are ignored: the confirmed counts are sent with their own conditions, so
 * the store refuses those that would put sold units back into stock.
 * @type {(shown: Preview, now: Preview) => boolean}
 */
export function stillHolds(shown, now) {
  const isCount = (/** @type {Preview["requests"][number]} */ { path, key }) => path === "/v1/stock:batch" && !key;
  const [before, after] = [shown, now].map(({ requests, rows }) => ({
    others: JSON.stringify([requests.filter((request) => !isCount(request)), rows.filter(({ action }) => action !== "count" && action !== "receive")]),
    counted: new Map(requests.filter(isCount).flatMap(({ lines, sheets, body }) =>
      lines.map((line, index) => [lineName({ line, sheet: sheets?.[index] }), body.counts[index].item_number]))),
  }));
  const isSameItem = (/** @type {[string, number]} */ [line, number]) => (after.counted.get(line) ?? number) === number;
  return now.errors.length + now.choices.length === 0 && shown.updated + shown.kept === now.updated + now.kept && before.others === after.others && [...before.counted].every(isSameItem);
}
