//! What a count should find, and which numbers of units are too doubtful to save without asking.

import { count } from "../../dom.js";
import { checkField, invalid } from "../fields.js";
import { signed } from "../format.js";
import { endsCode, watchKeys } from "./keys.js";

/** @typedef {import("../types.js").Item} Item */
/** @typedef {import("../fields.js").Field} Field */

/** The location that every shop has. */
export const MAIN = "main";
const HUGE = 1000;
const LARGE = 100;
const TIMES = 10;

/** @type {(item: Item) => "on_hand" | "on_shelf"} With shipments, sold units are on the shelf until they leave. */
export const measureOf = (item) => (item.on_shelf === undefined ? "on_hand" : "on_shelf");

/** @type {(item: Item, at: string) => Partial<import("../types.js").LocationStock>} */
export function stockAt(item, at) {
  if (item.locations) return item.locations.find(({ location }) => location === at) ?? {};
  return at === MAIN ? { ...item, available: item.quantity } : {};
}

/** @type {(item: Item, at?: string) => number} What a count should find. */
export const recorded = (item, at = MAIN) => stockAt(item, at)[measureOf(item)] ?? 0;

/** @type {(before: number, after: number) => boolean} */
export function isHuge(before, after) {
  const change = Math.abs(after - before);
  return change >= HUGE || (change > LARGE && Math.max(before, after) > TIMES * Math.min(before, after));
}

/**
 * Makes a form's field ask before it gives a number that was scanned, or that changes the stock hugely.
 * @param {Field} units
 * @param {(units: number) => [before: number, after: number]} effect on the stock
 * @returns {Field[]} the field, and a box that confirms it. Saving again does not, because the next scan would do that
 */
export function askingFirst(units, effect) {
  const input = /** @type {HTMLInputElement} */ (units.element.querySelector("input"));
  const sure = checkField("is_sure", "This number of units is right", false);
  const box = /** @type {HTMLInputElement} */ (sure.element.querySelector("input"));
  const split = watchKeys(input);
  let isScanned = false;
  const withdraw = () => {
    [isScanned, box.checked, sure.element.hidden] = [false, false, true];
  };
  withdraw();
  input.addEventListener("input", withdraw);
  input.addEventListener("keydown", (event) => {
    if (endsCode(event) && split(event).scanned) isScanned = true;
  });
  const read = () => {
    const value = units.read();
    const [before, after] = effect(value);
    if (box.checked || !(isScanned || isHuge(before, after))) return value;
    sure.element.hidden = false;
    input.focus();
    input.select();
    const doubt = isScanned ? `“${input.value}” looks like a scanned code` : `this changes the stock of ${count(before)} by ${signed(after - before)}`;
    return invalid(`Not saved: ${doubt}. Correct the number, or tick that it is right.`);
  };
  return [{ ...units, read }, { ...sure, read: () => null }];
}
