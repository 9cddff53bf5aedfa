//! The orders placed from this browser, newest first. The browser saves their ids and reads each order by id, so it
//! never sees other customers' orders.

import { TokenNeeded, tryOnce } from "../shared/api.js";
import { byId, h, setText } from "../shared/dom.js";
import { OrderRow, orderId } from "./order-row.js";
import { ownOrders } from "./saved.js";
import { settled } from "./sending.js";
import { onSettings } from "../shared/settings.js";
import { onToken, tokenForClick } from "../shared/token.js";

const PAGE = 10;
/** @type {Record<number, string>} What stands in for an order that the store does not show, by the status. */
const ABSENT = { 403: "This order was placed with another token.", 404: "The shop has no record of this order." };
/** The longest delay before a return or cancellation made elsewhere is shown. */
const REFRESH_MS = 5000;

export class Orders {
  /**
   * The displayed orders by id. `row` is absent for an order that the store does not show.
   * @type {Map<string, {element: Element, status: number, row?: OrderRow}>}
   */
  #entries = new Map();
  #limit = PAGE;
  #timer = 0;
  #position = 0;
  #isOpen = false;
  #isReading = false;
  #isStale = false;
  #hasFailed = false;
  /** @type {TokenNeeded | null} */
  #refusal = null;

  /** @param {import("./catalogue.js").Catalogue} catalogue */
  constructor(catalogue) {
    this.list = h("ol", { class: "orders", reversed: true });
    this.status = h("p", { class: "empty" });
    this.token = h("button", { type: "button", class: "quiet", onclick: () => this.#refusal && tokenForClick(this.#refusal) }, "Enter a token");
    this.older = h("button", { type: "button", class: "quiet older", onclick: () => this.#showOlder() }, "Older orders");
    byId("orders-body")?.append(this.status, this.token, this.list, this.older);
    catalogue.listen(() => {
      if (catalogue.position !== this.#position && !this.#refusal) this.#refreshLater();
      this.#position = catalogue.position;
    });
    ownOrders.listen(() => this.#refresh());
    onSettings(() => this.#entries.forEach(({ row }) => row?.show(row.order)));
    onToken(() => this.#refresh());
    this.#draw();
  }

  /** Reads the orders, and keeps them current until `close`. */
  open() {
    this.#isOpen = true;
    this.#refresh();
  }

  close() {
    this.#isOpen = false;
  }

  #showOlder() {
    this.#limit += PAGE;
    this.#refresh();
  }

  #refreshLater() {
    this.#timer ||= window.setTimeout(() => {
      this.#timer = 0;
      this.#refresh();
    }, REFRESH_MS);
  }

  #refresh() {
    this.#isStale = true;
    if (!this.#isReading) this.#readAll().catch(reportError);
  }

  async #readAll() {
    this.#isReading = true;
    try {
      while (this.#isOpen && this.#isStale) {
        this.#isStale = false;
        // Read one order at a time, because a browser has only six connections per host for all its tabs.
        for (const id of ownOrders.ids().slice(0, this.#limit)) {
          this.#hasFailed = !(await this.#read(id));
          this.#refusal = null;
          if (this.#hasFailed) return this.#refreshLater();
          this.#draw();
        }
      }
    } catch (error) {
      if (!(error instanceof TokenNeeded)) throw error;
      this.#refusal = error;
    } finally {
      this.#isReading = false;
      this.#draw();
    }
  }

  /**
   * @param {string} id
   * @returns {Promise<boolean>} whether the store answered
   */
  async #read(id) {
    const answer = await settled(tryOnce(`/v1/orders/${id}?read=linearizable`));
    const status = answer?.status;
    if (status !== 200 && !ABSENT[status]) return false;
    const known = this.#entries.get(id);
    if (known && known.status === status) {
      known.row?.update(answer.data, answer.revision);
      return true;
    }
    known?.element.remove();
    const row = status === 200 ? new OrderRow(answer.data, answer.revision) : undefined;
    // Show the id of a missing order: after the store is restored from a backup, it is the customer's only proof.
    const element = row?.element ?? h("li", { class: "order" }, ABSENT[status], orderId(id));
    this.#entries.set(id, { element, status, row });
    return true;
  }

  #draw() {
    const ids = ownOrders.ids();
    const shown = ids.slice(0, this.#limit);
    for (const [id, { element }] of this.#entries) {
      if (shown.includes(id)) continue;
      element.remove();
      this.#entries.delete(id);
    }
    const elements = shown.flatMap((id) => this.#entries.get(id)?.element ?? []);
    elements.forEach((element, index) => {
      // Move an element only if necessary, because moving it removes its focus.
      if (this.list.children[index] !== element) this.list.insertBefore(element, this.list.children[index] ?? null);
    });
    let status = elements.length === 0 ? "Loading the orders" : "";
    if (ids.length === 0) status = "No orders from this browser yet.";
    else if (this.#refusal) status = "You need a token to see your orders.";
    else if (this.#hasFailed) status = "The orders cannot be read at the moment.";
    setText(this.status, status);
    this.status.hidden = !status;
    this.token.hidden = !this.#refusal;
    this.older.hidden = ids.length === shown.length || elements.length === 0;
  }
}
