//! The shipments of an order, and the forms that correct them.

import { count, h, isolated, many } from "../dom.js";
import { lineTitle } from "../variants.js";
import { may } from "./access.js";
import { openForm } from "./dialogs.js";
import { reasonField, valuesOf } from "./fields.js";
import { dateTime } from "./format.js";
import { locationName } from "./locations.js";
import { shortId, unitsIn } from "./purchases.js";
import { referenceField } from "./shipping.js";
import { actions, badge, button, card, facts, muted } from "./widgets.js";

/** @typedef {import("./types.js").Order} Order */
/** @typedef {import("./types.js").Shipment} Shipment */

/** @type {(order: Order, id: number) => void} */
function editReference(order, id) {
  const field = referenceField(order.shipments?.find((one) => one.id === id)?.reference);
  openForm({
    title: `Shipment ${id}`,
    fields: [field],
    submit: "Save",
    write: () => ({ method: "PATCH", path: `/v1/orders/${order.id}/shipments/${id}`, body: { reference: field.read() }, done: `Saved the reference of shipment ${id}.` }),
  });
}

/** @type {(order: Order, shipment: Shipment) => void} */
function cancel(order, { id, lines }) {
  const fields = [reasonField("wrong order")];
  openForm({
    title: "Cancel this shipment?",
    intro: `This puts ${many(unitsIn(lines), "unit")} back on the shelf, to be shipped again. If a count since the shipment has included them, count that shelf again.`,
    fields,
    submit: "Cancel shipment",
    dismiss: "Keep shipment",
    isDestructive: true,
    write: () => ({ method: "POST", path: `/v1/orders/${order.id}/shipments/${id}/cancel`, body: valuesOf(fields), done: `Cancelled shipment ${id} of order ${shortId(order.id)}.` }),
  });
}

/** @type {(latest: () => Order, locations: import("./types.js").Location[]) => HTMLElement[]} */
export function shipmentCards(latest, locations) {
  const order = latest();
  const describe = (/** @type {Shipment["lines"][number]} */ { item_number, quantity, location }) => {
    const [title] = order.lines.filter((line) => line.item_number === item_number).map((line) => lineTitle(line));
    return h("div", {}, `${count(quantity)} × `, h("bdi", {}, title), locations.length > 0 && muted(` from ${isolated(locationName(locations, location))}`));
  };
  return (order.shipments ?? []).map((shipment) => {
    const buttons = may("stock") && actions(
      button("Edit reference", () => editReference(latest(), shipment.id)),
      order.state !== "cancelled" && order.state !== "returned" && button("Cancel shipment", () => cancel(order, shipment), "danger"));
    return card(`Shipment ${shipment.id}`, shipment.cancelled ? badge("Cancelled") : buttons, facts(
      ["Shipped", shipment.time ? dateTime(shipment.time) : "Before the store’s upgrade"],
      ["Items", h("div", {}, shipment.lines.map(describe))],
      ["Reference", shipment.reference]));
  });
}
