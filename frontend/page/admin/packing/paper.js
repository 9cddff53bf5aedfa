//! What the pick list and the packing slips have in common: sheets, their tables, and the page that prints them.

import { count, h } from "../../shared/dom.js";
import { productTitle } from "../../shared/variants.js";
import { Problem } from "../store/requests.js";
import { actions, blank, button, titleBar } from "../ui/widgets.js";
import { kitHeading } from "./kit-rows.js";

/** @typedef {import("../page-types.js").Child} Child */

/**
 * Shows an item's title, with its options below.
 * @type {(line: import("../../shared/variants.js").Named) => Child[]}
 */
export const itemCell = (line) => [
  h("bdi", {}, productTitle(line)),
  line.options && h("div", { class: "options" }, Object.entries(line.options).flatMap(([name, value], index) => [index > 0 && " · ", h("bdi", {}, `${name}: `, h("bdi", {}, value))])),
];

/** @typedef {import("../../shared/variants.js").Named & Omit<import("./kit-rows.js").Row, "item_number">} NamedRow */

/** @type {import("../ui/widgets.js").Column<NamedRow>[]} */
export const UNIT_COLUMNS = [
  ["Item", (row) => (row.heads ? kitHeading(row.heads) : h("div", { class: row.partOf && "kit-part" }, itemCell(row)))],
  ["SKU", (row) => h("bdi", {}, (row.heads?.line ?? row).sku), "sku"],
  ["Units", ({ heads, quantity }) => !heads && count(quantity), "number"],
];

/**
 * Creates an empty box to be ticked with a pen on the printout.
 * @type {() => HTMLElement}
 */
export const tickBox = () => h("span", { class: "tick" });

/**
 * Creates a table for printing. Unlike the admin's other tables, this table never scrolls or hides a column.
 * @template T
 * @param {string} title repeated on each page that the table runs over
 * @param {import("../ui/widgets.js").Column<T>[]} columns
 * @param {T[]} rows
 * @returns {Child}
 */
export const paperTable = (title, columns, rows) => rows.length > 0 && h("table", {},
  h("thead", {},
    h("tr", {}, h("th", { scope: "colgroup", colspan: columns.length, class: "caption" }, title)),
    h("tr", {}, columns.map(([heading, , style]) => h("th", { scope: "col", class: style }, heading)))),
  h("tbody", {}, rows.map((row) => h("tr", {}, columns.map(([, cell, style]) => h("td", { class: style }, cell(row)))))));

/**
 * Creates a page of printable sheets. The data is loaded once and never refreshed, so that the printout matches what
 * the user has checked.
 * @param {import("../page-types.js").Page} page
 * @param {string} title
 * @param {HTMLElement} back
 * @param {() => Promise<{sheets: HTMLElement[], remarks: Child[]}>} load the remarks are for the screen only
 * @returns {Child[]}
 */
export function paperPage(page, title, back, load) {
  const print = button("Print", () => window.print(), "primary");
  const status = h("div", { class: "stack", role: "status" });
  const papers = h("div", { class: "papers" });
  const read = async () => {
    print.hidden = true;
    status.replaceChildren(blank("Loading…"));
    try {
      const { sheets, remarks } = await load();
      papers.replaceChildren(...sheets);
      status.replaceChildren(...remarks.filter(Boolean).map((text) => h("p", { class: sheets.length ? "notice" : "card blank" }, text)));
      print.hidden = sheets.length === 0;
    } catch (error) {
      if (page.signal.aborted) return;
      if (!(error instanceof Problem)) throw error;
      status.replaceChildren(h("div", { class: "card blank" }, h("p", {}, `${error.message} There is nothing to print, because it would be incomplete.`), button("Try again", read, "primary")));
      if (error.code === "token-needed" || error.code === "not-permitted") page.onRefused();
    }
  };
  read().catch(reportError);
  return [titleBar(page.title(title), actions(back, print)), status, papers];
}
