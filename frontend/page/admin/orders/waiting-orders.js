//! Shows orders that are waiting for stock, because the units on the shelf go to older orders first.

import { count, h, isolated } from "../../shared/dom.js";
import { fullTitle } from "../../shared/variants.js";
import { locationName } from "../store/locations.js";
import { lineOf } from "../packing/parcels.js";
import { waitingAt } from "./purchases.js";

/** @typedef {import("../types.js").Order} Order */
/** @typedef {import("../types.js").Location} Location */

/** @type {(filters: import("../ui/lists.js").Filters) => HTMLElement} */
export const readyFilter = (filters) =>
  filters.select("ready", "Stock", [["", "Any"], ["true", "Ready to ship"], ["false", "Waiting"]]);

/**
 * Describes the units that an order is waiting for, like "2 × Mug at North", or returns "".
 * @type {(order: Order, locations: Location[], only?: string) => string}
 */
export const missingUnits = (order, locations, only = undefined) => waitingAt(order, only).map((units) => {
  const where = locations.length && !only ? ` at ${isolated(locationName(locations, units.location))}` : "";
  return `${count(units.quantity)} × ${isolated(fullTitle(lineOf(order, units.item_number)))}${where}`;
}).join(", ");

/** @type {(order: Order, locations: Location[], only?: string) => import("../page-types.js").Child} */
export function waitingNotice(order, locations, only = undefined) {
  const missing = missingUnits(order, locations, only);
  return Boolean(missing) && h("p", { class: "notice" },
    h("b", {}, "Waiting for "), `${missing}. What is on the shelf goes to the oldest orders first.`);
}
