//! The form with which staff record a sale, such as one by telephone, with what the customer really pays.

import { h, setText } from "../dom.js";
import { hasShipments, money } from "../settings.js";
import { may } from "./access.js";
import { openForm } from "./dialogs.js";
import { amountField, checkField, invalid, selectField, textField, valuesOf } from "./fields.js";
import { ItemRows } from "./item-rows.js";
import { loadLocations, locationChoices } from "./locations.js";
import { Problem } from "./requests.js";
import { address, toast } from "./widgets.js";

/** @typedef {import("./item-rows.js").ItemRow} ItemRow */

/**
 * Converts a form row to an order line. A line at list price gets `max_unit_cost`, so that the customer is not charged
 * more than the total that the user confirmed.
 * @type {(row: ItemRow) => object}
 */
const requestLine = ({ item, quantity, total }) =>
  ({ item_number: item.item_number, quantity, ...(total === undefined ? { max_unit_cost: item.cost } : { total }) });

/** @param {import("./types.js").Location[]} locations */
function openOrderForm(locations) {
  const rows = new ItemRows("Lines", "Add line", { hasTotals: may("price") });
  const sources = [["", "Any location"], ...locationChoices(locations)];
  const fields = [
    ...(may("price") ? [amountField("discount", "Discount", { hint: "An amount off the whole order." })] : []),
    textField("customer", "Customer", "", { maxlength: 255 }),
    textField("reference", "Your number", "", { maxlength: 255 }),
    ...(locations.length ? [selectField("location", "Sold from", sources)] : []),
    ...(hasShipments() ? [checkField("shipped", "Handed over already", false, "Then nothing is left to ship.")] : []),
  ];
  const question = h("p", { class: "notice", role: "status" });

  /** @type {(lines: ItemRow[], values: Record<string, any>) => import("./writes.js").Write} */
  const request = (lines, { location, shipped, discount = 0, ...names }) => {
    if (lines.length === 0) invalid("Enter at least one item.");
    const sum = lines.reduce((amount, { item, quantity, total }) => amount + (total ?? item.cost * quantity), 0);
    if (discount > sum) invalid(`The lines cost only ${money(sum)}. Enter a smaller discount.`);
    const text = `The customer pays ${money(sum - discount)}. If that is right, choose “Place order” again.`;
    if (question.textContent !== text) {
      setText(question, text);
      invalid("");
    }
    const terms = { discount: discount || undefined, shipped: shipped || undefined, locations: location && [location] };
    const body = { lines: lines.map(requestLine), ...terms, ...names };
    return { method: "POST", path: "/v1/orders", body, done: "Placed the order." };
  };
  const dialog = openForm({
    title: "New order",
    fields: [rows, ...fields],
    submit: "Place order",
    write: () => {
      const values = valuesOf(fields);
      return rows.read().then((lines) => request(lines, values));
    },
    onDone: ({ id }) => location.assign(address(`orders/${id}`)),
  });
  dialog.querySelector(".dialog-foot")?.prepend(question);
  // Ignore the second click of a double click, which would confirm the total before anybody has read it.
  dialog.querySelector("button[type=submit]")?.addEventListener("click", (event) => {
    if (event instanceof MouseEvent && event.detail > 1) event.preventDefault();
  });
  dialog.addEventListener("input", () => setText(question, ""));
}

/** @param {import("./page-types.js").Page} page */
export async function newOrder({ signal }) {
  try {
    openOrderForm(await loadLocations(true, signal));
  } catch (error) {
    if (signal.aborted) return;
    if (!(error instanceof Problem)) throw error;
    toast(error.message);
  }
}
