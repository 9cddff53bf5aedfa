//! The user's choices for an import, and the controls for those that are not part of the reading.

import { h } from "../../shared/dom.js";
import { Reading } from "./reading.js";
import { CONTROLS, OPTIONS } from "./terms.js";

/** @typedef {import("../types.js").ImportPreview} Preview */

const DEFAULTS = { existing: "update", ask: "true" };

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
  values = { ...DEFAULTS };
  /**
   * The file's locations and the store's locations, as choices for the options of the same names.
   * @type {Record<string, string[][]>}
   */
  #found = {};
  #hasTitles = true;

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
    this.#hasTitles = "title" in preview.meanings;
    if (preview.translated) this.values.headers = "translated";
    this.reading.learn(preview);
  }

  clearValues() {
    this.values = { ...DEFAULTS };
  }

  /** @returns {string} */
  get query() {
    const values = Object.entries(this.values).filter(([name, value]) => value
      && (name !== "stock" || this.values.existing === "update") && (name !== "delivery" || this.isDelivery));
    return String(new URLSearchParams([...values, ...this.reading.parameters]));
  }

  /** @type {(parameter: string, value: string) => void} */
  set(parameter, value) {
    if (parameter in CONTROLS) this.reading.answer(parameter, value);
    else this.values[parameter] = value;
    if (value && parameter.startsWith("location")) this.values[parameter === "location" ? "locations" : "location"] = "";
    this.onChange();
  }

  /**
   * Draws the controls for the options `names`. While `questions` are unanswered, the stock option has no default.
   * @type {(names: string[], questions?: Preview["questions"]) => HTMLElement}
   */
  optionControls(names, questions = []) {
    const hasChoice = (/** @type {string} */ name) => this.values[name] || OPTIONS[name][1].length > 1 || this.#found[name]?.length;
    return h("div", { class: "filters" }, names.filter(hasChoice).map((name) => {
      const [label, fixed] = OPTIONS[name];
      const disabled = name === "stock" && this.values.existing !== "update";
      // A file without titles is a stock count, so by default its quantities replace the store's.
      const usual = name === "stock" && !this.#hasTitles ? "set" : fixed[0][0];
      const isAsked = name === "stock" && !this.values.stock && questions.length > 0;
      const value = disabled ? "keep" : this.values[name] ?? (isAsked ? "" : usual);
      const choices = [...(isAsked ? [["", "Not chosen"]] : []), ...fixed, ...(this.#found[name] ?? [])];
      if (!choices.some(([known]) => known === value)) choices.push([value, value]);
      const onchange = withControl((menu) => this.set(name, menu.value));
      return h("label", { "data-key": name }, label, h("select", { name, disabled, onchange }, menuEntries(choices, value)));
    }));
  }

  get isDelivery() {
    return this.values.existing === "update" && this.values.stock === "add";
  }

  /** @returns {HTMLElement} */
  deliveryControl() {
    const onchange = withControl((input) => this.set("delivery", input.value.trim()));
    const input = h("input", { name: "delivery", value: this.values.delivery ?? "", maxlength: 200, onchange });
    return h("div", { class: "filters", "data-key": "delivery" }, h("label", {}, "Number of the delivery note (optional)", input));
  }
}
