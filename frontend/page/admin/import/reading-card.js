//! Shows how a file is read, with the controls to change that: its sheets, its columns and its headings.

import { h, many } from "../../shared/dom.js";
import { badge, button, card, muted } from "../ui/widgets.js";
import { LINES_PATTERN, hasOneCell, listsAllHeadings } from "./headings.js";
import { menuEntries, withControl } from "./options.js";
import { NONE } from "./reading.js";
import { COMMON, CONTROLS, lineName, meaningLabel } from "./terms.js";

/** @typedef {import("../types.js").ImportPreview} Preview */
/** @typedef {import("../page-types.js").Child} Child */
/** @typedef {import("./options.js").ImportOptions} ImportOptions */
/** @typedef {import("./headings.js").Row} Row */

/** The value of "All sheets" in the menu. Single sheets have a prefix, because a sheet can have any name. */
const ALL = "all";
const ONE = "sheet:";
/** How many items are offered as the header, in addition to the lines above the present one. */
const HEADER_CANDIDATES = 6;

/** @type {(texts: string[]) => Child[]} */
const joined = (texts) => texts.filter(Boolean).flatMap((text, index) => [index > 0 && " · ", h("bdi", {}, text)]);

/** @type {(title: string, ...content: Child[]) => HTMLElement} */
const part = (title, ...content) => h("div", { class: "part", "data-key": title }, h("h3", {}, title), content);

/** @type {(options: ImportOptions) => Child} */
function sheetsPart(options) {
  const { sheets, sheet, readsAllSheets } = options.reading;
  if (sheets.length < 2) return null;
  const alike = sheets.filter((one) => one.alike).length;
  const choices = sheets.map(({ name }) => [ONE + name, name]);
  if (alike > 1 || readsAllSheets) choices.unshift([ALL, alike < sheets.length ? `All sheets with these columns (${alike})` : `All sheets (${alike})`]);
  const chosen = readsAllSheets ? ALL : ONE + (sheet || sheets.find(({ read }) => read)?.name);
  const onchange = withControl(({ value }) => (value === ALL ? options.set("sheets", ALL) : options.set("sheet", value.slice(ONE.length))));
  return part("Sheets",
    h("label", { class: "choice" }, CONTROLS.sheet, h("select", { name: "sheet", onchange }, menuEntries(choices, chosen))),
    h("ul", { class: "sheet-list" }, sheets.map(({ name, rows, read }) => h("li", {},
      read || name === sheet ? badge("Read", "good") : badge("Left out", "warn"), h("bdi", {}, name), muted(rows === undefined ? "hidden" : many(rows, "row"))))));
}

/**
 * @type {(column: Preview["columns"][number], index: number, preview: Preview, options: ImportOptions) => HTMLElement}
 */
function columnRow({ name, key = name, examples = [], meanings = [] }, index, preview, options) {
  const isPosition = /^\d+$/.test(key);
  const title = !isPosition ? name : name && name !== key ? `${name} (column ${index + 1})` : `Column ${index + 1}`;
  const chosen = options.reading.columns.get(key)?.meaning;
  const isUnused = chosen !== undefined && chosen !== NONE && !meanings.includes(chosen);
  const meaning = (chosen === NONE ? undefined : chosen) ?? meanings[0] ?? NONE;
  // The server takes the first "=" for the end of a meaning.
  const ownName = title.replaceAll("=", "-");
  const own = [[`option:${ownName}`, "Variant option, such as a size"], [`attribute:${ownName}`, "Attribute, under this name"],
    [`quantity:${ownName}`, "Quantity at a location with this name"]].filter(([one]) => !COMMON.has(one));
  const labelled = (/** @type {string[]} */ all) => all.map((one) => [one, meaningLabel(one)]);
  const located = options.storeLocations.map(([code, place]) => [`quantity:${code}`, `Quantity at ${place}`]);
  const common = [...labelled([NONE, ...COMMON.keys()]), ...located, ...own];
  const rare = labelled([...new Set([...(preview.reading?.fields ?? []), meaning])].filter((one) => !common.some(([known]) => known === one)));
  const onchange = withControl((menu) => {
    options.reading.assign(key, menu.value);
    options.onChange();
  });
  const id = `import-column-${index + 1}`;
  const others = meanings.filter((one) => one !== meaning).map(meaningLabel).join(", ");
  const hint = isUnused ? "Not used in this import" : others && `Also: ${others}`;
  return h("li", { "data-key": `${index} ${key}`, "data-skipped": meanings.length === 0 },
    h("label", { for: id }, h("bdi", {}, title)),
    h("span", { id: `${id}-values`, class: "muted" }, examples.length ? joined(examples) : "No values"),
    h("div", {},
      h("select", { id, name: `column-${index + 1}`, "aria-describedby": `${id}-values ${id}-hint`, onchange },
        menuEntries(common, meaning), h("optgroup", { label: "Less common" }, menuEntries(rare, meaning))),
      h("p", { id: `${id}-hint`, class: "hint" }, hint)));
}

