//! The shop's search. The loaded items answer at once by the beginnings of their words, and the servers add their fuzzy matches.

import { read } from "./api.js";

const TYPING_PAUSE_MS = 200;
/** The limits of the pages that are read. Front ends cache a short one, and most searches need no more. */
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
  /** @type {Set<number>} The servers' matches for the current text and topic, in their order. */
  found = new Set();
  isPending = false;
  /** Whether the servers have more matches. */
  isCut = false;
  error = "";
  #query = "";
  #isRanked = false;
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

  /** @type {(text: string, topic: string, sort: string) => void} The servers sort by price only if the page lacks some items. */
  start(text, topic, sort) {
    const { isPartial } = this.catalogue;
    const filters = { ...(text && { q: text, match: "fuzzy" }), ...(topic && { topic }), ...(isPartial && sort && { sort }) };
    this.#query = text || isPartial ? String(new URLSearchParams(filters)) : "";
    this.#isRanked = Boolean(text) && !filters.sort;
    Object.assign(this, { found: new Set(), isPending: Boolean(this.#query), isCut: false, error: "" });
    this.#asking.abort();
    clearTimeout(this.#timer);
    this.#timer = 0;
    this.repeat();
  }

  /** Asks again soon, because items were added or renamed. */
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
      // Older servers refuse to rank, with a status that depends on which of them is old.
      const ranked = this.#isRanked && (await readMatches(`${query}&sort=relevance`, signal).catch(() => null));
      const { items, next } = ranked || (await readMatches(query, signal));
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
