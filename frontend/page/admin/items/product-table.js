//! A table of products, in which each product expands to show its variants.

import { count, h, many, topicName } from "../../shared/dom.js";
import { hasShipments } from "../../shared/settings.js";
import { fullTitle, productTitle, variantName } from "../../shared/variants.js";
import { icon } from "../ui/icons.js";
import { pictured, priceOf, statusOf, stockOf, sumOf, thumbnail } from "./item-cells.js";
import { patch } from "../store/live.js";
import { productKey } from "./products.js";
import { itemLink, muted, table } from "../ui/widgets.js";

/** @typedef {import("./products.js").Product} Product */
/** @typedef {Product & {isVariant?: boolean}} Row */

/** A product starts expanded if a filter matches only some of its variants, and at most this many. */
const FEW_MATCHES = 3;

/** @type {(product: Product) => string} */
function variantCount({ variants, matches, isWhole }) {
  const all = `${isWhole ? "" : "over "}${many(variants.length, "variant")}`;
  return matches.length < variants.length ? `${count(matches.length)} of ${all}` : all;
}

/**
 * Notes how many variants are sold out or hidden, if only some are, which the product's status does not show.
 * @type {(product: Product) => HTMLElement | string}
 */
function exceptions({ variants }) {
  const hidden = variants.filter((item) => item.on_sale === false);
  const soldOut = variants.filter((item) => item.on_sale !== false && item.tracked !== false && item.quantity + item.held === 0);
  const parts = Object.entries({ "sold out": soldOut.length, hidden: hidden.length }).filter(([, size]) => size > 0 && size < variants.length);
  return parts.length ? h("div", { class: "hint" }, parts.map(([state, size]) => `${count(size)} ${state}`).join(", ")) : "";
}

/** @type {(row: Row) => HTMLElement} */
function categoryOf({ variants }) {
  const { size } = new Set(variants.map((item) => item.topic));
  return muted(size > 1 ? `${count(size)} categories` : topicName(variants[0].topic));
}

/** @type {import("../ui/widgets.js").Column<Row>[]} */
const SHELF_COLUMNS = [
  ["On shelf", (row) => (row.isWhole ? sumOf(row.variants, "on_shelf") : muted("–")), "number extra"],
  ["To ship", (row) => (row.isWhole ? sumOf(row.variants, "committed") : muted("–")), "number extra"],
];

/**
 * Shows the units on the shelf and to ship as one line, for phones, which have no room for those two columns.
 * @type {(row: Row) => HTMLElement | false}
 */
const shelfHint = ({ variants }) => variants.some((item) => !item.parts && item.tracked !== false)
  && h("div", { class: "muted" }, `${sumOf(variants, "on_shelf")} on shelf · ${sumOf(variants, "committed")} to ship`);

/**
 * @param {import("../bulk/selection.js").Selection | false} selection
 * @param {string} [handle] the handle of a product to show expanded from the start
 * @returns {(products: Product[]) => HTMLElement}
 */
export function productTable(selection, handle) {
  /** @type {Map<string, boolean>} */
  const opened = new Map(handle ? [[productKey({ product: handle }), true]] : []);
  /** @type {Product[]} */
  let latest = [];
  const isOpen = (/** @type {Product} */ { variants, matches }) =>
    variants.length > 1 && (opened.get(productKey(matches[0])) ?? (matches.length < variants.length && matches.length <= FEW_MATCHES));

  /** @type {(row: Row) => HTMLElement} */
  const name = (row) => {
    const [item] = row.matches;
    const title = item.product ? productTitle(item) : fullTitle(item);
    const status = row.isWhole && h("div", { class: "on-phone" }, statusOf(row.variants), hasShipments() && shelfHint(row));
    const sku = item.sku && h("div", { class: "hint extra" }, muted(item.sku));
    if (row.isVariant) return h("div", { class: "indented" }, itemLink({ ...item, title: item.options ? variantName(item) : item.title }), sku, status);
    if (row.variants.length === 1) return pictured(thumbnail(row.cover), itemLink({ ...item, title }), sku, status);
    const onclick = (/** @type {{currentTarget: Element}} */ { currentTarget }) => {
      opened.set(productKey(item), currentTarget.getAttribute("aria-expanded") === "false");
      const shown = currentTarget.closest(".table");
      if (shown) patch(shown, [...draw(latest).childNodes]);
    };
    const toggle = { type: "button", class: "disclosure", "aria-expanded": String(isOpen(row)), "aria-label": `${variantCount(row)} of ${title}`, onclick };
    return pictured(thumbnail(row.cover), itemLink({ ...item, title }), h("button", toggle, variantCount(row), icon("chevron")), status);
  };

  /** @type {(products: Product[]) => HTMLElement} */
  const draw = (products) => {
    latest = products;
    /** @type {import("../ui/widgets.js").Column<Row>[]} */
    const columns = [
      ["Product", name, "text lead"],
      ["Status", (row) => (row.isWhole ? [statusOf(row.variants), exceptions(row)] : muted("–")), "extra"],
      ["Category", (row) => !row.isVariant && categoryOf(row), "text wide"],
      ["Price", (row) => (row.isWhole ? priceOf(row.variants) : muted("–")), "number"],
      ...(hasShipments() ? SHELF_COLUMNS : []),
      ["Available", (row) => (row.isWhole ? stockOf(row.variants) : muted("–")), "number units"],
    ];
    if (selection) {
      const [heading, box, style] = selection.column;
      columns.unshift([heading, ({ variants, matches }) => (variants.length > 1 ? selection.groupBox(productTitle(matches[0]), matches) : box(matches[0])), style]);
    }
    /** @type {Row[]} */
    const rows = products.flatMap((product) =>
      [product, ...(isOpen(product) ? product.matches : []).map((item) => ({ variants: [item], matches: [item], isWhole: true, isVariant: true }))]);
    return table("Products", columns, rows, ({ variants, matches: [item] }) => (variants.length > 1 ? productKey(item) : item.item_number));
  };
  return draw;
}
