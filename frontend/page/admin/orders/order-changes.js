//! Checks whether an order has changed since its form was opened. The store would accept the outdated request, and then
//! money would be paid back twice, or units that have just left would go back on sale.

import { invalid } from "../ui/fields.js";
import { unitsIn } from "./purchases.js";
import { get } from "../store/requests.js";

/** @typedef {import("../types.js").Order} Order */
/** @typedef {{text: string, figure: (order: Order) => number}} Change */

/** @type {Change} */
export const REFUNDS = { text: "a refund was recorded", figure: ({ refunded = 0 }) => refunded };
/** @type {Change} */
export const RETURNS = { text: "units were returned", figure: ({ returned }) => unitsIn(returned) };
/** @type {Change} */
export const SHIPMENTS = { text: "a shipment was recorded or cancelled", figure: ({ shipped }) => unitsIn(shipped) };

/**
 * Reads the order again, and rejects with `Invalid` if one of `changes` has happened.
 * @type {(order: Order, ...changes: Change[]) => Promise<void>}
 */
export async function checkUnchanged(order, ...changes) {
  const now = await get(`/v1/orders/${order.id}`, { read: "linearizable" });
  const change = changes.find(({ figure }) => figure(now) !== figure(order));
  if (change) invalid(`Not saved: ${change.text} since you opened this form. Close it and check the order.`);
}
