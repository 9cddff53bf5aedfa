//! The list of products.

import { count, h, many } from "../../shared/dom.js";
import { lowStock } from "../../shared/settings.js";
import { may } from "../store/access.js";
import { downloadItems } from "./export.js";
import { itemSearch } from "../ui/item-search.js";
import { addKit } from "./kits.js";
import { Filters, pagedList } from "../ui/lists.js";
import { locationFilter } from "../store/locations.js";
import { addProduct } from "../product-form/form.js";
import { productTable } from "./product-table.js";
import { productReader } from "./products.js";
import { Problem } from "../store/requests.js";
import { Selection } from "../bulk/selection.js";
import { topicFilter } from "../store/topics.js";
import { actions, button, link, titleBar } from "../ui/widgets.js";

/** The list's refresh interval. It is long, because a page can have thousands of variants. */
const INTERVAL_MS = 5000;
const VIEWS = [
  { value: "", label: "All products", right: "browse", query: () => ({}) },
  { value: "low", label: "Low or sold out", right: "browse", query: () => ({ max_quantity: lowStock(), on_sale: "true" }) },
  { value: "out", label: "None available", right: "browse", query: () => ({ max_quantity: 0, on_sale: "true" }) },
  { value: "owed", label: "With owed units", right: "browse", query: () => ({ owed: true }) },
  { value: "promised", label: "With promised units", right: "browse", query: () => ({ promised: true }) },
  { value: "on", label: "Active", right: "read", query: () => ({ on_sale: "true" }) },
  { value: "off", label: "Hidden", right: "read", query: () => ({ on_sale: "false" }) },
];
const SORTS = [
  ["", "Default"], ["title", "Title, A to Z"], ["-title", "Title, Z to A"], ["cost", "Lowest price"], ["-cost", "Highest price"],
  ["quantity", "Fewest available"], ["-quantity", "Most available"],
];

/**
 * Formats the count under the list of products. The store's total counts items (variants), not products.
 * @type {(page: import("./products.js").Products) => string}
 */
function summary({ rows, total }) {
  const shown = rows.reduce((sum, { matches }) => sum + matches.length, 0);
  const items = total && total > shown ? `${count(shown)} of ${many(total, "item")}` : many(shown, "item");
  return shown > rows.length ? `${many(rows.length, "product")} · ${items}` : items;
}

/** @param {import("../page-types.js").Page} page */
export function itemsPage(page) {
  const { query } = page;
  const views = VIEWS.filter(({ right }) => may(right));
  const filter = () => ({ ...views.find(({ value }) => value === query.show)?.query(), topic: query.topic, product: query.product, location: query.location });
  const sort = () => {
    if (!query.location || !query.sort?.endsWith("quantity")) return query.sort;
    throw new Problem({ status: 400, data: { detail: "one location cannot be sorted by its stock. Choose another order, and show “Low or sold out”" } });
  };
  const selection = new Selection(() => ({ ...filter(), q: query.q }));
  const read = productReader();
  const list = pagedList(page, {
    load: async (signal) => {
      const found = await read({ ...filter(), q: query.q, sort: sort() || (query.q && "relevance"), after: query.after }, signal);
      selection.show({ rows: found.rows.flatMap(({ matches }) => matches), total: found.total }, signal);
      return { ...found, summary: summary(found) };
    },
    draw: productTable(may("edit") && selection, query.product),
    empty: () => {
      if (query.q) return `No product matches “${query.q}”.`;
      return query.show || query.topic || query.product ? "No product matches these filters." : "No products yet. Add one, or import a file.";
    },
    noun: "product",
    intervalMs: INTERVAL_MS,
  });
  const filters = new Filters(page, list);
  return [
    itemSearch(filters),
    titleBar(page.title("Products"), actions(
      query.product && link("Show all products", "items"),
      may("read") && button("Export", downloadItems),
      may("edit") && button("Add kit", addKit),
      may("edit") && button("Add product", addProduct, "primary"))),
    h("div", { class: "card" },
      h("div", { class: "list-tools" },
        filters.folded(
          filters.select("show", "Show", views.map(({ value, label }) => [value, label])), topicFilter(filters), locationFilter(filters), filters.select("sort", "Sort by", SORTS)),
        may("edit") && selection.buttons),
      list.element,
      may("edit") && selection.bar),
  ];
}
