//! The table with each variant's price, SKU, barcode and initial stock. A product without options shows plain fields.

import { count, h, many, setAttr, setText } from "../../shared/dom.js";
import { productTitle } from "../../shared/variants.js";
import { MAX_BYTES, MAX_UNITS, inputOf, invalid, priceField, textField, unitsField } from "../ui/fields.js";
import { badge, muted } from "../ui/widgets.js";
import { MAX_VARIANTS, nameOf } from "./draft.js";

/** @typedef {import("../ui/fields.js").Field} Field */
/** @typedef {import("./draft.js").Row} Row */
/**
 * The input fields of one variant. Only a new variant has a field for its stock.
 * @typedef {{cost: Field, sku: Field, barcode: Field, quantity?: Field}} Cells
 */

/**
 * Makes Enter move to the next field in the same column, so that a scanner can fill a column.
 * @type {(event: KeyboardEvent & {target: HTMLInputElement, currentTarget: Element}) => void}
 */
function moveDown(event) {
  if (event.type !== "scan" && event.key !== "Enter") return;
  event.preventDefault();
  const column = [...event.currentTarget.querySelectorAll("input")].filter(({ name }) => name === event.target.name);
  const next = column[column.indexOf(event.target) + 1] ?? event.target;
  next.focus();
  next.select();
}

export class VariantTable {
  /** @type {HTMLElement} */
  element = h("div", { class: "variants" });
  #summary = h("p", { role: "status" });
  /** @type {WeakMap<Row, Cells>} */
  #cells = new WeakMap();
  #made = 0;
  #draft;
  #price;
  #title;

