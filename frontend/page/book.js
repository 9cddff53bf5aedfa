//! The dialog of one book, with its stock. It shows how the book was read, and can read it again.

import { ask, read } from "./api.js";
import { byId, count, eachFrame, h, setText, topicName } from "./dom.js";
import { money, noun } from "./settings.js";
import { available, fullTitle } from "./variants.js";

/** The stock is read this often, because other customers hold units and buy them. */
const STOCK_EVERY_MS = 3000;

export class Book {
  #number = null;
  /** `{available, held, per_customer}`, or `null` before the first answer. */
  #stock = null;
  #timer = 0;
  #draw = eachFrame(() => this.#drawNow());

  constructor(catalogue, basket) {
    this.catalogue = catalogue;
    this.basket = basket;
    this.dialog = byId("book");
    this.title = h("h2", { id: "book-title" });
    this.facts = h("dl", { class: "facts" });
    this.attributes = h("dl", {});
    this.details = h("details", { class: "attributes" }, h("summary", {}, "Details"), this.attributes);
    this.source = h("p", { class: "source", role: "status" });
    const ask = (text, path, note) => h("button", { type: "button", class: "quiet", title: note, onclick: () => this.#ask(path) }, text);
    this.add = h("button", { type: "button", class: "primary", onclick: () => this.#add() }, "Add to basket");
    this.dialog.append(
      h("button", { type: "button", class: "close", "aria-label": "Close", onclick: () => this.dialog.close() }, "×"),
      this.title,
      this.facts,
      this.details,
      h("div", { class: "actions" }, this.add,
        ask("Ask again", "", "The front end answers from its cache if that is proven fresh"),
        ask("Ask the leader", "?read=linearizable", "A linearizable read: slower, but never older than this moment")),
      this.source);
    this.dialog.addEventListener("click", (event) => { if (event.target === this.dialog) this.dialog.close(); });
    catalogue.listen(({ numbers, structure }) => {
      if (!this.dialog.open) return;
      if (structure || numbers?.includes(this.#number)) this.#draw();
      if (numbers?.includes(this.#number)) this.#readStock();
    });
  }

  #add() {
    const item = this.catalogue.items.get(this.#number);
    this.dialog.close();
    if (item && this.basket.waiting.actionFor(item)) this.basket.waiting.open(item);
    else this.basket.add(this.#number, 1);
  }

  show(number) {
    this.#number = number;
    this.#stock = null;
    this.#drawNow();
    setText(this.source, "");
    this.dialog.showModal();
    this.#ask("");
    this.#readStock();
  }

  /** Reads the stock while the dialog is open. An old one is not shown. */
  async #readStock() {
    clearTimeout(this.#timer);
    const number = this.#number;
    const answer = document.hidden ? null : await ask(`/v1/items/${number}/stock`).catch(() => null);
    if (number !== this.#number || !this.dialog.open) return;
    this.#stock = answer?.status === 200 ? answer.data : null;
    this.#draw();
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#readStock(), STOCK_EVERY_MS);
  }

  async #ask(query) {
    const begun = performance.now();
    const number = this.#number;
    try {
      const { data, source } = await read(`/v1/items/${number}${query}`);
      const ms = Math.max(0.1, Math.round((performance.now() - begun) * 10) / 10);
      this.catalogue.put([data], true);
      if (number === this.#number) setText(this.source, `${source[0].toUpperCase()}${source.slice(1)}, in ${ms} ms`);
    } catch (error) {
      setText(this.source, `No answer: ${error.message}`);
    }
  }

  #drawNow() {
    const item = this.catalogue.items.get(this.#number);
    if (!item) {
      setText(this.source, `This ${noun()} is no longer on sale`);
      this.add.disabled = true;
      return;
    }
    setText(this.title, fullTitle(item));
    const fact = (name, value) => h("div", {}, h("dt", {}, name), h("dd", {}, value));
    this.facts.replaceChildren(
      fact("Cost", money(item.cost)),
      ...Object.entries(item.options ?? {}).map(([name, value]) => fact(name, value)),
      fact("Available", item.tracked === false ? "Yes" : count(this.#stock?.available ?? item.quantity)),
      fact("On hold for customers", this.#stock ? count(this.#stock.held) : "–"),
      this.#stock?.per_customer ? fact("Most for each customer", count(this.#stock.per_customer)) : "",
      fact("Topic", topicName(item.topic)),
      item.sku ? fact("SKU", item.sku) : "",
      item.barcode ? fact("Barcode", item.barcode) : "",
      fact("Item", `#${item.item_number}`),
      fact("Last change", `revision ${count(item.revision)}`));
    this.details.hidden = !item.attributes;
    this.attributes.replaceChildren(...Object.entries(item.attributes ?? {}).map(([name, value]) => fact(name, value)));
    const wait = this.basket.waiting.actionFor(item);
    setText(this.add, wait || "Add to basket");
    this.add.disabled = !wait && available(item) <= this.basket.quantityOf(item.item_number);
  }
}
