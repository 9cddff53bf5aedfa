//! The elements that the admin's pages are made of.

import { h, setText, singleClick } from "../../shared/dom.js";
import { fullTitle } from "../../shared/variants.js";
import { isolateQuoted } from "./format.js";
import { icon } from "./icons.js";
import { withQuery } from "../store/requests.js";

/** @typedef {import("../page-types.js").Child} Child */

const TOAST_MS = 6000;

/** @type {(path: string, query?: import("../page-types.js").Query) => string} */
export const address = (path, query = {}) => withQuery(path ? `#admin/${path}` : "#admin", query);

/** @type {(text: Child, path: string, query?: import("../page-types.js").Query) => HTMLElement} */
export const link = (text, path, query) => h("a", { href: address(path, query), dir: "auto" }, text);

/** @type {(item: {item_number: number, title?: string}) => HTMLElement} */
export const itemLink = ({ item_number, title }) => link(title?.trim() || `Item #${item_number}`, `items/${item_number}`);

/**
 * Links to an item, with a title that includes the variant's options.
 * @type {(line: {item_number: number, title?: string, options?: Record<string, string>}) => HTMLElement}
 */
export const variantLink = ({ item_number, title = "", options }) => itemLink({ item_number, title: fullTitle({ title, options }) });

/** @type {(label: string, onClick: () => unknown, style?: string) => HTMLElement} */
export const button = (label, onClick, style) =>
  h("button", { type: "button", class: style, "data-key": label, onclick: singleClick(() => onClick()) }, label);

/** @type {(...buttons: Child[]) => HTMLElement} */
export const actions = (...buttons) => h("div", { class: "actions" }, buttons);

/**
 * Creates a drop-down menu for rarely used buttons and links, or returns `null` if there are none.
 * @type {(label: string, ...entries: Child[]) => HTMLElement | null}
 */
export function menu(label, ...entries) {
  if (!entries.some(Boolean)) return null;
  const summary = h("summary", {}, label, icon("chevron"));
  const list = h("div", {}, entries);
  const close = () => {
    element.open = false;
    summary.focus();
  };
  const element = h("details", { class: "menu", onkeydown: (/** @type {KeyboardEvent} */ { key }) => key === "Escape" && close() }, summary, list);
  // Close the menu before the entry's action runs, so that a dialog later returns the focus to a visible element.
  list.addEventListener("click", close, true);
  return element;
}

/**
 * Creates a status badge. `tone` is "good", "warn", "bad" or "info".
 * @type {(text: string, tone?: string) => HTMLElement}
 */
export const badge = (text, tone) => h("span", { class: "badge", "data-tone": tone }, text);

/** @type {(text: string) => HTMLElement} */
export const muted = (text) => h("span", { class: "muted", dir: "auto" }, text);

/**
 * Creates the placeholder text for an empty list or page.
 * @type {(text: string) => HTMLElement}
 */
export const blank = (text) => h("p", { class: "blank" }, isolateQuoted(text));

/** @type {(...children: Child[]) => HTMLElement} A heading with its actions. */
export const titleBar = (...children) => h("div", { class: "title-bar" }, children);

/** @type {(title: string, action: Child, ...content: Child[]) => HTMLElement} */
export const card = (title, action, ...content) =>
  h("section", { class: "card", "data-key": title }, titleBar(h("h2", {}, title), action), content);

/**
 * Wraps text in `<bdi>`, so that right-to-left text does not affect its surroundings.
 * @type {(child: Child) => Child}
 */
const directed = (child) => (child && typeof child === "string" ? h("bdi", {}, child) : child);

/** @type {(style: string, pairs: Child[][]) => HTMLElement} */
const definitions = (style, pairs) => h("dl", { class: style },
  pairs.filter(([, value]) => value).map(([name, value]) => h("div", { "data-key": name }, h("dt", {}, directed(name)), h("dd", {}, directed(value)))));

/**
 * Shows pairs of a label and a value, one pair per line, omitting empty values.
 * @type {(...pairs: Child[][]) => HTMLElement}
 */
export const facts = (...pairs) => definitions("facts", pairs);

/**
 * Shows pairs of a label and a figure in large type, side by side.
 * @type {(...pairs: Child[][]) => HTMLElement}
 */
export const stats = (...pairs) => definitions("stats", pairs);

/**
 * A table column. `style` is a list of CSS classes: `number` aligns right, `text` may wrap, `stretch` takes the spare
 * width, `clip` is cut to one line, `extra` is hidden on phones, and `wide` is hidden on phones and tablets.
 * @template T
 * @typedef {[heading: string | HTMLElement, cell: (row: T) => Child | Child[], style?: string]} Column
 */

/**
 * @template T
 * @param {string} label
 * @param {Column<T>[]} columns
 * @param {T[]} rows
 * @param {(row: T, index: number) => string | number} key
 * @returns {HTMLElement}
 */
export function table(label, columns, rows, key) {
  return h("div", { class: "table", role: "group", "aria-label": label, tabindex: 0 }, h("table", {},
    h("thead", {}, h("tr", {}, columns.map(([heading, , style]) => h("th", { scope: "col", class: style }, heading)))),
    h("tbody", {}, rows.map((row, index) =>
      h("tr", { "data-key": key(row, index) }, columns.map(([, cell, style]) => h("td", { class: style }, [cell(row)].flat().map(directed))))))));
}

export const toasts = h("p", { class: "toast", role: "status" });
let toastTimer = 0;

/** @param {string} text a short confirmation */
export function toast(text) {
  clearTimeout(toastTimer);
  setText(toasts, isolateQuoted(text));
  toastTimer = window.setTimeout(() => setText(toasts, ""), TOAST_MS);
}
