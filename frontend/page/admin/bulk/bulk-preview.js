//! Previews a bulk change of items, and asks the user to confirm the change.

import { count, h, many } from "../../shared/dom.js";
import { money } from "../../shared/settings.js";
import { closeDialog, openDialog } from "../ui/dialogs.js";
import { actions, button, muted, table } from "../ui/widgets.js";

/** @typedef {import("./bulk-job.js").Row} Row */

const MAX_LISTED = 200;

/** @type {Record<import("./bulk-job.js").Field, (value: any) => string>} */
const FORMATS = {
  cost: money,
  topic: String,
  on_sale: (isActive) => (isActive ? "Active" : "Hidden"),
  withdrawn: (isGone) => (isGone ? "Withdrawn" : "In the shop"),
};

/** @type {(costs: number[]) => string} */
const range = (costs) => [...new Set([Math.min(...costs), Math.max(...costs)])].map((cost) => money(cost)).join(" – ");

/**
 * Summarises the old and new prices of all rows, including rows that the preview does not list.
 * @type {(rows: Row[]) => import("../page-types.js").Child[]}
 */
function priceSummary(rows) {
  const free = rows.filter(({ to }) => to === 0).length;
  return [
    h("p", {}, `Now ${range(rows.map(({ from }) => from))}, afterwards `, h("b", {}, range(rows.map(({ to }) => to))), "."),
    free > 0 && h("p", { class: "notice" }, `${many(free, "item")} will cost nothing.`),
  ];
}

/**
 * @param {import("./bulk-job.js").Plan} plan
 * @param {object} options
 * @param {(string | false)[]} options.notes
 * @param {string} options.verb the label of the main button, without the count
 * @param {() => void} options.onConfirm
 * @param {() => void} [options.onBack]
 */
export function openPreview({ name, field, rows }, { notes, verb, onConfirm, onBack }) {
  const style = field === "cost" ? "number" : "text";
  /** @type {import("../ui/widgets.js").Column<Row>[]} */
  const columns = [
    ["Item", ({ title }) => h("bdi", {}, title), "text"],
    ["Old", ({ from }) => h("bdi", { class: "muted" }, FORMATS[field](from)), style],
    ["New", ({ to }) => h("b", { dir: "auto" }, FORMATS[field](to)), style],
  ];
  const hasRows = rows.length > 0;
  const summary = h("div", { id: "bulk-summary" }, hasRows && field === "cost" && priceSummary(rows), notes.map((note) => note && h("p", {}, note)));
  const list = hasRows && table("Changes", columns, rows.slice(0, MAX_LISTED), ({ number }) => number);
  const cancel = button("Cancel", closeDialog);
  openDialog(name,
    h("div", { class: "bulk-preview" }, summary, list, rows.length > MAX_LISTED && muted(`These are the first ${MAX_LISTED} of ${count(rows.length)}.`)),
    h("div", { class: "dialog-foot" }, actions(onBack && button("Back", onBack), cancel,
      hasRows && button(`${verb} ${many(rows.length, "item")}`, onConfirm, field === "withdrawn" ? "primary danger" : "primary"))),
  ).setAttribute("aria-describedby", summary.id);
  cancel.focus();
}
