//! Shows what is wrong with a file, or what importing it would do.

import { count, h, many } from "../../shared/dom.js";
import { imageOrigins } from "../../shared/settings.js";
import { may } from "../store/access.js";
import { saveCsv } from "../ui/files.js";
import { editSettings } from "../settings/settings.js";
import { actions, badge, button, card, muted, stats, table } from "../ui/widgets.js";
import { inPageTerms, lineName } from "./terms.js";

/** @typedef {import("../types.js").ImportPreview} Preview */
/** @typedef {import("../page-types.js").Child} Child */

/** @type {Record<string, [string, string]>} */
const ACTIONS = { add: ["New", "good"], update: ["Changed", "warn"], count: ["Stock", "info"], receive: ["Received", "good"] };
/** The import options whose questions are about specific rows, and are therefore shown with line numbers. */
const ABOUT_ROWS = ["fractions", "bad_rows", "round_prices", "unknown_status", "blank_stock", "changed_items", "arrived",
  "price_words", "stock_words", "bad_values", "zero_price", "separate_rows", "identical_rows", "extra_cells"];
/** How many rows of the preview are shown before the user expands the list. */
const FIRST_ROWS = 10;
const FIRST_ERRORS = 3;

/**
 * Shows a message as a list item, with all lines after the first collapsed.
 * @type {(text: string) => HTMLElement}
 */
function message(text) {
  const [first, ...rest] = text.split("\n");
  return h("li", {}, rest.length ? h("details", {}, h("summary", {}, inPageTerms(first)), rest.join("\n")) : inPageTerms(first));
}

/** @type {(style: string, texts: string[]) => Child} */
const list = (style, texts) => texts.length > 0 && h("ul", { class: `messages ${style}` }, texts.map(message));

/** @type {(choice: Preview["choices"][number], options: import("./options.js").ImportOptions) => HTMLElement} */
function choiceButton({ condition, parameter, value, examples, suggested }, options) {
  const element = button(inPageTerms(condition.replace(/^(if|to) /, "")), () => options.set(parameter, value), suggested ? "primary" : undefined);
  const hint = [suggested && "Suggested", examples.length > 0 && examples.join(" · ")].filter(Boolean).join(": ");
  if (hint) element.append(h("small", {}, h("bdi", {}, hint)));
  // The key keeps a button of an earlier preview, which has the same label and another answer, from being reused.
  return h("span", { "data-key": `${parameter}=${value}` }, element);
}

/** @type {(question: Preview["questions"][number]) => string[]} */
function textsOf({ errors, choices, needed_currency, lacks_meanings }) {
  if (lacks_meanings) return ["no column is known to have the titles. Give each column its meaning under “Columns”."];
  if (choices[0]?.parameter === "count") return ["some of these items have units that are sold and not shipped. Does the file’s count include them?"];
  const isAboutRows = needed_currency === undefined && (choices.length === 0 || choices.some(({ parameter }) => ABOUT_ROWS.includes(parameter)));
  return errors.map((error) => (isAboutRows ? `${lineName(error)}: ${error.detail}` : error.detail));
}

/** @type {(preview: Preview, options: import("./options.js").ImportOptions) => HTMLElement} */
export function questionsCard(preview, options) {
  // While an earlier question keeps the file from being opened, there is no list of columns to answer in.
  const questions = preview.questions.filter((question, index) => index === 0 || preview.reading || !question.lacks_meanings);
  const hasAnswers = (/** @type {Preview["questions"][number]} */ question) => question.choices.length > 0 || question.lacks_meanings;
  const blocks = questions.map((question, index) => {
    const { error_count, choices, needed_currency } = question;
    const wanted = needed_currency !== undefined;
    const texts = textsOf(question);
    const folded = texts.splice(FIRST_ERRORS).map(inPageTerms);
    if (folded.length) texts.push([`and ${count(error_count - FIRST_ERRORS)} more`, ...folded].join("\n"));
    const buttons = choices.map((choice) => choiceButton(choice, options));
    return h("div", { class: "question", role: "group", tabindex: -1, "data-key": needed_currency, "aria-label": `Question ${index + 1}` },
      list(hasAnswers(question) || wanted ? "warn" : "bad", texts),
      h("div", { class: "actions choices" }, buttons, wanted && button("Set the currency", () => editSettings(options.onChange, needed_currency || undefined), "primary")));
  });
  return card(hasAnswers(questions[0]) ? "Say how to read this file" : "This file cannot be imported yet", null, ...blocks,
    h("p", { class: "muted" }, "Nothing was changed. You can also change the reading and the options below, or correct the file and choose it again."));
}

