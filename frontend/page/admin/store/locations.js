//! The shop's locations, and an item's stock at each.

import { count, h, isolated } from "../../shared/dom.js";
import { choiceField } from "../ui/fields.js";
import { get } from "./requests.js";
import { table } from "../ui/widgets.js";

/** @typedef {import("../types.js").Location} Location */
/** @typedef {import("../types.js").LocationStock} LocationStock */

/** @type {Record<string, string>} */
const REMARKS = { "when-named": "Sells only if an order chooses it", never: "Does not sell" };

/**
 * Reads the shop's locations. Returns an empty list if `isNeeded` is false, or if the shop has only one location.
 * @type {(isNeeded: unknown, signal: AbortSignal) => Promise<Location[]>}
 */
export async function loadLocations(isNeeded, signal) {
  const locations = isNeeded ? (await get("/v1/locations", {}, signal)).locations : [];
  return locations.length > 1 ? locations : [];
}

/** @type {(locations: Location[], code: string) => string} */
export const locationName = (locations, code) => locations.find((one) => one.code === code)?.name ?? code;

/**
 * Converts locations to the pairs of value and label that `selectField` takes.
 * @type {(locations: Location[]) => string[][]}
 */
export const locationChoices = (locations) => locations.map(({ code, name }) => [code, name]);

/**
 * Returns the form field for choosing a location, or no field if `locations` is empty.
 * @type {(locations: Location[]) => import("../ui/fields.js").Field[]}
 */
export const locationFields = (locations) => (locations.length ? [choiceField("location", "Location", locationChoices(locations), "Choose a location.")] : []);

/**
 * Creates the filter by location, which appears only after loading has shown that the shop has several locations.
 * @type {(filters: import("../ui/lists.js").Filters, none?: string) => HTMLElement}
 */
export function locationFilter(filters, none = "All locations") {
  const placeholder = h("span", { hidden: true });
  const show = (/** @type {Location[]} */ all) => placeholder.replaceWith(filters.select("location", "Location", [["", none], ...locationChoices(all)]));
  // Ignore errors here, because the list next to this filter already reports an unreachable store.
  loadLocations(true, filters.page.signal).then((all) => all.length && show(all), () => {});
  return placeholder;
}

/**
 * Formats the locations that units come from, like "2 from main, 1 from Berlin".
 * @type {(locations: Location[], units: import("../types.js").UnitsAt[]) => string}
 */
export const origins = (locations, units) => units.map(({ location, quantity }) => `${count(quantity)} from ${isolated(locationName(locations, location))}`).join(", ");

/** @type {(item: import("../types.js").Item, locations: Location[]) => HTMLElement} */
export function stockTable(item, locations) {
  const remark = (/** @type {LocationStock} */ { location }) => REMARKS[locations.find((one) => one.code === location)?.sells ?? ""];
  const name = (/** @type {LocationStock} */ row) => [locationName(locations, row.location), remark(row) && h("div", { class: "hint" }, remark(row))];
  /** @type {import("../ui/widgets.js").Column<LocationStock>[]} */
  const first = item.on_shelf === undefined
    ? [["On hand", (row) => count(row.on_hand), "number"]]
    : [["On shelf", (row) => count(row.on_shelf ?? 0), "number"], ["To ship", (row) => count(row.committed ?? 0), "number extra"]];
  if (item.held > 0) first.push(["Held", (row) => count(row.held), "number extra"]);
  if (item.owed) first.push(["Owed", (row) => count(row.owed ?? 0), "number"]);
  if (item.promised) first.push(["Promised", (row) => count(row.promised ?? 0), "number extra"]);
  return table("Stock by location", [
    ["Location", name, "text"],
    ...first,
    ["Available", (row) => [count(row.available), remark(row) && row.available > 0 && h("div", { class: "hint" }, "set aside")], "number"],
  ], item.locations ?? [], (row) => row.location);
}
