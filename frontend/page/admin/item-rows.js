//! Form rows that each have an item's code and a quantity, used for the parts of a kit and the lines of an order.

import { h, setText } from "../dom.js";
import { money } from "../settings.js";
import { fullTitle } from "../variants.js";
import { Invalid, MAX_UNITS, amountField, inputOf, invalid, textField, unitsField } from "./fields.js";
import { Problem } from "./requests.js";
import { findByCode } from "./scan/lookup.js";
import { button } from "./widgets.js";

/** @typedef {import("./fields.js").Field} Field */
/** @typedef {{item: import("./types.js").Item, quantity: number, total?: number}} ItemRow */

/**
 * Looks up an item by SKU, barcode or number. Throws `Invalid` unless exactly one item matches.
 * @type {(code: string) => Promise<import("./types.js").Item>}
 */
async function itemWith(code) {
  const { items } = await findByCode(code);
  if (items.length === 0) invalid(`No item has the code “${code}”. Correct it, or remove its row.`);
  if (items.length === 1) return items[0];
  return items.find(({ sku }) => sku === code)
    ?? invalid(`Several items have the code “${code}”. Enter a SKU instead.`);
}

/** @type {(input: HTMLInputElement, status: HTMLElement) => Promise<void>} */
async function showItem(input, status) {
  const code = input.value.trim();
  const text = code && await itemWith(code).then((item) => `${fullTitle(item)} · ${money(item.cost)}`, (error) => {
    if (error instanceof Invalid || error instanceof Problem) return error.message;
    throw error;
  });
  if (input.value.trim() === code) setText(status, text);
}

export class ItemRows {
  /** @type {Set<{code: Field, quantity: Field, total?: Field}>} */
  #rows = new Set();
  #made = 0;
  #addButton;
  #hasTotals;

  /**
   * @param {string} legend
   * @param {string} addLabel
   * @param {{parts?: import("../sold.js").Part[], hasTotals?: boolean}} options
   */
  constructor(legend, addLabel, { parts, hasTotals = false } = {}) {
    this.#hasTotals = hasTotals;
    this.#addButton = button(addLabel, () => this.#add().focus());
    /** @type {HTMLElement} */
    this.element = h("fieldset", { class: "item-rows" }, h("legend", {}, legend), this.#addButton);
    if (!parts) this.#add();
    for (const { sku, item_number, quantity, title = "Withdrawn" } of parts ?? []) {
      this.#add(sku ?? `#${item_number}`, quantity, title);
    }
  }

  /**
   * Reads the rows and looks up their items. Throws `Invalid` for a malformed field, and rejects with `Invalid` for an
   * unknown code.
   * @returns {Promise<ItemRow[]>}
   */
  read() {
    const filled = [...this.#rows]
      .filter((row) => row.code.read() || row.quantity.isChanged() || row.total?.isChanged());
    const typed = filled.map(({ code, quantity, total }) => ({
      code: code.read() ?? invalid("A row has no item. Enter its code, or remove the row."),
      quantity: quantity.read(),
      total: total?.read() ?? undefined,
    }));
    return Promise.all(typed.map(async ({ code, ...amounts }) => ({ item: await itemWith(code), ...amounts })));
  }

  /** @returns {HTMLInputElement} the field for the code */
  #add(code = "", units = 1, title = "") {
    this.#made += 1;
    const name = `row-${this.#made}`;
    const plain = { "data-scanned": true, spellcheck: "false", autocapitalize: "off" };
    const row = {
      code: textField(`${name}-code`, "SKU, barcode or #number", code, plain),
      quantity: unitsField(`${name}-units`, "Units", { value: units, min: 1, max: MAX_UNITS, required: true }),
      total: this.#hasTotals ? amountField(`${name}-total`, "Total", { placeholder: "List price" }) : undefined,
    };
    const input = inputOf(row.code);
    const status = h("p", { class: "hint", role: "status", dir: "auto" }, title);
    input.addEventListener("input", () => setText(status, ""));
    input.addEventListener("change", () => showItem(input, status));
    // The dialog cancels a scanner's Enter key, so no `change` event fires after a scan.
    input.addEventListener("keydown", ({ key }) => key === "Enter" && showItem(input, status));
    const remove = button("Remove", () => {
      this.#rows.delete(row);
      element.remove();
      this.element.dispatchEvent(new Event("input", { bubbles: true }));
      this.#addButton.focus();
    });
    const element = h("div", { class: "item-row" },
      row.code.element, row.quantity.element, row.total?.element, remove, status);
    this.#rows.add(row);
    this.#addButton.before(element);
    return input;
  }
}
