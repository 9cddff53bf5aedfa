//! The import page, where the user chooses a file, checks its reading and its preview, and runs the import.

import { h, setAttr, setText } from "../../shared/dom.js";
import { earlierCard } from "./earlier.js";
import { previewCard, questionsCard } from "./preview.js";
import { readingCard, recalledNotice, resetButton } from "./reading-card.js";
import { ImportRecord } from "./record.js";
import { carryOut, stillHolds } from "./run.js";
import { CONTROLS } from "./terms.js";
import { offerUndo } from "./undo.js";
import { savedImports } from "./undo-files.js";
import { Upload } from "./upload.js";
import { patch } from "../store/live.js";
import { Problem } from "../store/requests.js";
import { actions, button, card } from "../ui/widgets.js";

/** @typedef {import("../types.js").ImportPreview} Preview */
/** @typedef {import("../page-types.js").Child} Child */
/** @typedef {import("./options.js").ImportOptions} ImportOptions */

/** The pause between a change and its preview, so that the arrow keys in a menu do not upload the file at each step. */
const PAUSE_MS = 200;
const UNSAVED = "This browser’s storage is full or blocked, so it cannot keep the undo. If you import the file, download its undo file at the end.";
const MORE_OPTIONS = ["decimal", "encoding", "headers", "fractions", "round_prices", "unknown_status", "price_words", "stock_words", "bad_values",
  "long_titles", "differing_prices", "end_holds", "accept_shortage",
  "zero_price", "separate_rows", "identical_rows", "extra_cells", "blank_stock", "changed_items", "bad_rows", "locations", "count", "arrived"];

/** @type {(options: ImportOptions) => HTMLElement} */
const optionsCard = (options) => card("Options", null, options.optionControls(["location", "into"]),
  h("details", {}, h("summary", {}, "More options"), options.optionControls(MORE_OPTIONS)));

/** @type {(preview: Preview, options: ImportOptions) => Child} */
function purposeCard({ updated, kept, questions }, options) {
  const isNeeded = updated + kept > 0 || options.purpose || questions.some(({ code }) => code === "purpose");
  return isNeeded && card("What the file is for", null, options.purposeControl(), options.isDelivery && options.deliveryControl());
}

/**
 * Updates `result` in place, so that the focus, an open menu and unfinished typing outlast a new preview.
 * @type {(result: HTMLElement, content: Child[]) => void}
 */
function redraw(result, content) {
  const focused = document.activeElement;
  const hadFocus = result.contains(focused);
  patch(result, content);
  // A control that the user has changed no longer follows its attributes.
  for (const entry of result.querySelectorAll("option")) entry.selected = entry.defaultSelected;
  for (const input of result.querySelectorAll("input")) {
    input.checked = input.defaultChecked;
    if (input.type === "text" && input !== focused && input.validity.valid) input.value = input.defaultValue;
  }
  if (!hadFocus || focused === document.activeElement) return;
  // Do not focus a button, or a key that is still held down would answer the next question.
  const next = /** @type {HTMLElement} */ (focused?.isConnected && !focused.matches(":disabled") ? focused : result.querySelector(".question") ?? result);
  next.focus({ preventScroll: next === focused });
}

