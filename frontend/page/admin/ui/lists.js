//! Search, filters and paging for lists. Their state is kept in the URL, so that it survives Back, reloads and
//! bookmarks.

import { count, h, many, setAttr, setText } from "../../shared/dom.js";
import { channelFilter } from "../orders/channel-filter.js";
import { icon } from "./icons.js";
import { Panel } from "../store/live.js";
import { Problem } from "../store/requests.js";
import { actions, address, blank, button, toast } from "./widgets.js";

/** @typedef {import("../page-types.js").Page} Page */

export const PAGE_SIZE = 50;
const TYPING_PAUSE_MS = 250;

/**
 * @param {Page} page
 * @param {Record<string, string>} changes
 * @param {string[]} [trail] the cursors of the earlier pages
 */
function setQuery(page, changes, trail = []) {
  if (page.signal.aborted) return;
  Object.assign(page.query, changes);
  page.addressBar.replace(address(page.path, page.query), { trail });
}

/** Controls that set the page's query and reload its panels. */
export class Filters {
  #timer = 0;
  /** @type {Record<string, string>} */
  #typed = {};
  #drawCount = () => {};

  /**
   * @param {Page} page
   * @param {{reload: () => void}[]} panels
   */
  constructor(page, ...panels) {
    this.page = page;
    this.panels = panels;
  }

  /** Applies the typed filter values at once, without waiting for a pause in typing. */
  apply() {
    clearTimeout(this.#timer);
    if (Object.keys(this.#typed).length === 0) return;
    setQuery(this.page, { ...this.#typed, after: "" });
    this.#typed = {};
    this.#drawCount();
    this.panels.forEach((panel) => panel.reload());
  }

  /** @param {Record<string, string>} changes filter values to apply at once */
  set(changes) {
    Object.assign(this.#typed, changes);
    this.apply();
  }

  /**
   * Groups filter controls. On a phone, the group collapses behind a button that shows the number of active filters.
   * @type {(...controls: import("../page-types.js").Child[]) => HTMLElement}
   */
  folded(...controls) {
    const all = h("div", { id: "admin-filters", class: "filters" }, controls);
    const active = h("span", { class: "count" });
    const onclick = () => setAttr(toggle, "aria-expanded", String(toggle.getAttribute("aria-expanded") === "false"));
    const toggle = h("button", { type: "button", "aria-expanded": "false", "aria-controls": all.id, onclick }, "Filters", active, icon("chevron"));
    this.#drawCount = () => {
      const { length } = [...all.querySelectorAll("[name]")].filter(({ name }) => this.page.query[name]);
      setText(active, count(length));
      active.hidden = length === 0;
      setAttr(toggle, "aria-label", length > 0 && `Filters, ${count(length)} active`);
    };
    this.#drawCount();
    return h("div", { class: "fold" }, toggle, all);
  }

  /** @type {(name: string, control: HTMLInputElement) => HTMLInputElement} */
  #bind(name, control) {
    control.name = name;
    control.value = this.page.query[name] ?? "";
    const update = () => {
      if (control.value.trim() === (this.#typed[name] ?? this.page.query[name] ?? "")) return;
      this.#typed[name] = control.value.trim();
      clearTimeout(this.#timer);
      this.#timer = window.setTimeout(() => this.apply(), control.matches("select") ? 0 : TYPING_PAUSE_MS);
    };
    control.addEventListener("input", update);
    control.addEventListener("change", update);
    control.addEventListener("blur", () => this.apply());
    return control;
  }

  /** @returns {HTMLElement} the filter for an item, which takes scans */
  item() {
    return this.input("item", "Item", { placeholder: "SKU or #number", "data-scanned": true });
  }

  /** @type {(name: string, label: string, attributes: object) => HTMLElement} */
  input(name, label, attributes) {
    return h("label", {}, label, this.#bind(name, h("input", { autocomplete: "off", ...attributes })));
  }

  /** @returns {Node} */
  channel() {
    return channelFilter(this).element;
  }

  /**
   * Creates a drop-down filter. `choices` are pairs of a value and its label.
   * @type {(name: string, label: string, choices: string[][]) => HTMLElement}
   */
  select(name, label, choices) {
    return h("label", {}, label, this.#bind(name, h("select", {}, choices.map(([value, text]) => h("option", { value, dir: "auto" }, text)))));
  }

  /**
   * The page's search field. It filters the panels, if there are any.
   * @param {string} label
   * @param {(text: string) => Promise<string | null>} [locate] returns the address to open when the user presses Enter
   * @returns {HTMLElement}
   */
  search(label, locate) {
    const input = h("input", {
      id: "admin-search", type: "search", dir: "auto", placeholder: label, "aria-label": label, "aria-keyshortcuts": "/",
      autocomplete: "off", autocapitalize: "off", spellcheck: "false", maxlength: 255,
    });
    if (this.panels.length) this.#bind("q", input);
    const onsubmit = async (/** @type {Event} */ event) => {
      event.preventDefault();
      this.apply();
      // Select the text, so that the next search replaces it.
      input.select();
      const text = input.value.trim();
      try {
        const target = text && (await locate?.(text));
        if (target && input.value.trim() === text) this.page.addressBar.go(target);
      } catch (error) {
        if (!(error instanceof Problem)) throw error;
        toast(error.message);
      }
    };
    return h("form", { role: "search", onsubmit, onscan: onsubmit }, input);
  }
}

/**
 * Creates a self-refreshing list with Previous and Next buttons.
 * @template T
 * @param {Page} page
 * @param {object} list
 * @param {(signal: AbortSignal) => Promise<{rows: T[], next: string | null, total?: number, summary?: string}>}
 *   list.load reads from `page.query.after`
 * @param {(rows: T[]) => HTMLElement} list.draw
 * @param {() => string} list.empty
 * @param {string} list.noun
 * @param {number} [list.intervalMs]
 * @returns {Panel}
 */
export function pagedList(page, { load, draw, empty, noun, intervalMs }) {
  let next = "";
  const turn = (/** @type {boolean} */ isForward) => {
    if (panel.element.hasAttribute("aria-busy")) return;
    const trail = history.state?.trail ?? [];
    if (isForward) setQuery(page, { after: next }, [...trail, page.query.after ?? ""]);
    else setQuery(page, { after: trail.at(-1) ?? "" }, trail.slice(0, -1));
    panel.reload();
    panel.element.focus({ preventScroll: true });
    panel.element.parentElement?.scrollIntoView();
  };
  const panel = new Panel(page, async (signal) => {
    const found = await load(signal);
    const { after } = page.query;
    next = found.next ?? "";
    const { rows, total } = found;
    let summary = many(rows.length, noun);
    if (after || next) summary = total === undefined ? `${summary} on this page` : `${count(rows.length)} of ${many(total, noun)}`;
    return [
      found.rows.length ? draw(found.rows) : blank(next ? "There is nothing new on this page." : after ? "There are no more." : empty()),
      h("div", { class: found.rows.length || after ? "pager" : "unseen", "data-key": "pager" },
        h("p", { class: "muted", role: "status" }, found.summary ?? summary),
        actions(after && button(history.state?.trail?.length ? "Previous" : "First page", () => turn(false)), next && button("Next", () => turn(true)))),
    ];
  }, intervalMs);
  return panel;
}
