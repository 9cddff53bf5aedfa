//! The user's choices for an import, and the controls for those that are not part of the reading.

import { h } from "../../shared/dom.js";
import { Reading } from "./reading.js";
import { CONTROLS, OPTIONS, PURPOSES } from "./terms.js";

/** @typedef {import("../types.js").ImportPreview} Preview */

/**
 * The controls that share the parameter `bad_values`, by its value.
 * @type {Record<string, string>}
 */
const BAD_VALUES = { shorten: "long_titles", highest: "differing_prices" };

/** @type {(choices: string[][], chosen: string) => HTMLElement[]} */
export const menuEntries = (choices, chosen) => choices.map(([value, text]) => h("option", { value, selected: value === chosen }, text));

/**
 * Creates the listener of a control. Controls outlive a preview, so the listener reads the control when it is called.
 * @type {(listener: (control: HTMLInputElement) => void) => (event: Event) => void}
 */
export const withControl = (listener) => ({ target }) => listener(/** @type {HTMLInputElement} */ (target));

export class ImportOptions {
  reading = new Reading();
  /** @type {Record<string, string>} */
  values = {};
  /**
   * The file's locations and the store's locations, as choices for the options of the same names.
   * @type {Record<string, string[][]>}
   */
  #found = {};

  /** @param {() => void} onChange */
  constructor(onChange) {
    this.onChange = onChange;
  }

  /**
   * Updates the choices from the server's preview of the file, and from the store's locations.
   * @type {(preview: Preview, locations: string[][]) => void}
   */
  learn(preview, locations) {
    const named = preview.locations.length > 1 ? preview.locations : [];
    this.#found = { location: named.map((name) => [name, name]), into: locations };
    if (preview.translated) this.values.headers = "translated";
    this.reading.learn(preview);
  }

  clearValues() {
    this.values = {};
  }

  /** @returns {string} */
  get query() {
    const values = Object.entries(this.values).filter(([name, value]) => value && (name !== "delivery" || this.isDelivery))
      .map(([name, value]) => [BAD_VALUES[value] === name ? "bad_values" : name, value]);
    return String(new URLSearchParams([...values, ...this.reading.parameters]));
  }

  /** @type {(parameter: string, value: string) => void} */
  set(parameter, value) {
    this.answer([{ parameter, value }]);
  }

  /** @param {{parameter: string, value: string}[]} settings */
  answer(settings) {
    settings.forEach(({ parameter, value }) => this.#apply(parameter, value));
    this.onChange();
  }

  /** @type {(parameter: string, value: string) => void} */
  #apply(parameter, value) {
    if (parameter in CONTROLS) this.reading.answer(parameter, value);
    else this.values[(parameter === "bad_values" && BAD_VALUES[value]) || parameter] = value;
    if (value && parameter.startsWith("location")) this.values[parameter === "location" ? "locations" : "location"] = "";
  }

  /** @type {(names: string[]) => HTMLElement} */
  optionControls(names) {
    const hasChoice = (/** @type {string} */ name) => this.values[name] || OPTIONS[name][1].length > 1 || this.#found[name]?.length;
    return h("div", { class: "filters" }, names.filter(hasChoice).map((name) => {
      const [label, fixed] = OPTIONS[name];
      const value = this.values[name] ?? "";
      const choices = [...fixed, ...(this.#found[name] ?? [])];
      if (!choices.some(([known]) => known === value)) choices.push([value, value]);
      const onchange = withControl((menu) => this.set(name, menu.value));
      return h("label", { "data-key": name }, label, h("select", { name, onchange }, menuEntries(choices, value)));
    }));
  }

  /** @returns {string[][]} the code and the name of each of the store's locations */
  get storeLocations() {
    return this.#found.into ?? [];
  }

  get isDelivery() {
    return ["add", "add-again"].includes(this.values.stock);
  }

  /** @returns {string} the key in `PURPOSES` that the chosen options amount to */
  get purpose() {
    if (this.isDelivery) return "delivery";
    const counts = this.values.stock === "set";
    const match = Object.entries(PURPOSES).find(([, { existing, stock }]) => existing === (this.values.existing ?? "") && (stock === "set") === counts);
    return match?.[0] ?? "";
  }

  /** @returns {HTMLElement} */
  purposeControl() {
    const onchange = withControl(({ value }) => {
      const { existing, stock } = PURPOSES[value];
      this.answer([{ parameter: "existing", value: existing }, { parameter: "stock", value: stock }]);
    });
    const choices = Object.entries(PURPOSES).map(([key, { label }]) => [key, label]);
    return h("div", { class: "filters" }, h("label", {}, "This file is", h("select", { name: "purpose", onchange }, menuEntries(choices, this.purpose))));
  }

  /** @returns {HTMLElement} */
  deliveryControl() {
    const onchange = withControl((input) => this.set("delivery", input.value.trim()));
    const input = h("input", { name: "delivery", value: this.values.delivery ?? "", maxlength: 200, onchange });
    return h("div", { class: "filters", "data-key": "delivery" }, h("label", {}, "Number of the delivery note (optional)", input));
  }
}
