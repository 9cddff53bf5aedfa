//! Sends the requests of a preview that the user has confirmed.

import { count, h, many } from "../../shared/dom.js";
import { BatchSize } from "./batch-size.js";
import { runJob } from "../store/job.js";
import { link } from "../ui/widgets.js";
import { skippedRowsButton } from "./preview.js";
import { lineName } from "./terms.js";

/** @typedef {import("../types.js").ImportPreview} Preview */
/** @typedef {import("../store/requests.js").Problem} Problem */

const ASK_AGAIN = "The store has changed since the preview. Choose the file again, and answer what it asks.";
/**
 * What to do after a refusal, by its code.
 * @type {Record<string, string>}
 */
const ADVICE = {
  "below-held": "Wait until the holds have ended, or release them, then import it again.",
  "withdrawn-committed": "A withdrawn item with the same SKU has sold units that are not shipped yet. "
    + "Ship or cancel those orders, then import the file again. "
    + "Or leave all sold units out of the file’s quantities, "
    + "and choose “Sold, unshipped units: Left out” under “More options”.",
  "count-unclear": ASK_AGAIN,
  "delivery-unclear": ASK_AGAIN,
  "count-needed": ASK_AGAIN,
  "price-needed": ASK_AGAIN,
};

/**
 * The lines that were left out while the import ran.
 * @typedef {object} Skipped
 * @property {string[]} withdrawn their items are withdrawn
 * @property {string[]} moved their stock has changed since the preview
 */

/**
 * @param {Preview["requests"][number]} request
 * @param {string[]} remarks
 * @param {Skipped} skipped
 * @param {BatchSize} batchSize
 * @returns {import("../store/job.js").Step}
 */
function stepOf({ lines, sheets, key, ...write }, remarks, skipped, batchSize) {
  const nameOf = (/** @type {number} */ index) => lineName({ line: lines[index], sheet: sheets?.[index] });
  const only = (/** @type {(row: unknown, index: number) => boolean} */ isKept) => {
    const member = write.path === "/v1/stock:batch" ? "counts" : "items";
    const body = { ...write.body, [member]: write.body[member].filter(isKept) };
    const rest = { ...write, lines: lines.filter(isKept), sheets: sheets?.filter(isKept), body };
    return rest.lines.length ? [stepOf(rest, remarks, skipped, batchSize)] : [];
  };
  const onRefusal = (/** @type {Problem} */ problem) => {
    const isNamed = (/** @type {number} */ index) => write.body.counts[index].item_number === problem.facts.item_number;
    const moved = problem.code === "stock-changed" ? lines.findIndex((_, index) => isNamed(index)) : -1;
    if (moved >= 0) {
      // The file's quantity would undo the sale or the delivery that has changed the stock.
      skipped.moved.push(nameOf(moved));
      return only((_, index) => !isNamed(index));
    }
    /** @type {{index: number, why: string}[]} */
    const rows = problem.facts.items ?? [];
    const withdrawn = rows.filter(({ why }) => why === "withdrawn").map(({ index }) => index);
    if (withdrawn.length === 0) {
      const index = problem.facts.index ?? rows[0]?.index;
      const advice = ADVICE[problem.code] ?? "Correct the file, then import it again.";
      remarks.push(`${lines[index] ? `This is about ${nameOf(index)}. ` : ""}${advice}`);
      throw problem;
    }
    skipped.withdrawn.push(...withdrawn.map(nameOf));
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
  /** @type {Skipped} */
  const skipped = { withdrawn: [], moved: [] };
  /** @type {(why: string, lines: string[]) => string[]} */
  const listed = (why, lines) =>
    (lines.length ? [`${why}: ${many(lines.length, "row")} (${lines.slice(0, 50).join(", ")}).`] : []);
  const skippedTexts = () => [
    ...listed("Skipped, because their items were withdrawn", skipped.withdrawn),
    ...listed("Count these again. Their stock has changed since the preview, so it was left alone", skipped.moved),
  ];
  const batchSize = new BatchSize();
  runJob({
    title: "Import",
    noun: "rows",
    steps: requests.map((request) => stepOf(request, remarks, skipped, batchSize)),
    success: () => (isDelivery ? `The delivery was added to ${many(updated, "item")}.`
      : `Imported: ${count(Math.max(added - skipped.withdrawn.length, 0))} new, ${count(updated)} changed, ${count(kept)} unchanged.`),
    remarks: () => [...[...remarks, ...skippedTexts()].map((text) => h("p", {}, text)),
      skippedRowsButton(skipped_rows), link("Go to the products", "items")],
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
