//! The shipments of an order, and the forms that correct them.

import { count, h, isolated, many } from "../../shared/dom.js";
import { lineTitle } from "../../shared/variants.js";
import { may } from "../store/access.js";
import { openForm } from "../ui/dialogs.js";
import { inputOf, reasonField, valuesOf } from "../ui/fields.js";
import { dateTime } from "../ui/format.js";
import { locationName } from "../store/locations.js";
import { lineOf } from "../packing/parcels.js";
import { orderName, unitsIn } from "./purchases.js";
import { scanInto } from "../scan/routing.js";
import { referenceField } from "./shipping.js";
import { actions, badge, button, card, facts, link, muted } from "../ui/widgets.js";

/** @typedef {import("../types.js").Order} Order */
/** @typedef {import("../types.js").Shipment} Shipment */

/** @type {(order: Order, id: number) => void} */
function editReference(order, id) {
  const field = referenceField(order.shipments?.find((one) => one.id === id)?.reference);
  openForm({
    title: `Shipment ${id} of order ${orderName(order)}`,
    fields: [field],
    onScan: (code) => scanInto(inputOf(field), code),
    submit: "Save",
    write: () => ({ method: "PATCH", path: `/v1/orders/${order.id}/shipments/${id}`, body: { reference: field.read() }, done: `Saved the reference of shipment ${id} of order ${orderName(order)}.` }),
  });
}

/** @type {(order: Order, number: number) => string} */
const titleOf = (order, number) => lineTitle(lineOf(order, number));

/** @type {(order: Order, shipment: Shipment) => void} */
function cancel(order, { id, lines }) {
  const reason = reasonField("wrong order");
  openForm({
    title: `Cancel shipment ${id} of order ${orderName(order)}?`,
    intro: `This puts ${many(unitsIn(lines), "unit")} back on the shelf, to be shipped again.`,
    fields: [reason],
    submit: "Cancel shipment",
    dismiss: "Keep shipment",
    isDestructive: true,
    write: () => ({
      method: "POST",
      path: `/v1/orders/${order.id}/shipments/${id}/cancel`,
      body: valuesOf([reason]),
      done: `Cancelled shipment ${id} of order ${orderName(order)}.`,
    }),
  });
}

/** @type {(latest: () => Order, locations: import("../types.js").Location[]) => HTMLElement[]} */
export function shipmentCards(latest, locations) {
  const order = latest();
  const describe = (/** @type {Shipment["lines"][number]} */ { item_number, quantity, location }) =>
    h("div", {}, `${count(quantity)} × `, h("bdi", {}, titleOf(order, item_number)), locations.length > 0 && muted(` from ${isolated(locationName(locations, location))}`));
  return (order.shipments ?? []).map((shipment) => {
    const isOpen = order.state !== "cancelled" && order.state !== "returned";
    const buttons = may("stock") && actions(
      button("Edit reference", () => editReference(latest(), shipment.id)),
      isOpen && button("Cancel shipment", () => cancel(order, shipment), "danger"));
    return card(`Shipment ${shipment.id}`, shipment.cancelled ? badge("Cancelled") : buttons, facts(
      ["Shipped", shipment.time ? dateTime(shipment.time) : "Before the store’s upgrade"],
      ["Items", h("div", {}, shipment.lines.map(describe))],
      ["Reference", shipment.reference],
      ["Print", may("read") && isOpen && !shipment.cancelled && link("Packing slip", "pack/slips", { order: order.id, shipment: shipment.id })]));
  });
}