/** @type {(row: Row, rows: Row[], options: ImportOptions) => HTMLElement} */
function lineRow(row, rows, options) {
  const { line, sheet, role, cells } = row;
  const { reading } = options;
  const onchange = withControl(({ checked }) => {
    options.reading.mark({ line, sheet }, checked);
    options.onChange();
  });
  const isGroup = reading.headings.hasGroups && hasOneCell(row);
  const disabled = role === "heading" && !(isGroup ? listsAllHeadings(rows) : reading.headings.has(reading.sheetKey(sheet), line));
  const box = h("input", { type: "checkbox", name: `heading-${line}`, "aria-label": `Heading: ${lineName(row)}`, checked: role === "heading", disabled, onchange });
  return h("li", { "data-key": lineName(row), "data-role": role },
    h("span", { class: "muted" }, sheet !== undefined && h("bdi", {}, `${sheet} `), `${line}`),
    h("span", { class: "cells" }, joined(cells)),
    role === "header" ? badge("Column names", "info") : role === "above" ? badge("Skipped") : h("label", { class: "switch" }, box, "Heading"));
}

/** @type {(sheet: string | undefined, options: ImportOptions) => HTMLElement} */
function linesControl(sheet, options) {
  const onchange = withControl((input) => {
    if (!input.reportValidity() || !options.reading.preview) return;
    options.reading.headings.setLines(options.reading.sheetKey(sheet), input.value);
    options.onChange();
  });
  const value = options.reading.headings.linesOf(options.reading.sheetKey(sheet));
  return h("label", { class: "choice", "data-key": sheet }, sheet === undefined ? "Lines that are headings" : h("span", {}, "Headings in ", h("bdi", {}, sheet)),
    h("input", { name: "heading-lines", value, pattern: LINES_PATTERN, placeholder: "Such as 12, 40-42", title: "Line numbers, such as 12, 40-42", onchange }));
}

/** @type {(reading: import("../types.js").PreviewReading, options: ImportOptions) => HTMLElement} */
function rowsPart({ rows, header_row, sheets }, options) {
  const ofFirstSheet = rows.filter(({ sheet }) => !options.reading.sheetKey(sheet));
  const candidates = ofFirstSheet.slice(0, ofFirstSheet.findIndex(({ role }) => role === "header") + 1 + HEADER_CANDIDATES);
  const choices = [[NONE, "No line: the file has no header"], ...candidates.map(({ line }) => [`${line}`, `Line ${line}`])];
  const onHeader = withControl(({ value }) => options.set("header_row", value));
  const onGroups = withControl(({ checked }) => {
    options.reading.headings.setGroups(checked);
    options.onChange();
  });
  const read = options.reading.readsAllSheets ? sheets.filter((sheet) => sheet.read).map(({ name }) => name) : [undefined];
  return part(CONTROLS.heading_rows,
    h("p", { class: "muted" }, "Mark the rows that are not items, such as a second line of the header or the name of a group."),
    h("label", { class: "choice" }, CONTROLS.header_row, h("select", { name: "header_row", onchange: onHeader }, menuEntries(choices, `${header_row ?? NONE}`))),
    h("ul", { class: "line-list", "aria-label": "Lines of the file" }, rows.map((row) => lineRow(row, rows, options))),
    h("label", { class: "switch", "data-key": "groups" }, h("input", { type: "checkbox", name: "groups", checked: options.reading.headings.hasGroups, onchange: onGroups }),
      "Every row with a single cell is a heading"),
    h("details", {}, h("summary", {}, "Mark other lines"), h("div", { class: "filters" }, read.map((sheet) => linesControl(sheet, options)))));
}

/**
 * @param {Preview | undefined} preview
 * @param {ImportOptions} options
 * @param {Child} reset the button that resets the reading, unless it is shown elsewhere
 * @returns {Child}
 */
export function readingCard(preview, options, reset) {
  const sheets = sheetsPart(options);
  if (!preview?.reading && !sheets && !reset) return null;
  const columns = preview?.reading && part(CONTROLS.column,
    h("ul", { class: "column-list" }, preview.columns.map((column, index) => columnRow(column, index, preview, options))));
  return card("How the file is read", reset,
    h("details", { class: "reading" }, h("summary", {}, sheets ? "Sheets, columns and headings" : "Columns and headings"),
      sheets, columns, preview?.reading && rowsPart(preview.reading, options)));
}

/** @type {(onReset: () => void) => HTMLElement} */
export const resetButton = (onReset) => button("Reset the reading", onReset);

/** @type {(remarks: string[], reset: Child) => HTMLElement} */
export const recalledNotice = (remarks, reset) => h("div", { class: "notice recalled", "data-key": "recalled" },
  h("p", {}, ["This browser remembered how you read an earlier file with this header.", ...remarks].join(" ")), reset);
