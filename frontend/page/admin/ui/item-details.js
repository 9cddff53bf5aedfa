//! Chooses the attributes that tell an item apart from others with the same title.

import { fullTitle } from "../../shared/variants.js";

/** @typedef {{title: string, attributes?: Record<string, string>}} Described */

/** The attributes that name who made an item, the most telling first. */
const MAKERS = ["author", "artist", "brand", "vendor"];
/** Longer values do not fit on a line of a list. */
const MAX_LENGTH = 100;
const MAX_DIFFERENCES = 2;

/**
 * Returns the item's author or brand, and then the attributes in which it differs from the items of `among` that have
 * its title, like "Binding: Paperback".
 * @type {(item: Described, among?: Described[]) => string[]}
 */
export function itemDetails(item, among = []) {
  const short = Object.entries(item.attributes ?? {}).filter(([, value]) => value && value.length <= MAX_LENGTH && !value.includes("://"));
  const [maker] = MAKERS.flatMap((known) => short.filter(([name]) => name.toLowerCase() === known));
  const title = item.title.toLowerCase();
  const namesakes = among.filter((other) => other.title.toLowerCase() === title
    && (!maker || other.attributes?.[maker[0]] === maker[1]));
  const differences = short.filter(([name, value]) => namesakes.some((other) => other.attributes?.[name] !== value));
  return [...(maker ? [maker[1]] : []), ...differences.slice(0, MAX_DIFFERENCES).map(([name, value]) => `${name}: ${value}`)];
}

/**
 * Names an item in a choice among `among`, like "Emma (Jane Austen, SKU-7)".
 * @type {(item: import("../types.js").Item, among: Described[]) => string}
 */
export const choiceName = (item, among) => `${fullTitle(item)} (${[...itemDetails(item, among), item.sku ?? `#${item.item_number}`].join(", ")})`;
