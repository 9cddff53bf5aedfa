//! Packing slips, one sheet for each parcel. They have no prices, so that they suit a gift.

import { count, h, isolated, many } from "../../shared/dom.js";
import { shopName } from "../../shared/settings.js";
import { dateTime } from "../ui/format.js";
import { loadLocations, locationName } from "../store/locations.js";
import { goodsOf, linesOf, orderName } from "../orders/purchases.js";
import { get, unlessMissing } from "../store/requests.js";
import { barcode } from "../scan/code128.js";
import { link } from "../ui/widgets.js";
import { parcelsBefore, rowsUnderKits } from "./kit-rows.js";
import { UNIT_COLUMNS, paperPage, paperTable, tickBox } from "./paper.js";
import { Shelves, dueAt, lineOf, sourcesOf, unmatchedOf, without } from "./parcels.js";
import { describeScope, itemsOf, oldestToShip, scopeOf } from "./queue.js";

/** @typedef {import("../types.js").Order} Order */
/** @typedef {import("../types.js").Location} Location */
/** @typedef {import("../types.js").UnitsOfItem} Units */
/** @typedef {import("./parcels.js").Parcel} Parcel */

/** The most orders to print slips for at once: about one ream of paper. */
const MAX_ORDERS = 500;
const MAX_WIDE_CODE = 12;

/**
 * Draws a barcode of the order's number. Uses the order's id if the number is too long or Code 128 cannot encode it.
 * @type {(order: Order) => SVGElement}
 */
function orderBarcode(order) {
  const text = /^[!-~]([ -~]{0,34}[!-~])?$/.test(orderName(order)) ? orderName(order) : order.id;
  const code = /** @type {SVGSVGElement} */ (barcode(text));
  // One CSS pixel prints as 0.26 mm. Short codes have room for bars twice as wide, which suits low-resolution printers.
  code.style.width = `${code.viewBox.baseVal.width * (text.length > MAX_WIDE_CODE ? 1 : 2)}px`;
  return code;
}

/** @type {(parcel: Parcel, locations: Location[]) => HTMLElement} */
export function slip({ order, location, lines, shipment }, locations) {
  const name = orderName(order);
  /** @type {(title: string, units: Units[], earlier: Units[][]) => import("../page-types.js").Child} */
  const section = (title, units, earlier) => paperTable(title, UNIT_COLUMNS,
    rowsUnderKits(order, units, earlier).map((row) => ({ ...lineOf(order, row.item_number), ...row })));
  const details = [
    ["Ordered", dateTime(order.reported?.sold_at ?? order.time)],
    ["Customer", order.customer],
    ["Ships from", location && locations.length > 0 && locationName(locations, location)],
    ["Tracking number", shipment?.reference],
  ].filter(([, value]) => value);
  const isToShip = Boolean(location) && !shipment;
  const earlierShipments = (order.shipments ?? []).filter(({ id, cancelled }) => !cancelled && id < (shipment?.id ?? 0));
  const before = isToShip ? parcelsBefore(order, location) : earlierShipments.map((one) => one.lines);
  const dueHere = dueAt(order, location);
  return h("article", { class: "sheet" },
    h("div", { class: "sheet-head" },
      h("div", {}, h("p", { class: "shop-name" }, h("bdi", {}, shopName())), h("h2", {}, `Packing slip for order ${name}`)),
      orderBarcode(order)),
    h("dl", {}, details.map(([term, value]) => h("div", {}, h("dt", {}, term), h("dd", {}, h("bdi", {}, value))))),
    section(`In this parcel of order ${name}`, lines, before),
    paperTable("Also ordered: in this parcel if ticked", [...UNIT_COLUMNS, ["Packed", tickBox, "box"]], unmatchedOf(order)),
    isToShip ? section("Follows later", without(dueHere, lines), [...before, lines]) : section("Follows later", dueAt(order), parcelsBefore(order)),
    isToShip && section("Comes in another parcel", without(dueAt(order), dueHere), before.length > 1 ? parcelsBefore(order) : [...before, dueHere]),
    location && section("Sent separately", without(goodsOf(order, order.shipped), shipment?.lines ?? []), shipment && before.length === 0 ? [lines] : []),
    order.note && h("div", { class: "note" }, h("h3", {}, "Note"), h("p", { dir: "auto" }, order.note)));
}

