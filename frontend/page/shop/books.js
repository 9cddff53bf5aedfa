//! The list of products, with its search. Only rows near the screen exist in the page.

import { FRESH_MS } from "./catalogue.js";
import { byId, count, eachFrame, h, isolated, many, setAttr, setText } from "../shared/dom.js";
import { pictureFrame, pictureOf, showPicture } from "../shared/pictures.js";
import { goods, isExampleBook, lowStock, money } from "../shared/settings.js";
import { countdown } from "./store-clock.js";
import { Topics } from "./topics.js";
import { available, byProduct, fullTitle, productTitle, variantName } from "../shared/variants.js";

/** Rows above and below the screen. */
const SPARE = 6;
/** The next page is read when fewer rows than this are left below the screen. */
const READ_AHEAD = 20;
/** What a row says of an item that cannot be added, and in which colour. */
const UNAVAILABLE = {
  scheduled: ["Not open yet", "soon"],
  held: ["All in other baskets", "low"],
  mine: ["On hold for you", "soon"],
  "sold-out": ["Sold out", "none"],
  unknown: ["None available", "low"],
};

/**
 * What a row says of an item with `left` available units, of which `onShelf` are not merely promised, and its colour.
 * @type {(left: number, onShelf?: number) => string[]}
 */
function stockLabel(left, onShelf) {
  if (left === Infinity || onShelf === undefined) return ["Available", "good"];
  if (onShelf === 0) return ["Preorder", "soon"];
  return onShelf === left && left <= lowStock() ? [`Only ${left} left`, "low"] : [`${count(onShelf)} in stock`, "good"];
}

export class Books {
  #rows = new Map();
  /** The keys of `#products`, in the order of the rows. */
  #found = [];
  #products = new Map();
  /** Product → the variant that its row shows. It stays when it sells out, so that a click never adds another one. */
  #chosen = new Map();
  #draw = eachFrame(() => this.#drawNow());
  #select = eachFrame(() => this.#selectNow());
  #drawTopics = eachFrame(() => this.topics.draw());

