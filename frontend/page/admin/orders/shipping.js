//! The forms for what is left to ship of an order: shipping it, and moving it to another location.

import { count, many } from "../../shared/dom.js";
import { lineTitle } from "../../shared/variants.js";
import { openForm } from "../ui/dialogs.js";
import { choiceField, inputOf, invalid, reasonField, selectField, textField, unitsField, valuesOf } from "../ui/fields.js";
import { locationChoices, locationName, origins } from "../store/locations.js";
import { packingState } from "../packing/parcels.js";
import { leadToTracking } from "../packing/tracking.js";
import { linesOf, orderName, unitsIn } from "./purchases.js";
import { get } from "../store/requests.js";
import { scanInto } from "../scan/routing.js";
import { missingUnits } from "./waiting-orders.js";

/** @typedef {import("../types.js").Order} Order */
/** @typedef {import("../types.js").Location} Location */
/** @typedef {import("../ui/fields.js").Field} Field */

/** @type {(value?: string) => Field} */
export const referenceField = (value) =>
  textField("reference", "Reference", value, { maxlength: 255, "data-scanned": true, hint: "Optional, such as a tracking number. It stays for good, so leave out customers’ names." });

/**
 * @type {(order: Order, locations: Location[], verb: string) => {fields: Field[], read: () =>
 *   import("../types.js").UnitsOfItem[], limitTo: (code?: string) => void}}
 */
function quantities(order, locations, verb) {
  const toShip = order.to_ship ?? [];
  const open = linesOf(order).filter((line) => unitsIn(toShip, line.item_number) > 0);
  const fields = open.map((line) => {
    const max = unitsIn(toShip, line.item_number);
    const where = locations.length ? `: ${origins(locations, toShip.filter((units) => units.item_number === line.item_number))}` : "";
    return unitsField(`item-${line.item_number}`, lineTitle(line), { value: max, max, hint: `Up to ${count(max)}${where}.` });
  });
  let part = toShip;
  const limitTo = (/** @type {string | undefined} */ code) => {
    part = toShip.filter(({ location }) => !code || location === code);
    open.forEach((line, index) => fields[index].element.querySelectorAll("input").forEach((input) => (input.value = String(unitsIn(part, line.item_number)))));
  };
  const read = () => {
    const lines = open.map(({ item_number }, index) => ({ item_number, quantity: fields[index].read() })).filter((line) => line.quantity);
    const excess = lines.find((line) => line.quantity > unitsIn(part, line.item_number));
    if (excess) invalid(`This location’s part has only ${many(unitsIn(part, excess.item_number), "unit")} of item #${excess.item_number}.`);
    return lines.length ? lines : invalid(`Enter how many units ${verb}.`);
  };
  return { fields, read, limitTo };
}

/** @type {(locations: Location[], facts: any) => string} */
const tooFew = (locations, facts) => `Not saved: ${locationName(locations, facts.location)} has only ${many(facts.left, "available unit")} of item #${facts.item_number}.`;

/** @type {(order: Order, locations: Location[]) => Location[]} */
const sourcesOf = (order, locations) => locations.filter(({ code }) => order.to_ship?.some(({ location }) => location === code));

/** The drop-down value for shipping from all locations. No location can have this code. */
const ALL_PARTS = "*";

/**
 * @param {Order} order
 * @param {{lines: import("../types.js").UnitsOfItem[], reference?: string, location?: string}} body
 * @param {string} [from] ships only the units that are committed at this location
 * @returns {import("../store/writes.js").Write}
 */
export function shipmentWrite(order, body, from) {
  const done = `Shipped ${many(unitsIn(body.lines), "unit")} of order ${orderName(order)}.`;
  return { method: "POST", path: `/v1/orders/${order.id}/shipments`, body: { ...body, from, if_shipped: unitsIn(order.shipped) }, done };
}

const CHANGED = "Not saved: some of these units were shipped or taken back in the meantime. Close this form and check the order.";

/** @type {(order: Order, locations: Location[], packersLocation?: string) => void} */
export function shipOrder(order, locations, packersLocation) {
  const units = quantities(order, locations, "leave");
  const sources = sourcesOf(order, locations);
  const isSplit = sources.length > 1;
  const start = sources.find(({ code }) => code === packersLocation)?.code ?? "";
  const part = selectField("from", "Part to ship", [["", "Choose…"], ...locationChoices(sources), [ALL_PARTS, "All locations"]], start);
  const origin = () => (isSplit && part.read() !== ALL_PARTS && part.read()) || undefined;
  part.element.addEventListener("change", () => units.limitTo(origin()));
  units.limitTo(origin());
  const reference = referenceField();
  const options = locations.length ? [selectField("location", "Leaves from", [["", "Where the units are"], ...locationChoices(locations)])] : [];
  const missing = missingUnits(order, locations);
  const caution = missing && ` This order waits for ${missing}: those units are missing, or belong to older orders.`;
  openForm({
    title: `Ship order ${orderName(order)}`,
    intro: `Records that these units have left the shop.${caution}`,
    fields: [reference, ...(isSplit ? [part] : []), ...units.fields, ...options],
    submit: "Ship",
    write: () => {
      if (isSplit && !part.read()) invalid("Choose which location’s part you ship.");
      const write = shipmentWrite(order, { lines: units.read(), ...valuesOf([...options, reference]) }, origin());
      // Check for changes first: the store's own check detects only other shipments.
      return get(`/v1/orders/${order.id}`, { read: "linearizable" }).then((now) => (packingState(now) === packingState(order) ? write : invalid(CHANGED)));
    },
    explain: ({ code, facts }) => {
      if (code === "below-zero") return tooFew(locations, facts);
      return code === "shipments-changed" || (code === "not-bought" && !facts.cancelled) ? CHANGED : undefined;
    },
    onScan: (code) => scanInto(inputOf(reference), code),
  });
  units.fields.forEach((field) => leadToTracking(inputOf(field), inputOf(reference)));
}

/** @type {(order: Order, locations: Location[]) => void} */
export function reallocate(order, locations) {
  const units = quantities(order, locations, "move");
  const sources = sourcesOf(order, locations);
  const targets = locations.filter((one) => one.sells !== "never" && (sources.length > 1 || one !== sources[0]));
  const options = [
    ...(sources.length > 1 ? [choiceField("from", "Old location", locationChoices(sources), "Choose the old location.")] : []),
    choiceField("to", "New location", locationChoices(targets), "Choose the new location."),
    choiceField("restock", "Units at the old location", [["yes", "Are there, and can be sold again"], ["no", "Were not found"], ["damaged", "Are damaged"]], "Say what became of the units at the old location."),
    reasonField("not found on the shelf"),
  ];
  openForm({
    title: `Change the location of order ${orderName(order)}`,
    intro: "Another location ships these units, from its own stock.",
    fields: [...units.fields, ...options],
    submit: "Change location",
    write: () => {
      const lines = units.read();
      const values = valuesOf(options);
      const done = `${locationName(locations, values.to)} now ships ${many(unitsIn(lines), "unit")} of order ${orderName(order)}.`;
      const path = `/v1/orders/${order.id}/reallocations`;
      const body = { ...values, lines, restock: values.restock === "yes" };
      const missing = body.restock ? undefined : values.restock === "no";
      return { method: "POST", path, body: { ...body, missing }, done };
    },
    explain: ({ code, facts }) => (code === "below-zero" ? tooFew(locations, facts) : undefined),
  });
}
