//! A table for any number of rows that are already in memory. It draws one page of them at a time.

import { count, h, many, setAttr, setText } from "../../shared/dom.js";
import { actions, blank, table } from "../ui/widgets.js";

const PAGE_SIZE = 100;

/**
 * Returns the words by which a user may look for an item's row.
 * @type {(row: {item_number?: number, title?: string, sku?: string, options?: Record<string, string>}) => string}
 */
export const itemWords = ({ item_number, title, sku, options = {} }) => [`#${item_number}`, title, sku, ...Object.values(options)].join(" ");

/**
 * @template T
 * @param {string} label
 * @param {import("../ui/widgets.js").Column<T>[]} columns
 * @param {T[]} rows
 * @param {(row: T) => string} [wordsOf] makes the rows searchable, if they fill more than one page
 * @returns {HTMLElement}
 */
export function longTable(label, columns, rows, wordsOf) {
  if (rows.length <= PAGE_SIZE) return table(label, columns, rows, (_, index) => index);
  const frame = h("div", { class: "stack" });
  const summary = h("p", { class: "muted", role: "status" });
  let found = rows;
  let first = 0;
  /** @type {string[] | undefined} */
  let texts;

  const lastPage = () => Math.max(0, Math.ceil(found.length / PAGE_SIZE) - 1) * PAGE_SIZE;
  /** @type {[label: string, target: () => number][]} */
  const turns = [["First", () => 0], ["Previous", () => Math.max(0, first - PAGE_SIZE)], ["Next", () => Math.min(first + PAGE_SIZE, lastPage())], ["Last", lastPage]];
  const buttons = turns.map(([text, target]) => h("button", { type: "button", "data-key": text, onclick: () => draw(target()) }, text));

  /** @param {number} start the index of the page's first row */
  function draw(start) {
    first = start;
    const shown = found.slice(first, first + PAGE_SIZE);
    frame.replaceChildren(shown.length ? table(label, columns, shown, (_, index) => index) : blank("No row matches."));
    const range = shown.length ? `${count(first + 1)} to ${count(first + shown.length)} of ` : "";
    setText(summary, found === rows ? `${range}${many(rows.length, "row")}` : `${range}${many(found.length, "match", "matches")}. The CSV has all ${count(rows.length)} rows.`);
    // A disabled button would lose the keyboard's focus.
    buttons.forEach((button, index) => setAttr(button, "aria-disabled", turns[index][1]() === first && "true"));
  }

  const oninput = (/** @type {{target: HTMLInputElement}} */ { target }) => {
    const words = target.value.toLowerCase().split(/\s+/).filter(Boolean);
    const all = (texts ??= rows.map((row) => wordsOf?.(row).toLowerCase() ?? ""));
    found = words.length ? rows.filter((_, index) => words.every((word) => all[index].includes(word))) : rows;
    draw(0);
  };
  const search = wordsOf && h("input", {
    type: "search", name: "find", "data-scanned": "", dir: "auto", placeholder: "Find by title or SKU", "aria-label": "Find by title or SKU", autocomplete: "off", oninput,
  });
  draw(0);
  // The buttons are above the rows, where they stay in place and in view while the pages turn.
  return h("div", { class: "stack" }, h("div", { class: "pager" }, search, summary, actions(...buttons)), frame);
}