  constructor(catalogue, basket) {
    this.catalogue = catalogue;
    this.basket = basket;
    this.list = byId("books");
    this.search = byId("search");
    this.inStock = byId("in-stock");
    this.inStock.addEventListener("change", () => this.#filterChanged());
    this.sort = byId("sort");
    this.sort.addEventListener("change", () => {
      this.#chosen.clear();
      this.#filterChanged();
    });
    this.topics = new Topics(catalogue, () => this.#filterChanged());
    this.search.addEventListener("input", () => this.#filterChanged());
    byId("finder").addEventListener("submit", (event) => event.preventDefault());
    addEventListener("scroll", this.#draw, { passive: true });
    addEventListener("resize", this.#draw);
    this.list.addEventListener("keydown", (event) => this.#key(event));
    catalogue.listen(({ structure, numbers, position, listed }) => {
      if (numbers?.some((number) => this.#isBack(number))) catalogue.outdate();
      if (position) this.#showSource();
      else if (structure || listed) {
        this.#drawTopics();
        this.#select();
      } else if (numbers) this.#draw();
    });
    basket.listen(this.#draw);
  }

  /** Draws the list again after its view was opened. */
  refresh() {
    this.#select();
  }

  #showSource() {
    const { source, position } = this.catalogue;
    setText(byId("list-source"), source && `${source[0].toUpperCase()}${source.slice(1)}, with all changes up to ${count(position)}`);
  }

  #filterChanged() {
    scrollTo({ top: 0 });
    this.catalogue.trim();
    this.#applyFilter();
    setText(this.sort.options[0], this.search.value.trim() ? "Best match" : "Default order");
    this.#select();
  }

  #applyFilter() {
    this.catalogue.listing.choose({ text: this.search.value.trim(), topic: this.topics.chosen, sort: this.sort.value, inStock: this.inStock.checked });
  }

  /** Whether a hidden item has units again. One that sells out keeps its row for now, so that a click never hits another. */
  #isBack(number) {
    const item = this.catalogue.items.get(number);
    const wasSoldOut = item?.changed?.stock > 0 && item.changed.stock === item.quantity;
    return this.inStock.checked && wasSoldOut && !this.catalogue.listing.numbers.has(number);
  }

  /** The variant that the row of a product shows. */
  #shown(key) {
    const variants = this.#variants(key);
    return variants.find((one) => one.item_number === this.#chosen.get(key)) ?? variants.find(available) ?? variants[0];
  }

  #variants(key) {
    return this.#products.get(key).flatMap((number) => this.catalogue.items.get(number) ?? []);
  }

  /** Groups and sorts the rows. A new price alone moves no row, so that a click never hits another. */
  #arrange(items) {
    const sign = { cost: 1, "-cost": -1 }[this.sort.value];
    const byPrice = (a, b) => sign * (a.cost - b.cost);
    this.#products = byProduct(sign ? items.sort(byPrice) : items);
    const keys = [...this.#products.keys()];
    // The cheapest variant may be sold out, and what counts is the price in the row.
    this.#found = sign ? keys.map((key) => ({ key, cost: this.#shown(key).cost })).sort(byPrice).map(({ key }) => key) : keys;
  }

  #selectNow() {
    const { catalogue } = this;
    // The chosen topic may have lost its last book.
    this.#applyFilter();
    const items = [...catalogue.listing.numbers].flatMap((number) => catalogue.items.get(number) ?? []);
    setAttr(this.list, "data-pictures", items.some(pictureOf));
    setAttr(this.list, "aria-busy", catalogue.listing.isPending && "true");
    // The rows of the last filter stay as they are until those of the new one have arrived.
    if (!catalogue.listing.isPending) this.#arrange(items);
    setText(byId("found"), this.#describe(items.length));
    this.#showSource();
    byId("examples").hidden = catalogue.items.size === 0 || ![...catalogue.items.values()].every(isExampleBook);
    this.#drawNow();
  }

  /** Says how many items the filter selects, of which `shown` are in the list. */
  #describe(shown) {
    const { listing, isLoaded, topics, total } = this.catalogue;
    const { text, topic, inStock } = listing.filter;
    if (!isLoaded) return "Loading the catalogue";
    if (total === 0 && shown === 0) return "Nothing is on sale at the moment.";
    if (listing.isPending) return "Searching…";
    if (listing.error && shown === 0) return `The list cannot be shown: ${listing.error}.`;
    const counted = text || inStock ? listing.total : topic ? topics.get(topic) : total;
    const found = listing.next ? (counted ?? shown) : shown;
    let words = text ? `${goods(found)} ${found === 1 ? "matches" : "match"}` : goods(found);
    if (!listing.next && this.#found.length < found) words += ` in ${many(this.#found.length, "product")}`;
    if (listing.next && !counted) words = `At least ${words}`;
    return listing.error ? `${words}. There may be more: ${listing.error}.` : words;
  }

  #drawNow() {
    const { list } = this;
    const height = parseFloat(getComputedStyle(list).getPropertyValue("--row"));
    const box = list.getBoundingClientRect();
    // The list is not visible.
    if (box.width === 0) return;
    const total = this.#found.length;
    list.style.height = `${total * height}px`;
    const first = Math.max(0, Math.floor(-box.top / height) - SPARE);
    const last = Math.min(total, Math.ceil((innerHeight - box.top) / height) + SPARE);
    if (last + READ_AHEAD >= total) this.catalogue.listing.more();
    const wanted = new Set(this.#found.slice(first, last));
    for (const [key, row] of this.#rows) {
      // A row with the focus stays, even if it is scrolled away.
      if (wanted.has(key) || (row.element.contains(document.activeElement) && this.#products.has(key))) continue;
      row.element.remove();
      this.#rows.delete(key);
    }
    let before = null;
    for (let index = last - 1; index >= first; index -= 1) {
      const key = this.#found[index];
      const variants = this.#variants(key).sort((a, b) => a.item_number - b.item_number);
      const item = this.#shown(key);
      // The book was withdrawn. The next selection will not contain it.
      if (!item) continue;
      if (item.product) this.#chosen.set(key, item.item_number);
      let row = this.#rows.get(key);
      if (!row) {
        row = this.#row(key);
        this.#rows.set(key, row);
      }
      if (row.element.nextSibling !== before || !row.element.isConnected) list.insertBefore(row.element, before);
      before = row.element;
      row.element.style.transform = `translateY(${index * height}px)`;
      setAttr(row.element, "aria-setsize", this.catalogue.listing.next ? -1 : total);
      setAttr(row.element, "aria-posinset", index + 1);
      this.#fill(row, item, variants);
    }
  }

  #row(key) {
    const number = () => Number(element.dataset.number);
    const choose = () => {
      this.#chosen.set(key, Number(choice.value));
      this.#drawNow();
    };
    const choice = h("select", { onchange: choose });
    const title = h("a", { class: "title", dir: "auto" });
    const picture = pictureFrame();
    const topic = h("span", { class: "topic", dir: "auto" });
    const cost = h("b", {});
    const stock = h("span", {});
    const add = h("button", { type: "button", class: "add", onclick: (event) => this.#add(event.currentTarget, number()) });
    const element = h("li", { class: "row" },
      h("div", { class: "what" }, picture, h("div", {}, title, h("div", { class: "about" }, choice, topic))),
      h("div", { class: "cost" }, h("span", { class: "unseen" }, "Price "), cost),
      h("div", { class: "stock" }, stock),
      add);
    return { element, picture, title, choice, topic, cost, stock, add };
  }

  /** Uses `aria-disabled`, because a disabled button would lose the focus. */
  #add(button, number) {
    const item = this.catalogue.items.get(number);
    if (item && button.hasAttribute("data-wait")) this.basket.waiting.open(item);
    else if (!button.hasAttribute("aria-disabled")) this.basket.add(number, 1);
  }

  /** Updates the options in place, because replacing them would close an open menu. */
  #fillChoice({ choice }, item, variants) {
    choice.hidden = variants.length === 1;
    choice.length = choice.hidden ? 0 : variants.length;
    if (choice.hidden) return;
    variants.forEach((variant, index) => {
      setAttr(choice.options[index], "value", variant.item_number);
      const [why] = UNAVAILABLE[this.basket.waiting.availabilityOf(variant)] ?? [];
      setText(choice.options[index], isolated(variantName(variant)) + (why ? ` (${why.toLowerCase()})` : ""));
    });
    if (Number(choice.value) !== item.item_number) choice.value = item.item_number;
    setAttr(choice, "aria-label", `${Object.keys(item.options ?? {}).join(" / ") || "Variant"} of ${productTitle(item)}`);
  }

  #fill(row, item, variants) {
    const left = available(item);
    setAttr(row.element, "data-number", item.item_number);
    setAttr(row.element, "data-variants", variants.length > 1);
    this.#fillChoice(row, item, variants);
    showPicture(row.picture, item);
    setAttr(row.title, "href", `#shop/items/${item.item_number}`);
    setText(row.title, variants.length > 1 ? productTitle(item) : fullTitle(item));
    setText(row.topic, this.topics.nameOf(item.topic));
    setText(row.cost, money(item.cost));
    const [stock, level] = UNAVAILABLE[this.basket.waiting.availabilityOf(item)] ?? stockLabel(left, this.basket.waiting.onShelfOf(item));
    setText(row.stock, item.opens_at ? countdown(item.opens_at) : stock);
    setAttr(row.stock, "data-level", level);
    const inBasket = this.basket.quantityOf(item.item_number);
    const wait = this.basket.waiting.actionFor(item);
    setText(row.add, wait || (inBasket > 0 ? `In basket: ${count(inBasket)}` : "Add"));
    setAttr(row.add, "data-wait", Boolean(wait));
    setAttr(row.add, "aria-label", `${wait || (inBasket > 0 ? `In basket: ${inBasket}. Add another` : "Add")}: ${fullTitle(item)}`);
    setAttr(row.add, "data-in", inBasket > 0);
    setAttr(row.add, "aria-disabled", !wait && left <= inBasket && "true");
    this.#flash(row, item);
  }

  /** Shows for some seconds whether stock and cost went up or down. */
  #flash(row, item) {
    const { changed } = item;
    if (!changed || changed === row.changed) return;
    row.changed = changed;
    const left = FRESH_MS - (performance.now() - changed.at);
    if (left <= 0) return;
    const way = (by) => (by > 0 ? "up" : by < 0 ? "down" : false);
    setAttr(row.stock, "data-went", way(changed.stock));
    setAttr(row.cost, "data-went", way(changed.cost));
    // Restart the animation, even if the row has it already.
    row.element.classList.remove("fresh");
    void row.element.offsetWidth;
    row.element.classList.add("fresh");
    clearTimeout(row.timer);
    row.timer = setTimeout(() => {
      row.element.classList.remove("fresh");
      setAttr(row.stock, "data-went", false);
      setAttr(row.cost, "data-went", false);
    }, left);
  }

  /** Arrows, Page Up and Down, Home and End move between the rows that were read, including those that are not drawn. */
  #key(event) {
    const row = event.target.closest?.(".row");
    if (!row || event.target.matches("select") || event.altKey || event.ctrlKey || event.metaKey) return;
    const height = row.getBoundingClientRect().height;
    const page = Math.max(1, Math.floor(innerHeight / height) - 2);
    const index = Number(row.getAttribute("aria-posinset")) - 1;
    const to = { ArrowDown: index + 1, ArrowUp: index - 1, PageDown: index + page, PageUp: index - page, Home: 0, End: Infinity }[event.key];
    if (to === undefined) return;
    event.preventDefault();
    const target = Math.min(Math.max(to, 0), this.#found.length - 1);
    const isAdd = event.target.classList.contains("add");
    const top = this.list.getBoundingClientRect().top + scrollY + target * height;
    if (top < scrollY + 2 * height || top > scrollY + innerHeight - 2 * height) scrollTo({ top: top - innerHeight / 2 });
    this.#drawNow();
    const shown = this.#rows.get(this.#found[target]);
    (isAdd ? shown?.add : shown?.title)?.focus({ preventScroll: true });
  }
}
