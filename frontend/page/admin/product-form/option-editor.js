//! The controls for the names and values of a product's options.

import { count, h, setText } from "../../shared/dom.js";
import { invalid } from "../ui/fields.js";
import { isolateQuoted } from "../ui/format.js";
import { button } from "../ui/widgets.js";
import { MAX_VARIANTS } from "./draft.js";
import { loose } from "./naming.js";

/** @typedef {import("./draft.js").Draft} Draft */
/** @typedef {import("./draft.js").Option} Option */
/** @typedef {import("./draft.js").Value} Value */

const NEXT_VALUE = "Add a value";
const EXAMPLES = [["Size", "S, M, L"], ["Colour", "Red, Blue"], ["Material", "Linen, Cotton"]];

/**
 * Splits comma-separated option values. A single comma between digits is kept as a decimal comma, as in "1,5 l".
 * @type {(text: string) => string[]}
 */
const valuesIn = (text) => text.split(/(?<![\d,])\s*,|,(?!\d)|(?<=\d,\d+),|,(?=\d+,\d)/).map((one) => one.trim()).filter(Boolean);

/** @type {(name: string, text: string) => string} */
const repeatedValue = (name, text) => `“${name || "This option"}” has the value “${text}” already. Case and spaces make no difference.`;

/**
 * Returns a `keydown` handler that runs `action` on Enter, instead of submitting the form.
 * @type {(action: () => unknown) => (event: KeyboardEvent) => void}
 */
const onEnter = (action) => (event) => {
  if (event.key !== "Enter" || event.isComposing) return;
  event.preventDefault();
  action();
};

export class OptionEditor {
  #draft;
  #onChange;
  #add = button("Add option", () => this.#addOption());
  /** @type {Map<Option, {commit: () => string, entry: HTMLElement, name: HTMLElement}>} */
  #controls = new Map();
  /**
   * The options and values that the user has edited. Empty or duplicate entries from an import are rejected only if
   * they were edited.
   * @type {Set<Option | Value>}
   */
  #edited = new Set();
  /** @type {HTMLElement} */
  element;

  /**
   * @param {Draft} draft
   * @param {() => void} onChange
   */
  constructor(draft, onChange) {
    this.#draft = draft;
    this.#onChange = onChange;
    this.element = h("fieldset", { class: "options" }, h("legend", {}, "Options"),
      h("p", { class: "hint" }, `Such as size or colour. Each combination of values is a variant, up to ${count(MAX_VARIANTS)}.`),
      draft.options.map((option) => this.#optionRow(option)), this.#add);
  }

  /** Focuses the control for adding the next variant. */
  focus() {
    ([...this.#controls.values()][0]?.entry ?? this.#add).focus();
  }

  /** Commits any values that are still being typed, and throws `Invalid` if the options are not valid. */
  check() {
    /** @type {(control: HTMLElement, message: string) => never} */
    const refuse = (control, message) => {
      control.focus();
      return invalid(message);
    };
    for (const [option, { commit, entry, name }] of this.#controls) {
      const error = commit();
      if (error) refuse(entry, error);
      if (!option.name && option.values.length === 0) continue;
      if (!option.name) refuse(name, "Enter a name for each option, such as “Size”.");
      if (option.values.length === 0 || option.values.some((value) => !value.text && this.#edited.has(value))) refuse(entry, `Enter a value for the option “${option.name}”.`);
      if (this.#edited.has(option) && this.#draft.options.some((other) => other !== option && loose(other.name) === loose(option.name))) {
        refuse(name, `Two options are named “${option.name}”. Rename or remove one.`);
      }
      const twin = option.values.find((value) => this.#edited.has(value) && option.values.some((other) => other !== value && loose(other.text) === loose(value.text)));
      if (twin) refuse(entry, repeatedValue(option.name, twin.text));
    }
  }

  #changed() {
    this.#draft.update();
    this.#onChange();
  }

  #addOption() {
    const option = { name: "", values: [] };
    this.#draft.options.push(option);
    this.#add.before(this.#optionRow(option));
    this.#controls.get(option)?.name.focus();
  }

  /**
   * Draws one editable option value. A stored value has no remove button, because removing the value would mean
   * withdrawing its variants.
   * @type {(option: Option, value: Value, entry: HTMLElement) => HTMLElement}
   */
  #chip(option, value, entry) {
    const oninput = () => {
      value.text = input.value.trim();
      this.#edited.add(value);
      remove?.setAttribute("aria-label", `Remove ${value.text}`);
      this.#changed();
    };
    const onclick = () => {
      option.values.splice(option.values.indexOf(value), 1);
      chip.remove();
      entry.focus();
      this.#changed();
    };
    const input = h("input", { value: value.text, size: Math.max(value.text.length, 2), dir: "auto", autocomplete: "off", "aria-label": "Value", onkeydown: onEnter(() => {}), oninput });
    const remove = value.isStored ? null : h("button", { type: "button", "aria-label": `Remove ${value.text}`, onclick }, "×");
    const chip = h("span", { class: "chip" }, input, remove);
    return chip;
  }

  /** @type {(option: Option) => HTMLElement} */
  #optionRow(option) {
    const [exampleName, exampleValues] = EXAMPLES[this.#controls.size % EXAMPLES.length];
    const note = h("p", { class: "hint", role: "status" });
    const commit = () => {
      const repeated = [];
      const { length } = option.values;
      for (const text of valuesIn(entry.value)) {
        if (option.values.some((value) => loose(value.text) === loose(text))) repeated.push(text);
        else entry.before(this.#chip(option, option.values[option.values.push({ text }) - 1], entry));
      }
      entry.value = repeated.join(", ");
      if (option.values.length > 0) entry.placeholder = NEXT_VALUE;
      const error = repeated.length ? repeatedValue(option.name, repeated[0]) : "";
      setText(note, isolateQuoted(error));
      if (option.values.length > length) this.#changed();
      return error;
    };
    const rename = () => {
      option.name = name.value.trim();
      this.#edited.add(option);
    };
    const remove = () => {
      this.#draft.options.splice(this.#draft.options.indexOf(option), 1);
      this.#controls.delete(option);
      row.remove();
      this.#add.focus();
      this.#changed();
    };
    const common = { dir: "auto", autocomplete: "off" };
    const name = h("input", { ...common, name: "option", value: option.name, placeholder: exampleName, "aria-label": "Option name", oninput: rename, onkeydown: onEnter(() => entry.focus()) });
    /** @type {HTMLInputElement} */
    const entry = h("input", { ...common, name: "values", placeholder: option.isStored ? NEXT_VALUE : exampleValues, "aria-label": "Add values, separated by commas", onblur: commit, onkeydown: onEnter(commit) });
    // A stored option with several values cannot be removed, because the stored variants could become identical.
    const isNeeded = option.isStored && option.values.length > 1;
    const row = h("div", { class: "option", role: "group", "aria-label": option.name || "New option" },
      name, h("div", { class: "values" }, option.values.map((value) => this.#chip(option, value, entry)), entry), !isNeeded && button("Remove option", remove), note);
    this.#controls.set(option, { commit, entry, name });
    return row;
  }
}
