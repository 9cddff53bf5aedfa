//! Says at the scan whether the store can sell an item, and who has the units if it cannot.

import { count, isolated } from "../../shared/dom.js";
import { hasShipments } from "../../shared/settings.js";
import { orderName } from "../orders/purchases.js";
import { freeOnShelf, stockAt } from "../scan/units.js";
import { may } from "../store/access.js";
import { getRows, ignoring } from "../store/requests.js";
import { dateTime } from "../ui/format.js";

/** @typedef {import("../types.js").Item} Item */
/**
 * How a sale takes its units: from the location `at` or from any, and whether the customer takes them along.
 * @typedef {{at?: string, isHandedOver?: boolean}} Terms
 */

/** How many orders, and how many holds, a line names. */
const NAMED = 3;

/**
 * Returns how many units a sale can take. Promised units can be sold, but not handed over.
 * @type {(item: Item, terms: Terms) => number}
 */
export function sellable(item, { at, isHandedOver }) {
  if (item.tracked === false) return Infinity;
  // A kit has no figures by location, so the store has the last word.
  if (at && item.parts) return Infinity;
  if (at) return isHandedOver ? freeOnShelf(item, at) : stockAt(item, at).available ?? 0;
  return item.quantity - (isHandedOver ? item.preorder ?? 0 : 0);
}

/** @type {(item: Item, terms: Terms) => string} The stock, like "3 available", or "" if there is no figure. */
export function stockText(item, terms) {
  const units = sellable(item, terms);
  if (units === Infinity) return "";
  const promised = sellable(item, { at: terms.at }) - sellable(item, { at: terms.at, isHandedOver: true });
  if (promised === 0) return `${units === 0 ? "none" : count(units)}\u00a0available`;
  return `${count(sellable(item, { at: terms.at }) - promised)} on the shelf, ${count(promised)} promised`;
}

/** @type {(list: "orders" | "holds", query: object) => Promise<any[]>} */
async function readSome(list, query) {
  if (!may("read")) return [];
  // The names only add to a warning that is shown anyway.
  const found = await getRows(list, { ...query, limit: NAMED + 1 }).catch(ignoring(() => true, null));
  return found?.rows ?? [];
}

/** @type {(lead: string, names: string[]) => string} */
const listed = (lead, names) => (names.length ? ` ${lead} ${names.slice(0, NAMED).join(", ")}${names.length > NAMED ? " and others" : ""}` : "");

/** @type {(order: import("../types.js").Order) => string} */
const buyer = (order) => `order ${orderName(order)}${order.customer ? ` (${isolated(order.customer)})` : ""}`;

/**
 * Describes the units that may be on the shelf although they cannot be sold, like "1 sold to order W-7 (Ada), and not
 * shipped yet." Returns "" if the store knows of none.
 * @type {(item: Item, at?: string) => Promise<string>}
 */
export async function claimsOn(item, at) {
  if (item.parts) return "";
  const { committed = 0, held = 0 } = at ? stockAt(item, at) : item;
  const filter = { item: item.item_number, location: item.locations && at };
  const [unshipped, holds, [last]] = await Promise.all([
    committed ? readSome("orders", { ...filter, fulfilment: "unshipped" }) : [],
    held ? readSome("holds", { item: item.item_number }) : [],
    // Without shipments the store cannot know whether a sold unit has left, so the last sale is the likely owner.
    hasShipments() ? [] : readSome("orders", { ...filter, order: "newest", state: "placed" }),
  ]);
  /** @type {(hold: import("../types.js").Hold) => boolean} */
  const isHere = ({ lines }) => lines.some(({ item_number, from }) => item_number === item.item_number && (!at || !from || from.some(({ location }) => location === at)));
  const holders = holds.filter(isHere).flatMap(({ reference, customer }) => (reference || customer ? isolated([reference, customer].filter(Boolean).join(" ")) : []));
  return [
    committed > 0 && `${count(committed)} sold${listed("to", unshipped.map(buyer))}, and not shipped yet.`,
    held > 0 && `${count(held)} held${listed("for", holders) || " for a customer"}.`,
    last && `Last sold to ${buyer(last)} on ${dateTime(last.time)}.`,
  ].filter(Boolean).join(" ");
}
