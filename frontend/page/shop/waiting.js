//! Manages this browser's places in waiting lists, the button that replaces "Add" for an unavailable item, and the
//! alert when the customer's turn has come.

import { Availability } from "./availability.js";
import { byId, h, isolated, setText } from "../shared/dom.js";
import { askToJoin } from "./join-dialog.js";
import { Place, STORAGE_PREFIX } from "./place.js";
import { lineTitle } from "../shared/variants.js";

/** @typedef {import("./availability.js").Item} Item */

const TITLE_PREFIX = "Your turn · ";
/** Twice a second, so that a countdown skips no second. */
const TICK_MS = 500;

export class Waiting {
  /** @type {Map<number, Place>} */
  #places = new Map();
  #box = h("div", { id: "places" });
  #call = h("div", { id: "turn", class: "turn-call", role: "alert" });
  #link = h("a", { href: "#basket" });
  /** Whether the page has drawn anything since the last tick that changes over time, such as a countdown. */
  #isTimed = false;
  #availability;
  #saved;
  #onChange;
  #onEnd;

  /**
   * @param {import("./saved.js").SavedState} saved the basket
   * @param {() => void} onChange called when something must be drawn
   * @param {(number: number, end: object) => void} onEnd called when joining an item's waiting list has succeeded or
   *   failed, and when the place is gone
   */
  constructor(saved, onChange, onEnd) {
    this.#saved = saved;
    this.#onChange = onChange;
    this.#onEnd = onEnd;
    this.#availability = new Availability((number) => saved.heldOf(number) + (this.#places.get(number)?.offer?.quantity ?? 0), onChange);
    byId("held")?.after(this.#box);
    byId("main")?.append(this.#call);
    this.#restore();
    addEventListener("storage", ({ key }) => this.#adopt(key ?? ""));
    setInterval(() => this.#tick(), TICK_MS);
  }

  /** The number of waiting-list places that are shown. */
  get size() {
    return [...this.#places.values()].filter((place) => place.state !== "none").length;
  }

  get isInDoubt() {
    return [...this.#places.values()].some((place) => place.isInDoubt);
  }

  /**
   * Returns how many of an item's available units are not merely promised, or `undefined` until that is known.
   * @param {Item} item
   */
  onShelfOf(item) {
    const { units, isSettled } = this.#availability.onShelf(item);
    if (!isSettled) this.#isTimed = true;
    return units;
  }

  /** @param {Item} item */
  availabilityOf(item) {
    const state = this.#availability.of(item);
    if (state !== "available" && state !== "sold-out") this.#isTimed = true;
    return state;
  }

  /**
   * @param {Item} item
   * @returns {string} the label of the button that calls `open`, or "" if there is nothing to wait for
   */
  actionFor(item) {
    const own = this.#places.get(item.item_number)?.state;
    if (own === "waiting") return "Waiting";
    if (own === "turn") return "Your turn";
    // A kit has no waiting list.
    if (item.parts) return "";
    const state = this.availabilityOf(item);
    return state === "scheduled" ? "Join the draw" : state === "held" ? "Wait for one" : "";
  }

  /**
   * Shows the customer's place in an item's waiting list, or opens the dialog to join the list.
   * @param {Item} item
   */
  open(item) {
    const number = item.item_number;
    const own = this.#places.get(number);
    if (own?.state === "waiting" || own?.state === "turn") return this.#show(own);
    askToJoin(item, { quantity: this.#saved.quantityOf(number) || 1, customer: this.#saved.customer }, (line, customer) => {
      this.#saved.customer = customer;
      this.#saved.save();
      const place = this.#place(number);
      place.join(line, customer);
      this.#show(place);
    });
  }

  pause() {
    this.#places.forEach((place) => place.pause());
  }

  draw() {
    this.#places.forEach((place) => place.draw());
  }

  /** @param {Place} place */
  #show(place) {
    // On a phone, the places are in the separate basket view, so switch to that view.
    if (this.#box.offsetParent === null) location.hash = "basket";
    else place.focus();
  }

  /** @param {number} number */
  #place(number) {
    let place = this.#places.get(number);
    if (!place) {
      place = new Place(number, this.#onChange, (end) => this.#onEnd(number, end));
      this.#places.set(number, place);
      this.#box.append(place.element);
    }
    return place;
  }

  /** @param {string} key a key in `localStorage` */
  #adopt(key) {
    const number = Number(key.slice(STORAGE_PREFIX.length));
    return key.startsWith(STORAGE_PREFIX) && number > 0 && localStorage.getItem(key) ? this.#place(number) : null;
  }

  #restore() {
    try {
      for (const key of Object.keys(localStorage).sort()) {
        if (this.#adopt(key)?.state === "none") localStorage.removeItem(key);
      }
    } catch (error) {
      // Without storage, places last as long as the page.
      if (!(error instanceof DOMException)) throw error;
    }
  }

  /** Updates the "your turn" alert and the tab's title from a timer, because hidden tabs get no animation frames. */
  #tick() {
    const offers = [...this.#places.values()].flatMap((place) => place.offer ?? []);
    const title = document.title.startsWith(TITLE_PREFIX) ? document.title.slice(TITLE_PREFIX.length) : document.title;
    const wanted = offers.length > 0 ? TITLE_PREFIX + title : title;
    if (document.title !== wanted) document.title = wanted;
    if (offers.length === 0) {
      this.#link.remove();
    } else {
      setText(this.#link, `It is your turn to buy ${offers.map((line) => `“${isolated(lineTitle(line))}”`).join(" and ")}`);
      if (!this.#link.isConnected) this.#call.append(this.#link);
    }
    if (this.#isTimed || this.size > 0) this.#onChange();
    this.#isTimed = false;
  }
}
