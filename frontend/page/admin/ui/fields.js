//! Labelled form fields that parse and validate what is typed.

import { count, h, many, setAttr, setText } from "../../shared/dom.js";
import { currency, money } from "../../shared/settings.js";
import { ZONE, dateTime, decimal, localTime, parseAmount } from "./format.js";
import { button } from "./widgets.js";

/**
 * @typedef {object} Field
 * @property {string} name
 * @property {string} label
 * @property {HTMLElement} element
 * @property {() => any} read returns the value for the API, or `null` if the field is empty. Throws `Invalid`
 * @property {() => any} [peek] is like `read`, but shows no error, and returns `undefined` for invalid input
 * @property {() => boolean} isChanged
 * @property {(value: any) => string} describe formats a value for a message
 */

/** The store's length limits for an item's fields, in bytes of UTF-8. */
export const MAX_BYTES = { title: 1024, topic: 256, identifier: 255, options: 512, attributes: 4096 };

/** The largest quantity that a form accepts, so that a barcode scanned into a quantity field is rejected. */
export const MAX_UNITS = 9_999_999;

/** @type {(text: string) => number} */
export const bytesOf = (text) => new TextEncoder().encode(text).length;

/** @type {(what: string, excess: number) => string} */
export const tooLong = (what, excess) => `${what} is too long by ${many(excess, "byte")}. Most characters are one byte, some up to four.`;

/** Thrown for invalid input in a form. If the message is empty, the field already shows the error. */
export class Invalid extends Error {}

/** @type {(message: string) => never} */
export function invalid(message) {
  throw new Invalid(message);
}

/**
 * @param {string} name
 * @param {string} label
 * @param {{hint?: string, id?: string} & Record<string, unknown>} attributes the attributes of the input element
 * @param {(text: string, input: HTMLInputElement) => unknown} parse
 * @param {(value: any) => string} [describe]
 * @returns {Field}
 */
function field(name, label, { hint = "", id = `field-${name}`, ...attributes }, parse, describe = (value) => `“${value}”`) {
  const note = h("p", { id: `${id}-note`, class: "hint" }, hint);
  const mark = (/** @type {string} */ error) => {
    setText(note, error || hint);
    setAttr(input, "aria-invalid", error ? "true" : false);
  };
  const input = h("input", { id, name, dir: "auto", autocomplete: "off", "aria-describedby": note.id, oninput: () => mark(""), ...attributes });
  const initial = input.value;
  const read = () => {
    try {
      return parse(input.value.trim(), input);
    } catch (error) {
      if (!(error instanceof Invalid)) throw error;
      mark(error.message);
      input.focus();
      throw new Invalid();
    }
  };
  const peek = () => {
    try {
      return parse(input.value.trim(), input);
    } catch (error) {
      if (error instanceof Invalid) return undefined;
      throw error;
    }
  };
  const isChanged = () => input.value !== initial || input.checked !== input.defaultChecked || input.validity.badInput;
  const element = h("div", { class: "field", "data-field": name }, h("label", { for: id }, h("bdi", {}, label)), input, note);
  return { name, label, element, read, peek, isChanged, describe };
}

/** @type {(field: Field) => HTMLInputElement} */
export const inputOf = ({ element }) => element.getElementsByTagName("input")[0];

/** @type {(name: string, label: string, value?: string, attributes?: Record<string, any>) => Field} */
export const textField = (name, label, value, { maxBytes = Infinity, ...attributes } = {}) => field(name, label, { value, ...attributes }, (text) => {
  if (bytesOf(text) > maxBytes) invalid(tooLong(label, bytesOf(text) - maxBytes));
  return text || (attributes.required ? invalid(`Enter a ${label.toLowerCase()}.`) : null);
});

/**
 * Creates a field for a signed percentage, whose value is read in hundredths of a percent.
 * @type {(name: string, label: string, hint: string) => Field}
 */
export const percentField = (name, label, hint) => field(name, label, { hint, required: true }, (text) => {
  const [, sign, digits = ""] = /^([-−+])\s*(.*?)\s*%?$/.exec(text) ?? [];
  const size = parseAmount(digits, 2);
  if (!size || size >= (sign === "+" ? 100_000 : 10_000)) invalid("Enter a change with its sign, such as +5 or -20.");
  return sign === "+" ? size : -size;
});

/** @type {(example: string) => Field} */
export const reasonField = (example) =>
  textField("reason", "Reason", "", { maxlength: 255, hint: `Optional, such as “${example}”. It stays in the history, so leave out customers’ names.` });

