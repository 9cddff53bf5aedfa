//! The lines of the basket, in which the customer changes how many there are of each book.

import { byId, count, h, setAttr, setText } from "../shared/dom.js";
import { money } from "../shared/settings.js";
import { available, fullTitle } from "../shared/variants.js";

export class Lines {
  #rows = new Map();

  /** `set(number, quantity)` is called when the customer changes a line. */
  constructor(catalogue, saved, waiting, set) {
    Object.assign(this, { catalogue, saved, waiting, set });
    this.list = h("ul", { class: "lines", "aria-label": "Contents of the basket" });
  }

  titleOf(number) {
    const item = this.catalogue.items.get(number);
    // A line keeps its title when its item goes off sale.
    return item ? fullTitle(item) : this.#rows.get(number)?.title.textContent || `Item ${number}`;
  }

  /**
   * The lines as they were last drawn, for an order. Each is guarded by the lowest price that it has shown, because a rise
   * may be drawn just before a click. `null` if a price is unknown, or another tab has changed the basket since.
   */
  get shown() {
    const lines = [...this.#rows.values()].map((row) => row.shown);
    const isCurrent = lines.every((line) => line && line.quantity === this.saved.quantityOf(line.item_number));
    return isCurrent && lines.length > 0 && lines.length === this.saved.lines.size ? lines : null;
  }

  /** The customer agrees to a higher price. */
  accept(number, cost) {
    const [line, row] = [this.saved.lines.get(number), this.#rows.get(number)];
    if (line) line.cost = cost;
    if (row) row.lowest = cost;
  }

  /**
   * Draws all lines and returns what they cost, or `NaN` if a price is unknown. `short`: the number of the item that was
   * out of stock, if any.
   */
  draw(short) {
    const { lines } = this.saved;
    this.catalogue.need(lines.keys());
    for (const [number, row] of this.#rows) {
      if (lines.has(number)) continue;
      const hadFocus = row.element.contains(document.activeElement);
      const next = row.element.nextElementSibling ?? row.element.previousElementSibling;
      row.element.remove();
      this.#rows.delete(number);
      if (hadFocus) (next?.querySelector("button") ?? byId("basket-title")).focus({ preventScroll: true });
    }
    let total = 0;
    for (const [number, line] of lines) {
      let row = this.#rows.get(number);
      if (!row) {
        row = this.#row(number);
        this.#rows.set(number, row);
        this.list.append(row.element);
      }
      total += this.#fill(row, number, line, number === short);
    }
    return total;
  }

  #row(number) {
    const add = (by) => () => this.set(number, this.saved.quantityOf(number) + by);
    const title = h("span", { class: "title", dir: "auto" });
    const less = h("button", { type: "button", onclick: add(-1) }, "−");
    const more = h("button", { type: "button", onclick: add(1) }, "+");
    const change = (event) => this.set(number, Math.max(0, Math.floor(Number(event.target.value) || 0)));
    // The total follows each keystroke. An empty field removes the line only when the customer leaves it.
    const oninput = (event) => Number(event.target.value) >= 1 && change(event);
    const quantity = h("input", { type: "number", min: "0", inputmode: "numeric", onchange: change, oninput });
    const cost = h("span", { class: "cost" });
    const dearer = h("span", { class: "dearer" });
    const note = h("span", { class: "note" });
    const preorder = h("span", { class: "waits" });
    const element = h("li", {}, title, h("span", { class: "stepper" }, less, quantity, more), cost, dearer, note, preorder);
    return { element, title, less, more, quantity, cost, dearer, note, preorder, lowest: Infinity, shown: null };
  }

  /** Returns the cost of the line. */
  #fill(row, number, { quantity, cost }, wasShort) {
    const item = this.catalogue.items.get(number);
    const title = this.titleOf(number);
    const left = item ? available(item) : this.catalogue.isGone(number) ? 0 : Infinity;
    row.lowest = Math.min(row.lowest, item?.cost ?? Infinity);
    const known = Math.min(row.lowest, cost ?? Infinity);
    row.shown = item ? { item_number: number, quantity, max_unit_cost: known } : null;
    const none = item ? (this.waiting.availabilityOf(item) === "held" ? "All in other baskets" : "None left") : "No longer sold: remove it to buy the rest";
    setText(row.title, title);
    setAttr(row.less, "aria-label", `One less of ${title}`);
    setAttr(row.more, "aria-label", `One more of ${title}`);
    setAttr(row.quantity, "aria-label", `How many of ${title}`);
    if (document.activeElement !== row.quantity) row.quantity.value = quantity;
    setText(row.cost, item ? money(item.cost * quantity) : "");
    setText(row.dearer, item?.cost > known ? `${money(item.cost)} each now, not ${money(known)}` : "");
    setAttr(row.element, "data-short", quantity > left || wasShort);
    setText(row.note, item?.opens_at ? "Its sale has not opened yet" : quantity > left ? (left === 0 ? none : `Only ${count(left)} left`) : "");
    const onShelf = (item && quantity <= left ? this.waiting.onShelfOf(item) : undefined) ?? Infinity;
    setText(row.preorder, quantity > onShelf ? `Preorder${onShelf > 0 ? `: only ${count(onShelf)} in stock now` : ""}` : "");
    return item ? item.cost * quantity : NaN;
  }
}
