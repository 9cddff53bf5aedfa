//! What the pick list and the packing slips have in common: sheets, their tables, and the page that prints them.

import { count, h } from "../../dom.js";
import { productTitle } from "../../variants.js";
import { Problem } from "../requests.js";
import { actions, blank, button, titleBar } from "../widgets.js";
import { kitHeading } from "./kit-rows.js";

/** @typedef {import("../page-types.js").Child} Child */

/** @type {(line: import("../../variants.js").Named) => Child[]} The title, and below it the options. */
export const itemCell = (line) => [
  h("bdi", {}, productTitle(line)),
  line.options && h("div", { class: "options" }, Object.entries(line.options).flatMap(([name, value], index) => [index > 0 && " · ", h("bdi", {}, `${name}: `, h("bdi", {}, value))])),
];

/** @typedef {import("../../variants.js").Named & Omit<import("./kit-rows.js").Row, "item_number">} NamedRow */

/** @type {import("../widgets.js").Column<NamedRow>[]} */
export const UNIT_COLUMNS = [
  ["Item", (row) => (row.heads ? kitHeading(row.heads) : h("div", { class: row.partOf && "kit-part" }, itemCell(row)))],
  ["SKU", (row) => h("bdi", {}, (row.heads?.line ?? row).sku), "sku"],
  ["Units", ({ heads, quantity }) => !heads && count(quantity), "number"],
];

/** @type {() => HTMLElement} For a pen. */
export const tickBox = () => h("span", { class: "tick" });

/**
 * Unlike the admin's other tables it never scrolls or hides a column, because paper cannot.
 * @template T
 * @param {string} title repeated on each page that the table runs over
 * @param {import("../widgets.js").Column<T>[]} columns
 * @param {T[]} rows
 * @returns {Child}
 */
export const paperTable = (title, columns, rows) => rows.length > 0 && h("table", {},
  h("thead", {},
    h("tr", {}, h("th", { scope: "colgroup", colspan: columns.length, class: "caption" }, title)),
    h("tr", {}, columns.map(([heading, , style]) => h("th", { scope: "col", class: style }, heading)))),
  h("tbody", {}, rows.map((row) => h("tr", {}, columns.map(([, cell, style]) => h("td", { class: style }, cell(row)))))));

/**
 * A page of sheets. It is read once and not kept current, so that what is printed is what was checked.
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
