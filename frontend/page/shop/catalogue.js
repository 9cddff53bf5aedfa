//! The books that this page has loaded, kept up to date by the stream of changes.

import { ask, read } from "../shared/api.js";
import { Refresher } from "./refresher.js";
import { detectExamples, loadSettings, onSettings, refreshSettings } from "../shared/settings.js";
import { follow } from "../shared/stream.js";
import { fullTitle } from "../shared/variants.js";

const PAGE = 1000;
/** The page loads this many books. Searches and topics ask the servers for the others. */
const MOST_HELD = 20_000;
/** When the page has this many books, it drops those that came from searches. */
const MOST_KEPT = 50_000;
const RETRY_MS = 1000;
/** How long a change is highlighted. */
export const FRESH_MS = 2500;

/** Combining diacritical marks, and variation selectors. */
const ACCENTS = /[\u0300-\u036f\u1ab0-\u1aff\u1dc0-\u1dff\u20d0-\u20ff\ufe00-\ufe0f\ufe20-\ufe2f]/g;

/** Splits a text into words without accents and case, as the servers do in common/model/src/words.rs. */
function words(text) {
  const plain = text.normalize("NFKD").replace(ACCENTS, "").toUpperCase().toLowerCase().replaceAll("ς", "σ");
  return plain.normalize("NFC").split(/[^\p{Alphabetic}\p{N}\p{M}]+/u).filter(Boolean);
}

/** Whether each word of `query` is the beginning of a word in the title. */
export function matches(item, query) {
  return query.every((part) => item.words.some((word) => word.startsWith(part)));
}

/** How stock and cost have changed, for the highlight. */
const difference = (before, now) => ({ at: performance.now(), stock: now.quantity - before.quantity, cost: now.cost - before.cost });

export class Catalogue {
  /** Number → item on sale. `readAt` is its revision when it was last read whole; its stock may be newer. */
  items = new Map();
  /** Topic → number of books. */
  topics = new Map();
  /** All changes up to this revision are known. */
  position = 0;
  /** Whether the servers have books that are not loaded. */
  isPartial = false;
  isLoaded = false;
  /** Where the last page of the list came from. */
  source = "";
  /** Called when `open` must be called again. */
  onLost = () => {};

