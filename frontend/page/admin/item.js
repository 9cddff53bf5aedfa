//! The page of one item.

import { h, topicName } from "../dom.js";
import { money } from "../settings.js";
import { may } from "./access.js";
import { historyCard } from "./history.js";
import { editItem, getItem, withdrawItem } from "./item-forms.js";
import { itemSearch } from "./item-search.js";
import { itemStatus } from "./items.js";
import { Filters } from "./lists.js";
import { Panel } from "./live.js";
import { loadLocations } from "./locations.js";
import { get, unlessMissing } from "./requests.js";
import { saleCard } from "./sale.js";
import { stockCard } from "./stock.js";
import { actions, blank, button, card, facts, link, titleBar } from "./widgets.js";

/** @typedef {import("./types.js").Item} Item */

const INTERVAL_MS = 1000;

/** @type {(latest: () => Item) => HTMLElement} */
function detailsCard(latest) {
  const item = latest();
  const buttons = may("edit") && actions(button("Edit", () => editItem(latest())), button("Withdraw", () => withdrawItem(latest()), "danger"));
  return card("Details", buttons, facts(
    ["Status", itemStatus(item)],
    ["Price", money(item.cost)],
    ["Topic", topicName(item.topic)],
    ["Shipping", item.requires_shipping === false && "Not needed"],
    ["SKU", item.sku],
    ["Barcode", item.barcode],
    ["Number", `#${item.item_number}`],
    ["Product", item.product],
    ...Object.entries(item.options ?? {}),
    ...Object.entries(item.attributes ?? {})));
}

/**
 * @param {import("./types.js").Page} page
 * @param {string} number
 */
export function itemPage(page, number) {
  const search = itemSearch(new Filters(page));
  if (!/^[1-9]\d*$/.test(number)) return [search, page.title("Item not found"), blank("The address of an item ends with its number.")];
  /** @type {Item} */
  let item;
  const latest = () => item;
  const panel = new Panel(page, async (signal) => {
    const found = await Promise.all([getItem(number, signal), get(`/v1/items/${number}/waiting-list`, {}, signal)]).catch(unlessMissing);
    if (!found) return [h("p", { class: "card blank" }, item ? "This item was withdrawn." : "This item was withdrawn, or never existed.")];
    const locations = await loadLocations(found[0].locations, signal);
    [item] = found;
    page.title(item.title);
    return [h("div", { class: "columns" }, h("div", { class: "stack" }, stockCard(latest, locations), saleCard(latest, found[1])), detailsCard(latest))];
  }, INTERVAL_MS);
  const filter = { item: `#${number}` };
  return [
    search,
    titleBar(page.title(`Item #${number}`), may("read") && actions(link("View orders", "orders", filter), link("View holds", "holds", filter))),
    panel.element,
    may("read") && historyCard(page, Number(number)),
  ];
}
