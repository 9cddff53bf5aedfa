//! Downloads files, without the timeout of ordinary requests.

import { h } from "../../shared/dom.js";
import { authorization } from "../../shared/token.js";
import { Problem } from "../store/requests.js";

/** How long a download's object URL stays valid. The browser reads the file only after `click()` has returned. */
const KEEP_URL_MS = 60_000;

/**
 * Sends a request, and reads the response with `read`. Throws a `Problem` unless the status is 200 and the whole body
 * arrives.
 * @template T
 * @param {string} path
 * @param {RequestInit} options
 * @param {(response: Response) => Promise<T>} read
 * @returns {Promise<T>}
 */
export async function transfer(path, options, read) {
  let answer = null;
  try {
    const headers = /** @type {Record<string, string>} */ (authorization());
    const response = await fetch(path, { ...options, headers, cache: "no-store" });
    if (response.status === 200) return await read(response);
    // The error body may not be JSON, for example if it comes from a proxy.
    answer = { status: response.status, data: await response.json().catch(() => null) };
  } catch {
    if (options.signal?.aborted) throw options.signal.reason;
  }
  throw new Problem(answer);
}

/** @type {(name: string, parts: BlobPart[]) => void} */
export const saveCsv = (name, parts) => saveFile(name, new Blob(parts, { type: "text/csv;charset=utf-8" }));

/** @type {(name: string, content: Blob) => void} */
export function saveFile(name, content) {
  const url = URL.createObjectURL(content);
  h("a", { href: url, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(url), KEEP_URL_MS);
}
