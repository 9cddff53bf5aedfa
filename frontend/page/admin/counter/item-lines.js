//! Lines of items from the catalogue: what an order sells, or the parts of a kit.

import { count, h, isolated, setAttr, setText } from "../../shared/dom.js";
import { currency, money } from "../../shared/settings.js";
import { partTitle } from "../../shared/sold.js";
import { fullTitle } from "../../shared/variants.js";
import { MAX_UNITS, amountField, inputOf, invalid, unitsField } from "../ui/fields.js";
import { decimal } from "../ui/format.js";
import { itemDetails } from "../ui/item-details.js";
import { suggestItems } from "../ui/item-search.js";
import { findByCode, findByNumbers } from "../scan/lookup.js";
import { button } from "../ui/widgets.js";
import { CodeEntry, MAX_CHOICES } from "./code-entry.js";
import { announce, lineRow } from "./line-form.js";
import { claimsOn, sellable, stockText } from "./supply.js";

/** @typedef {import("../ui/fields.js").Field} Field */
/**
 * An item as a line knows it. A kit's part has no `cost` until it has been read, nor if it was withdrawn.
 * @typedef {Partial<import("../types.js").Item> & {item_number: number, title: string}} Item
 */
/** @typedef {{item: Item, quantity: number, total?: number}} Line */
/**
 * @typedef {object} Row
 * @property {Item} item
 * @property {Field} units
 * @property {Field} [total]
 * @property {HTMLElement} detail
 * @property {HTMLElement} shortage
 * @property {HTMLElement} amount
 * @property {HTMLElement} element
 * @property {{key: string, text: string}} [claims] who has the units that the line lacks
 */

/** The store's limits for the lines of an order and the parts of a kit. */
const MAX_LINES = { order: 100, kit: 30 };

/** @type {(row: Row) => boolean} */
const hasTypedAmount = ({ total }) => total !== undefined && total.peek?.() !== null;

/** @type {(row: Row) => number | undefined} */
function amountOf({ item, units, total }) {
  const quantity = units.peek?.();
  const own = total ? total.peek?.() : null;
  if (quantity === undefined || own === undefined || item.cost === undefined) return undefined;
  const amount = own ?? item.cost * quantity;
  return Number.isSafeInteger(amount) ? amount : undefined;
}

