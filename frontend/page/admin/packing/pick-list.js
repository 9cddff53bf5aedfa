//! The pick list: all units that the orders to ship need, summed by location and item.

import { count, h, isolated, many } from "../../shared/dom.js";
import { shopName } from "../../shared/settings.js";
import { dateTime } from "../ui/format.js";
import { itemDetails } from "../ui/item-details.js";
import { loadLocations, locationName } from "../store/locations.js";
import { orderName, unitsIn, waitingAt } from "../orders/purchases.js";
import { link } from "../ui/widgets.js";
import { kitsIn, parcelsBefore, rowsOfKit } from "./kit-rows.js";
import { UNIT_COLUMNS, itemCell, paperPage, paperTable, tickBox } from "./paper.js";
import { Shelves, dueAt, lineOf, sourcesOf, unmatchedOf, without } from "./parcels.js";
import { describeScope, itemsOf, oldestToShip, scopeOf, withUnmatchedLines } from "./queue.js";

/** @typedef {import("../types.js").Order} Order */
/** @typedef {{order: Order, quantity: number, missing?: number}} Need */
/**
 * A row of the pick list. `quantity` counts only the units that are on the shelf.
 * @typedef {import("../../shared/variants.js").Named & {location?: string, quantity: number, missing?: number,
 * shortage?: string, details?: string[], needs: Need[]}} Pick
 */

const MAX_ORDERS = 5000;
/** A pick-list row that lists more orders than this number may be split across printed pages. */
const MAX_UNBROKEN_NEEDS = 50;
const { compare } = new Intl.Collator("en", { numeric: true });

/**
 * Sums the units to pick per item and location. The result is sorted by SKU, which often matches the shelves' order.
 * @type {(orders: Order[], shelves: Shelves, only?: string) => Pick[]}
 */
function picksOf(orders, shelves, only) {
  /** @type {Map<string, Pick & {missing: number}>} */
  const picks = new Map();
  const items = [...shelves.items.values()];
  // The barcode also tells an item from another edition that is on the shelf, but not on this list.
  const detailsOf = (/** @type {import("../types.js").Item | undefined} */ item) =>
    item && [...itemDetails(item, items.filter(({ title }) => title === item.title)), ...(item.barcode && item.barcode !== item.sku ? [item.barcode] : [])];
  for (const order of orders) {
    for (const location of sourcesOf(order, only)) {
      const parcel = shelves.pack(order, location);
      for (const { item_number, quantity } of dueAt(order, location)) {
        // Prefer the item's current title and SKU, which match the shelf. Use the order's only for a withdrawn item.
        const { title, sku, options } = shelves.items.get(item_number) ?? lineOf(order, item_number);
        const key = `${item_number} ${location}`;
        const pick = picks.get(key) ?? { title, sku, options, details: detailsOf(shelves.items.get(item_number)), location, quantity: 0, missing: 0, needs: [] };
        const missing = quantity - unitsIn(parcel.lines, item_number);
        pick.quantity += quantity - missing;
        pick.missing += missing;
        pick.shortage = shelves.whyMissing(item_number, location);
        pick.needs.push({ order, quantity, missing });
        picks.set(key, pick);
      }
    }
  }
  return [...picks.values()].sort((a, b) => compare(a.sku ?? a.title, b.sku ?? b.title));
}

/** @type {(orders: Order[], shelves: Shelves, location: string) => import("./paper.js").NamedRow[]} */
function kitRowsAt(orders, shelves, location) {
  /** @type {Map<string | number, {kit: import("./kit-rows.js").Kit, order: Order}>} */
  const sums = new Map();
  for (const order of orders.filter(({ basket }) => basket)) {
    const units = without(dueAt(order, location), waitingAt(order, location));
    for (const kit of kitsIn(order, units, parcelsBefore(order, location))) {
      // Orders keep the parts that a kit had at the time of sale, so group kits by their parts as well as by their
      // item.
      const recipe = kit.parts.map(({ item_number, quantity }) => [item_number, quantity / kit.complete]);
      const key = kit.complete ? JSON.stringify([kit.line.item_number, recipe]) : sums.size;
      const earlier = sums.get(key)?.kit;
      kit.complete += earlier?.complete ?? 0;
      kit.parts.forEach((part) => (part.quantity += unitsIn(earlier?.parts, part.item_number)));
      sums.set(key, { kit, order });
    }
  }
  return [...sums.values()].flatMap(({ kit, order }) =>
    rowsOfKit(kit).map((row) => ({ ...(shelves.items.get(row.item_number) ?? lineOf(order, row.item_number)), ...row })));
}