/** @type {(name: string, label: string, checked: boolean, hint?: string, id?: string) => Field} */
export const checkField = (name, label, checked, hint, id) =>
  field(name, label, { type: "checkbox", checked, hint, id },
    (_, input) => input.checked, (value) => (value ? "on" : "off"));

/**
 * Creates the checkbox that accepts a stock shortage. The checkbox is hidden until `ask` is called, after the store has
 * reported a shortage.
 * @returns {Field & {ask: () => void, dependsOn: (fields: Field[]) => void}}
 */
export function shortageField() {
  const box = checkField("accept_shortage", "Record the missing units as owed", false, "Their orders and holds stay, and the next units that become available go to them.");
  box.element.hidden = true;
  const withdraw = () => {
    box.element.hidden = true;
    box.element.querySelectorAll("input").forEach((input) => (input.checked = false));
  };
  return {
    ...box,
    read: () => box.read() || null,
    ask: () => (box.element.hidden = false),
    // The user accepted one specific shortage, so reset the checkbox when a quantity or a selection changes.
    dependsOn: (fields) => fields.filter(({ element }) => element.querySelector("select, [inputmode=numeric]")).forEach(({ element }) => element.addEventListener("input", withdraw)),
  };
}

/**
 * @type {(name: string, label: string, options: {value?: number, min?: number, max?: number, required?: boolean, hint?:
 *   string, id?: string}) => Field}
 */
export const unitsField = (name, label, { min = 0, max = Infinity, ...attributes }) =>
  field(name, label, { inputmode: "numeric", ...attributes }, (text) => {
    if (!text && !attributes.required) return null;
    const units = parseAmount(text, 0);
    if (units !== null && units >= min && units <= max) return units;
    return invalid(`Enter a whole number ${max === Infinity ? `of ${min} or more` : `from ${min} to ${count(max)}`}.`);
  }, count);

/**
 * Creates a drop-down field. `choices` are pairs of a value and its label.
 * @type {(name: string, label: string, choices: string[][], value?: string) => Field}
 */
export function selectField(name, label, choices, value = choices[0][0]) {
  const id = `field-${name}`;
  const select = h("select", { id, name }, choices.map(([one, text]) => h("option", { value: one, dir: "auto", selected: one === value }, text)));
  const element = h("div", { class: "field", "data-field": name }, h("label", { for: id }, label), select);
  return { name, label, element, read: () => select.value || null, isChanged: () => select.value !== value, describe: (one) => `“${one}”` };
}

/**
 * Creates a drop-down field without a default, because a wrong default would go unnoticed. `missing` is the error shown
 * if nothing is chosen.
 * @type {(name: string, label: string, choices: string[][], missing: string) => Field}
 */
export function choiceField(name, label, choices, missing) {
  const field = selectField(name, label, [["", "Choose…"], ...choices]);
  return { ...field, read: () => field.read() ?? invalid(missing) };
}

/**
 * Parses typed money into minor units, or throws `Invalid`. `own` is an order's currency; the default is the shop's
 * currency.
 * @type {(text: string, what: string, own?: string) => number}
 */
function parseMoney(text, what, own = undefined) {
  const { code, decimals } = currency(own);
  const symbol = money(0, own).replace(/[\d.\s]/g, "");
  const example = decimal(1250 * 10 ** Math.max(decimals - 2, 0), decimals);
  const help = code ? `Enter ${what} such as ${example}.` : "Enter a whole number: the shop has no currency.";
  const typed = text.toUpperCase();
  // Also accept the symbol without its letters, such as "$" for "CA$".
  const sign = [code, symbol, symbol.replace(/[A-Z]/g, "")].find((one) => typed.startsWith(one) || typed.endsWith(one));
  return parseAmount(typed.replace(sign ?? "", ""), decimals) ?? invalid(help);
}

/** @type {(cost?: number, attributes?: Record<string, unknown>) => Field} */
export function priceField(cost, attributes = {}) {
  const { code, decimals } = currency();
  const value = cost === undefined ? "" : decimal(cost, decimals);
  const all = { value, inputmode: "decimal", required: true, ...attributes };
  return field("cost", code ? `Price (${code})` : "Price", all, (text) => parseMoney(text, "a price"), money);
}

/** @type {(name: string, label: string, attributes: Record<string, unknown>, own?: string) => Field} */
export function amountField(name, label, attributes, own = undefined) {
  const { code } = currency(own);
  return field(name, code ? `${label} (${code})` : label, { inputmode: "decimal", ...attributes },
    (text) => (text || attributes.required ? parseMoney(text, "an amount", own) : null));
}

/**
 * Creates the field for a discount, as an amount or a percentage. Its value is a function from the sum of the lines to
 * the amount off. Half a cent is rounded up, in the customer's favour.
 * @type {() => Field}
 */
