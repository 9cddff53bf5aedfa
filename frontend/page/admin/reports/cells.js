//! Table cells that the reports and the overview share.

import { h } from "../../shared/dom.js";
import { muted, variantLink } from "../ui/widgets.js";

/**
 * Shows a link to an item with its SKU, which tells apart variants that share a title.
 * @param {{item_number: number, title?: string, sku?: string, options?: Record<string, string>}} item
 */
export const withSku = (item) => [variantLink(item), item.sku && h("div", { class: "hint" }, muted(item.sku))];

/**
 * Repeats the figures of a row's `wide` columns, for the screens that have no room for those columns.
 * @type {(figures: (string | false | 0 | undefined)[]) => HTMLElement}
 */
export const narrowFigures = (figures) =>
  h("div", { class: "hint narrow-figures" }, figures.flatMap((figure) => (figure ? [h("span", { dir: "auto" }, figure)] : [])));
