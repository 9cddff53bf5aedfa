//! The forms that add promised units (expected stock that can be preordered), and that remove promised units.

import { count, many } from "../../shared/dom.js";
import { openForm } from "../ui/dialogs.js";
import { MAX_UNITS, reasonField, shortageField, unitsField, valuesOf } from "../ui/fields.js";
import { locationFields } from "../store/locations.js";
import { askingFirst } from "../scan/units.js";

/** @typedef {import("../types.js").Item} Item */
/** @typedef {import("../types.js").Location} Location */

/** @type {(item: Item) => boolean} */
export const canBePromised = (item) => Boolean(item.tracked) && item.on_shelf !== undefined && item.requires_shipping !== false;

/** @type {(item: Item, locations: Location[]) => void} */
export function promiseUnits(item, locations) {
  const units = unitsField("add_quantity", "Units that will arrive", { min: 1, max: MAX_UNITS, required: true });
  const fields = [...locationFields(locations), ...askingFirst(units, (more) => [item.on_hand, item.on_hand + more]), reasonField("supplier’s order 77")];
  openForm({
    title: "Promise units",
    intro: `Offers units of “${item.title}” before they arrive, as for a preorder. They can be shipped once you receive them.`,
    fields,
    submit: "Promise",
    write: () => {
      const body = valuesOf(fields);
      return { method: "PATCH", path: `/v1/items/${item.item_number}`, body: { ...body, promised: true }, done: `Promised ${many(body.add_quantity, "unit")} of “${item.title}”.` };
    },
  });
}

/** @type {(item: Item, locations: Location[]) => void} */
export function takePromiseBack(item, locations) {
  const promising = locations.filter(({ code }) => item.locations?.some((row) => row.location === code && row.promised));
  const units = unitsField("add_quantity", "Units that will not arrive", { min: 1, max: MAX_UNITS, required: true });
  const shortage = shortageField();
  const fields = [...locationFields(promising), units, reasonField("supplier cannot deliver"), shortage];
  shortage.dependsOn(fields);
  openForm({
    title: "Take a promise back",
    intro: `Takes promised units of “${item.title}” off sale. Promised now: ${count(item.promised ?? 0)}.`,
    fields,
    submit: "Take back",
    write: () => {
      const values = valuesOf(fields);
      const body = { ...values, add_quantity: -values.add_quantity, promised: true };
      return { method: "PATCH", path: `/v1/items/${item.item_number}`, body, done: `Took back ${many(values.add_quantity, "promised unit")} of “${item.title}”.` };
    },
    explain: ({ code, facts }) => {
      if (code === "below-promised") return `Not saved: that is more than the ${many(facts.promised, "promised unit")}.`;
      if (code !== "below-zero") return undefined;
      shortage.ask();
      return `Not saved: customers have bought or hold all but ${count(facts.left)} of the promised units. Take back fewer, or record the others as owed.`;
    },
  });
}
