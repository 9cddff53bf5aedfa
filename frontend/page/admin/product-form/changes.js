//! Converts the product form to the changes for each variant, and rejects duplicate variants and duplicate SKUs.

import { variantName } from "../../shared/variants.js";
import { MAX_BYTES, bytesOf, invalid, tooLong } from "../ui/fields.js";
import { nameOf, optionsOf } from "./draft.js";
import { retitled, signature, variantTitle } from "./naming.js";
import { SWITCH_DEFAULTS } from "./shared-fields.js";

/** @typedef {import("../types.js").Item} Item */
/** @typedef {import("./draft.js").Row} Row */
/**
 * The values to save for one row: all values for a new variant, or the changed values for an existing variant.
 * @typedef {{row: Row, values: Record<string, any>}} Change
 */

/** @type {(a: unknown, b: unknown) => boolean} */
export const isSame = (a, b) => JSON.stringify(a ?? null) === JSON.stringify(b ?? null);

/** @type {(values: Record<string, any>, stored: Record<string, any>) => Record<string, any>} */
const differing = (values, stored) => Object.fromEntries(Object.entries(values).filter(([name, value]) => !isSame(value, stored[name])));

/**
 * Reads the product form, and returns what to save for each variant. Throws `Invalid` for invalid input.
 * @param {Row[]} rows
 * @param {{title: string, shared: import("./shared-fields.js").SharedFields, table:
 *   import("./variant-table.js").VariantTable}} form
 * @param {Record<string, any>} more extra edits to apply to all existing variants
 * @returns {Change[]} one for each row
 */
export function readChanges(rows, { title, shared, table }, more) {
  const own = rows.map((row) => table.read(row));
  const [{ attributes, ...edits }, inherited] = [shared.edits(), shared.forNewVariant()];
  return rows.map((row, index) => {
    const { item } = row;
    const options = optionsOf(row);
    const wanted = { ...own[index], options: row.choice.size ? options : null };
    if (!item) {
      // Omit what a new item has by default: empty fields, and boolean fields at their defaults.
      const isGiven = (/** @type {[string, unknown]} */ [name, value]) => value !== null && value !== SWITCH_DEFAULTS[name];
      const values = Object.entries({ title: variantTitle(title, options), ...inherited, ...wanted }).filter(isGiven);
      return withinLimits({ row, values: Object.fromEntries(values) });
    }
    const values = differing({ title: retitled(item, options, { from: shared.storedTitle, to: title }), ...edits, ...more, ...wanted }, item);
    // The store rejects changes to a kit's `tracked`, which is derived from the kit's parts.
    if (item.parts) delete values.tracked;
    const newAttributes = differing(attributes, item.attributes ?? {});
    return withinLimits({ row, values: Object.keys(newAttributes).length ? { ...values, attributes: newAttributes } : values });
  });
}

/**
 * Foresees the question for the price of an item that `values` would put on sale for nothing.
 * @type {(item: Item | undefined, values: Record<string, any>) => import("../store/writes.js").Doubt[]}
 */
export const priceDoubts = (item, values) => (item?.cost === 0 && values.on_sale && !("cost" in values)
  ? [{ code: "price-needed", facts: { item_number: item.item_number } }]
  : []);

/** @type {(change: Change) => Change} */
function withinLimits(change) {
  const { title = "", options } = change.values;
  const excess = { title: bytesOf(title) - MAX_BYTES.title, "text of the options": bytesOf(Object.entries(options ?? {}).flat().join("")) - MAX_BYTES.options };
  for (const [what, bytes] of Object.entries(excess)) if (bytes > 0) invalid(tooLong(`The ${what} of “${nameOf(change.row).slice(0, 40)}”`, bytes));
  return change;
}

/**
 * Finds two variants that would have the same key in `field`. Existing duplicates are tolerated as long as the form
 * does not change that field.
 * @type {(changes: Change[], field: "options" | "sku", keyOf: (value: any) => string) => Change[] | undefined}
 */
function repeated(changes, field, keyOf) {
  const isSet = (/** @type {Change} */ { values }) => field in values;
  const keys = changes.map((change) => keyOf(isSet(change) ? change.values[field] : change.row.item?.[field]));
  for (const [index, change] of changes.entries()) {
    const other = isSet(change) && keys[index] ? changes.find((_, at) => at !== index && keys[at] === keys[index]) : undefined;
    if (other) return [change, other];
  }
  return undefined;
}

/**
 * Throws `Invalid` if two variants would have the same options or the same SKU.
 * @type {(changes: Change[], table: import("./variant-table.js").VariantTable) => void}
 */
export function checkDistinct(changes, table) {
  const [equal] = repeated(changes, "options", signature) ?? [];
  if (equal) invalid(`Two variants would be “${nameOf(equal.row)}”. Give them different values, with “Edit variant” on the page of one of them.`);
  const [first, second] = repeated(changes, "sku", (sku) => sku?.trim().toLowerCase() ?? "") ?? [];
  if (!first) return;
  table.focusSku("sku" in second.values ? second.row : first.row);
  invalid(`“${nameOf(first.row)}” and “${nameOf(second.row)}” have the same SKU, “${first.values.sku}”. Give each variant its own, or none.`);
}

/**
 * Throws `Invalid` if one of the variants in `others` already has these options.
 * @type {(options: Record<string, string> | null | undefined, others: Item[]) => void}
 */
export function checkNoTwin(options, others) {
  const twin = options && others.find((item) => signature(item.options) === signature(options));
  if (twin) invalid(`Not saved: this product has the variant “${variantName(twin)}” already, as item #${twin.item_number}. Case and spaces make no difference.`);
}
