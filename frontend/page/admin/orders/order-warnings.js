//! Describes an order's warnings for shop staff. The store's own `detail` text is written for developers.

import { count, h, isolated, many } from "../../shared/dom.js";
import { fullTitle } from "../../shared/variants.js";
import { dateTime } from "../ui/format.js";
import { locationName } from "../store/locations.js";
import { lineOf } from "../packing/parcels.js";
import { orderName } from "./purchases.js";
import { card, variantLink } from "../ui/widgets.js";

/** @typedef {import("../types.js").Order} Order */
/** @typedef {import("../types.js").StockWarning} Warning */
/** @typedef {import("../page-types.js").Child} Child */

/** @type {Record<string, (units: string, at: string) => string>} */
const TEXTS = {
  "counted-since": (units, at) => `${units} went back into stock after a count${at} had found a surplus, `
    + "so the stock may be too high. Count the item again.",
  "units-kept": (units) => `The channel’s order no longer accounted for ${units}, which stayed out of stock. `
    + "Check in the channel whether the product was renamed, removed or returned.",
  "over-shipped": (units) => `The channel reported ${units} more as shipped than ordered, which lowered the stock `
    + "without a sale. Check the order in the channel.",
  "shipped-lowered": (units, at) => `The channel had reported ${units} as shipped, and then revoked that. `
    + `Check that the goods are on the shelf${at}.`,
  "location-changed": (units, at) => `The channel named another location after shipping, so ${units} went back into `
    + `stock${at}. Count the item at both locations.`,
  "parcel-unclear": (units, at) => `A shipment here and one in the channel were taken for the same parcel, so ${units} `
    + `went back into stock${at}. If two parcels left, count the item.`,
  "parts-changed": (units, at) => `A kit was taken back, so ${units} of this part went into stock${at}. `
    + "The kit’s parts have been changed, so check what came back, and count those items.",
};

/** @type {(warning: Warning, place?: string) => string} */
const warningText = ({ code, detail, quantity = 0 }, place) =>
  TEXTS[code]?.(many(quantity, "unit"), place ? ` at ${isolated(place)}` : "") ?? detail;

/**
 * Describes the warning on a line of a journal entry, or returns "" if the line has no warning.
 * @type {(line: import("../types.js").JournalLine) => string}
 */
export const journalWarningText = ({ warning, quantity, locations }) =>
  (warning ? warningText({ ...warning, quantity }, locations?.[0]?.location) : "");

/** @type {(subject: Child[], text: string, time?: string) => HTMLElement} */
export const warningRow = (subject, text, time) =>
  h("li", {}, h("p", {}, subject, time && ` · ${dateTime(time)}`), h("p", {}, text));

/**
 * Shows an order's warnings in a card, newest first.
 * @type {(order: Order, locations: import("../types.js").Location[]) => Child}
 */
export function warningsCard(order, locations) {
  const rows = (order.warnings ?? []).map((warning) => {
    const { item_number = 0, line, location, time } = warning;
    const item = variantLink({ ...lineOf(order, item_number), item_number });
    const place = location && locations.length ? locationName(locations, location) : undefined;
    return warningRow([item, line && ` · line ${isolated(line)}`], warningText(warning, place), time);
  });
  return rows.length > 0 && card("Warnings", null, h("ul", { class: "messages warn" }, rows.reverse()));
}

/**
 * Returns a sentence to append to a success message if the write added a warning to the order, and otherwise "".
 * @type {(before: Order, after: import("../page-types.js").Alerts) => string}
 */
export function newWarningRemark(before, after) {
  const isNew = (/** @type {Warning} */ { time }) => time && !before.warnings?.some((old) => old.time === time);
  return after.warnings?.some(isNew) ? " The order has a new warning." : "";
}

/**
 * Returns the warnings that concern only this write. The response also repeats the order's stored warnings, which have
 * a `time` and are shown on the order's page instead.
 * @type {(response: any) => Warning[]}
 */
export function warningsOfWrite(response) {
  /** @type {Warning[]} */
  const warnings = response?.warnings ?? [];
  return warnings.filter(({ time }) => !time).map(({ code, detail, item_number = 0, quantity = 0 }) => {
    if (code === "count-needed") {
      const cause = `item #${item_number} is tracked again with ${count(quantity)} available, but the store may have missed sales or returns`;
      return { code, detail: `${cause} while it was not tracked. Count it` };
    }
    if (code === "loss-unclear") {
      const cause = `the store took ${many(quantity, "unit")} of “${isolated(fullTitle(lineOf(response, item_number)))}” as not found`;
      return { code, detail: `${cause}, and left its shelf as it was. If the goods were there and damaged, count the item` };
    }
    if (code !== "shipped-ahead") return { code, detail };
    const title = isolated(fullTitle(lineOf(response, item_number)));
    const taken = `order ${orderName(response)} took units of “${title}” from an older order, which now has to wait`;
    return { code, detail: `${taken}. If that was a mistake, keep the parcel and cancel its shipment` };
  });
}
