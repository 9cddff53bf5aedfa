//! The import page, where the user chooses a file, sets its options, checks the preview and runs the import.

import { count, h, many, setAttr, setText } from "../dom.js";
import { may } from "./access.js";
import { BatchSize } from "./batch-size.js";
import { transfer } from "./files.js";
import { ImportOptions } from "./import-options.js";
import { previewCard, questionsCard, skippedRowsButton } from "./import-preview.js";
import { runJob } from "./job.js";
import { loadLocations, locationChoices } from "./locations.js";
import { Problem, retrying } from "./requests.js";
import { button, card, link } from "./widgets.js";

/** @typedef {import("./types.js").ImportPreview} Preview */

const MAX_FILE_MIB = 32;
const RETRIES = 2;

/**
 * @param {Preview["requests"][number]} request
 * @param {string[]} remarks
 * @param {number[]} skipped collects the line numbers that were skipped because their items are withdrawn
 * @param {BatchSize} batchSize
 * @returns {import("./job.js").Step}
 */
function stepOf({ lines, key, ...write }, remarks, skipped, batchSize) {
  const only = (/** @type {(row: unknown, index: number) => boolean} */ isKept) => {
    const rest = { ...write, lines: lines.filter(isKept), body: { ...write.body, items: write.body.items.filter(isKept) } };
    return rest.lines.length ? [stepOf(rest, remarks, skipped, batchSize)] : [];
  };
  const onRefusal = (/** @type {Problem} */ problem) => {
    /** @type {{index: number, why: string}[]} */
    const rows = problem.facts.items ?? [];
    const withdrawn = rows.filter(({ why }) => why === "withdrawn").map(({ index }) => index);
    if (withdrawn.length === 0) {
      const line = lines[problem.facts.index ?? rows[0]?.index];
      const advice = problem.code === "below-held" ? "Wait until the holds have ended, or release them" : "Correct the file";
      remarks.push(`${line ? `This is about line ${line}. ` : ""}${advice}, then import it again.`);
      throw problem;
    }
    skipped.push(...withdrawn.map((index) => lines[index]));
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

/** @type {(preview: Preview, isDelivery: boolean, onClose: () => void) => void} */
function carryOut({ requests, added, updated, kept, skipped_rows }, isDelivery, onClose) {
  /** @type {[string[], number[]]} */
  const [remarks, skipped] = [[], []];
  const skippedText = () => `Skipped, because their items were withdrawn: ${many(skipped.length, "row")} (line ${skipped.slice(0, 50).join(", ")}).`;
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
function stillHolds(shown, now) {
  const isCount = (/** @type {Preview["requests"][number]} */ { path, key }) => path === "/v1/stock:batch" && !key;
  const [before, after] = [shown, now].map(({ requests, rows }) => ({
    others: JSON.stringify([requests.filter((request) => !isCount(request)), rows.filter(({ action }) => action !== "count" && action !== "receive")]),
    counted: new Map(requests.filter(isCount).flatMap(({ lines, body }) => lines.map((line, index) => [line, body.counts[index].item_number]))),
  }));
  const isSameItem = (/** @type {[number, number]} */ [line, number]) => (after.counted.get(line) ?? number) === number;
  return now.errors.length + now.choices.length === 0 && shown.updated + shown.kept === now.updated + now.kept && before.others === after.others && [...before.counted].every(isSameItem);
}

/** @param {import("./page-types.js").Page} page */
export function importPage(page) {
  const status = h("p", { role: "status" });
  const result = h("div", { class: "stack" });
  const input = h("input", { type: "file", id: "import-file", name: "file", onchange: () => choose(input.files[0]) });
  let reading = new AbortController();
  /** @type {File | undefined} */
  let file;
  let showsOptions = false;
  let options = new ImportOptions(refresh);
  page.signal.addEventListener("abort", () => reading.abort());

  /** @param {File} [chosen] */
  function choose(chosen) {
    // Keep the chosen options if the file has the same name, because it is probably a corrected version.
    if (chosen?.name !== file?.name) options = new ImportOptions(refresh);
    file = chosen;
    // Clear the input, so that choosing the same file again fires another `change` event.
    input.value = "";
    result.replaceChildren();
    refresh();
  }

  function refresh() {
    start(undefined);
  }

  /**
   * @param {Preview | undefined} confirmed a preview that the user has confirmed, which is imported if a fresh preview
   *   still matches it
   */
  function start(confirmed) {
    reading.abort();
    reading = new AbortController();
    setText(status, "");
    if (file) read(file, confirmed, reading.signal).catch(reportError);
  }

  /** @type {(file: File, confirmed: Preview | undefined, signal: AbortSignal) => Promise<void>} */
  async function read({ name, size }, confirmed, signal) {
    if (size > MAX_FILE_MIB * 2 ** 20) return setText(status, `${name} has more than ${MAX_FILE_MIB} MiB. Split it, or use “catalogctl import”.`);
    setText(status, `Reading ${name}…`);
    setAttr(result, "aria-busy", "true");
    try {
      const body = await file?.arrayBuffer().catch(() => {
        throw new Problem({ status: 400, data: { detail: `${name} was changed or moved: choose it again` } });
      });
      const preview = await retrying(RETRIES, () => transfer(`/v1/items:preview?${options.query}`, { method: "POST", body, signal }, (response) => response.json()));
      const locations = await retrying(RETRIES, () => loadLocations(may("browse"), signal));
      if (signal.aborted) return;
      options.learn(preview, locationChoices(locations));
      setText(status, preview.format ? `${name} is read as ${preview.format}.` : `${name} is not understood yet.`);
      if (confirmed && stillHolds(confirmed, preview)) carryOut(confirmed, options.isDelivery, () => choose());
      else show(preview, Boolean(confirmed));
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof Problem)) throw error;
      setText(status, error.message);
      result.replaceChildren(h("div", { class: "actions" }, button("Try again", refresh)), card("Options", null, moreOptions()));
    }
    setAttr(result, "aria-busy", false);
  }

  function moreOptions() {
    const details = h("details", { "data-key": "Options", open: showsOptions, ontoggle: () => (showsOptions = details.open) },
      h("summary", {}, "More options"), options.optionControls(["decimal", "encoding", "headers", "fractions", "round_prices", "unknown_status",
        "price_words", "stock_words", "bad_values", "zero_price", "separate_rows", "extra_cells", "blank_stock", "changed_items", "bad_rows", "locations", "count", "arrived"]));
    return details;
  }

  /** @type {(preview: Preview, hasChanged: boolean) => void} */
  function show(preview, hasChanged) {
    const focused = document.activeElement;
    const confirm = () => result.hasAttribute("aria-busy") || start(preview);
    const hadFocus = result.contains(focused);
    const questions = options.openQuestions(preview);
    const isOpen = questions.length > 0;
    const hasExisting = preview.updated + preview.kept > 0 || options.values.existing !== "update" || options.values.stock || (isOpen && "quantity" in preview.meanings);
    result.replaceChildren(...[
      isOpen && questionsCard(questions, options),
      card("Columns", null, options.optionControls(["sheet", "location", "into"]), ...(preview.columns.length ? options.columnControls(preview) : []), moreOptions()),
      hasExisting && card("Items that exist already", null, options.optionControls(["existing", "stock"], questions), options.isDelivery && options.deliveryControl()),
      hasChanged && h("p", { class: "notice", role: "alert" }, "Not imported yet: the store has changed since the preview. Check this new one."),
      !isOpen && previewCard(preview, options.isDelivery, confirm),
    ].filter(Boolean));
    const same = [...result.querySelectorAll("[name]")].find(({ name }) => name === focused?.getAttribute("name"));
    if (hadFocus) (same ?? result.querySelector("button, select, summary")).focus({ preventScroll: true });
  }

  const intro = "CSV, Excel, OpenDocument or an XML feed: an export of Shopify, WooCommerce, Square, Wix, SumUp, Loyverse, Zoho and others, a table of your own, a stock count or a delivery note. You see a preview first.";
  return [
    page.title("Import"),
    card("File", null, h("p", { class: "muted" }, intro), h("label", { class: "file" }, input, "Choose a file"), status),
    result,
  ];
}
