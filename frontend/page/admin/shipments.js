//! The shipments of an order, and the forms that correct them.

import { count, h, isolated, many } from "../dom.js";
import { lineTitle } from "../variants.js";
import { may } from "./access.js";
import { openForm } from "./dialogs.js";
import { choiceField, inputOf, reasonField, valuesOf } from "./fields.js";
import { dateTime } from "./format.js";
import { locationName } from "./locations.js";
import { warningsOfWrite } from "./order-warnings.js";
import { lineOf } from "./packing/parcels.js";
import { orderName, unitsIn } from "./purchases.js";
import { Problem, getRows } from "./requests.js";
import { scanInto } from "./scan/routing.js";
import { referenceField } from "./shipping.js";
import { forgetWarnings } from "./warnings.js";
import { actions, badge, button, card, facts, link, muted, toast } from "./widgets.js";
import { Unconfirmed, send } from "./writes.js";

/** @typedef {import("./types.js").Order} Order */
/** @typedef {import("./types.js").Shipment} Shipment */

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

/**
 * Returns the shipment's lines whose shelf was counted after the shipment. Errors from reading the journal are ignored,
 * because the store also warns about these counts after the cancellation.
 * @type {(shipment: Shipment) => Promise<Shipment["lines"]>}
 */
async function countedSince({ lines, time }) {
  if (!time || !may("read")) return [];
  const newest = await Promise.all(lines.map(({ item_number, location }) =>
    getRows("journal", { item: item_number, location, kind: "count", order: "newest", limit: 1 }).then(({ rows }) => rows[0], () => undefined)));
  return lines.filter((_, index) => newest[index] && Date.parse(newest[index].time) >= Date.parse(time));
}

/**
 * After a shipment is cancelled, removes the units that a later count had already put back on sale, so that they do not
 * count twice.
 * @type {(lines: Shipment["lines"], id: number) => Promise<unknown>}
 */
function removeCounted(lines, id) {
  const counts = lines.map(({ item_number, location, quantity }) => ({ item_number, location, add_quantity: -quantity }));
  const done = `Removed ${many(unitsIn(lines), "unit")} that cancelling shipment ${id} had counted twice.`;
  return send({ method: "POST", path: "/v1/stock:batch", body: { counts, reason: "counted before a shipment was cancelled" }, done });
}

/** @type {(order: Order, shipment: Shipment, locations: import("./types.js").Location[]) => Promise<void>} */
async function cancel(order, shipment, locations) {
  const { id, lines } = shipment;
  const counted = await countedSince(shipment);
  const questions = counted.map(({ item_number, quantity, location }, index) => choiceField(`counted-${index}`,
    `${count(quantity)} × ${isolated(titleOf(order, item_number))}${locations.length ? ` at ${isolated(locationName(locations, location))}` : ""}`,
    [["yes", "Were on the shelf, and were counted"], ["no", "Were not counted"]], "Say whether the count included these units."));
  const reason = reasonField("wrong order");
  /** @type {Shipment["lines"]} */
  let included = [];
  const advice = counted.length ? "The shelf was counted after this shipment. Did that count include them?" : "If a count since the shipment has included them, count that shelf again.";
  openForm({
    title: `Cancel shipment ${id} of order ${orderName(order)}?`,
    intro: `This puts ${many(unitsIn(lines), "unit")} back on the shelf, to be shipped again. ${advice}`,
    fields: [...questions, reason],
    submit: "Cancel shipment",
    dismiss: "Keep shipment",
    isDestructive: true,
    write: () => {
      included = counted.filter((_, index) => questions[index].read() === "yes");
      return { method: "POST", path: `/v1/orders/${order.id}/shipments/${id}/cancel`, body: valuesOf([reason]), done: `Cancelled shipment ${id} of order ${orderName(order)}.` };
    },
    onDone: async (after) => {
      const warnings = warningsOfWrite(after);
      try {
        if (included.length) await removeCounted(included, id);
        // Dismiss the warnings only if the form asked about all of them. An extra warning concerns another count.
        if (warnings.length === counted.length) forgetWarnings(warnings);
      } catch (error) {
        if (!(error instanceof Problem || error instanceof Unconfirmed)) throw error;
        toast(`The shipment is cancelled, but its units may count twice. ${error instanceof Problem ? "Count that shelf again." : error.message}`);
      }
    },
  });
}

/** @type {(latest: () => Order, locations: import("./types.js").Location[]) => HTMLElement[]} */
export function shipmentCards(latest, locations) {
  const order = latest();
  const describe = (/** @type {Shipment["lines"][number]} */ { item_number, quantity, location }) =>
    h("div", {}, `${count(quantity)} × `, h("bdi", {}, titleOf(order, item_number)), locations.length > 0 && muted(` from ${isolated(locationName(locations, location))}`));
  return (order.shipments ?? []).map((shipment) => {
    const isOpen = order.state !== "cancelled" && order.state !== "returned";
    const buttons = may("stock") && actions(
      button("Edit reference", () => editReference(latest(), shipment.id)),
      isOpen && button("Cancel shipment", () => cancel(order, shipment, locations), "danger"));
    return card(`Shipment ${shipment.id}`, shipment.cancelled ? badge("Cancelled") : buttons, facts(
      ["Shipped", shipment.time ? dateTime(shipment.time) : "Before the store’s upgrade"],
      ["Items", h("div", {}, shipment.lines.map(describe))],
      ["Reference", shipment.reference],
      ["Print", may("read") && isOpen && !shipment.cancelled && link("Packing slip", "pack/slips", { order: order.id, shipment: shipment.id })]));
  });
}
