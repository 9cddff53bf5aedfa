//! The items that the shop lists. The server searches, filters and sorts, and is asked for a page at a time.

/** @typedef {{text: string, topic: string, sort: string, inStock: boolean}} Filter */
/** @typedef {{item_number: number, product?: string}} Listed */
/** @typedef {{numbers: number[], next: string | null}} Page */

/** The longest page that front ends cache. */
export const PAGE = 100;
const LONGEST_PAGE = 1000;
/** The most characters of product handles in one request, which keeps the URL short enough for proxies. */
const HANDLES_LENGTH = 4000;
const TYPING_PAUSE_MS = 200;
const RETRY_MS = 1000;
const LONGEST_RETRY_MS = 30_000;

/** @type {(filter: Filter) => Record<string, string>} The parameters that select items. */
const selection = ({ text, topic, inStock }) =>
  ({ ...(text && { q: text, match: "fuzzy" }), ...(topic && { topic }), ...(inStock && { in_stock: "true" }) });

/** @type {(filter: Filter, after: string | null, limit: number) => string} */
function pageQuery(filter, after, limit) {
  const sort = filter.sort || (filter.text && "relevance");
  return String(new URLSearchParams({ ...selection(filter), ...(sort && { sort }), limit: String(limit), ...(after && { after }) }));
}

/** @type {(items: Listed[]) => string[]} The parameters that name the products of `items`, for one request each. */
function productQueries(items) {
  const queries = [""];
  for (const product of new Set(items.flatMap((item) => item.product ?? []))) {
    if (queries[0].length > HANDLES_LENGTH) queries.unshift("");
    queries[0] += `&product=${encodeURIComponent(product)}`;
  }
  return queries.filter(Boolean);
}

export class Listing {
  /** @type {Filter} */
  filter = { text: "", topic: "", sort: "", inStock: false };
  /** @type {Set<number>} The items that were read, in order. While `isPending`, those of the last filter. */
  numbers = new Set();
  /** @type {string | null} The cursor of the next page, if there is one. */
  next = null;
  /** @type {number | null} How many items match, if the server was asked: neither the pages nor the topics tell. */
  total = null;
  isPending = true;
  error = "";
  #pages = 0;
  #isReading = false;
  #timer = 0;
  #asking = new AbortController();
  #catalogue;
  #onChange;

  /**
   * @param {import("./catalogue.js").Catalogue} catalogue
   * @param {() => void} onChange
   */
  constructor(catalogue, onChange) {
    this.#catalogue = catalogue;
    this.#onChange = onChange;
  }

  /** @param {Filter} filter */
  choose(filter) {
    if (JSON.stringify(filter) === JSON.stringify(this.filter)) return;
    const isTyped = filter.text !== this.filter.text;
    this.filter = filter;
    this.isPending = true;
    this.#pages = 0;
    this.stop();
    this.#timer = window.setTimeout(() => this.#retry(true), isTyped ? TYPING_PAUSE_MS : 0);
  }

  /** Reads the next page, unless there is none or a read is under way. */
  more() {
    if (this.next && !this.isPending && !this.#isReading && !this.error) this.#retry(false);
  }

  /** Reads as many pages again as were read. */
  refresh() {
    // A new filter that is about to be read needs no second read.
    if (!this.isPending || this.#isReading || !this.#timer) this.#retry(true);
  }

  stop() {
    clearTimeout(this.#timer);
    this.#timer = 0;
    this.#asking.abort();
    this.#isReading = false;
  }

  /**
   * Whether a changed item that is not listed would belong in the list. The rest of a long list is read when the
   * customer scrolls, and only the server knows what a search matches.
   * @type {(item: {topic: string, quantity: number}) => boolean}
   */
  mayGain({ topic, quantity }) {
    const { filter } = this;
    return !this.next && !filter.text && (!filter.topic || filter.topic === topic) && (!filter.inStock || quantity > 0);
  }

  /** @type {(fromStart: boolean, pause?: number) => void} Reads until that succeeds. */
  #retry(fromStart, pause = RETRY_MS) {
    this.read(fromStart).catch((/** @type {Error} */ error) => {
      if (this.isPending) Object.assign(this, { numbers: new Set(), next: null, total: null, isPending: false });
      this.error = error.message;
      this.#timer = window.setTimeout(() => this.#retry(fromStart, Math.min(2 * pause, LONGEST_RETRY_MS)), pause);
      this.#onChange();
    });
  }

  /**
   * Reads the list again, or its next page, in place of any read that is under way.
   * @param {boolean} fromStart
   */
  async read(fromStart) {
    this.stop();
    const { signal } = (this.#asking = new AbortController());
    this.#isReading = true;
    try {
      const numbers = fromStart ? [] : [...this.numbers];
      let next = fromStart ? null : this.next;
      let pages = fromStart ? 0 : this.#pages;
      do {
        const page = await this.#page(next, signal);
        numbers.push(...page.numbers);
        next = page.next;
        pages += 1;
      } while (next && pages < this.#pages);
      const total = fromStart ? await this.#count(next, signal) : this.total;
      signal.throwIfAborted();
      Object.assign(this, { numbers: new Set(numbers), next, total, isPending: false, error: "" });
      this.#pages = pages;
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      if (!signal.aborted) this.#isReading = false;
    }
    this.#onChange();
  }

  /**
   * Reads a page, and those variants of its products that come on later pages, so that no row lacks a variant.
   * @type {(after: string | null, signal: AbortSignal) => Promise<Page>}
   */
  async #page(after, signal) {
    const { filter } = this;
    /** @type {{items: Listed[], next: string | null}} */
    const { items, next } = await this.#catalogue.list(pageQuery(filter, after, PAGE), signal);
    const variants = await Promise.all(productQueries(items).map(async (products) => {
      const found = [];
      for (let cursor = next; cursor; ) {
        const page = await this.#catalogue.list(pageQuery(filter, cursor, LONGEST_PAGE) + products, signal);
        found.push(...page.items);
        cursor = page.next;
      }
      return found;
    }));
    return { numbers: [...items, ...variants.flat()].map((item) => item.item_number), next };
  }

  /** @type {(next: string | null, signal: AbortSignal) => Promise<number | null>} */
  async #count(next, signal) {
    if (!next || !(this.filter.text || this.filter.inStock)) return null;
    // Without the count, the list says how many items there are at least.
    return this.#catalogue.summary(selection(this.filter), signal).then(({ total }) => total, () => null);
  }
}
