//! Finds and changes the part of a request that a question is about: a row of a batch, or else the whole body.

import { fullTitle } from "../../shared/variants.js";
import { get, ignoring } from "../store/requests.js";

/** @typedef {import("../store/writes.js").Request} Request */
/** @typedef {Record<string, any>} Row */

/** @type {(request: Request) => string | undefined} */
const listOf = ({ body = {} }) => ["items", "counts"].find((name) => name in body);

/** @type {(request: Request) => Row[]} */
export function rowsOf(request) {
  const list = listOf(request);
  return list ? request.body?.[list] : [request.body ?? {}];
}

/** @type {(request: Request, number: number) => Row | undefined} */
export const rowOf = (request, number) => rowsOf(request).find((row) => !listOf(request) || row.item_number === number);

/** @type {(request: Request, row: Row, changes: Row) => {body: Row}} */
export function changeRow(request, row, changes) {
  const list = listOf(request);
  const rows = rowsOf(request).map((one) => (one === row ? { ...row, ...changes } : one));
  return { body: list ? { ...request.body, [list]: rows } : rows[0] };
}

/**
 * Names an item in a sentence. Its number does if the item is withdrawn, or cannot be read.
 * @type {(number: number) => Promise<string>}
 */
export async function nameOfItem(number) {
  const item = await get(`/v1/items/${number}`).catch(ignoring(() => true, null));
  return item ? `“${fullTitle(item)}”` : `item #${number}`;
}
