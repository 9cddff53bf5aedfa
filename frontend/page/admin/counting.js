//! The page on which many items are counted.

import { byId, count, h, many, setText } from "../dom.js";
import { hasShipments } from "../settings.js";
import { fullTitle, lineTitle } from "../variants.js";
import { locked, may } from "./access.js";
import { MAX_COUNTS, difference, draft, recorded, reviewCounts } from "./count-draft.js";
import { openForm } from "./dialogs.js";
import { pictured, thumbnail } from "./item-cells.js";
import { byCode, findItems } from "./item-search.js";
import { Filters, pagedList } from "./lists.js";
import { patch } from "./live.js";
import { loadLocations, locationFilter } from "./locations.js";
import { topicFilter } from "./topics.js";
import { actions, button, link, muted, table, titleBar, toast } from "./widgets.js";

/** @typedef {import("./count-draft.js").Count} Count */

/** @param {HTMLInputElement} field */
function enter(field) {
  field.focus();
  field.select();
}

/** @param {KeyboardEvent & {target: HTMLInputElement}} event Enter leads to the next row, and from the last to the search. */
function advance(event) {
  if (event.key !== "Enter") return;
  event.preventDefault();
  const inputs = [...(event.target.closest("table")?.querySelectorAll("input") ?? []), /** @type {HTMLInputElement} */ (byId("admin-search"))];
  enter(inputs[inputs.indexOf(event.target) + 1]);
}

/** @type {(onInput: () => void) => import("./widgets.js").Column<Count>[]} */
function columns(onInput) {
  const input = (/** @type {Count} */ row) => {
    const oninput = (/** @type {{target: HTMLInputElement}} */ { target }) => {
      if (draft.size === MAX_COUNTS && !draft.has(row.key)) {
        target.value = "";
        toast(`Save these ${count(MAX_COUNTS)} counts before you go on.`);
      }
      row.text = target.value.trim();
      if (row.text) draft.set(row.key, row);
      else draft.delete(row.key);
      setText(target.closest("tr")?.lastElementChild, difference(row));
      onInput();
    };
    return h("input", {
      name: `count-${row.item.item_number}`, value: row.text, inputmode: "numeric", enterkeyhint: "next", autocomplete: "off",
      "aria-label": `Counted units of ${lineTitle(row.item)}`, oninput, onkeydown: advance,
    });
  };
  return [
    ["Item", ({ item }) => pictured(thumbnail(item), h("bdi", {}, fullTitle(item)), item.sku && h("div", { class: "hint" }, muted(item.sku))), "text stretch"],
    ["Expected", ({ item, expected }) => (item.tracked === false ? muted("–") : count(expected)), "number"],
    ["Counted", (row) => (row.item.tracked === false && !row.text ? muted("Not tracked") : input(row)), "number counted"],
    ["Change", difference, "number extra"],
  ];
}

/** @param {() => void} discard */
const confirmDiscard = (discard) => openForm({
  title: `Discard ${many(draft.size, "count")}?`,
  submit: "Discard",
  dismiss: "Keep counting",
  isDestructive: true,
  write: () => {
    discard();
    return null;
  },
});

/** @param {import("./types.js").Page} page */
export function countingPage(page) {
  if (!may("browse")) return [page.title("Count stock"), locked("browse", "the items to count")];
  const { query } = page;
  /** @type {Map<string, Count>} A row keeps the stock with which it appeared, so that a sale during the count is noticed. */
  let shown = new Map();
  let needsLocation = false;
  const bar = h("div", { class: "selection" });
  const restart = () => {
    draft.clear();
    shown.clear();
    // Its fields belong to the old rows.
    list.element.querySelector(".table")?.remove();
    list.reload();
    drawBar();
  };
  const drawBar = () => patch(bar, [
    h("p", { role: "status" }, draft.size ? `${many(draft.size, "count")} not saved` : ""),
    draft.size > 0 && actions(button("Discard", () => confirmDiscard(restart)), button("Review and save", () => reviewCounts(restart), "primary")),
  ]);
  const list = pagedList(page, {
    load: async (signal) => {
      const { q, topic, product, after } = query;
      const [locations, found] = await Promise.all([loadLocations(true, signal), findItems({ q, topic, product, after }, signal)]);
      const location = locations.find(({ code }) => code === query.location);
      needsLocation = locations.length > 0 && !location;
      const rows = (needsLocation ? [] : found.rows).map((item) => {
        const key = `${item.item_number} ${location?.code ?? ""}`;
        return draft.get(key) ?? shown.get(key) ?? { key, item, location, expected: recorded(item, location?.code), text: "" };
      });
      if (!signal.aborted) shown = new Map(rows.map((row) => [row.key, row]));
      drawBar();
      return needsLocation ? { rows, next: null } : { ...found, rows };
    },
    draw: (rows) => table("Items to count", columns(drawBar), rows, (row) => row.key),
    empty: () => (needsLocation ? "Choose the location that you are counting." : "No items to count here."),
    noun: "item",
  });
  const filters = new Filters(page, list);
  const goToScanned = async (/** @type {string} */ code) => {
    const [items] = await Promise.all([byCode(code), list.refresh()]);
    const field = items.length === 1 && list.element.querySelector(`[name=count-${items[0].item_number}]`);
    if (field instanceof HTMLInputElement) enter(field);
    return null;
  };
  return [
    filters.search("Search or scan what you count", goToScanned),
    titleBar(page.title("Count stock"), query.product && link("Show all products", "count", { location: query.location })),
    h("div", { class: "card" },
      h("p", { class: "muted" }, `Count ${hasShipments() ? "everything on the shelf, including held units and those to ship" : "all unsold units, including held ones"}. Empty rows stay as they are.`),
      h("div", { class: "filters" }, locationFilter(filters, "Choose…"), topicFilter(filters)),
      list.element,
      bar),
  ];
}
