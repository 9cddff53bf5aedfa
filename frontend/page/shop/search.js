//! The shop's search. Loaded items are matched immediately by word prefixes, and the server then adds fuzzy matches.

import { read } from "../shared/api.js";

const TYPING_PAUSE_MS = 200;
/**
 * The sizes of the first and the second page of results. Front ends cache the short page, which suffices for most
 * searches.
 */
const PAGES = [100, 900];

/** @type {(query: string, signal: AbortSignal) => Promise<{items: {item_number: number}[], next: string}>} */
async function readMatches(query, signal) {
  const items = [];
  let next = "";
  for (const limit of PAGES) {
    const { data } = await read(`/v1/items?${query}&limit=${limit}${next && `&after=${encodeURIComponent(next)}`}`, { signal });
    items.push(...data.items);
    next = data.next ?? "";
    if (!next) break;
  }
  return { items, next };
}

export class Search {
  /**
   * The numbers of the items that the server matched for the current text and topic, in the server's order.
   * @type {Set<number>}
   */
  found = new Set();
  isPending = false;
  /** Whether the server has more matches than were read. */
  isCut = false;
  error = "";
  #query = "";
  #timer = 0;
  #asking = new AbortController();

  /**
   * @param {import("./catalogue.js").Catalogue} catalogue
   * @param {() => void} onResult
   */
  constructor(catalogue, onResult) {
    this.catalogue = catalogue;
    this.onResult = onResult;
  }

  /**
   * Starts a search. `sort` is sent to the server only if the browser has not loaded the whole catalogue.
   * @type {(text: string, topic: string, sort: string) => void}
   */
  start(text, topic, sort) {
    const { isPartial } = this.catalogue;
    const filters = { ...(text && { q: text, match: "fuzzy", sort: "relevance" }), ...(topic && { topic }), ...(isPartial && sort && { sort }) };
    this.#query = text || isPartial ? String(new URLSearchParams(filters)) : "";
    Object.assign(this, { found: new Set(), isPending: Boolean(this.#query), isCut: false, error: "" });
    this.#asking.abort();
    clearTimeout(this.#timer);
    this.#timer = 0;
    this.repeat();
  }

  /** Schedules the current search again, for example after items were added or renamed. */
  repeat() {
    if (!this.#query || this.#timer) return;
    this.#timer = window.setTimeout(() => this.#ask().catch(reportError), TYPING_PAUSE_MS);
  }

  async #ask() {
    this.#timer = 0;
    this.#asking.abort();
    const { signal } = (this.#asking = new AbortController());
    const { isPartial } = this.catalogue;
    const query = `${this.#query}&attributes=${isPartial}`;
    try {
      const { items, next } = await readMatches(query, signal);
      if (signal.aborted) return;
      if (isPartial) this.catalogue.keep(items);
      Object.assign(this, { found: new Set(items.map((item) => item.item_number)), isCut: Boolean(next), error: "" });
    } catch (error) {
      if (signal.aborted) return;
      this.error = /** @type {Error} */ (error).message;
    }
    this.isPending = false;
    this.onResult();
  }
}
