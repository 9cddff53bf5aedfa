//! The packing form for one order: the order's note, and the units for the parcel. The form never refreshes itself.

import { count, h, isolated, setAttr, setText } from "../../shared/dom.js";
import { fullTitle } from "../../shared/variants.js";
import { invalid } from "../ui/fields.js";
import { dateTime, parseAmount } from "../ui/format.js";
import { locationName } from "../store/locations.js";
import { customerOf, orderStatus, unitsIn } from "../orders/purchases.js";
import { waitingNotice } from "../orders/waiting-orders.js";
import { actions, button, card, facts, link, table } from "../ui/widgets.js";
import { kitHeading, parcelsBefore, rowsUnderKits } from "./kit-rows.js";
import { itemCell } from "./paper.js";
import { Shelves, byItem, dueAt, lineOf, sourcesOf, unmatchedOf, without } from "./parcels.js";
import { Ticks } from "./ticks.js";
import { leadToTracking } from "./tracking.js";

/** @typedef {import("../types.js").UnitsOfItem} Units */
/** @typedef {import("./kit-rows.js").Row & {input?: HTMLInputElement, missing?: number, tally?: HTMLElement}} Row */

export class ParcelForm {
  /** Whether the packer has scanned this order's packing slip. If so, scanning a label ships the order at once. */
  isInHand = false;
  /** Whether a shipment request for this order was sent and got no response. */
  isUnconfirmed = false;
  /** @type {Row[]} */
  #rows = [];

