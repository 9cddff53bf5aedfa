//! The list of items.

import { count, h } from "../dom.js";
import { lowStock, money } from "../settings.js";
import { may } from "./access.js";
import { downloadItems } from "./export.js";
import { addItem } from "./item-forms.js";
import { findItems, itemSearch } from "./item-search.js";
import { Filters, pagedList } from "./lists.js";
import { locationFilter } from "./locations.js";
import { Problem } from "./requests.js";
import { Selection } from "./selection.js";
import { topicFilter } from "./topics.js";
import { actions, badge, button, itemLink, muted, table, titleBar } from "./widgets.js";

/** @typedef {import("./types.js").Item} Item */

const VIEWS = [
  { value: "", label: "All items", right: "browse", query: () => ({}) },
  { value: "low", label: "Low or sold out", right: "browse", query: () => ({ max_quantity: lowStock(), on_sale: "true" }) },
  { value: "out", label: "None available", right: "browse", query: () => ({ max_quantity: 0, on_sale: "true" }) },
  { value: "off", label: "Not on sale", right: "read", query: () => ({ on_sale: "false" }) },
];
const SORTS = [
  ["", "Item number"], ["title", "Title, A to Z"], ["-title", "Title, Z to A"], ["cost", "Lowest price"], ["-cost", "Highest price"],
  ["quantity", "Fewest available"], ["-quantity", "Most available"],
];

/** @type {(item: Item) => HTMLElement} */
export function itemStatus(item) {
  if (item.on_sale === false) return badge("Not on sale");
  if (item.opens_at) return badge("Scheduled", "info");
  if (item.tracked === false || item.quantity > lowStock()) return badge("On sale", "good");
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
  ["Topic", (item) => muted(item.topic), "text wide"],
  ["Status", itemStatus, "extra"],
  ["Price", (item) => money(item.cost), "number"],
  ["On hand", (item) => (item.tracked === false ? muted("–") : count(item.on_hand)), "number extra"],
  ["Held", (item) => (item.held ? count(item.held) : muted("0")), "number extra"],
  ["Available", (item) => (item.tracked === false ? muted("Not tracked") : count(item.quantity)), "number"],
];

/** @param {import("./types.js").Page} page */
export function itemsPage(page) {
  const { query } = page;
  const views = VIEWS.filter(({ right }) => may(right));
  const filter = () => ({ ...views.find(({ value }) => value === query.show)?.query(), topic: query.topic, location: query.location });
  const sort = () => {
    if (!query.location || !query.sort?.endsWith("quantity")) return query.sort;
    throw new Problem({ status: 400, data: { detail: "one location cannot be sorted by its stock. Choose another order, and show “Low or sold out”" } });
  };
  const selection = new Selection(() => ({ ...filter(), q: query.q }));
  const list = pagedList(page, {
    load: async (signal) => selection.show(await findItems(query.q, { ...filter(), sort: sort(), after: query.after }, signal), signal),
    draw: (items) => table("Items", may("edit") ? [selection.column, ...COLUMNS] : COLUMNS, items, (item) => item.item_number),
    empty: () => {
      if (query.q) return `No item matches “${query.q}”.`;
      return query.show || query.topic ? "No item matches these filters." : "No items yet. Add one, or import a file.";
    },
    noun: "item",
  });
  const filters = new Filters(page, list);
  return [
    itemSearch(filters),
    titleBar(page.title("Items"), actions(may("read") && button("Export", downloadItems), may("edit") && button("Add item", addItem, "primary"))),
    h("div", { class: "card" },
      h("div", { class: "filters" },
        filters.select("show", "Show", views.map(({ value, label }) => [value, label])), topicFilter(filters), locationFilter(filters), filters.select("sort", "Sort by", SORTS)),
      may("edit") && selection.buttons,
      list.element,
      may("edit") && selection.bar),
  ];
}
