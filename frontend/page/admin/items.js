//! The list of items.

import { count, h } from "../dom.js";
import { money } from "../settings.js";
import { may } from "./access.js";
import { addItem } from "./item-forms.js";
import { LOW_STOCK, findItems, itemSearch } from "./item-search.js";
import { Filters, pagedList } from "./lists.js";
import { badge, button, itemLink, muted, table, titleBar } from "./widgets.js";

/** @typedef {import("./types.js").Item} Item */

const SELECTIONS = [
  { value: "", label: "All items", right: "browse", query: {} },
  { value: "low", label: "Low or sold out", right: "browse", query: { max_quantity: LOW_STOCK, on_sale: "true" } },
  { value: "out", label: "None available", right: "browse", query: { max_quantity: 0, on_sale: "true" } },
  { value: "off", label: "Not on sale", right: "read", query: { on_sale: "false" } },
];

/** @type {(item: Item) => HTMLElement} */
export function itemStatus(item) {
  if (item.on_sale === false) return badge("Not on sale");
  if (item.opens_at) return badge("Scheduled", "info");
  if (item.tracked === false || item.quantity > LOW_STOCK) return badge("On sale", "good");
  if (item.quantity > 0) return badge("Low stock", "warn");
  return item.held > 0 ? badge("All held", "warn") : badge("Sold out", "bad");
}

/** @type {(item: Item) => string} The options that the title does not name. */
const variant = (item) => {
  const name = Object.values(item.options ?? {}).join(" / ");
  return item.title.endsWith(name) ? "" : ` ${name}`;
};

/** @type {import("./widgets.js").Column<Item>[]} */
const COLUMNS = [
  ["Item", (item) => [itemLink(item), muted(variant(item)), h("div", { class: "on-phone" }, itemStatus(item))], "text"],
  ["SKU", (item) => muted(item.sku ?? "–"), "text extra"],
  ["Status", itemStatus, "extra"],
  ["Price", (item) => money(item.cost), "number"],
  ["On hand", (item) => (item.tracked === false ? muted("–") : count(item.on_hand)), "number extra"],
  ["Held", (item) => (item.held ? count(item.held) : muted("0")), "number extra"],
  ["Available", (item) => (item.tracked === false ? muted("Not tracked") : count(item.quantity)), "number"],
];

/** @param {import("./types.js").Page} page */
export function itemsPage(page) {
  const { query } = page;
  const selections = SELECTIONS.filter(({ right }) => may(right));
  const list = pagedList(page, {
    load: (signal) => findItems(query.q, { ...selections.find(({ value }) => value === query.show)?.query, after: query.after }, signal),
    draw: (items) => table("Items", COLUMNS, items, (item) => item.item_number),
    empty: () => {
      if (query.q) return `No item matches “${query.q}”. SKUs and barcodes must match exactly.`;
      return query.show ? "No item matches this filter." : "No items yet. Add one, or import a file with “catalogctl import”.";
    },
    noun: "item",
  });
  const filters = new Filters(page, list);
  return [
    itemSearch(filters),
    titleBar(page.title("Items"), may("edit") && button("Add item", addItem, "primary")),
    h("div", { class: "card" },
      h("div", { class: "filters inline" }, filters.select("show", "Show", selections.map(({ value, label }) => [value, label]))), list.element),
  ];
}