  /**
   * @param {import("../types.js").Order} order
   * @param {string | undefined} chosen the location that is packing. There is no default if the order ships from
   *   several locations
   * @param {object} context
   * @param {import("../types.js").Item[]} context.items
   * @param {import("../types.js").Location[]} context.locations
   * @param {HTMLInputElement} context.tracking
   * @param {(location: string) => void} context.onChoose
   */
  constructor(order, chosen, { items, locations, tracking, onChoose }) {
    const sources = sourcesOf(order, chosen);
    this.order = order;
    this.location = sources.length === 1 ? sources[0] : undefined;
    this.hasUnits = sources.length > 0;
    const name = (/** @type {string} */ code) => isolated(locationName(locations, code));
    const describe = (/** @type {Units[]} */ lines) => lines.map(({ item_number, quantity }) => `${count(quantity)} × ${isolated(fullTitle(lineOf(order, item_number)))}`).join(", ");
    const notice = (/** @type {string} */ title, /** @type {string | undefined} */ text) => text && h("p", { class: "notice" }, h("b", {}, title), " ", h("bdi", {}, text));
    const unmatched = (/** @type {boolean} */ canMatch) => unmatchedOf(order)
      .filter((line) => line.canMatch === canMatch)
      .map(({ quantity, title }) => `${count(quantity)} × ${isolated(title)}`).join(", ");
    const extras = unmatched(false);
    let content;
    if (this.location) content = this.#table(this.location, new Shelves(items), tracking);
    else if (this.hasUnits) content = [h("p", {}, "This order is split between locations. Which part do you pack?"), actions(...sources.map((code) => button(name(code), () => onChoose(code))))];
    else content = h("p", { class: "blank" }, `This order has nothing to ship${chosen && locations.length ? ` at ${name(chosen)}` : ""}.`);
    this.ticks = new Ticks(order, this.#rows);
    const elsewhere = this.location || !this.hasUnits ? without(dueAt(order), this.location ? dueAt(order, this.location) : []) : [];
    this.contents = card(this.location && locations.length ? `Parcel from ${name(this.location)}` : "Parcel", null,
      notice("Note:", order.note) || null,
      waitingNotice(order, locations, this.location ?? chosen),
      notice("Unmatched, so not in the list below:", unmatched(true)) || null,
      ...[content].flat(),
      Boolean(extras) && h("p", {}, `Also ordered: ${extras}.`),
      elsewhere.length > 0 && h("p", { class: "hint" }, `Another location ships ${describe(elsewhere)}.`));
    this.details = card("Details", link("View order", `orders/${order.id}`, { location: chosen }),
      facts(["Status", orderStatus(order, chosen)], ["Customer", customerOf(order)], ["Placed", dateTime(order.time)], ["Tracking", order.references?.join(", ")]));
  }

  /** @type {(location: string, shelves: Shelves, tracking: HTMLInputElement) => HTMLElement} */
  #table(location, shelves, tracking) {
    const { order } = this;
    let packed = shelves.pack(order, location).lines;
    const rows = rowsUnderKits(order, dueAt(order, location), parcelsBefore(order, location));
    this.#rows = rows.map((row, index) => {
      if (row.heads) return row;
      const { item_number, quantity, partOf } = row;
      const value = Math.min(quantity, unitsIn(packed, item_number));
      packed = without(packed, [row]);
      const name = partOf ? `part-${index}` : `item-${item_number}`;
      const label = `Units of ${fullTitle(lineOf(order, item_number))}${partOf ? ` in ${fullTitle(partOf.line)}` : ""}`;
      const input = h("input", { name, value, inputmode: "numeric", autocomplete: "off", "aria-label": label });
      leadToTracking(input, tracking);
      return { ...row, input, missing: quantity - value, tally: h("span", { class: "badge", hidden: true }) };
    });
    const shortage = (/** @type {Row} */ { item_number, missing }) => {
      const { on_shelf = 0, committed = 0 } = shelves.stockAt(item_number, location);
      const why = shelves.shortage(item_number, location);
      if (missing) return h("div", { class: "missing" }, count(missing), " ", shelves.whyMissing(item_number, location));
      return Boolean(why) && on_shelf < committed && h("div", { class: "missing" }, `The shelf has only ${count(on_shelf)} of the ${count(committed)} that orders wait for.`);
    };
    return table("Items to pack", [
      ["Item", (row) => {
        if (row.heads) return kitHeading(row.heads);
        const line = shelves.items.get(row.item_number) ?? lineOf(order, row.item_number);
        const cell = [...itemCell(line), line.sku && h("div", { class: "muted" }, h("bdi", {}, line.sku)), shortage(row)];
        return row.partOf ? h("div", { class: "kit-part" }, cell) : cell;
      }, "text stretch"],
      ["Units", ({ input, quantity, tally }) => input && [h("span", { class: "packed" }, input, `of ${count(quantity)}`), h("div", {}, tally)], "number"],
    ], this.#rows, (_, index) => index);
  }

  /** Shows the scanned units in the table. If an item has several rows, the earlier rows are filled first. */
  drawTicks() {
    let left = this.ticks.units;
    const isChecking = left.length > 0;
    for (const { item_number, quantity, tally } of this.#rows) {
      if (!tally) continue;
      const units = Math.min(quantity, unitsIn(left, item_number));
      left = without(left, [{ item_number, quantity: units }]);
      tally.hidden = !isChecking;
      setText(tally, `${count(units)} scanned`);
      setAttr(tally, "data-tone", units === quantity ? "good" : "warn");
    }
  }

  /**
   * Reads the units that the packer has entered. Throws `Invalid` for an invalid quantity.
   * @returns {Units[]}
   */
  entered() {
    return byItem(this.#rows.map(({ item_number, quantity, input }) => {
      const units = parseAmount(input?.value.trim() || "0", 0);
      if (units === null || units > quantity) invalid(`Enter from 0 to ${count(quantity)} units of “${fullTitle(lineOf(this.order, item_number))}”.`);
      return { item_number, quantity: units };
    }).filter(({ quantity }) => quantity > 0));
  }

  /**
   * Reads the parcel from the form. Throws `Invalid` if no location is chosen or the parcel is empty.
   * @returns {import("./parcels.js").Parcel}
   */
  read() {
    const { order, location } = this;
    if (!location) invalid(this.hasUnits ? "Choose which location’s part you pack." : "This order has nothing to ship here. Go on to the next one.");
    const lines = this.entered();
    return lines.length ? { order, location, lines } : invalid("The parcel is empty. Enter its units, or skip this order.");
  }
}
