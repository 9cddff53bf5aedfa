//! The state that all tabs share in the browser's storage: the basket, the key of its order, the order under way, the
//! units on hold, the result of the last order, and the ids of all orders.

import { newKey } from "../shared/api.js";

const NAME = "basket";

const isCount = (value) => Number.isSafeInteger(value) && value > 0;

/** The store compares customers exactly, so `Ada`, `ada` and ` ada` must become one name here. */
export const customerId = (typed) => typed.replace(/\p{Cf}/gu, "").normalize("NFKC").toLowerCase().replace(/\s+/g, " ").trim();

/** Apart from the basket, where a tab with an earlier version of the page would overwrite them. */
const ORDERS = "orders";
const MOST_ORDERS = 1000;

/** The ids of the orders that this browser has placed. */
class OwnOrders {
  /** Those that the browser refused to save. They last as long as the page. */
  #unsaved = [];
  #listeners = new Set();

  /** Calls `listener` when any tab has added one. */
  listen(listener) {
    this.#listeners.add(listener);
    addEventListener("storage", ({ key }) => (key === ORDERS || key === null) && listener());
  }

  /** @returns {string[]} newest first */
  ids() {
    try {
      return [...this.#unsaved, ...JSON.parse(localStorage.getItem(ORDERS)).filter((id) => /^[0-9a-f-]{36}$/.test(id))];
    } catch {
      return this.#unsaved;
    }
  }

  add(id) {
    if (this.ids().includes(id)) return;
    try {
      localStorage.setItem(ORDERS, JSON.stringify([id, ...this.ids()].slice(0, MOST_ORDERS)));
      this.#unsaved = [];
    } catch {
      this.#unsaved.unshift(id);
    }
    this.#listeners.forEach((listener) => listener());
  }
}

export const ownOrders = new OwnOrders();

export class SavedState {
  /** Number → `{quantity, cost}`. `cost`: what a unit cost when the customer added it or accepted its price, if known. */
  lines = new Map();
  /**
    * The `Idempotency-Key` of the basket's order. It belongs to the basket, not to a click: if two tabs buy at the same time,
    * they send one order. After the order has ended, the basket gets a new key.
   */
  key = "";
  /** The order under way: `{lines, at, wish, isSure, isHold, isUnsent, replaces, fromBasket}`. See purchase.js. */
  order = null;
  /** The units on hold: `{id, lines, total, until, isOver, wish, at, isUnsent, problem}`. See hold.js. */
  hold = null;
  /** How the last order or hold ended: `{key, order, source, isLate}` or `{key, problem}`, and more. See notices.js. */
  end = null;
  /** The name by which the shop knows the customer. Only items with a limit for each customer need it. */
  customer = "";
  #listeners = new Set();
  #name;

  /** `name`: the key in the storage. Each place in a waiting list has its own. */
  constructor(name = NAME) {
    this.#name = name;
    this.load();
    if (!this.key) {
      this.key = newKey();
      this.save();
    }
    addEventListener("storage", (event) => {
      if (event.key !== name && event.key !== null) return;
      this.load();
      this.#listeners.forEach((listener) => listener());
    });
  }

  /** Calls `listener` when another tab has changed the state. */
  listen(listener) {
    this.#listeners.add(listener);
  }

  quantityOf(number) {
    return this.lines.get(number)?.quantity ?? 0;
  }

  /** How many units of an item are on hold, loose or in kits. */
  heldOf(number) {
    if (!this.hold || this.hold.isOver) return 0;
    const inOne = ({ item_number, parts }) => (item_number === number ? 1 : parts?.find((part) => part.item_number === number)?.quantity ?? 0);
    return this.hold.lines.reduce((units, line) => units + line.quantity * inOne(line), 0);
  }

  /** Sets how many units of an item are in the basket. `cost` is ignored if the item is there already. */
  set(number, quantity, cost) {
    if (quantity > 0) this.lines.set(number, { quantity, cost: this.lines.get(number)?.cost ?? cost });
    else this.lines.delete(number);
  }

  /** Takes units out of the basket that were bought or are on hold now. */
  take(lines) {
    for (const { item_number, quantity } of lines) this.set(item_number, this.quantityOf(item_number) - quantity);
  }

  /** Puts units back that were on hold. */
  putBack(lines) {
    for (const { item_number, quantity, unit_cost } of lines) this.set(item_number, this.quantityOf(item_number) + quantity, unit_cost);
  }

  /** Loads what any tab has saved last. Ignores data that cannot be read. */
  load() {
    try {
      const stored = JSON.parse(localStorage.getItem(this.#name));
      if (!stored) return;
      const lines = (stored.lines ?? []).filter(([number, quantity]) => isCount(number) && isCount(quantity));
      // Earlier versions of the page saved an order without an outcome as `pending`, and no costs.
      const order = stored.order ?? (stored.pending ? { lines: stored.pending.lines, at: 0, wish: "ask" } : null);
      this.lines = new Map(lines.map(([number, quantity, cost]) => [number, { quantity, cost: cost ?? undefined }]));
      this.order = order?.lines?.length > 0 ? order : null;
      this.hold = stored.hold?.lines?.length > 0 ? stored.hold : null;
      this.key = stored.key ?? stored.pending?.key ?? this.key;
      this.end = stored.end ?? null;
      this.customer = stored.customer ?? "";
    } catch {
      // The browser saves nothing, or something else has this name. Then the basket lives as long as the page.
    }
  }

  save() {
    const { key, order, hold, end, customer } = this;
    const lines = [...this.lines].map(([number, { quantity, cost }]) => [number, quantity, cost]);
    try {
      localStorage.setItem(this.#name, JSON.stringify({ lines, key, order, hold, end, customer }));
    } catch {
      // As above.
    }
  }
}
