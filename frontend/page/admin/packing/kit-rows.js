//! Groups the units of a parcel under the kits that they were sold in. Shipments are recorded per item, so the store
//! does not know which order line a shipped unit belongs to. Each parcel in turn is assigned complete kits first, then
//! loose units, and then incomplete kits.

import { count, h } from "../../shared/dom.js";
import { keptOfPart, partsOf } from "../../shared/sold.js";
import { fullTitle } from "../../shared/variants.js";
import { goodsOf, unitsIn } from "../orders/purchases.js";
import { byItem, dueAt, sourcesOf, without } from "./parcels.js";

/** @typedef {import("../types.js").Order} Order */
/** @typedef {import("../types.js").UnitsOfItem} Units */
/** @typedef {import("../../shared/sold.js").SoldLine} SoldLine */
/**
 * The units of one item that an order line still needs. `each` is the number of units in one kit.
 * @typedef {{item_number: number, each: number, left: number}} Need
 */
/** @typedef {{line: SoldLine, needs: Need[]}} OpenLine */
/**
 * The units of one kit line in a parcel. `complete` is the number of whole kits, or 0 if parts are missing.
 * @typedef {{line: SoldLine, complete: number, parts: Units[]}} Kit
 */

/**
 * Returns the units that each line of the order needs shipped, omitting parts that need no shipping.
 * @type {(order: Order) => OpenLine[]}
 */
function openLines(order) {
  const { basket = [], fulfilment, to_ship = [] } = order;
  const shipped = goodsOf(order, order.shipped);
  const ships = (/** @type {Units} */ part) => !fulfilment || unitsIn([...shipped, ...to_ship], part.item_number) > 0;
  return basket.map((line) => ({
    line,
    needs: partsOf(line)
      .filter((part) => ships(part) || part.returned)
      .map((part) => ({ item_number: part.item_number, each: part.quantity, left: keptOfPart(line, part) })),
  }));
}

/**
 * Assigns a parcel's units to order lines, and returns the kits among them. Reduces the lines' `left` in place.
 * @type {(lines: OpenLine[], units: Units[]) => Kit[]}
 */
function allot(lines, units) {
  const pool = new Map(byItem(units).map(({ item_number, quantity }) => [item_number, quantity]));
  const inPool = (/** @type {Need} */ need) => pool.get(need.item_number) ?? 0;
  /** @type {Map<Need, number>} */
  const given = new Map();
  const give = (/** @type {OpenLine} */ { needs }, mostKits = Infinity) => {
    for (const need of needs) {
      const quantity = Math.min(need.left, inPool(need), mostKits * need.each);
      need.left -= quantity;
      pool.set(need.item_number, inPool(need) - quantity);
      given.set(need, quantity + (given.get(need) ?? 0));
    }
  };
  const kits = lines.filter(({ line }) => line.parts);
  for (const kit of kits) {
    const scarce = kit.needs.filter((need) => inPool(need) < need.left);
    give(kit, Math.min(...scarce.map((need) => Math.floor(inPool(need) / need.each))));
  }
  lines.filter(({ line }) => !line.parts).forEach((loose) => give(loose));
  kits.forEach((kit) => give(kit));
  return kits.map(({ line, needs }) => {
    const parts = needs.map((need) => ({ item_number: need.item_number, quantity: given.get(need) ?? 0 }));
    const shares = needs.map((need, index) => parts[index].quantity / need.each);
    const isComplete = shares.every((share) => Number.isInteger(share) && share === shares[0]);
    return { line, complete: isComplete ? shares[0] : 0, parts: parts.filter(({ quantity }) => quantity > 0) };
  }).filter(({ parts }) => parts.length > 0);
}

/**
 * Returns the kits in a parcel of `units`. `earlier` are the contents of the order's previous parcels.
 * @type {(order: Order, units: Units[], earlier: Units[][]) => Kit[]}
 */
export function kitsIn(order, units, earlier) {
  const lines = openLines(order);
  earlier.forEach((parcel) => allot(lines, parcel));
  return allot(lines, units);
}

/**
 * Returns the contents of the parcels that precede the parcel from `location`: first the units already shipped and not
 * returned, then the units due from each earlier location.
 * @type {(order: Order, location?: string) => Units[][]}
 */
export function parcelsBefore(order, location = undefined) {
  const gone = without(byItem(order.lines), [...(order.returned ?? []), ...dueAt(order)]);
  const sources = sourcesOf(order);
  return [gone, ...sources.slice(0, location ? sources.indexOf(location) : 0).map((code) => dueAt(order, code))];
}

/**
 * A row of a parcel's table: the heading of a kit (`heads`, with quantity 0), a kit's part (`partOf`), or loose units.
 * @typedef {Units & {heads?: Kit, partOf?: Kit}} Row
 */

/** @type {(kit: Kit) => Row[]} */
export const rowsOfKit = (kit) => [
  { item_number: kit.line.item_number, quantity: 0, heads: kit },
  ...kit.parts.map((part) => ({ ...part, partOf: kit })),
];

/**
 * Returns the table rows for a parcel: each kit followed by its parts, and then the loose units.
 * @type {(order: Order, units: Units[], earlier: Units[][]) => Row[]}
 */
export function rowsUnderKits(order, units, earlier) {
  const rows = kitsIn(order, units, earlier).flatMap(rowsOfKit);
  return [...rows, ...without(units, rows)];
}

/**
 * Shows a kit's heading. The number of kits is in the text, not in the column of units, which people add up.
 * @type {(kit: Kit) => HTMLElement}
 */
export const kitHeading = ({ line, complete }) =>
  h("b", {}, complete ? `${count(complete)} × ` : "Part of ", h("bdi", {}, fullTitle(line)));
