//! Sends the requests of a preview that the user has confirmed.

import { count, h, many } from "../../dom.js";
import { BatchSize } from "../batch-size.js";
import { runJob } from "../job.js";
import { link } from "../widgets.js";
import { skippedRowsButton } from "./preview.js";
import { lineName } from "./terms.js";

/** @typedef {import("../types.js").ImportPreview} Preview */
/** @typedef {import("../requests.js").Problem} Problem */

/**
 * @param {Preview["requests"][number]} request
 * @param {string[]} remarks
 * @param {string[]} skipped collects the lines that were skipped because their items are withdrawn
 * @param {BatchSize} batchSize
 * @returns {import("../job.js").Step}
 */
function stepOf({ lines, sheets, key, ...write }, remarks, skipped, batchSize) {
  const nameOf = (/** @type {number} */ index) => lineName({ line: lines[index], sheet: sheets?.[index] });
  const only = (/** @type {(row: unknown, index: number) => boolean} */ isKept) => {
    const rest = { ...write, lines: lines.filter(isKept), sheets: sheets?.filter(isKept), body: { ...write.body, items: write.body.items.filter(isKept) } };
    return rest.lines.length ? [stepOf(rest, remarks, skipped, batchSize)] : [];
  };
  const onRefusal = (/** @type {Problem} */ problem) => {
    /** @type {{index: number, why: string}[]} */
    const rows = problem.facts.items ?? [];
    const withdrawn = rows.filter(({ why }) => why === "withdrawn").map(({ index }) => index);
    if (withdrawn.length === 0) {
      const index = problem.facts.index ?? rows[0]?.index;
      const advice = problem.code === "below-held" ? "Wait until the holds have ended, or release them" : "Correct the file";
      remarks.push(`${lines[index] ? `This is about ${nameOf(index)}. ` : ""}${advice}, then import it again.`);
      throw problem;
    }
    skipped.push(...withdrawn.map(nameOf));
    return only((_, index) => !withdrawn.includes(index));
  };
  const step = { write, key, size: lines.length, onRefusal };
  if (write.path !== "/v1/items:batch") return step;
  const split = () => {
    const first = batchSize.countOf(write.body.items);
    return [...only((_, index) => index < first), ...only((_, index) => index >= first)];
  };
  return { ...step, split, onDone: (tookMs) => batchSize.record(write.body.items, tookMs) };
}

/** @type {(preview: Preview, isDelivery: boolean, remarks: string[], onClose: () => void) => void} */
export function carryOut({ requests, added, updated, kept, skipped_rows }, isDelivery, remarks, onClose) {
  /** @type {string[]} */
  const skipped = [];
  const skippedText = () => `Skipped, because their items were withdrawn: ${many(skipped.length, "row")} (${skipped.slice(0, 50).join(", ")}).`;
  const batchSize = new BatchSize();
  runJob({
    title: "Import",
    noun: "rows",
    steps: requests.map((request) => stepOf(request, remarks, skipped, batchSize)),
    success: () => (isDelivery ? `The delivery was added to ${many(updated, "item")}.`
      : `Imported: ${count(Math.max(added - skipped.length, 0))} new, ${count(updated)} changed, ${count(kept)} unchanged.`),
    remarks: () => [...[...remarks, ...(skipped.length ? [skippedText()] : [])].map((text) => h("p", {}, text)),
      skippedRowsButton(skipped_rows), link("Go to the products", "items")],
    onClose,
  });
}

/**
 * Whether the preview that the user confirmed still matches a fresh preview. The store may have been edited or restored
 * in between. Differences in stock counts are ignored: sales only add or remove count rows, and sending a count that
 * the user has not seen could put sold units back into stock.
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
