//! Sends one request of a bulk change, and finds out what became of each of its rows. The store applies all rows of a
//! batch or none, so after a refusal the rows that are not at fault must be sent again.

import { may } from "../store/access.js";
import { getItemsByNumber } from "../ui/item-search.js";
import { Problem, get, unlessMissing } from "../store/requests.js";
import { RETRY_WITHIN_MS, attempt, isUncertain } from "../store/writes.js";

/** @typedef {import("./bulk-job.js").Field} Field */
/** @typedef {import("./bulk-job.js").Row} Row */
/**
 * What became of a row: "" if its item was changed, the reason if it was left unchanged, or `null` if the row must be
 * sent again. A reason is a key of `REASONS`, or a message.
 * @typedef {string | null} Result
 */
/**
 * `sentAt` is when the request was first sent, and `revision` one that the store had reached before.
 * @typedef {{key: string, sentAt: number, revision: number, mayRetry: () => boolean}} Sending
 */
/** @typedef {Map<number, Record<string, any>>} Items */

/** @type {Record<string, string>} */
export const REASONS = {
  "edit-conflict": "Somebody has changed it in the meantime.",
  "no-such-item": "It has been withdrawn.",
  "price-needed": "It has no price. Set one first.",
  unconfirmed: "Its change was never confirmed, and cannot be repeated safely. Check it.",
};

/**
 * Whether the new value is a price of zero or an activation. Combined with somebody else's edit, either change could
 * put an item on sale for free.
 * @type {(value: unknown) => boolean}
 */
const isRisky = (value) => value === 0 || value === true;

/** @type {(field: Field, row: Row) => Record<string, unknown>} */
const conditionOf = (field, { from, to, guard }) => ({ [field]: from, ...(isRisky(to) && guard) });

/** @type {(field: Field, rows: Row[]) => import("../store/writes.js").Request} */
function requestOf(field, rows) {
  if (field === "withdrawn") return { method: "DELETE", path: `/v1/items/${rows[0].number}` };
  const items = rows.map((row) => ({ item_number: row.number, [field]: row.to, if_unchanged: conditionOf(field, row) }));
  return { method: "POST", path: "/v1/items:batch", body: { existing: "update", items } };
}

/**
 * Reads the rows' items, except those that are withdrawn. Without the right `read`, hidden items are missing too.
 * @type {(rows: Row[]) => Promise<Items>}
 */
async function listItems(rows) {
  const items = await getItemsByNumber(rows.map(({ number }) => number), { read: "linearizable", attributes: "false", stock: false });
  return new Map(items.map((item) => [item.item_number, { on_sale: true, ...item }]));
}

/**
 * Reads the items of all rows, whatever their status.
 * @type {(rows: Row[]) => Promise<Record<string, any>[]>}
 */
async function readItems(rows) {
  const listed = await listItems(rows);
  const items = [];
  for (const { number } of rows) {
    const item = listed.get(number) ?? (may("read") ? null : await get(`/v1/items/${number}`, { read: "linearizable" }).catch(unlessMissing));
    items.push(item ? { on_sale: true, ...item } : { withdrawn: true });
  }
  return items;
}

/**
 * Returns the reason with which a refusal names this row of its request, if it does.
 * @type {(problem: Problem, row: Row, index: number) => Result}
 */
function faultOf({ code, facts, message }, row, index) {
  const listed = facts.items?.find((/** @type {{index: number}} */ other) => other.index === index);
  if (listed) return listed.why === "withdrawn" ? "no-such-item" : `The store refused it: ${listed.why}.`;
  const isNamed = "index" in facts ? facts.index === index : facts.item_number === row.number;
  if (!isNamed) return null;
  return code in REASONS ? code : message;
}

/**
 * Finds the rows that are at fault for a refusal. The store names only the first edited item, so the items are read to
 * find the others, which would cost a request each. The rows that remain keep their conditions.
 * @type {(field: Field, rows: Row[], problem: Problem) => Promise<Result[]>}
 */
async function sortOut(field, rows, problem) {
  const faults = rows.map((row, index) => faultOf(problem, row, index));
  if (!faults.some(Boolean)) return rows.map(() => problem.message);
  if (faults.every(Boolean)) return faults;
  const items = await listItems(rows);
  return rows.map((row, index) => {
    const item = items.get(row.number);
    const isEdited = item && Object.entries(conditionOf(field, row)).some(([name, value]) => item[name] !== value);
    return faults[index] ?? (isEdited ? "edit-conflict" : null);
  });
}

/**
 * Sends a batch of changes, or one withdrawal. Throws a `Problem` if the request must be repeated under the same key.
 * @type {(field: Field, rows: Row[], sending: Sending) => Promise<Result[]>}
 */
export async function sendRows(field, rows, { key, sentAt, revision, mayRetry }) {
  /** @type {(items: Record<string, any>[], otherwise: string) => Result[]} */
  const byValues = (items, otherwise) => rows.map(({ to }, index) => (items[index][field] === to ? "" : otherwise));
  // After this long, the store may have forgotten the idempotency key, so a retry could overwrite an old value that
  // somebody has put back on purpose. One item that is untouched since then proves that no row was applied.
  if (Date.now() - sentAt > RETRY_WITHIN_MS) {
    const items = await readItems(rows);
    if (!items.some((item) => item.revision <= revision)) return byValues(items, "unconfirmed");
  }
  try {
    await attempt(requestOf(field, rows), key, mayRetry);
    return rows.map(() => "");
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    // Only the operator can lift a block, and later requests must not wait for that. Smaller batches of the same rows
    // would pass the block, and could trigger the bug again.
    if (error.code === "request-blocked") return byValues(await readItems(rows), error.message);
    if (isUncertain(error)) throw error;
    // A key is reused if two tabs have sorted out different rows at the same moment. The store took the other's batch.
    if (["expired", "key-reused"].includes(error.code)) return byValues(await readItems(rows), "unconfirmed");
    return sortOut(field, rows, error);
  }
}
