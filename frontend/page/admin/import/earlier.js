//! Lists the imports that this browser has made, each with its undo.

import { h } from "../../shared/dom.js";
import { dateTime } from "../ui/format.js";
import { actions, badge, button, card, muted } from "../ui/widgets.js";
import { ImportRecord } from "./record.js";
import { downloadButton, offerUndo } from "./undo.js";

/** @type {(saved: import("./undo-files.js").SavedImport, onChange: () => void) => HTMLElement} */
function entry({ id, name, time, state }, onChange) {
  const record = new ImportRecord(id, name, [], true);
  const undo = button(state === "undoing" ? "Finish the undo" : "Undo", () => offerUndo(record, onChange).catch(reportError));
  return h("div", { "data-key": id, role: "group", "aria-label": `${name}, ${dateTime(time)}` },
    h("span", {}, h("bdi", {}, name), " ", muted(dateTime(time))),
    state === "undone" ? badge("Undone") : actions(undo, downloadButton(record)));
}

/**
 * @type {(imports: import("./undo-files.js").SavedImport[], onChange: () => void) => import("../page-types.js").Child}
 */
export const earlierCard = (imports, onChange) => imports.length > 0 && card("Earlier imports", null,
  h("p", { class: "muted" }, "This browser keeps its last ten. To undo one elsewhere, download its undo file, and choose that as the file there."),
  h("div", { class: "earlier-imports" }, imports.map((saved) => entry(saved, onChange))));
