//! The form fields that apply to all variants of a product. A field whose value differs between variants starts empty,
//! and changes nothing until it is filled in.

import { many } from "../../shared/dom.js";
import { hasShipments } from "../../shared/settings.js";
import { productTitle } from "../../shared/variants.js";
import { MAX_BYTES, checkField, inputOf, pairsField, priceField, textField } from "../ui/fields.js";
import { ITEM_FIELDS } from "../item/item-fields.js";
import { topicField } from "../store/topics.js";

/** @typedef {import("../types.js").Item} Item */
/** @typedef {import("../ui/fields.js").Field} Field */

const VARIES = "Differs between variants";
const KNOWN_ATTRIBUTES = { description: "Description", image: "Picture address", vendor: "Vendor" };

/** The defaults of an item's boolean fields, which responses omit. */
export const SWITCH_DEFAULTS = Object.fromEntries(ITEM_FIELDS.filter(({ isSwitch }) => isSwitch).map(({ name, isOnByDefault }) => [name, isOnByDefault]));

/** @type {(item: Partial<Item>) => typeof ITEM_FIELDS} */
const offeredFor = (item) => ITEM_FIELDS
  .filter(({ form, followsParts }) => (form === "Always" || (form === "WithShipments" && hasShipments())) && !(followsParts && item.parts));

/** @type {(item: Record<string, any>) => Field[]} */
export const switchFields = (item) => offeredFor(item)
  .filter(({ isSwitch }) => isSwitch)
  .map(({ name, label, hint, isOnByDefault }) => checkField(name, label, item[name] ?? isOnByDefault, hint));

/**
 * Returns the text fields that each variant has on its own, such as SKU and barcode.
 * @type {(item: Record<string, any>) => Field[]}
 */
export const codeFields = (item) => offeredFor(item)
  .filter(({ isSwitch }) => !isSwitch)
  .map(({ name, label, hint }) => textField(name, label, item[name], { hint, "data-scanned": true, maxBytes: MAX_BYTES.identifier }));

/** @type {(attributes?: Record<string, string>) => Field} */
export const attributesField = (attributes) => pairsField("attributes", "More details", "Add attribute", attributes, KNOWN_ATTRIBUTES);

/** @type {(product?: string) => Field} */
export const groupField = (product) =>
  textField("product", "Variant group", product, { hint: "Items with the same group, such as “linen-shirt”, are variants of one product.", maxBytes: MAX_BYTES.identifier });

/**
 * Copies the properties `names` from `values`, with `null` for absent properties.
 * @type {(values: Record<string, any>, names: string[]) => Record<string, any>}
 */
export const pick = (values, names) => Object.fromEntries(names.map((name) => [name, Object.hasOwn(values, name) ? values[name] ?? null : null]));

/**
 * Returns only the attributes that changed, with `null` for removed attributes, because the store merges by name.
 * @type {(before: Record<string, string>, after: Record<string, string>) => Record<string, string | null>}
 */
export function attributeChanges(before, after) {
  return pick(after, Object.keys({ ...before, ...after }).filter((name) => before[name] !== after[name]));
}

/**
 * Returns the product title that most variants have. In a tie, the earliest variant wins.
 * @type {(items: Item[]) => string}
 */
function commonTitle(items) {
  const titles = items.map(productTitle);
  const uses = titles.map((title) => titles.filter((other) => other === title).length);
  return titles[uses.indexOf(Math.max(...uses))] ?? "";
}

/**
 * Makes a checkbox indeterminate, for a setting whose value differs between variants.
 * @type {(field: Field) => Field}
 */
function undecided(field) {
  const input = inputOf(field);
  // `checked` is false, so that the first click ticks the box.
  Object.assign(input, { indeterminate: true, checked: false });
  const remark = new Text(" (some variants)");
  field.element.querySelector("label")?.append(remark);
  input.addEventListener("change", () => remark.remove());
  return { ...field, isChanged: () => !input.indeterminate };
}

export class SharedFields {
  /** @type {Record<string, any>} What all stored variants have in common. */
  #common;
  #template;

  /** @param {Item[]} items the stored variants, starting with the variant whose page is open */
  constructor(items) {
    /** @type {Record<string, any>[]} */
    const all = items;
    /** @type {Record<string, any>} */
    const first = items[0] ?? { topic: "Other" };
    const varies = (/** @type {string} */ name) => all.some((item) => item[name] !== first[name]);
    const attributeVaries = (/** @type {string} */ name) => items.some((item) => item.attributes?.[name] !== first.attributes?.[name]);
    const attributes = Object.fromEntries(Object.entries(first.attributes ?? {}).filter(([name]) => !attributeVaries(name)));
    this.#common = { ...Object.fromEntries(Object.entries(first).filter(([name]) => !varies(name))), attributes };
    this.#template = first;

    this.storedTitle = commonTitle(items);
    const others = items.filter((item) => productTitle(item) !== this.storedTitle).length;
    const hint = others ? `A new title does not apply to ${many(others, "variant")} whose title differs.` : "";
    this.title = textField("title", "Title", this.storedTitle, { required: true, maxBytes: MAX_BYTES.title, hint });
    this.price = priceField(this.#common.cost, { placeholder: varies("cost") && VARIES });
    this.topic = topicField(this.#common.topic);
    if (varies("topic")) Object.assign(inputOf(this.topic), { placeholder: VARIES, required: false });
    const parts = items.every((item) => item.parts) ? first.parts : undefined;
    this.switches = switchFields({ ...this.#common, parts }).map((field) => (varies(field.name) ? undecided(field) : field));
    this.attributes = attributesField(attributes);
    for (const name of Object.keys(KNOWN_ATTRIBUTES).filter(attributeVaries)) this.attributes.element.querySelector(`[name=${name}]`)?.setAttribute("placeholder", VARIES);
  }

  /**
   * Reads the edited values, except the title and the price. Throws `Invalid` for invalid input.
   * @returns {Record<string, any>}
   */
  edits() {
    const edited = [this.topic, ...this.switches].filter((field) => field.isChanged());
    const attributes = this.attributes.isChanged() ? attributeChanges(this.#common.attributes, this.attributes.read() ?? {}) : {};
    return { ...Object.fromEntries(edited.map(({ name, read }) => [name, read()])), attributes };
  }

  /**
   * Returns the values that a new variant inherits. They include the opening time and the limit per customer, so that
   * the new variant cannot be bought before the other variants.
   * @returns {Record<string, any>}
   */
  forNewVariant() {
    const { attributes: changes, ...edits } = this.edits();
    const attributes = Object.entries({ ...this.#common.attributes, ...changes }).filter(([, value]) => value !== null);
    const inherited = pick(this.#common, [...Object.keys(SWITCH_DEFAULTS), "opens_at", "per_customer"]);
    return { topic: this.#template.topic, ...inherited, ...edits, attributes: attributes.length ? Object.fromEntries(attributes) : null };
  }
}
