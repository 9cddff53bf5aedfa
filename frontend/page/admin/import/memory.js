//! Remembers confirmed readings in `localStorage`, for later files with the same header. Only what the header decides
//! is remembered. Line numbers are not, and neither are answers about amounts, stock or locations, because the next
//! file has other rows.

import { currency, shopName } from "../../shared/settings.js";
import { listsAllHeadings } from "./headings.js";
import { NONE } from "./reading.js";

/** @typedef {import("../types.js").ImportPreview} Preview */
/** @typedef {import("./options.js").ImportOptions} ImportOptions */

/**
 * A reading, in a form that does not depend on the rows of its file.
 * @typedef {object} Memory
 * @property {string} key see `keyOf`
 * @property {string} sheets the names of all sheets, as JSON
 * @property {string} sheet
 * @property {boolean} readsAllSheets
 * @property {boolean} translates
 * @property {string} header the cells of the header as JSON, or "" if the file has none
 * @property {string[]} headings the cells of each heading, as JSON
 * @property {string[]} items likewise for the rows that look like headings, and were confirmed as items
 * @property {[key: string, choice: {meaning: string, keepsGuess: boolean}][]} columns
 */

const STORAGE_KEY = "import-readings";
const MAX_REMEMBERED = 20;

/**
 * Identifies the files that share a reading, by their preview without any choices. The shop is part of the key, because
 * one address can serve different stores over time.
 * @type {(preview: Preview) => string}
 */
export const keyOf = ({ columns }) => JSON.stringify([shopName(), currency().code, columns.map(({ name }) => name)]);

/** @type {(row: {cells: string[]}) => string} */
const cellsOf = ({ cells }) => JSON.stringify(cells.slice(0, cells.map(Boolean).lastIndexOf(true) + 1));

/** @type {(options: ImportOptions) => string} */
const sheetsOf = ({ reading }) => JSON.stringify(reading.sheets.map(({ name }) => name));

/** @type {(memory: any) => boolean} */
const isIntact = (memory) => ["key", "sheets", "sheet", "header"].every((name) => typeof memory?.[name] === "string")
  && [memory.headings, memory.items, memory.columns].every(Array.isArray)
  && memory.columns.every((/** @type {any} */ column) => typeof column?.[0] === "string" && typeof column[1]?.meaning === "string");

/** @returns {Memory[]} newest first */
function load() {
  try {
    return JSON.parse(localStorage.getItem(STORAGE_KEY) ?? "[]").filter(isIntact);
  } catch {
    return [];
  }
}

/** @type {(memories: Memory[]) => boolean} */
function save(memories) {
  try {
    localStorage.setItem(STORAGE_KEY, JSON.stringify(memories.slice(0, MAX_REMEMBERED)));
    return true;
  } catch {
    return false;
  }
}

/** @type {(key: string) => Memory | undefined} */
export const recall = (key) => load().find((memory) => memory.key === key);

/** @param {string} key */
export function forget(key) {
  if (recall(key)) save(load().filter((memory) => memory.key !== key));
}

/**
 * Returns false if the storage is full or blocked.
 * @type {(memory: Memory) => boolean}
 */
export function remember(memory) {
  // Forget first, so that a full storage does not keep the reading that the user has corrected.
  forget(memory.key);
  return save([memory, ...load()]);
}

/**
 * Returns the user's reading, if there is one.
 * @type {(key: string, options: ImportOptions) => Memory | undefined}
 */
export function memoryOf(key, options) {
  const { preview, isChosen, sheet, readsAllSheets, columns, declined } = options.reading;
  if (!isChosen || !preview?.reading) return undefined;
  const { rows } = preview.reading;
  // "No column is the stock" holds only for the columns that had values. One that was empty may have the stock later.
  const skipped = preview.columns.filter(({ meanings, examples }) => declined.size && !meanings?.length && examples?.length);
  const choices = new Map(skipped.map((column) => [column.key ?? column.name, { meaning: NONE, keepsGuess: false }]));
  columns.forEach((choice, column) => choices.set(column, choice));
  return {
    key, sheet, readsAllSheets,
    sheets: sheetsOf(options),
    translates: Boolean(options.values.headers),
    header: rows.filter(({ role }) => role === "header").map(cellsOf)[0] ?? "",
    headings: rows.filter(({ role }) => role === "heading").map(cellsOf),
    items: rows.filter(({ role, may_be_heading }) => role === "item" && may_be_heading).map(cellsOf),
    columns: [...choices],
  };
}

/**
 * Applies as much of a remembered reading as fits the file. Returns a sentence for each part that does not fit, or
 * `undefined` if the file has another header after all.
 * @param {Memory} memory
 * @param {ImportOptions} options
 * @param {() => Promise<Preview>} read returns the preview for `options` as they are now
 * @returns {Promise<string[] | undefined>}
 */
export async function apply(memory, options, read) {
  const { reading } = options;
  const remarks = [];
  if (memory.readsAllSheets || memory.sheet) {
    if (memory.sheets === sheetsOf(options)) reading.answer(memory.readsAllSheets ? "sheets" : "sheet", memory.sheet);
    else remarks.push("This file has other sheets, so check which are read.");
  }

  const found = (await read()).reading;
  const header = found?.rows.find((row) => cellsOf(row) === memory.header);
  if (!found || (memory.header && !header)) return undefined;
  if (header?.line !== found.header_row) reading.answer("header_row", String(header?.line ?? NONE));

  // Mark all headings or none, because the server does not ask about the other rows once some are marked.
  const rows = (await read()).reading?.rows.filter(({ role }) => role === "item" || role === "heading") ?? [];
  const known = rows.filter((row) => memory.headings.includes(cellsOf(row)));
  // A text that was both a heading and an item decides nothing.
  const isSettled = (/** @type {{cells: string[]}} */ row) => memory.headings.includes(cellsOf(row)) !== memory.items.includes(cellsOf(row));
  const hasOthers = !listsAllHeadings(rows) || rows.some((row) => row.may_be_heading && !isSettled(row));
  if (!hasOthers) known.forEach((row) => reading.mark(row, true));
  else if (memory.headings.length) remarks.push("This file has other rows that may be headings, so check them.");

  reading.columns = new Map(memory.columns);
  if (memory.translates) options.values.headers = "translated";
  return remarks;
}
