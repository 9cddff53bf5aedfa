//! Downloads all items as a file, or the count sheet of a location.

import { count, setText } from "../../shared/dom.js";
import { runDownload } from "../ui/dialogs.js";
import { saveCsv, transfer } from "../ui/files.js";
import { daysAgo } from "../ui/format.js";
import { withQuery } from "../store/requests.js";

/** @param {string} [location] */
export const downloadItems = (location) => runDownload("Export", "Reading all items", async (signal, status) => {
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
  // Use the browser's decimal separator, which the user's spreadsheet program most likely shares.
  const prices = (0.5).toLocaleString(navigator.language).includes(",") ? "comma" : "point";
  const path = withQuery("/v1/items:export", { for: "spreadsheets", prices, location });
  saveCsv(`${location ? `count-${location}` : "items"}-${daysAgo(0)}.csv`, await transfer(path, { signal }, collect));
  return location ? "Downloaded the count sheet. Correct its last column, then import it." : "Downloaded all items.";
});