/** @type {(csv: string | undefined) => Child} */
export const skippedRowsButton = (csv) => csv && actions(button("Download the list of skipped rows", () => saveCsv("skipped-rows.csv", [csv])));

/** @type {Record<string, string>} */
const TERMS = { "topic": "category", "on sale": "active", "->": "→" };

/**
 * Translates the server's description of a change into the page's terms. Quoted text is user data, and stays as it is.
 * @type {(detail: string) => string}
 */
const changeText = (detail) => detail.replace(/"[^"]*"|topic|on sale|->/g, (term) => TERMS[term] ?? term);

/** @type {(origins: string[]) => string[]} */
function pictureNotes(origins) {
  const [allowed, others] = [true, false].map((wanted) => origins.filter((origin) => imageOrigins().includes(origin) === wanted).join(", "));
  return [
    allowed && `the shop will show the pictures from ${allowed}`,
    others && `the pictures from ${others} stay hidden until whoever runs the store adds that to “image_origins” in its layout`,
  ].filter(Boolean);
}

/** @type {(label: string, rows: Preview["rows"]) => HTMLElement} */
const rowTable = (label, rows) => table(label, [
  ["Line", ({ line }) => muted(count(line)), "number extra"],
  ["Action", ({ action }) => badge(...ACTIONS[action])],
  ["Item", ({ title, detail, sheet }) =>
    [h("bdi", {}, title), h("div", { class: "muted" }, changeText(detail), sheet !== undefined && " · sheet ", sheet && h("bdi", {}, sheet))], "text stretch"],
], rows, (_, index) => index);

/** @type {(preview: Preview, isDelivery: boolean, onConfirm: () => void) => HTMLElement} */
export function previewCard({ format, added, updated, kept, summary, warnings, notes, image_origins, rows, requests, skipped_rows }, isDelivery, onConfirm) {
  const needsEdit = !may("edit") && requests.some(({ path }) => path !== "/v1/stock:batch");
  const more = rows.slice(FIRST_ROWS);
  const others = notes.filter((note) => !format || !note.endsWith(format));
  return card("Preview", null,
    stats(["New", count(added)], ["Changed", count(updated)], ["Unchanged", count(kept)]),
    h("ul", { class: "messages", "aria-label": "What was read" }, summary.map((text) => h("li", {}, text[0].toUpperCase() + text.slice(1)))),
    list("warn", warnings),
    skippedRowsButton(skipped_rows),
    list("", pictureNotes(image_origins)),
    others.length > 0 && h("details", {}, h("summary", {}, many(others.length, "note")), list("", others)),
    rows.length > 0 && rowTable("The first changes", rows.slice(0, FIRST_ROWS)),
    more.length > 0 && h("details", {}, h("summary", {}, `The next ${many(more.length, "change")}`), rowTable("More changes", more)),
    needsEdit ? h("p", {}, "This file changes more than the stock, which needs a token with the right “edit”.")
      : requests.length ? actions(button(`${isDelivery ? "Add the delivery to" : "Import"} ${many(added + updated, "item")}`, onConfirm, "primary"), muted("Nothing is changed until you press this."))
        : h("p", {}, "There is nothing to import: this file changes nothing."));
}
