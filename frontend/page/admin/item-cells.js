//! The picture, status, price and stock of an item, or of all variants of a product.

import { count, h } from "../dom.js";
import { pictureFrame, pictureOf, showPicture } from "../pictures.js";
import { lowStock, money } from "../settings.js";
import { available } from "../variants.js";
import { may } from "./access.js";
import { icon } from "./icons.js";
import { waitingOrdersLink } from "./owed.js";
import { badge, muted } from "./widgets.js";

/** @typedef {import("./types.js").Item} Item */

/** @type {(item?: Partial<Item>) => HTMLElement} The placeholder lies under the picture, and shows if there is none. */
export function thumbnail(item = {}) {
  const frame = pictureFrame();
  showPicture(frame, item);
  return h("span", { class: "thumbnail", "data-key": pictureOf(item) }, icon("picture"), frame);
}

/** @type {(picture: HTMLElement, ...text: import("./page-types.js").Child[]) => HTMLElement} */
export const pictured = (picture, ...text) => h("div", { class: "pictured" }, picture, h("div", {}, text));

/** @type {(items: Item[]) => HTMLElement} That of the variant which is easiest to buy. */
export function statusOf(items) {
  const active = items.filter((item) => item.on_sale !== false);
  const open = active.filter((item) => !item.opens_at);
  const isActive = (/** @type {HTMLElement[]} */ ...stock) => h("span", {}, badge("Active", "good"), stock.flatMap((one) => [" ", one]));
  if (open.some((item) => item.tracked === false || item.quantity > lowStock())) return isActive();
  if (open.some((item) => item.quantity > 0)) return isActive(badge("Low stock", "warn"));
  if (open.length < active.length) return badge("Scheduled", "info");
  if (open.some((item) => item.held > 0)) return isActive(badge("All held", "warn"));
  return active.length ? isActive(badge("Sold out", "bad")) : badge("Hidden");
}

/** @type {(items: Item[], figure: "on_shelf" | "committed") => string} A kit's units are those of its parts, and nobody counts an untracked item. */
export function sumOf(items, figure) {
  const own = items.filter((item) => !item.parts && (figure === "committed" || item.tracked !== false));
  return own.length ? count(own.reduce((sum, item) => sum + (item[figure] ?? 0), 0)) : "–";
}

/** @type {(items: Item[]) => HTMLElement} "€5.00 – €7.50" */
export function priceOf(items) {
  const costs = items.map((item) => item.cost);
  const [low, high] = [Math.min(...costs), Math.max(...costs)];
  return h("span", { class: "price-range" }, low < high ? [h("span", {}, `${money(low)} –`), " "] : [], h("span", {}, money(high)));
}

/** @type {(kits: Item[]) => HTMLElement[]} Kits can share their parts, so they have no sum. */
function kitStock(kits) {
  const most = Math.max(...kits.map(available));
  const units = most === Infinity ? muted("Not tracked") : h("span", {}, kits.length > 1 && most > 0 && "Up to ", count(most));
  return [units, h("div", { class: "hint" }, kits.length > 1 ? "Kits" : "Kit")];
}

/** @type {(items: Item[]) => HTMLElement[]} The available units, and what their sum does not tell. */
export function stockOf(all) {
  const items = all.filter((item) => !item.parts);
  if (items.length === 0) return kitStock(all);
  const tracked = items.filter((item) => item.tracked !== false);
  if (tracked.length === 0) return [muted("Not tracked")];
  const sum = (/** @type {(item: Item) => number} */ units) => tracked.reduce((total, item) => total + units(item), 0);
  const [held, promised] = [sum((item) => item.held), sum((item) => item.promised ?? 0)];
  const owing = tracked.filter((item) => item.owed);
  const owed = `${count(sum((item) => item.owed ?? 0))} owed`;
  return [
    h("span", {}, count(sum((item) => item.quantity))),
    held > 0 && h("div", { class: "hint" }, `+ ${count(held)} held`),
    owing.length > 0 && h("div", { class: "hint" }, owing.length === 1 && may("read") ? waitingOrdersLink(owed, owing[0]) : owed),
    promised > 0 && h("div", { class: "hint" }, `${count(promised)} promised`),
    items.length < all.length && h("div", { class: "hint" }, "Without kits"),
    tracked.length < items.length && h("div", { class: "hint" }, "Partly tracked"),
  ];
}
