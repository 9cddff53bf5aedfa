//! The dialog of one product, with its picture, description and stock. On request it shows how it was read, and reads it again.

import { ask } from "../shared/api.js";
import { byId, count, eachFrame, h, isolated, setText, topicName } from "../shared/dom.js";
import { pictureFrame, showPicture } from "../shared/pictures.js";
import { plainText } from "../shared/plain-text.js";
import { money, noun } from "../shared/settings.js";
import { partsText } from "../shared/sold.js";
import { available, fullTitle, variantName } from "../shared/variants.js";

/** The stock is read this often, because other customers hold units and buy them. */
const STOCK_EVERY_MS = 3000;

/** @type {(stock: {available: number, preorder?: number}) => string} */
function availableText({ available: units, preorder }) {
  if (!preorder) return count(units);
  return units > preorder ? `${count(units - preorder)} now, and ${count(preorder)} to preorder` : `${count(units)} to preorder`;
}

export class Book {
  #number = null;
  /** `{available, held, per_customer}`, or `null` before the first answer. */
  #stock = null;
  #timer = 0;
  /** What to say in place of an item that is not known. */
  #absence = "";
  #draw = eachFrame(() => this.#drawNow());

  constructor(catalogue, basket) {
    this.catalogue = catalogue;
    this.basket = basket;
    this.dialog = byId("book");
    this.title = h("h2", { id: "book-title", dir: "auto" });
    this.picture = pictureFrame();
    this.notice = h("p", { class: "notice", role: "status" });
    this.choice = h("select", { id: "book-variant", onchange: () => location.replace(`#shop/items/${this.choice.value}`) });
    this.variants = h("p", { class: "variant" }, h("label", { for: "book-variant" }, "Variant"), this.choice);
    this.facts = h("dl", { class: "facts" });
    this.description = h("p", {});
    this.attributes = h("dl", {});
    this.about = h("div", { class: "description" }, h("h3", {}, "Description"), this.description);
    this.details = h("details", { class: "attributes" }, h("summary", {}, "Details"), this.attributes);
    this.source = h("p", { class: "source", role: "status" });
    this.revision = h("p", { class: "muted" });
    const ask = (text, path, note) => h("button", { type: "button", class: "quiet", title: note, onclick: () => this.#ask(path) }, text);
    this.add = h("button", { type: "button", class: "primary", onclick: () => this.#add() }, "Add to basket");
    this.content = h("div", {}, this.picture, this.variants, this.facts, h("div", { class: "actions" }, this.add), this.about, this.details);
    this.dialog.append(
      h("button", { type: "button", class: "close", "aria-label": "Close", onclick: () => this.dialog.close() }, "×"),
      this.title,
      this.notice,
      this.content,
      h("div", { class: "technical" },
        h("div", { class: "actions" },
          ask("Ask again", "", "The front end answers from its cache if that is proven fresh"),
          ask("Ask the leader", "?read=linearizable", "A linearizable read: slower, but never older than this moment")),
        this.revision,
        this.source));
    this.dialog.addEventListener("click", (event) => { if (event.target === this.dialog) this.dialog.close(); });
    this.dialog.addEventListener("close", () => {
      // The event comes late, when the next product may be open.
      if (!this.dialog.open && location.hash === `#shop/items/${this.#number}`) history.replaceState(null, "", "#shop");
    });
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

  /** Shows the item of the address, or closes the dialog if `number` is `null`. */
  show(number) {
    if (number === null) return this.dialog.close();
    this.#number = number;
    this.#stock = null;
    this.#absence = "Loading…";
    this.#drawNow();
    setText(this.source, "");
    if (!this.dialog.open) this.dialog.showModal();
    this.#ask("").then(() => this.#readVariants(number));
    this.#readStock();
  }

  /** The list may have only some of the product's variants, or none. If the read fails, the known ones are offered. */
  async #readVariants(number) {
    const product = this.catalogue.items.get(number)?.product;
    for (let after = ""; product && after !== null && number === this.#number; ) {
      const query = new URLSearchParams({ product, limit: "1000", ...(after && { after }) });
      after = await this.catalogue.list(String(query)).then(({ next }) => next, () => null);
    }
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
    const answer = await ask(`/v1/items/${number}${query}`).catch(() => null);
    const ms = Math.max(0.1, Math.round((performance.now() - begun) * 10) / 10);
    if (answer?.status === 200) this.catalogue.put([answer.data], true);
    if (number !== this.#number) return;
    const isAnswered = answer?.status === 200 || answer?.status === 404;
    this.#absence = isAnswered ? `This ${noun()} is no longer on sale.` : "The shop cannot answer at the moment. Reload the page to try again.";
    setText(this.source, answer?.source ? `${answer.source[0].toUpperCase()}${answer.source.slice(1)}, in ${ms} ms` : "No answer");
    this.#draw();
  }

  /** Updates the options in place, because replacing them would close an open menu. */
  #drawVariants(item) {
    const variants = item.product ? [...this.catalogue.items.values()].filter((other) => other.product === item.product) : [];
    this.variants.hidden = variants.length < 2;
    this.choice.length = variants.length;
    variants.sort((a, b) => a.item_number - b.item_number).forEach((variant, index) => {
      this.choice.options[index].value = variant.item_number;
      setText(this.choice.options[index], isolated(variantName(variant)));
    });
    this.choice.value = item.item_number;
  }

  #drawNow() {
    const item = this.catalogue.items.get(this.#number);
    setText(this.notice, item ? "" : this.#absence);
    this.content.hidden = !item;
    setText(this.title, item ? fullTitle(item) : `Item #${this.#number}`);
    setText(this.revision, item ? `Item #${item.item_number}, last changed at revision ${count(item.revision)}` : "");
    if (!item) return;
    showPicture(this.picture, item);
    this.#drawVariants(item);
    const fact = (name, value) => h("div", {}, h("dt", {}, h("bdi", {}, name)), h("dd", {}, h("bdi", {}, value)));
    const { description = "", image, ...others } = item.attributes ?? {};
    this.facts.replaceChildren(
      fact("Price", money(item.cost)),
      ...Object.entries(item.options ?? {}).map(([name, value]) => fact(name, value)),
      item.parts ? fact("Contains", partsText(item.parts)) : "",
      fact("Available", item.tracked === false ? "Yes" : availableText(this.#stock ?? { available: item.quantity })),
      this.#stock?.held ? fact("On hold for customers", count(this.#stock.held)) : "",
      this.#stock?.per_customer ? fact("Most for each customer", count(this.#stock.per_customer)) : "",
      fact("Category", topicName(item.topic)),
      item.sku ? fact("SKU", item.sku) : "",
      item.barcode ? fact("Barcode", item.barcode) : "");
    setText(this.description, plainText(description));
    this.about.hidden = !this.description.textContent;
    this.details.hidden = Object.keys(others).length === 0;
    this.attributes.replaceChildren(...Object.entries(others).map(([name, value]) => fact(name, value)));
    const wait = this.basket.waiting.actionFor(item);
    setText(this.add, wait || "Add to basket");
    this.add.disabled = !wait && available(item) <= this.basket.quantityOf(item.item_number);
  }
}