/** @type {(need: Need) => string} */
const describeNeed = ({ order, quantity, missing }) => `${orderName(order)} × ${count(quantity)}${missing ? ` (${count(missing)} missing)` : ""}`;

/** @type {import("../ui/widgets.js").Column<Pick>[]} */
const COLUMNS = [
  ["Item", (pick) => [
    ...itemCell(pick),
    Boolean(pick.details?.length) && h("div", { class: "options" }, pick.details?.map(isolated).join(" · ")),
    Boolean(pick.missing) && h("div", { class: "missing" }, `${count(pick.missing ?? 0)} more ${pick.shortage}`),
    h("div", { class: "needs", "data-long": pick.needs.length > MAX_UNBROKEN_NEEDS }, "For",
      pick.needs.flatMap((need, index) => [" ", h("span", {}, describeNeed(need), index < pick.needs.length - 1 && ",")])),
  ]],
  ["SKU", ({ sku }) => h("bdi", {}, sku), "sku"],
  ["Pick", ({ quantity }) => h("b", {}, count(quantity)), "number"],
  ["Done", tickBox, "box"],
];

/** @type {(page: import("../page-types.js").Page) => import("../page-types.js").Child[]} */
export function pickListPage(page) {
  const { signal } = page;
  const scope = scopeOf(page.query);
  return paperPage(page, "Pick list", link("Back to the list", "pack", scope), async () => {
    const [locations, { orders, hasMore }, unmatched] = await Promise.all([
      loadLocations(true, signal), oldestToShip(scope, MAX_ORDERS, signal), withUnmatchedLines(scope, signal),
    ]);
    if (orders.length + unmatched.length === 0) return { sheets: [], remarks: [`No orders to ship${describeScope(scope, locations)}.`] };
    const shelves = new Shelves(await itemsOf(orders, signal, true));
    const picks = picksOf(orders, shelves, scope.location);
    const units = picks.reduce((sum, pick) => sum + pick.quantity, 0);
    const missing = picks.reduce((sum, pick) => sum + (pick.missing ?? 0), 0);
    const codes = [...new Set(picks.map(({ location = "" }) => location))].sort(compare);
    const unknown = unmatched.flatMap((order) => unmatchedOf(order)
      .filter((line) => line.canMatch)
      .map((line) => ({ ...line, needs: [{ order, quantity: line.quantity }] })));
    const sheet = h("article", { class: "sheet" },
      h("div", { class: "sheet-head" },
        h("div", {}, h("p", { class: "shop-name" }, h("bdi", {}, shopName())), h("h2", {}, `Pick list${describeScope(scope, locations)}`)),
        h("p", {}, `As of ${dateTime(new Date().toISOString())}`)),
      h("p", {}, `${many(units, "unit")} for ${many(orders.length, "order")}.`, missing > 0 && ` Not on the shelf: ${many(missing, "more unit")}.`),
      hasMore && h("p", { class: "missing" }, `These are only the oldest ${count(MAX_ORDERS)} orders. Ship them, and then print the next list.`),
      codes.flatMap((code) => [
        paperTable(locations.length ? `Location: ${isolated(locationName(locations, code))}` : "Items", COLUMNS, picks.filter(({ location }) => location === code)),
        paperTable("Kits to put together: their parts are included above", UNIT_COLUMNS, kitRowsAt(orders, shelves, code)),
      ]),
      paperTable("Unmatched lines: sold by a channel, with no item or location here", COLUMNS, unknown));
    return { sheets: [sheet], remarks: [] };
  });
}
