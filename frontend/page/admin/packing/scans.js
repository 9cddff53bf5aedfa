//! Identifies a code that a packer has scanned: an order, an item, a used shipping label, or a new shipping label.

import { byNumber, suffixIn } from "../orders/order-numbers.js";
import { orderName } from "../orders/purchases.js";
import { get, getRows, unlessMissing } from "../store/requests.js";
import { findByCode } from "../scan/lookup.js";

/** @typedef {import("../types.js").Order} Order */

const ID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i;

/** @type {(code: string, signal: AbortSignal) => Promise<Order[]>} */
async function ordersWith(code, signal) {
  const byId = ID.test(code) && (await get(`/v1/orders/${code}`, {}, signal).catch(unlessMissing));
  if (byId) return [byId];
  const rows = (await byNumber(code, signal))?.rows ?? [];
  if (!rows.length && suffixIn(code)) return (await getRows("orders", { fulfilment: "unshipped", id_suffix: suffixIn(code), limit: 2 }, signal)).rows;
  // Prefer exact matches, so that "1042" finds the shop's own order and not "etsy 1042".
  const exact = rows.filter((order) => orderName(order) === code);
  return exact.length ? exact : rows;
}

/**
 * Looks up a scanned code as an order number, an item code and a used tracking number. For a new shipping label, all
 * three lists are empty.
 * @type {(code: string, signal: AbortSignal) => Promise<{orders: Order[], items: import("../types.js").Item[],
 *   labelled: Order[], isProductNumber: boolean}>}
 */
export async function identify(code, signal) {
  const [orders, { items, isProductNumber }, { rows: labelled }] = await Promise.all([
    ordersWith(code, signal),
    findByCode(code),
    getRows("orders", { shipment_reference: code, limit: 1 }, signal),
  ]);
  return { orders, items, labelled, isProductNumber };
}
