//! Works out the stock that a count should find, and which quantities are suspicious enough to need confirmation.

import { count } from "../../shared/dom.js";
import { checkField, invalid } from "../ui/fields.js";
import { signed } from "../ui/format.js";

/** @typedef {import("../types.js").Item} Item */
/** @typedef {import("../ui/fields.js").Field} Field */

/** The location that every shop has. */
export const MAIN = "main";
const HUGE = 1000;
const LARGE = 100;
const TIMES = 10;

/**
 * Returns the stock field that a count sets: `on_shelf` if the shop records shipments, because sold units stay on the
 * shelf until they ship, and otherwise `on_hand`.
 * @type {(item: Item) => "on_hand" | "on_shelf"}
 */
export const measureOf = (item) => (item.on_shelf === undefined ? "on_hand" : "on_shelf");

/** @type {(item: Item, at: string) => Partial<import("../types.js").LocationStock>} */
export function stockAt(item, at) {
  if (item.locations) return item.locations.find(({ location }) => location === at) ?? {};
  return at === MAIN ? { ...item, available: item.quantity } : {};
}

/**
 * Returns the stock that the store has recorded for an item at a location, which a count should find.
 * @type {(item: Item, at?: string) => number}
 */
export const recorded = (item, at = MAIN) => stockAt(item, at)[measureOf(item)] ?? 0;

/**
 * Returns the units on a location's shelf that are neither sold nor held. Promised units are available, but absent.
 * @type {(item: Item, at: string) => number}
 */
export function freeOnShelf(item, at) {
  const { available = 0, promised = 0 } = stockAt(item, at);
  return Math.max(available - promised, 0);
}

/** @type {(before: number, after: number) => boolean} */
export function isHuge(before, after) {
  const change = Math.abs(after - before);
  return change >= HUGE || (change > LARGE && Math.max(before, after) > TIMES * Math.min(before, after));
}

/**
 * Makes a quantity field require confirmation if its value changes the stock very much.
 * @param {Field} units
 * @param {(units: number) => [before: number, after: number]} effect returns the stock before and after applying the
 *   units
 * @returns {Field[]} the field and a confirmation checkbox. Saving twice does not confirm, because a double click would
 *   do that by accident
 */
export function askingFirst(units, effect) {
  const input = /** @type {HTMLInputElement} */ (units.element.querySelector("input"));
  const sure = checkField("is_sure", "This number of units is right", false, "", `${input.id}-sure`);
  const box = /** @type {HTMLInputElement} */ (sure.element.querySelector("input"));
  const withdraw = () => {
    box.checked = false;
    sure.element.hidden = true;
  };
  withdraw();
  input.addEventListener("input", withdraw);
  const read = () => {
    const value = units.read();
    const [before, after] = effect(value);
    if (box.checked || !isHuge(before, after)) return value;
    sure.element.hidden = false;
    input.focus();
    input.select();
    return invalid(`Not saved: this changes the stock of ${count(before)} by ${signed(after - before)}. Correct the number, or tick that it is right.`);
  };
  return [{ ...units, read }, { ...sure, read: () => null }];
}
