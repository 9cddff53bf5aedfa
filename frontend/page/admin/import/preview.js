//! Shows what is wrong with a file, or what importing it would do.

import { count, h, many } from "../../shared/dom.js";
import { imageOrigins } from "../../shared/settings.js";
import { may } from "../store/access.js";
import { saveCsv } from "../ui/files.js";
import { editSettings } from "../settings/settings.js";
import { actions, badge, button, card, muted, stats, table } from "../ui/widgets.js";
import { lineName } from "./terms.js";

/** @typedef {import("../types.js").ImportPreview} Preview */
/** @typedef {import("../page-types.js").Child} Child */

/** @type {Record<string, [string, string]>} */
const ACTIONS = {
  add: ["New", "good"], update: ["Changed", "warn"], count: ["Stock", "info"], receive: ["Received", "good"],
  adjust: ["Stock", "info"], withdraw: ["Withdrawn", "bad"],
};
/** The codes of the questions that are about the whole file, and are therefore shown without line numbers. */
const ABOUT_FILE = ["encoding", "sheets", "headings", "column", "decimal", "currency", "location", "purpose", "no-match"];
/** How many rows of the preview are shown before the user expands the list. */
const FIRST_ROWS = 10;
const FIRST_ERRORS = 3;

/** @type {(text: string) => string} */
const capitalised = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/**
 * Shows a message as a list item, with all lines after the first collapsed.
 * @type {(text: string) => HTMLElement}
 */
function message(text) {
  const [first, ...rest] = text.split("\n");
  return h("li", {}, rest.length ? h("details", {}, h("summary", {}, capitalised(first)), rest.join("\n")) : capitalised(first));
}

/** @type {(style: string, texts: string[]) => Child} */
export const messageList = (style, texts) => texts.length > 0 && h("ul", { class: `messages ${style}` }, texts.map(message));

/** @type {(plan?: string[]) => Child} */
export const planList = (plan = []) => plan.length > 0 && h("ul", { "class": "messages plan", "aria-label": "What would change" }, plan.map(message));

/** @type {(choice: Preview["choices"][number], options: import("./options.js").ImportOptions) => HTMLElement} */
function choiceButton({ condition, parameter, value, also = [], examples, suggested }, options) {
  const settings = [{ parameter, value }, ...also];
  const element = button(capitalised(condition.replace(/^(if|to) /, "")), () => options.answer(settings), suggested ? "primary" : undefined);
  const hint = [suggested && "Suggested", examples.length > 0 && examples.join(" · ")].filter(Boolean).join(": ");
  if (hint) element.append(h("small", {}, h("bdi", {}, hint)));
  // The key keeps a button of an earlier preview, which has the same label and another answer, from being reused.
  return h("span", { "data-key": JSON.stringify(settings) }, element);
}

/** @type {(question: Preview["questions"][number]) => string[]} */
function textsOf({ code = "", errors, error_count }) {
  if (code === "no-meanings") return [...errors.map(({ detail }) => detail), "give each column its meaning under “Columns”"];
  if (code === "purpose" && error_count > 1) return [`the store has ${count(error_count)} of these items already: say what the file is for`];
  return errors.map((error) => (ABOUT_FILE.includes(code) ? error.detail : `${lineName(error)}: ${error.detail}`));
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
    const folded = texts.splice(FIRST_ERRORS).map(capitalised);
    if (folded.length) texts.push([`and ${count(error_count - FIRST_ERRORS)} more`, ...folded].join("\n"));
    const buttons = choices.map((choice) => choiceButton(choice, options));
    return h("div", { class: "question", role: "group", tabindex: -1, "data-key": needed_currency, "aria-label": `Question ${index + 1}` },
      messageList(hasAnswers(question) || wanted ? "warn" : "bad", texts),
      h("div", { class: "actions choices" }, buttons, wanted && button("Set the currency", () => editSettings(options.onChange, needed_currency || undefined), "primary")));
  });
  const asking = questions[0].code === "purpose" ? "Say what this file is for" : "Say how to read this file";
  return card(hasAnswers(questions[0]) ? asking : "This file cannot be imported yet", null, ...blocks,
    h("p", { class: "muted" }, "Nothing was changed. You can also change the reading and the options below, or correct the file and choose it again."));
}

/** @type {(csv: string | undefined) => Child} */
export const skippedRowsButton = (csv) => csv && actions(button("Download the list of skipped rows", () => saveCsv("skipped-rows.csv", [csv])));

/** @type {(row: Preview["rows"][number]) => string} */
const changeText = ({ changes, detail }) => changes?.map(({ field, from, to }) => `${field} ${from} → ${to}`).join(", ") ?? detail;

/** @type {(origins: string[]) => string[]} */
function pictureNotes(origins) {
  const [allowed, others] = [true, false].map((wanted) => origins.filter((origin) => imageOrigins().includes(origin) === wanted).join(", "));
  return [
    allowed && `the shop will show the pictures from ${allowed}`,
    others && `the pictures from ${others} stay hidden until whoever runs the store adds that to “image_origins” in its layout`,
  ].filter(Boolean);
}

/** @type {(label: string, rows: Preview["rows"]) => HTMLElement} */
export function rowTable(label, rows) {
  /** @type {import("../ui/widgets.js").Column<Preview["rows"][number]>[]} */
  const columns = [
    ["Line", ({ line }) => muted(count(line)), "number extra"],
    ["Action", ({ action }) => badge(...ACTIONS[action])],
    ["Item", (row) => [
      h("bdi", {}, row.title),
      h("div", { class: "muted" }, changeText(row), row.sheet !== undefined && " · sheet ", row.sheet && h("bdi", {}, row.sheet)),
    ], "text stretch"],
  ];
  // The rows of an undo have no lines.
  return table(label, columns.slice(rows[0].line ? 0 : 1), rows, (_, index) => index);
}

/** @type {(preview: Preview, options: import("./options.js").ImportOptions, onConfirm: () => void) => HTMLElement} */
export function previewCard(preview, options, onConfirm) {
  const { format, added, updated, kept, plan, summary, warnings, notes, alternatives = [], image_origins, rows, requests, skipped_rows } = preview;
  const needsEdit = !may("edit") && requests.some(({ path }) => path !== "/v1/stock:batch");
  const more = rows.slice(FIRST_ROWS);
  const others = notes.filter((note) => !format || !note.endsWith(format));
  return card("Preview", null,
    stats(["New", count(added)], ["Changed", count(updated)], ["Unchanged", count(kept)]),
    planList(plan),
    h("ul", { class: "messages", "aria-label": "What was read" }, summary.map(message)),
    messageList("warn", warnings),
    alternatives.length > 0 && h("details", {}, h("summary", {}, "Read it otherwise"),
      h("div", { class: "actions choices" }, alternatives.map((choice) => choiceButton(choice, options)))),
    skippedRowsButton(skipped_rows),
    messageList("", pictureNotes(image_origins)),
    others.length > 0 && h("details", {}, h("summary", {}, many(others.length, "note")), messageList("", others)),
    rows.length > 0 && rowTable("The first changes", rows.slice(0, FIRST_ROWS)),
    more.length > 0 && h("details", {}, h("summary", {}, `The next ${many(more.length, "change")}`), rowTable("More changes", more)),
    needsEdit ? h("p", {}, "This file changes more than the stock, which needs a token with the right “edit”.")
      : requests.length ? actions(button(`${options.isDelivery ? "Add the delivery to" : "Import"} ${many(added + updated, "item")}`, onConfirm, "primary"), muted("Nothing is changed until you press this."))
        : h("p", {}, "There is nothing to import: this file changes nothing."));
}
