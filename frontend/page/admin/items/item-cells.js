//! The picture, status, price and stock of an item, or of all variants of a product.

import { count, h } from "../../shared/dom.js";
import { pictureFrame, pictureOf, showPicture } from "../../shared/pictures.js";
import { lowStock, money } from "../../shared/settings.js";
import { available } from "../../shared/variants.js";
import { may } from "../store/access.js";
import { icon } from "../ui/icons.js";
import { waitingOrdersLink } from "../item/owed.js";
import { badge, muted } from "../ui/widgets.js";

/** @typedef {import("../types.js").Item} Item */

/**
 * Shows an item's picture, on top of a placeholder icon that is visible if there is no picture.
 * @type {(item?: Partial<Item>) => HTMLElement}
 */
export function thumbnail(item = {}) {
  const frame = pictureFrame();
  showPicture(frame, item);
  return h("span", { class: "thumbnail", "data-key": pictureOf(item) }, icon("picture"), frame);
}

/** @type {(picture: HTMLElement, ...text: import("../page-types.js").Child[]) => HTMLElement} */
export const pictured = (picture, ...text) => h("div", { class: "pictured" }, picture, h("div", {}, text));

/**
 * Shows the status badge of a product, taken from the variant with the best availability.
 * @type {(items: Item[]) => HTMLElement}
 */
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

/**
 * Sums a stock figure over items. Kits are skipped, because their units belong to their parts. Untracked items are
 * skipped for `on_shelf`, because nobody counts them.
 * @type {(items: Item[], figure: "on_shelf" | "committed") => string}
 */
export function sumOf(items, figure) {
  const own = items.filter((item) => !item.parts && (figure === "committed" || item.tracked !== false));
  return own.length ? count(own.reduce((sum, item) => sum + (item[figure] ?? 0), 0)) : "–";
}

/**
 * Shows the items' price or price range, like "€5.00 – €7.50".
 * @type {(items: Item[]) => HTMLElement}
 */
export function priceOf(items) {
  const costs = items.map((item) => item.cost);
  const low = Math.min(...costs);
  const high = Math.max(...costs);
  return h("span", { class: "price-range" }, low < high ? [h("span", {}, `${money(low)} –`), " "] : [], h("span", {}, money(high)));
}

/**
 * Shows the highest availability among kits. A sum would be wrong, because kits can share parts.
 * @type {(kits: Item[]) => HTMLElement[]}
 */
function kitStock(kits) {
  const most = Math.max(...kits.map(available));
  const units = most === Infinity ? muted("Not tracked") : h("span", {}, kits.length > 1 && most > 0 && "Up to ", count(most));
  return [units, h("div", { class: "hint" }, kits.length > 1 ? "Kits" : "Kit")];
}

/**
 * Shows the items' total available units, with notes on held, owed, promised and untracked stock.
 * @type {(items: Item[]) => HTMLElement[]}
 */
export function stockOf(all) {
  const items = all.filter((item) => !item.parts);
  if (items.length === 0) return kitStock(all);
  const tracked = items.filter((item) => item.tracked !== false);
  if (tracked.length === 0) return [muted("Not tracked")];
  const sum = (/** @type {(item: Item) => number} */ units) => tracked.reduce((total, item) => total + units(item), 0);
  const held = sum((item) => item.held);
  const promised = sum((item) => item.promised ?? 0);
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