  #withdrawn = new Set();
  /** The books in the basket, which must be known however large the catalogue is. */
  #needed = new Set();
  #fetching = new Set();
  /** Needed books that the servers do not have. */
  #absent = new Set();
  #listeners = new Set();
  #stop = null;
  #run = 0;
  /** Number → a revision at which the item was not on sale. An older response must not bring it back. */
  #offSale = new Map();
  #refresher = new Refresher((items, missing, revision) => {
    this.put(items);
    missing.forEach((number) => this.#hide(number, revision));
  });

  constructor() {
    onSettings(() => this.#notify({ structure: true }));
  }

  /**
   * Calls `listener({structure, numbers})`. `structure`: whether books were added, removed or renamed. `numbers`: the
   * changed books.
   */
  listen(listener) {
    this.#listeners.add(listener);
  }

  /** Loads all books and follows their changes, or only continues to follow. `onState` gets the state of the stream. */
  async open(onState) {
    this.#stop?.();
    const run = (this.#run += 1);
    if (this.isLoaded) this.#follow(onState);
    else await this.#load(run, onState);
  }

  async #load(run, onState) {
    const first = await this.#page(`limit=${PAGE}`);
    // After the page, so that any later change of the settings moves the stream's position.
    await loadSettings();
    if (run !== this.#run) return;
    // After changes were missed, an item that is no longer listed was withdrawn or taken off sale.
    const before = new Set(this.items.keys());
    this.position = first.revision;
    this.#follow(onState);
    for (let page = first; ; page = await this.#page(`limit=${PAGE}&after=${page.next}`)) {
      if (run !== this.#run) return;
      this.put(page.items);
      page.items.forEach((item) => before.delete(item.item_number));
      if (!page.next) break;
      if (this.items.size >= MOST_HELD) {
        this.isPartial = true;
        break;
      }
    }
    // Those beyond the loaded part may have changed unseen.
    before.forEach((number) => (this.isPartial ? this.#forget(number) : this.#hide(number, first.revision)));
    this.#absent.clear();
    this.isLoaded = true;
    this.#notify({ structure: true });
  }

  #follow(onState) {
    this.#stop = follow({
      url: () => `/v1/watch?after=${this.position}`,
      onMessage: (event, data) => this.#receive(event, data),
      onState,
      onGone: () => this.#reload(),
    });
  }

  /** Ends the stream. `open` continues it. */
  close() {
    this.#run += 1;
    this.#stop?.();
    this.#stop = null;
  }

  /** Takes books that a search on the servers has found. */
  keep(items) {
    this.#trim();
    this.put(items, true);
  }

  #trim() {
    if (this.items.size < MOST_KEPT) return;
    // The map keeps its order, so the books that were loaded at the start come first.
    for (const number of [...this.items.keys()].slice(MOST_HELD)) {
      if (!this.#needed.has(number)) this.#forget(number);
    }
  }

  #forget(number) {
    const known = this.items.get(number);
    if (known) this.#count(known.topic, -1);
    this.items.delete(number);
  }

  /** Loads those of these books that are missing, and keeps them current. */
  need(numbers) {
    this.#needed = new Set(numbers);
    if (!this.isLoaded) return;
    for (const number of this.#needed) {
      if (!this.items.has(number) && !this.isGone(number)) this.fetch(number).catch(reportError);
    }
  }

  /** Whether a book is known not to be sold any more. */
  isGone(number) {
    return !this.items.has(number) && (this.#withdrawn.has(number) || this.#absent.has(number) || this.#offSale.has(number));
  }

  /** Reads a book's latest state. Retries for as long as the book is needed. */
  async fetch(number) {
    if (this.#fetching.has(number)) return;
    this.#fetching.add(number);
    while (this.#needed.has(number)) {
      const answer = await ask(`/v1/items/${number}?read=linearizable`).catch(() => null);
      if (answer?.status === 200) this.put([answer.data]);
      if (answer?.status === 404) this.#absent.add(number);
      if (answer?.status === 200 || answer?.status === 404) break;
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
    this.#fetching.delete(number);
    this.#notify({ structure: true });
  }

  /**
   * Takes items that are newer than the known ones. If the catalogue is only partly loaded, new items are taken only
   * if `isAsked` or needed.
   */
  put(items, isAsked = false) {
    let structure = false;
    const numbers = [];
    for (const item of items) {
      const number = item.item_number;
      const known = this.items.get(number);
      if (this.#withdrawn.has(number) || (known?.readAt ?? this.#offSale.get(number)) >= item.revision) continue;
      // A fee, such as postage, is added by a checkout and is no product to choose.
      if (item.on_sale === false || item.fee) {
        this.#hide(number, item.revision);
        continue;
      }
      if (!known && !isAsked && !this.#isWanted(number)) continue;
      this.#offSale.delete(number);
      item.readAt = item.revision;
      if (known?.revision >= item.revision) {
        const { title, topic, cost, quantity, revision, changed } = known;
        Object.assign(item, { title, topic, cost, quantity, revision, changed });
      } else if (known) {
        item.changed = difference(known, item);
      }
      if (!known || fullTitle(known) !== fullTitle(item) || known.topic !== item.topic || known.product !== item.product) {
        structure = true;
        if (known) this.#count(known.topic, -1);
        this.#count(item.topic, 1);
        item.words = words(fullTitle(item));
      } else {
        item.words = known.words;
      }
      this.items.set(number, item);
      numbers.push(number);
    }
    if (numbers.length > 0) this.#notify({ structure, numbers });
  }

  /** The numbers of the books among `others`, in that order, and then of those that match `text`; in `topic` or in all. */
  select(text, topic, others) {
    const query = words(text);
    const isInTopic = (item) => item && (!topic || item.topic === topic);
    const found = [];
    for (const [number, item] of this.items) {
      if (isInTopic(item) && !others.has(number) && matches(item, query)) found.push(number);
    }
    return [...others].filter((number) => isInTopic(this.items.get(number))).concat(found.sort((a, b) => a - b));
  }

  async #page(query) {
    const { data, source } = await read(`/v1/items?${query}`);
    this.source = source;
    return data;
  }

  #receive(event, data) {
    if (event === "compacted") return this.#reload();
    if (event === "change") {
      this.#change(data.changes.filter((change) => change.type === "put"));
      for (const change of data.changes) if (change.type === "withdrawn") this.#withdraw(change.item_number);
    }
    if (data.revision !== this.position) refreshSettings();
    this.position = data.revision;
    this.#notify({ position: true });
  }

  /** Shows new stock at once. Any other change waits until the item is read, because it may not be on sale. */
  #change(events) {
    const numbers = [];
    for (const event of events) {
      const { item_number: number, quantity, revision } = event;
      const known = this.items.get(number);
      if (known ? known.readAt >= revision : !this.#isWanted(number)) continue;
      const isStock = known && known.quantity !== quantity && ["title", "topic", "cost"].every((name) => known[name] === event[name]);
      this.#refresher.add(event, !isStock, Boolean(known?.opens_at) || (known?.quantity === 0 && known.tracked !== false));
      if (!isStock) continue;
      Object.assign(known, { changed: difference(known, event), quantity, revision });
      numbers.push(number);
    }
    if (numbers.length > 0) this.#notify({ numbers });
  }

  /** Whether to load an item that nobody has searched for. */
  #isWanted(number) {
    return !this.isPartial || this.#needed.has(number) || this.#offSale.has(number);
  }

  /** The item was not on sale at `revision`. Unlike a withdrawn one, it may come back. */
  #hide(number, revision) {
    const known = this.items.get(number);
    if (known?.readAt > revision) return;
    this.#offSale.set(number, Math.max(revision, this.#offSale.get(number) ?? 0));
    this.#forget(number);
    if (known) this.#notify({ structure: true, numbers: [number] });
  }

  /** Changes were missed, so everything must be loaded again. */
  #reload() {
    this.isLoaded = false;
    this.close();
    this.onLost();
  }

  /** Numbers are never used again. So a withdrawn book stays withdrawn, even if a page that was read earlier still has it. */
  #withdraw(number) {
    this.#withdrawn.add(number);
    const known = this.items.get(number);
    if (!known) return;
    this.items.delete(number);
    this.#count(known.topic, -1);
    this.#notify({ structure: true, numbers: [number] });
  }

  #count(topic, by) {
    const now = (this.topics.get(topic) ?? 0) + by;
    if (now > 0) this.topics.set(topic, now);
    else this.topics.delete(topic);
  }

  #notify(what) {
    if (what.structure && (this.isLoaded || this.items.size > 0)) detectExamples(this.topics, this.items.size);
    this.#listeners.forEach((listener) => listener(what));
  }
}
