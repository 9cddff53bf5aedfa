//! Panels that refresh themselves without disturbing the focus or the text selection. Panels poll the store. No single
//! event stream covers everything that they show (buying a hold changes no item, and creating a hold writes no journal
//! entry), and polling costs the same during a rush as on a quiet day.

import { h, setAttr, setText } from "../../shared/dom.js";
import { Problem } from "./requests.js";

/** @typedef {import("../page-types.js").Child} Child */

const INTERVAL_MS = 2000;
/**
 * A panel waits at least this many times the duration of its last read, so that slow searches do not overload the
 * store.
 */
const BACKOFF = 4;
const MAX_INTERVAL_MS = 30_000;

/** @type {Set<Panel>} */
const panels = new Set();

export const refreshPanels = () => panels.forEach((panel) => panel.refresh());
document.addEventListener("visibilitychange", () => document.hidden || refreshPanels());

/** @type {(node: Node) => string} */
const identity = (node) => `${node.nodeName} ${node instanceof Element ? node.getAttribute("data-key") : ""}`;

/**
 * Updates the children of `parent` to match `children`, reusing nodes with the same tag and `data-key`. A reused node
 * keeps its original event listeners, so listeners must not capture data that changes.
 * @param {Element} parent
 * @param {Child[]} children
 */
export function patch(parent, children) {
  const unused = [...parent.childNodes];
  const nodes = children.flatMap((child) => {
    if (!child) return [];
    const next = typeof child === "string" ? new Text(child) : child;
    const index = unused.findIndex((node) => identity(node) === identity(next));
    if (index < 0) return [next];
    const [node] = unused.splice(index, 1);
    if (node.isEqualNode(next)) return [node];
    if (node instanceof Element && next instanceof Element) {
      if (node instanceof HTMLDetailsElement) setAttr(next, "open", node.open);
      for (const name of [...node.getAttributeNames(), ...next.getAttributeNames()]) setAttr(node, name, next.getAttribute(name));
      patch(node, [...next.childNodes]);
    } else node.nodeValue = next.nodeValue;
    return [node];
  });
  unused.forEach((node) => node.remove());
  nodes.forEach((node, index) => {
    if (parent.childNodes[index] !== node) parent.insertBefore(node, parent.childNodes[index] ?? null);
  });
}

export class Panel {
  #notice = h("p", { class: "notice", role: "status" });
  #body = h("div", { class: "panel-body" }, h("p", { class: "blank" }, "Loading…"));
  /** @type {HTMLElement} */
  element = h("div", { class: "panel", tabindex: -1 }, this.#notice, this.#body);
  #reading = new AbortController();
  #timer = 0;

  /**
   * @param {import("../page-types.js").Page} page
   * @param {(signal: AbortSignal) => Promise<Child[]>} render reads the data and returns the content
   * @param {number} [intervalMs]
   */
  constructor(page, render, intervalMs = INTERVAL_MS) {
    this.page = page;
    this.render = render;
    this.intervalMs = intervalMs;
    panels.add(this);
    page.signal.addEventListener("abort", () => {
      panels.delete(this);
      this.#stop();
    });
    this.reload();
  }

  /**
   * Loads the panel after its query has changed. The old content is dimmed meanwhile, and removed if the read fails.
   */
  reload() {
    setAttr(this.element, "aria-busy", "true");
    this.refresh();
  }

  /** Reloads the panel's data with an unchanged query. */
  async refresh() {
    this.#stop();
    if (this.page.signal.aborted) return;
    this.#reading = new AbortController();
    await this.#read(this.#reading.signal).catch(reportError);
  }

  #stop() {
    clearTimeout(this.#timer);
    this.#reading.abort();
  }

  /** @param {AbortSignal} signal */
  async #read(signal) {
    const start = performance.now();
    try {
      const content = await this.render(signal);
      if (signal.aborted) return;
      this.#show(content);
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof Problem)) throw error;
      this.#fail(error);
    }
    setAttr(this.element, "aria-busy", false);
    const pause = Math.min(Math.max(this.intervalMs, BACKOFF * (performance.now() - start)), MAX_INTERVAL_MS);
    this.#timer = window.setTimeout(() => document.hidden || this.refresh(), pause);
  }

  /** @param {Child[]} content */
  #show(content) {
    const focused = document.activeElement;
    patch(this.#body, content);
    // Restore the focus, which a node loses when it is moved or removed.
    if (focused instanceof HTMLElement && focused !== document.activeElement) {
      (focused.isConnected ? focused : this.element).focus({ preventScroll: true });
    }
    setText(this.#notice, "");
    this.page.onState("live");
  }

  /** @param {Problem} problem */
  #fail({ code, message, isTransient }) {
    if (this.element.hasAttribute("aria-busy")) this.#body.replaceChildren();
    const isCut = isTransient && code !== "index-not-ready";
    const stale = this.#body.hasChildNodes() ? " What you see may be out of date." : "";
    setText(this.#notice, `${message}${stale}${isCut ? " Trying again." : ""}`);
    this.page.onState(isCut ? "cut" : "live");
    if (code === "token-needed" || code === "not-permitted") this.page.onRefused();
  }
}
