//! Downloads all items as a file, or the count sheet of a location.

import { count, h, setText } from "../dom.js";
import { closeDialog, openDialog } from "./dialogs.js";
import { saveCsv, transfer } from "./files.js";
import { daysAgo } from "./format.js";
import { Problem, withQuery } from "./requests.js";
import { actions, button, toast } from "./widgets.js";

/** @param {string} [location] */
export async function downloadItems(location) {
  const status = h("p", { role: "status" }, "Reading all items…");
  const progress = h("progress", { "aria-label": "Reading all items" });
  const dialog = openDialog("Export", status, progress, h("div", { class: "dialog-foot" }, actions(button("Cancel", closeDialog))));
  const download = new AbortController();
  dialog.addEventListener("close", () => download.abort());
  const collect = async (/** @type {Response} */ { body }) => {
    const reader = /** @type {ReadableStream<Uint8Array>} */ (body).getReader();
    const parts = [];
    for (let bytes = 0, part = await reader.read(); !part.done; part = await reader.read()) {
      parts.push(part.value);
      bytes += part.value.length;
      if (bytes >= 1e6) setText(status, `${count(Math.floor(bytes / 1e6))} MB read so far…`);
    }
    return parts;
  };
  try {
    // Use the browser's decimal separator, which the user's spreadsheet program most likely shares.
    const prices = (0.5).toLocaleString(navigator.language).includes(",") ? "comma" : "point";
    const path = withQuery("/v1/items:export", { for: "spreadsheets", prices, location });
    saveCsv(`${location ? `count-${location}` : "items"}-${daysAgo(0)}.csv`, await transfer(path, { signal: download.signal }, collect));
    dialog.close();
    toast(location ? "Downloaded the count sheet. Correct its last column, then import it." : "Downloaded all items.");
  } catch (error) {
    if (download.signal.aborted) return;
    if (!(error instanceof Problem)) throw error;
    setText(status, `${error.message} No file was saved, because it would be incomplete.`);
    progress.remove();
    dialog.querySelector(".actions")?.append(button("Try again", () => downloadItems(location), "primary"));
  }
}
