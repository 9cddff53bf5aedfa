//! The page of one item.

import { count, h, topicName } from "../../shared/dom.js";
import { pictureOf } from "../../shared/pictures.js";
import { plainText } from "../../shared/plain-text.js";
import { money } from "../../shared/settings.js";
import { fullTitle, variantName } from "../../shared/variants.js";
import { may } from "../store/access.js";
import { historyCard } from "./history.js";
import { statusOf, stockOf, thumbnail } from "../items/item-cells.js";
import { ITEM_FIELDS } from "./item-fields.js";
import { editSale, editVariant, getItem, withdrawItem } from "./item-forms.js";
import { getItems, itemSearch } from "../ui/item-search.js";
import { canBecomeKit, editParts, kitCard } from "../items/kits.js";
import { Filters } from "../ui/lists.js";
import { Panel, patch } from "../store/live.js";
import { loadLocations } from "../store/locations.js";
import { waitingOrdersCard } from "./owed.js";
import { editProduct } from "../product-form/form.js";
import { get, unlessMissing } from "../store/requests.js";
import { saleCard } from "./sale.js";
import { stockCard } from "./stock.js";
import { actions, blank, button, card, facts, itemLink, link, menu, muted, table, titleBar } from "../ui/widgets.js";

/** @typedef {import("../types.js").Item} Item */

const INTERVAL_MS = 1000;
const MAX_SIBLINGS = 100;

/**
 * Turns an object into pairs of a label and a value, with labels like "Care label" for the key "care_label".
 * @type {(pairs?: Record<string, string>) => string[][]}
 */
const labelled = (pairs = {}) => Object.entries(pairs).map(([name, value]) => [name.replace(/_/g, " ").replace(/^./u, (first) => first.toUpperCase()), value]);

/** @type {(item: Item) => HTMLElement | null} */
function aboutCard(item) {
  const { image, description = "" } = item.attributes ?? {};
  const text = plainText(description);
  if (!image && !text) return null;
  return card(text ? "Description" : "Picture", null,
    h("div", { class: "about-item" }, image && thumbnail(item), text && h("p", { dir: "auto", tabindex: 0 }, text)),
    image && !pictureOf(item) && h("p", { class: "hint" }, "The picture cannot be shown. Check its address under Edit, and that ", link("Settings", "settings"), " lists its site."));
}

/**
 * Returns the labels and values of an item's fields, except the switches that its status and stock already show.
 * @type {(item: Record<string, any>) => import("../page-types.js").Child[][]}
 */
const fieldFacts = (item) => ITEM_FIELDS
  .filter(({ form, isSwitch, isPlain, followsParts }) => form !== "Never" && (isPlain || !isSwitch) && !(followsParts && item.parts))
  .map(({ name, label, isSwitch, isOnByDefault }) => [label, isSwitch ? item[name] === !isOnByDefault && (item[name] ? "Yes" : "No") : item[name]]);

/** @type {(item: Item) => import("../page-types.js").Child[]} */
function detailCards(item) {
  const others = Object.entries(item.attributes ?? {}).filter(([name, value]) => value && name !== "image" && name !== "description");
  return [
    card("Details", statusOf([item]), facts(
      ["Price", h("b", {}, money(item.cost))],
      ...labelled(item.options),
      ["Category", link(topicName(item.topic), "items", { topic: item.topic })],
      ...fieldFacts(item),
      ["Number", `#${item.item_number}`])),
    others.length > 0 && card("More details", null, facts(...labelled(Object.fromEntries(others)))),
  ];
}

/** @type {(item: Item, signal: AbortSignal) => Promise<HTMLElement | null>} */
async function variantsCard({ product, item_number }, signal) {
  if (!product) return null;
  const { rows, next } = await getItems({ product, attributes: "false", limit: MAX_SIBLINGS }, signal);
  if (rows.every((row) => row.item_number === item_number)) return null;
  const name = (/** @type {Item} */ row) =>
    (row.item_number === item_number ? h("b", { dir: "auto", "aria-current": "true" }, variantName(row)) : itemLink({ ...row, title: variantName(row) }));
  return card("Variants", actions(may("stock") && link("Count all", "count", { product }), link("Show in the list", "items", { product })),
    table("Variants", [
      ["Variant", name, "text"],
      ["Status", (row) => statusOf([row]), "extra"],
      ["Price", (row) => money(row.cost), "number"],
      ["Available", (row) => stockOf([row]), "number"],
    ], rows, (row) => row.item_number),
    next && muted(`These are the first ${count(rows.length)}. The list has more.`));
}

/**
 * @param {import("../page-types.js").Page} page
 * @param {string} number
 */
export function itemPage(page, number) {
  const search = itemSearch(new Filters(page));
  if (!/^[1-9]\d*$/.test(number)) return [search, page.title("Item not found"), blank("The address of an item ends with its number.")];
  /** @type {Item} */
  let item;
  /** @type {import("../types.js").WaitingList} */
  let list;
  const latest = () => item;
  const controls = actions();
  const drawControls = (/** @type {boolean} */ mayEdit) => patch(controls, [
    menu("More actions",
      ...["orders", "holds"].map((path) => may("read") && link(`View ${path}`, path, { item: `#${number}` })),
      mayEdit && item.product && button("Add variant", () => editProduct(item, true)),
      mayEdit && (item.product || item.options) && button("Edit variant", () => editVariant(item)),
      mayEdit && canBecomeKit(item) && button("Make it a kit", () => editParts(item)),
      mayEdit && button("Limited sale", () => editSale(item, list.waiting)),
      mayEdit && button("Withdraw", () => withdrawItem(item), "danger")),
    mayEdit && button("Edit", () => editProduct(item), "primary"),
  ]);
  const panel = new Panel(page, async (signal) => {
    const found = await Promise.all([getItem(number, signal), get(`/v1/items/${number}/waiting-list`, {}, signal)]).catch(unlessMissing);
    if (!found) {
      drawControls(false);
      return [h("p", { class: "card blank" }, item ? "This item was withdrawn." : "This item was withdrawn, or never existed.")];
    }
    const [locations, variants, orders] = await Promise.all([loadLocations(found[0].locations, signal), variantsCard(found[0], signal), waitingOrdersCard(found[0], signal)]);
    [item, list] = found;
    page.title(fullTitle(item));
    drawControls(may("edit"));
    const stock = item.parts ? await kitCard(latest, locations) : stockCard(latest, locations);
    return [h("div", { class: "columns item-page" },
      h("div", { class: "stack" }, aboutCard(item), stock, orders, saleCard(latest, list), variants),
      h("div", { class: "stack" }, detailCards(item)))];
  }, INTERVAL_MS);
  return [search, titleBar(page.title(`Item #${number}`), controls), panel.element, may("read") && historyCard(page, Number(number))];
}
