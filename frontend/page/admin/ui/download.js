//! Downloads a CSV file that the store writes, in a dialog that shows the progress.

import { count, setText } from "../../shared/dom.js";
import { withQuery } from "../store/requests.js";
import { runDownload } from "./dialogs.js";
import { saveCsv, transfer } from "./files.js";

/**
 * @typedef {object} StoreFile
 * @property {string} name the name to save it under, without the extension
 * @property {string} path
 * @property {(signal: AbortSignal) => Promise<Query> | Query} query
 * @property {string} done the message for the user afterwards
 */

/** @typedef {import("../page-types.js").Query} Query */

/** @type {(title: string, activity: string, file: StoreFile) => Promise<void>} */
export const download = (title, activity, { name, path, query, done }) => runDownload(title, activity, async (signal, status) => {
  const collect = async (/** @type {Response} */ { body }) => {
    const reader = /** @type {ReadableStream<Uint8Array>} */ (body).getReader();
    const parts = [];
    for (let bytes = 0, part = await reader.read(); !part.done; part = await reader.read()) {
      parts.push(part.value);
      bytes += part.value.length;
      if (bytes >= 1e5) setText(status, `${count(Math.floor(bytes / 1e3))} kB read so far…`);
    }
    return parts;
  };
  saveCsv(`${name}.csv`, await transfer(withQuery(path, await query(signal)), { signal }, collect));
  return done;
});