export const discountField = () => field("discount", "Discount", { hint: "An amount, or a percentage such as 10%." }, (text) => {
  if (!text) return null;
  if (!text.endsWith("%")) {
    const amount = parseMoney(text, "a percentage such as 10%, or an amount");
    return () => amount;
  }
  const hundredths = parseAmount(text.slice(0, -1), 2);
  if (hundredths === null || hundredths > 10_000) invalid("Enter a percentage from 0% to 100%, with up to two decimals.");
  return (/** @type {number} */ sum) => Number((BigInt(sum) * BigInt(hundredths) + 5000n) / 10_000n);
});

/** @type {(name: string, label: string, time: string | undefined, hint: string) => Field} */
export function futureTimeField(name, label, time, hint) {
  const attributes = { type: "datetime-local", value: time && localTime(new Date(time)), max: "9999-12-31T00:00", hint: `Time zone: ${ZONE}. ${hint}` };
  return field(name, label, attributes, (text, input) => {
    if (input.validity.badInput) invalid("Enter both a date and a time.");
    if (!text) return null;
    const chosen = new Date(text);
    return chosen.getTime() > Date.now() ? chosen.toISOString() : invalid("Choose a time in the future.");
  }, dateTime);
}

/**
 * Creates a field with editable rows of names and values.
 * @param {"options" | "attributes"} name
 * @param {string} label
 * @param {string} addLabel
 * @param {Record<string, string>} [pairs]
 * @param {Record<string, string>} [known] the labels of the names that have a field of their own
 * @returns {Field}
 */
export function pairsField(name, label, addLabel, pairs = {}, known = {}) {
  /** @type {Set<() => string[]>} */
  const rows = new Set();
  const addRow = (key = "", value = "") => {
    const keyInput = h("input", { value: key, dir: "auto", placeholder: "Name", "aria-label": "Name" });
    const valueInput = h("textarea", { rows: 1, dir: "auto", placeholder: "Value", "aria-label": "Value" }, value);
    // Input elements normalise line breaks. Compare with the normalised text, so that this does not count as an edit.
    const shown = [keyInput.value, valueInput.value];
    const readRow = () => [keyInput.value === shown[0] ? key : keyInput.value.trim(), valueInput.value === shown[1] ? value : valueInput.value];
    const row = h("div", { class: "pair" }, keyInput, valueInput, button("Remove", () => {
      rows.delete(readRow);
      row.remove();
      add.focus();
    }));
    rows.add(readRow);
    add.before(row);
    return keyInput;
  };
  const add = button(addLabel, () => addRow().focus());
  const knownField = (/** @type {string} */ key) => {
    const input = h("textarea", { id: `field-${key}`, name: key, rows: 1, dir: "auto" }, pairs[key]);
    const shown = input.value;
    rows.add(() => {
      if (input.value === shown) return key in pairs ? [key, pairs[key]] : [];
      return input.value.trim() ? [key, input.value.trim()] : [];
    });
    return h("div", { class: "field" }, h("label", { for: input.id }, known[key]), input);
  };
  const element = h("div", { class: "stack", "data-field": name }, Object.keys(known).map(knownField), h("fieldset", {}, h("legend", {}, label), add));
  Object.entries(pairs).filter(([key]) => !Object.hasOwn(known, key)).forEach(([key, value]) => addRow(key, value));
  const entries = () => [...rows].map((readRow) => readRow()).filter(([key, value]) => key || value);
  const read = () => {
    const keys = entries().map(([key]) => key);
    if (keys.includes("") || new Set(keys).size < keys.length) invalid(`${label} need a different name in each row.`);
    const sizes = entries().map(([key, value]) => bytesOf(key + value));
    const excess = sizes.reduce((sum, size) => sum + size, 0) - MAX_BYTES[name];
    if (excess > 0) invalid(`${tooLong(`The text of all ${name}`, excess)} The longest is “${keys[sizes.indexOf(Math.max(...sizes))].slice(0, 40)}”.`);
    return keys.length ? Object.fromEntries(entries()) : null;
  };
  const initial = JSON.stringify(entries());
  const isChanged = () => JSON.stringify(entries()) !== initial;
  return { name, label, element, read, isChanged, describe: (value) => `“${Object.entries(value).map((pair) => pair.join(": ")).join(", ")}”` };
}

/**
 * Reads the fields into an object by name, omitting empty fields.
 * @type {(fields: Field[]) => Record<string, any>}
 */
export const valuesOf = (fields) => Object.fromEntries(fields.map(({ name, read }) => [name, read()]).filter(([, value]) => value !== null));