/** @param {import("../page-types.js").Page} page */
export function importPage(page) {
  const status = h("p", { role: "status" });
  const result = h("div", { class: "stack import", tabindex: -1 });
  const input = h("input", { type: "file", id: "import-file", name: "file", onchange: () => choose(input.files[0]) });
  const earlier = h("div", { class: "stack" });
  let canSaveUndo = true;
  let request = new AbortController();
  /** @type {Upload | undefined} */
  let upload;
  /**
   * The preview that can be confirmed. Any change removes it, until its own preview is shown.
   * @type {import("./upload.js").Answer | undefined}
   */
  let shown;
  let hasUnfolded = false;
  page.signal.addEventListener("abort", () => request.abort());
  listEarlier();

  function listEarlier() {
    savedImports().then((imports) => {
      canSaveUndo = Boolean(imports);
      patch(earlier, [earlierCard(imports ?? [], listEarlier)]);
    }).catch(reportError);
  }

  /** @param {File} [file] */
  function choose(file) {
    upload = file && new Upload(file, upload, () => start(PAUSE_MS));
    hasUnfolded = false;
    // Clear the input, so that choosing the same file again fires another `change` event.
    input.value = "";
    result.replaceChildren();
    start(0);
  }

  function reset() {
    upload?.reset();
    start(0);
  }

  function confirm() {
    const invalid = /** @type {HTMLInputElement | null} */ (result.querySelector("input:invalid"));
    if (!invalid) return shown && start(0, shown.query === upload?.options.query ? shown.preview : undefined);
    for (let fold = invalid.closest("details"); fold; fold = fold.parentElement?.closest("details") ?? null) fold.open = true;
    invalid.reportValidity();
  }

  /**
   * @param {number} pauseMs
   * @param {Preview} [confirmed] a preview that the user has confirmed, which is imported if a fresh preview still
   *   matches it
   */
  function start(pauseMs, confirmed) {
    request.abort();
    request = new AbortController();
    shown = undefined;
    setText(status, upload ? `Reading ${upload.file.name}…` : "");
    setAttr(result, "aria-busy", upload && "true");
    const { signal } = request;
    setTimeout(() => signal.aborted || (upload && read(upload, confirmed, signal).catch(reportError)), pauseMs);
  }

  /** @type {(upload: Upload, confirmed: Preview | undefined, signal: AbortSignal) => Promise<void>} */
  async function read(upload, confirmed, signal) {
    const { file, options } = upload;
    try {
      const answer = await upload.preview(signal);
      if (signal.aborted) return;
      const { preview } = answer;
      setText(status, preview.format ? `${file.name} is read as ${preview.format}.` : `${file.name} is not understood yet.`);
      if (preview.undoes) {
        const record = new ImportRecord(preview.undoes, file.name.replace(/\.undo$/, ""), (await file.text()).split("\n"), false);
        finish();
        await offerUndo(record, listEarlier);
      } else if (confirmed && stillHolds(confirmed, preview)) {
        const record = await ImportRecord.begin(file.name, preview.position);
        if (canSaveUndo && !record.isSaved) {
          canSaveUndo = false;
          return start(0);
        }
        carryOut(confirmed, record, { isDelivery: options.isDelivery, remarks: upload.confirm(), onClose: finish });
      } else {
        shown = answer;
        show(upload, preview, Boolean(confirmed));
      }
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof Problem)) throw error;
      setText(status, error.message);
      const reading = readingCard(options.reading.preview, options, options.reading.isChosen && resetButton(reset));
      redraw(result, [actions(button("Try again", () => start(0))), reading, optionsCard(options)]);
    }
    setAttr(result, "aria-busy", false);
  }

  function finish() {
    choose();
    listEarlier();
    input.focus();
  }

  /** @type {(upload: Upload, preview: Preview, hasChanged: boolean) => void} */
  function show({ options, recalled }, preview, hasChanged) {
    const isOpen = preview.questions.length > 0;
    redraw(result, [
      recalled && recalledNotice(recalled, resetButton(reset)),
      isOpen && questionsCard(preview, options),
      readingCard(preview, options, !recalled && options.reading.isChosen && resetButton(reset)),
      optionsCard(options),
      purposeCard(preview, options),
      hasChanged && h("p", { class: "notice", role: "alert" }, "Not imported yet: the store has changed since the preview. Check this new one."),
      !isOpen && !canSaveUndo && h("p", { class: "notice", role: "alert" }, UNSAVED),
      !isOpen && previewCard(preview, options, confirm),
    ]);
    const asksAboutReading = preview.questions.some(({ choices }) => choices[0]?.parameter in CONTROLS);
    const fold = result.querySelector(".reading");
    if (!fold || hasUnfolded || !(preview.reading?.needs_review || options.reading.isChosen || asksAboutReading)) return;
    setAttr(fold, "open", true);
    hasUnfolded = true;
  }

  const intro = "CSV, Excel, OpenDocument or an XML feed: an export of Shopify, WooCommerce, Square, Wix, SumUp, Loyverse, Zoho and others, a table of your own, a stock count or a delivery note. You see a preview first, and you can undo the import.";
  return [
    page.title("Import"),
    card("File", null, h("p", { class: "muted" }, intro), h("label", { class: "file" }, input, "Choose a file"), status),
    result,
    earlier,
  ];
}