/**
 * Plans the parcels for `orders`, oldest first, so that the oldest orders get the units that are on the shelf.
 * @type {(orders: Order[], only: string | undefined, signal: AbortSignal) => Promise<Parcel[]>}
 */
async function parcelsToShip(orders, only, signal) {
  const shelves = new Shelves(await itemsOf(orders, signal));
  return orders.flatMap((order) => sourcesOf(order, only).map((location) => shelves.pack(order, location)));
}

/**
 * Returns the order's parcels that are still to ship or, if there are none, its shipped parcels. `query.shipment`
 * selects one shipped parcel.
 * @type {(order: Order, query: Record<string, string>, signal: AbortSignal) => Promise<Parcel[]>}
 */
async function parcelsOf(order, query, signal) {
  if (order.to_ship?.length && !query.shipment) return parcelsToShip([order], query.location, signal);
  if (order.state === "cancelled" || order.state === "returned") return [];
  const shipments = (order.shipments ?? []).filter(({ id, cancelled }) => !cancelled && (!query.shipment || String(id) === query.shipment));
  if (shipments.length || query.shipment) return shipments.map((shipment) => ({ order, shipment, location: shipment.lines[0]?.location, lines: dueAt({ ...order, to_ship: shipment.lines }) }));
  // Without a record of shipments, the order is one parcel.
  return [{ order, lines: without(linesOf(order), order.returned ?? []) }];
}

/** @type {(parcel: Parcel) => boolean} */
const hasContent = ({ order, lines }) => lines.length > 0 || (order.lines.length === 0 && unmatchedOf(order).length > 0);

/**
 * The page of packing slips for the order in the query's `order`, or else for all orders to ship.
 * @type {(page: import("../page-types.js").Page) => import("../page-types.js").Child[]}
 */
export function slipsPage(page) {
  const { query, signal } = page;
  const scope = scopeOf(query);
  const path = `orders/${encodeURIComponent(query.order)}`;
  const back = query.order ? link("Back to the order", path, { location: query.location }) : link("Back to the list", "pack", scope);
  const find = async (/** @type {Location[]} */ locations) => {
    if (!query.order) {
      const { orders, hasMore } = await oldestToShip(scope, MAX_ORDERS, signal);
      const remark = hasMore ? `These are the slips of the oldest ${count(MAX_ORDERS)} orders. Ship them, and then print the next.` : !orders.length && `No orders to ship${describeScope(scope, locations)}.`;
      return { parcels: await parcelsToShip(orders, scope.location, signal), remark };
    }
    /** @type {Order | null} */
    const order = await get(`/v1/${path}`, {}, signal).catch(unlessMissing);
    if (!order) return { parcels: [], remark: "There is no order with this id." };
    const parcels = await parcelsOf(order, query, signal);
    const reason = order.state === "cancelled" || order.state === "returned" ? `is ${order.state}` : `has no such parcel${describeScope(scope, locations)}`;
    return { parcels, remark: !parcels.length && `Order ${orderName(order)} ${reason}, so it has no packing slip.` };
  };
  return paperPage(page, query.order ? "Packing slip" : "Packing slips", back, async () => {
    const locations = await loadLocations(true, signal);
    const { parcels, remark } = await find(locations);
    const empty = parcels.filter((parcel) => !hasContent(parcel))
      .map(({ order, location }) => `${orderName(order)}${location && locations.length ? ` at ${isolated(locationName(locations, location))}` : ""}`);
    return {
      sheets: parcels.filter(hasContent).map((parcel) => slip(parcel, locations)),
      remarks: [remark, empty.length > 0 && `No slip for ${many(empty.length, "parcel")} with nothing on the shelf: ${empty.join(", ")}.`],
    };
  });
}