export class ItemLines {
  /** @type {Row[]} */
  #rows = [];
  #made = 0;
  #list = h("div", { class: "line-rows" });
  #purpose;
  #hasTotals;
  /** @type {import("./supply.js").Terms} */
  #terms = {};
  entry = new CodeEntry({
    byCode: async (code) => {
      const { items } = await findByCode(code);
      return items.map((item) => this.#choice(item, items));
    },
    byName: async (q, signal = new AbortController().signal) => {
      // One more than is shown tells the entry that there are more.
      const { rows } = await suggestItems(q, MAX_CHOICES + 1, signal);
      return rows.map((item) => this.#choice(item, rows));
    },
    unknown: (text) => `No item matches “${text}”.`,
  });

  /**
   * @param {"order" | "kit"} purpose
   * @param {{parts?: import("../../shared/sold.js").Part[], hasTotals?: boolean}} options with `hasTotals`, a line's
   * amount can be typed
   */
  constructor(purpose, { parts = [], hasTotals = false } = {}) {
    this.#purpose = purpose;
    this.#hasTotals = hasTotals;
    /** @type {HTMLElement} */
    this.element = h("fieldset", { oninput: () => this.#draw() },
      h("legend", { class: purpose === "order" && "unseen" }, purpose === "kit" ? "Parts of one kit" : "Lines"), this.entry.element, this.#list);
    for (const part of parts) this.#addRow({ item_number: part.item_number, sku: part.sku, title: partTitle(part) }, part.quantity);
    this.#draw();
    // Ignore errors, because a kit can be saved without the prices of its parts.
    if (parts.length) this.refresh().catch(() => {});
  }

  /** @returns {number | undefined} what all lines cost, unless a field is invalid */
  sum() {
    const sum = this.#rows.reduce((all, row) => all + (amountOf(row) ?? NaN), 0);
    return Number.isSafeInteger(sum) ? sum : undefined;
  }

  /**
   * Throws `Invalid` for a malformed field.
   * @returns {Line[]}
   */
  read() {
    return this.#rows.map(({ item, units, total }) => ({ item, quantity: units.read(), total: total?.read() ?? undefined }));
  }

  /**
   * Reads the items again, and returns those whose list price has changed.
   * @returns {Promise<Item[]>}
   */
  async refresh() {
    const { items } = await findByNumbers([...new Set(this.#rows.map(({ item }) => item.item_number))]);
    const changed = [];
    for (const row of this.#rows) {
      const latest = items.find((item) => item.item_number === row.item.item_number) ?? row.item;
      if (latest.cost !== row.item.cost && !hasTypedAmount(row)) changed.push(latest);
      // This read leaves the attributes out.
      row.item = { ...latest, attributes: row.item.attributes };
    }
    announce(this.element);
    return changed;
  }

  /** @param {import("./supply.js").Terms} terms how the sale takes its units, which decides what is available */
  setTerms(terms) {
    this.#terms = terms;
    this.#draw();
  }

  /** @type {(number: number) => boolean} Whether an item's line says who has its units. */
  hasClaims(number) {
    return this.#rows.some(({ item, claims }) => item.item_number === number && claims?.text);
  }

  /** @type {(number: number) => string | undefined} */
  titleOf(number) {
    const items = this.#rows.flatMap(({ item }) => [item, ...(item.parts ?? []).map((part) => ({ ...part, title: partTitle(part) }))]);
    const found = items.find((item) => item.item_number === number);
    return found && fullTitle(found);
  }

  /**
   * @param {import("../types.js").Item} item
   * @param {import("../types.js").Item[]} all the items that are offered together
   * @returns {import("./code-entry.js").Choice}
   */
  #choice(item, all) {
    const detail = [...itemDetails(item, all).map(isolated), item.sku && isolated(item.sku), money(item.cost), stockText(item, this.#terms), item.on_sale === false && "hidden"].filter(Boolean).join(" · ");
    return { name: fullTitle(item), detail, add: () => this.#add(item), isShort: () => this.#isShort(item) };
  }

  /** @type {(item: import("../types.js").Item) => boolean} Whether the order has more of an item than is available. */
  #isShort(item) {
    const rows = this.#rows.filter((row) => row.item.item_number === item.item_number);
    return this.#purpose === "order" && rows.reduce((sum, { units }) => sum + (units.peek?.() ?? 0), 0) > sellable(item, this.#terms);
  }

  /** @type {(item: Item) => string} */
  #add(item) {
    if (this.#purpose === "kit" && item.parts) invalid(`“${item.title}” is a kit, so it cannot be a part. Enter its parts instead.`);
    // A typed amount is for the units that its line had then, so a further unit starts a line at the list price.
    const row = this.#rows.find((one) => one.item.item_number === item.item_number && !hasTypedAmount(one));
    const most = MAX_LINES[this.#purpose];
    if (!row && this.#rows.length >= most) invalid(`“${item.title}” was not added, because the limit is ${count(most)} lines.`);
    const before = row ? row.units.peek?.() : 0;
    if (before === undefined) invalid(`“${item.title}” was not added. Correct the units of its line, and add it again.`);
    const line = row ?? this.#addRow(item, 1);
    line.item = item;
    inputOf(line.units).value = String(before + 1);
    announce(inputOf(line.units));
    return `${count(before + 1)} × “${fullTitle(item)}”`;
  }

  /** @type {(item: Item, quantity: number) => Row} */
  #addRow(item, quantity) {
    this.#made += 1;
    const name = fullTitle(item);
    const units = unitsField(`row-${this.#made}-units`, "Units", { value: quantity, min: 1, max: MAX_UNITS, required: true });
    const total = this.#hasTotals ? amountField(`row-${this.#made}-total`, "Amount", {}) : undefined;
    const remove = button("×", () => {
      this.#rows = this.#rows.filter((other) => other !== row);
      row.element.remove();
      this.entry.input.focus();
      announce(this.element);
    }, "remove");
    setAttr(remove, "aria-label", `Remove ${name}`);
    const detail = h("p", { class: "hint" });
    const amount = h("p", { class: "line-amount" });
    const shortage = h("p", { class: "line-shortage", role: "alert" });
    const row = { item, units, total, detail, shortage, amount, element: lineRow(name, detail, units.element, total?.element ?? amount, remove, shortage) };
    this.#rows.push(row);
    this.#list.append(row.element);
    return row;
  }

  /** @param {Row} row */
  #drawShortage(row) {
    // The lines of an order have whole items, because each was looked up.
    const item = /** @type {import("../types.js").Item} */ (row.item);
    const { at } = this.#terms;
    const key = JSON.stringify([at, item]);
    if (!this.#isShort(item)) row.claims = undefined;
    else if (row.claims?.key !== key) {
      const claims = { key, text: "" };
      row.claims = claims;
      claimsOn(item, at).then((text) => {
        claims.text = text;
        this.#drawShortage(row);
      }).catch(reportError);
    }
    const isNew = row.claims && !row.shortage.textContent;
    setText(row.shortage, row.claims ? `Not enough: ${stockText(item, this.#terms)}. ${row.claims.text}`.trim() : "");
    if (isNew) row.shortage.scrollIntoView({ block: "nearest" });
  }

  #draw() {
    for (const row of this.#rows) {
      const { item, units, total, detail, amount } = row;
      const quantity = units.peek?.() ?? 0;
      const warning = this.#purpose === "order" && item.on_sale === false && "hidden, so it cannot be sold";
      setText(detail, [...itemDetails(item).map(isolated), item.sku && isolated(item.sku), item.cost !== undefined && `${money(item.cost)} each`, warning].filter(Boolean).join(" · "));
      this.#drawShortage(row);
      const sum = amountOf(row);
      setText(amount, sum === undefined ? "–" : money(sum));
      if (total) inputOf(total).placeholder = decimal(BigInt(item.cost ?? 0) * BigInt(quantity), currency().decimals);
    }
  }
}
