//! Selects many items of a list, across its pages.

import { count, h, many } from "../../shared/dom.js";
import { may } from "../store/access.js";
import { changePrices, changeTopic, setListing, withdrawAll } from "./bulk-forms.js";
import { patch } from "../store/live.js";
import { Problem, get } from "../store/requests.js";
import { actions, button, toast } from "../ui/widgets.js";

/** @typedef {import("../types.js").Item} Item */

/** The most items that "Select all" offers to select. An import changes larger numbers of items faster. */
const MAX_SELECTED = 10_000;

export class Selection {
  /**
   * The buttons that select a whole page, or all items.
   * @type {HTMLElement}
   */
  buttons = h("div", { class: "actions" });
  /**
   * The bar with the number of selected items and the bulk actions. Place the bar below the list, so that no row moves
   * when the bar grows.
   * @type {HTMLElement}
   */
  bar = h("div", { class: "selection" });
  /**
   * The selected items by number, each in the state in which it was last shown.
   * @type {Map<number, Item>}
   */
  #items = new Map();
  /** @type {{rows: Item[], total?: number}} */
  #shown = { rows: [] };
  #filter;
  #filterText = "";

  /** @type {import("../ui/widgets.js").Column<Item>} */
  column = [h("span", { class: "unseen" }, "Selected"), ({ item_number, title }) => h("input", {
    type: "checkbox", value: item_number, "aria-label": `Select ${title}`, checked: this.#items.has(item_number), onchange: () => this.#toggle(item_number),
  }), "pick"];

  /** @param {() => import("../page-types.js").Query} filter returns the list's current filters */
  constructor(filter) {
    this.#filter = filter;
  }

  /**
   * Registers the page of items that is about to be shown. A change of filter clears the selection, so that no unseen
   * item is changed by mistake.
   * @template {{rows: Item[], total?: number}} T
   * @param {T} page
   * @param {AbortSignal} signal
   * @returns {T}
   */
  show(page, signal) {
    if (signal.aborted) return page;
    if (this.#filterText !== JSON.stringify(this.#filter())) this.#items.clear();
    this.#filterText = JSON.stringify(this.#filter());
    this.#shown = page;
    this.#add(page.rows.filter((item) => this.#items.has(item.item_number)));
    return page;
  }

  /**
   * Creates one checkbox that selects several items, such as all shown variants of a product.
   * @type {(title: string, items: Item[]) => HTMLElement}
   */
  groupBox(title, items) {
    const onchange = () => {
      const numbers = new Set(box.value.split(",").map(Number));
      numbers.forEach((number) => this.#items.delete(number));
      this.#add(box.checked ? this.#shown.rows.filter((item) => numbers.has(item.item_number)) : []);
    };
    /** @type {HTMLInputElement} */
    const box = h("input", { type: "checkbox", value: items.map((item) => item.item_number).join(), "aria-label": `Select ${title}`, onchange });
    this.#tick(box);
    return box;
  }

  /** @param {HTMLInputElement} box */
  #tick(box) {
    const states = box.value.split(",").map((number) => this.#items.has(Number(number)));
    box.checked = !states.includes(false);
    box.indeterminate = !box.checked && states.includes(true);
  }

  /** @param {Item[]} items */
  #add(items) {
    items.forEach((item) => this.#items.set(item.item_number, item));
    this.#draw();
  }

  /** @param {number} number */
  #toggle(number) {
    this.#add(this.#items.delete(number) ? [] : this.#shown.rows.filter((item) => item.item_number === number));
  }

  #clear() {
    this.#items.clear();
    this.#draw();
  }

  async #addAll() {
    const filter = this.#filterText;
    const items = [];
    try {
      const query = { on_sale: may("read") && "any", ...this.#filter(), match: "fuzzy", stock: true, attributes: "false", limit: 1000, after: null };
      do {
        const page = await get("/v1/items", query);
        items.push(...page.items);
        query.after = page.next;
      } while (query.after);
      if (filter === this.#filterText) this.#add(items);
    } catch (error) {
      if (!(error instanceof Problem)) throw error;
      toast(error.message);
    }
  }

  #draw() {
    const { rows, total = 0 } = this.#shown;
    const { size } = this.#items;
    const act = (/** @type {string} */ label, /** @type {import("./bulk-forms.js").Form} */ open, style = "") =>
      button(label, () => open([...this.#items.values()], () => this.#clear(), Boolean(this.#filter().location)), style);
    const hadFocus = this.bar.contains(document.activeElement);
    patch(this.buttons, [
      rows.length > 0 && button("Select this page", () => this.#add(this.#shown.rows)),
      total > rows.length && total <= MAX_SELECTED && button(`Select all ${count(total)}`, () => this.#addAll()),
    ]);
    patch(this.bar, [
      h("p", { role: "status" }, size ? `${many(size, "item")} selected` : ""),
      size > 0 && actions(act("Change price", changePrices), act("Change category", changeTopic), act("Change status", setListing),
        act("Withdraw", withdrawAll, "danger"), button("Clear", () => this.#clear())),
    ]);
    if (hadFocus && size === 0) this.buttons.querySelector("button")?.focus({ preventScroll: true });
    // Set `checked` directly, because a checkbox that was clicked no longer follows its `checked` attribute.
    for (const box of this.bar.parentElement?.querySelectorAll("input") ?? []) this.#tick(box);
  }
}