  /**
   * @param {import("./draft.js").Draft} draft
   * @param {Field} price the field with the price for all variants
   * @param {string} title the product's title
   */
  constructor(draft, price, title) {
    this.#draft = draft;
    this.#price = price;
    this.#title = title;
    inputOf(price).addEventListener("input", () => draft.rows.forEach((row) => this.#takePrice(this.#cellsOf(row))));
    this.draw();
  }

  /**
   * Reads all values of a new variant, or the changed values of a stored variant. Throws `Invalid` for invalid input.
   * @type {(row: Row) => Record<string, any>}
   */
  read(row) {
    const cells = { ...this.#cellsOf(row), ...(!this.#draft.hasVariants && { cost: this.#price }) };
    return Object.fromEntries(Object.entries(cells).filter(([, field]) => !row.item || field.isChanged()).map(([name, field]) => [name, field.read()]));
  }

  /** Throws `Invalid` unless the number of variants is within the limits. */
  check() {
    if (this.#excess()) invalid(this.#excess());
    if (this.#draft.included.length === 0) invalid("Tick at least one variant.");
  }

  /** @type {(row: Row) => void} */
  focusSku(row) {
    // Focus after a timeout, because the form's fields stay disabled until the error has been shown.
    setTimeout(() => inputOf(this.#cellsOf(row).sku).focus());
  }

  draw() {
    const { rows, hasVariants } = this.#draft;
    const label = this.#price.element.querySelector("bdi");
    if (label) setText(label, hasVariants ? `${this.#price.label} for all variants` : this.#price.label);
    inputOf(this.#price).required = !hasVariants;
    if (!hasVariants) {
      const { sku, barcode, quantity } = this.#labelled(rows[0]);
      return this.element.replaceChildren(h("div", { class: "single" }, sku.element, barcode.element, quantity?.element));
    }
    const headings = ["Variant", this.#price.label, "SKU", "Barcode", rows.some((row) => row.item) ? "Stock" : "Units on hand"];
    this.#drawSummary();
    return this.element.replaceChildren(this.#summary, h("table", { "aria-label": "Variants", onkeydown: moveDown, onscan: moveDown },
      h("thead", {}, h("tr", {}, headings.map((heading) => h("th", { scope: "col" }, heading)))),
      h("tbody", {}, rows.map((row) => this.#tableRow(row)))));
  }

  #excess() {
    const { combinations, options } = this.#draft;
    const hasNewValue = options.some(({ values }) => values.some((value) => !value.isStored));
    return combinations > MAX_VARIANTS && hasNewValue
      ? `These options make ${count(combinations)} combinations, and the limit is ${count(MAX_VARIANTS)}. Remove some values, or import the variants from a file.` : "";
  }

  #drawSummary() {
    const { rows, included } = this.#draft;
    const added = included.filter((row) => !row.item).length;
    const parts = [many(included.length, "variant"), added > 0 && added < included.length && `${count(added)} new`, rows.length > included.length && `${count(rows.length - included.length)} left out`];
    setText(this.#summary, this.#excess() || parts.filter(Boolean).join(" · "));
    setAttr(this.#summary, "class", this.#excess() ? "notice" : "summary");
  }

  /** @type {(row: Row) => HTMLElement} */
  #tableRow(row) {
    const { item } = row;
    const { cost, sku, barcode, quantity } = this.#labelled(row);
    const fill = () => {
      const stock = quantity?.element ?? muted(item?.tracked === false ? "Not tracked" : `${count(item?.quantity ?? 0)} available`);
      const cells = row.isIncluded ? [cost.element, sku.element, barcode.element, stock].map((content) => h("td", {}, content)) : [h("td", { colspan: 4 }, muted("Left out"))];
      [...element.children].slice(1).forEach((cell) => cell.remove());
      element.append(...cells);
    };
    const onchange = () => {
      row.isIncluded = !row.isIncluded;
      fill();
      this.#drawSummary();
    };
    const name = h("bdi", {}, nameOf(row));
    const hasOwnTitle = item && row.choice.size > 0 && productTitle(item) !== this.#title;
    const heading = item
      ? [name, " ", item.on_sale === false && badge("Hidden"), hasOwnTitle && h("div", { class: "hint", dir: "auto" }, item.title)]
      : h("label", {}, h("input", { type: "checkbox", name: "included", checked: row.isIncluded, onchange }), name);
    const element = h("tr", { "data-variant": nameOf(row) }, h("th", { scope: "row" }, heading));
    fill();
    return element;
  }

  /**
   * Returns a variant's fields, after updating their screen-reader labels to the variant's current name.
   * @type {(row: Row) => Cells}
   */
  #labelled(row) {
    const cells = this.#cellsOf(row);
    Object.values(cells).forEach((field) => setAttr(inputOf(field), "aria-label", this.#draft.hasVariants && `${field.label} of ${nameOf(row)}`));
    return cells;
  }

  /** @type {(row: Row) => Cells} */
  #cellsOf(row) {
    const known = this.#cells.get(row);
    if (known) return known;
    const { item } = row;
    const id = `variant-${(this.#made += 1)}`;
    const code = { "data-scanned": true, maxBytes: MAX_BYTES.identifier, spellcheck: "false", autocapitalize: "off" };
    const cells = {
      cost: priceField(item?.cost, { id: `${id}-cost`, name: "variant_cost" }),
      sku: textField("sku", "SKU", item?.sku, { id: `${id}-sku`, ...code }),
      barcode: textField("barcode", "Barcode", item?.barcode, { id: `${id}-barcode`, ...code }),
      ...(!item && { quantity: unitsField("quantity", "Units on hand", { id: `${id}-quantity`, value: 0, max: MAX_UNITS, required: true }) }),
    };
    if (!item) this.#takePrice(cells);
    this.#cells.set(row, cells);
    return cells;
  }

  /**
   * Copies the price for all variants into one variant's field, or restores the variant's own price if that is empty.
   * @type {(cells: Cells) => void}
   */
  #takePrice({ cost }) {
    const input = inputOf(cost);
    input.value = inputOf(this.#price).value.trim() || input.defaultValue;
    input.dispatchEvent(new Event("input"));
  }
}
