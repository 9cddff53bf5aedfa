//! The options of a product that is being edited, and the variants that they generate.

/** @typedef {import("../types.js").Item} Item */
/** @typedef {{text: string, isStored?: boolean}} Value */
/** @typedef {{name: string, values: Value[], isStored?: boolean}} Option */

/**
 * One variant in the product form. A row refers to `Value` objects rather than to their texts, so that it keeps its
 * item and its typed input when a value is renamed.
 * @typedef {object} Row
 * @property {Map<Option, Value>} choice the variant's value for each option. An imported variant may lack an option
 * @property {boolean} isIncluded
 * @property {Item} [item] the stored item, as it was when the form opened. Absent for a new variant
 */

/** The most variants in the product form. Nobody could check a longer table before saving it. */
export const MAX_VARIANTS = 250;

/** @type {(row: Row) => Record<string, string>} */
export const optionsOf = ({ choice }) => Object.fromEntries([...choice].map(([option, value]) => [option.name, value.text]));

/**
 * Returns a variant's name, like "M / Red", or the item's title if the variant has no options.
 * @type {(row: Row) => string}
 */
export const nameOf = ({ choice, item }) => [...choice.values()].map(({ text }) => text).join(" / ") || (item?.title ?? "");

export class Draft {
  /** @type {Option[]} */
  options = [];
  /** @type {Row[]} */
  rows;

  /** @param {Item[]} items the product's stored variants; empty for a new product */
  constructor(items) {
    this.rows = items.map((item) => ({ item, isIncluded: true, choice: new Map(Object.entries(item.options ?? {}).map(([name, text]) => this.#stored(name, text))) }));
    this.update();
  }

  /** @type {(name: string, text: string) => [Option, Value]} */
  #stored(name, text) {
    const option = this.options.find((one) => one.name === name) ?? { name, values: [], isStored: true };
    const value = option.values.find((one) => one.text === text) ?? { text, isStored: true };
    if (!this.options.includes(option)) this.options.push(option);
    if (!option.values.includes(value)) option.values.push(value);
    return [option, value];
  }

  /** @returns {Option[]} the options that have at least one value */
  get active() {
    return this.options.filter(({ values }) => values.length > 0);
  }

  get hasVariants() {
    return this.active.length > 0 || this.rows.length > 1;
  }

  get combinations() {
    return this.active.reduce((product, { values }) => product * values.length, 1);
  }

  get included() {
    return this.rows.filter((row) => row.isIncluded);
  }

  /** Regenerates the variant rows from the current options. Rows for stored items are always kept. */
  update() {
    const { active } = this;
    const places = (/** @type {Pick<Row, "choice">} */ { choice }) => active.map((option) => option.values.findIndex((value) => value === choice.get(option)));
    const kept = this.rows.filter((row) => adapt(row, active));
    const rows = kept.filter((row) => row.item);
    const taken = new Set(rows.map((row) => places(row).join()));
    const generated = this.combinations > MAX_VARIANTS ? [] : choices(active).map((choice) => ({ choice, isIncluded: !this.#wasLeftOut(choice) }));
    for (const row of [...kept.filter(({ item }) => !item), ...generated]) {
      if (!taken.has(places(row).join())) rows.push(row);
      taken.add(places(row).join());
    }
    if (active.length === 0) rows[0].isIncluded = true;
    const order = new Map(rows.map((row) => [row, places(row).map((place) => String(place + 1).padStart(4, "0")).join()]));
    this.rows = rows.sort((a, b) => String(order.get(a)).localeCompare(String(order.get(b))));
  }

  /**
   * Whether all values of this combination are already stored, but the product has no variant that combines them.
   * @type {(choice: Row["choice"]) => boolean}
   */
  #wasLeftOut(choice) {
    const stored = [...choice].filter(([option]) => option.isStored);
    const exists = this.rows.some((row) => row.item && stored.every(([option, value]) => row.choice.get(option) === value));
    return stored.length > 0 && stored.every(([, value]) => value.isStored) && !exists;
  }
}

/**
 * Returns all combinations of the options' values.
 * @type {(options: Option[]) => Row["choice"][]}
 */
function choices(options) {
  if (options.length === 0) return [new Map()];
  const [first, ...others] = options;
  const rest = choices(others);
  return first.values.flatMap((value) => rest.map((choice) => new Map([[first, value], ...choice])));
}

/**
 * Updates a row after the options have changed, giving it the first value of each new option. Returns false if the row
 * is unsaved and one of its values was removed.
 * @type {(row: Row, options: Option[]) => boolean}
 */
function adapt({ choice, item }, options) {
  [...choice.keys()].filter((option) => !options.includes(option)).forEach((option) => choice.delete(option));
  for (const option of options) {
    const value = choice.get(option);
    if (value ? option.values.includes(value) : option.isStored) continue;
    if (value && !item) return false;
    choice.set(option, option.values[0]);
  }
  return true;
}
