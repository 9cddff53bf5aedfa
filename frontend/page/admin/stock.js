//! An item's stock, and the forms to receive and count it.

import { count, h, many } from "../dom.js";
import { may } from "./access.js";
import { openForm } from "./dialogs.js";
import { checkField, reasonField, unitsField, valuesOf } from "./fields.js";
import { actions, button, card, stats } from "./widgets.js";

/** @typedef {import("./types.js").Item} Item */

/** Keeps a barcode that is scanned into the wrong field from becoming a quantity. */
const MAX_UNITS = 9_999_999;

/** @param {Item} item */
function receive(item) {
  const fields = [unitsField("add_quantity", "Units received", { min: 1, max: MAX_UNITS, required: true }), reasonField("delivery 1042")];
  openForm({
    title: "Receive stock",
    intro: `Adds units to “${item.title}”.`,
    fields,
    submit: "Receive",
    write: () => {
      const body = valuesOf(fields);
      return { method: "PATCH", path: `/v1/items/${item.item_number}`, body, done: `Received ${many(body.add_quantity, "unit")} of “${item.title}”.` };
    },
  });
}

/** @param {Item} item */
function recount(item) {
  let expected = item.on_hand;
  const endHolds = checkField("end_holds", "Release the newest holds until the rest fit", false);
  endHolds.element.hidden = true;
  const fields = [unitsField("on_hand", "Units counted", { max: Math.max(MAX_UNITS, expected), required: true }), reasonField("water damage"), endHolds];
  openForm({
    title: "Count stock",
    intro: `Count all unsold units of “${item.title}”, including held ones. The store had ${count(expected)} when you began.`,
    fields,
    submit: "Save count",
    write: () => {
      const values = valuesOf(fields);
      const done = `Counted ${many(values.on_hand, "unit")} of “${item.title}”.`;
      return { method: "PUT", path: `/v1/items/${item.item_number}/stock`, body: { ...values, if_on_hand: expected }, done };
    },
    explain: ({ code, facts }) => {
      if (code === "below-held") {
        endHolds.element.hidden = false;
        return `Not saved: customers hold ${many(facts.held, "unit")}, more than you counted. Count those too, or release holds.`;
      }
      if (code !== "stock-changed") return undefined;
      const before = expected;
      expected = facts.on_hand;
      return `Not saved: the stock went from ${count(before)} to ${count(expected)} while you counted. Check your count, then save again.`;
    },
  });
}

/** @type {(latest: () => Item) => HTMLElement} */
export function stockCard(latest) {
  const item = latest();
  const buttons = may("edit") && actions(item.tracked && button("Receive", () => receive(latest())), button("Count", () => recount(latest())));
  return card("Stock", buttons, item.tracked
    ? stats(["On hand", count(item.on_hand)], ["Held", count(item.held)], ["Available", count(item.quantity)])
    : h("p", { class: "muted" }, `Not tracked: this item never runs out. Customers hold ${many(item.held, "unit")}.`));
}
