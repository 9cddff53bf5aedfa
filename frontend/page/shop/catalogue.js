//! The books that this page has read, kept up to date by the stream of changes, and how many the shop has.

import { ask, read } from "../shared/api.js";
import { topicName } from "../shared/dom.js";
import { Listing, PAGE } from "./listing.js";
import { Refresher } from "./refresher.js";
import { detectExamples, loadSettings, onSettings, refreshSettings } from "../shared/settings.js";
import { follow } from "../shared/stream.js";
import { fullTitle } from "../shared/variants.js";

/** When the page has this many books, it drops those that are no longer listed. */
const MOST_KEPT = 5000;
/** The shortest time between two reads of the list and the counts that changes of items cause. */
const RECOUNT_MS = 1000;
const RETRY_MS = 1000;
/** How long a change is highlighted. */
export const FRESH_MS = 2500;

/** How stock and cost have changed, for the highlight. */
const difference = (before, now) => ({ at: performance.now(), stock: now.quantity - before.quantity, cost: now.cost - before.cost });

export class Catalogue {
  /** Number → item on sale. `readAt` is its revision when it was last read whole; its stock may be newer. */
  items = new Map();
  /** Topic → number of books, for the largest topics and those that `findTopics` has found. */
  topics = new Map();
  /** The number of books on sale. */
  total = 0;
  /** Whether the shop has more topics than the server counts in one response. */
  hasMoreTopics = false;
  listing = new Listing(this, () => this.#notify({ listed: true }));
  /** All changes up to this revision are known. */
  position = 0;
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
  /** The server's last counts, which include the fees. */
  #counts = { total: 0, topics: [] };
  #foundTopics = [];
  /** Number → topic of each fee that was seen. */
  #fees = new Map();
  /** For each read that is under way: number → the last event of an item that was not known. */
  #unheeded = new Set();
  #isOutdated = false;
  #recounting = null;
  #refresher = new Refresher((items, missing, revision) => {
    this.put(items);
    missing.forEach((number) => this.#hide(number, revision));
  });

  constructor() {
    onSettings(() => this.#notify({ structure: true }));
  }

  /**
   * Calls `listener({structure, numbers, listed})`. `structure`: whether books were added, removed or renamed.
   * `numbers`: the changed books. `listed`: whether the listing has changed.
   */
  listen(listener) {
    this.#listeners.add(listener);
  }

  /** Loads the first books and follows their changes, or only continues to follow. `onState` gets the state of the stream. */
  async open(onState) {
    this.#stop?.();
    const run = (this.#run += 1);
    if (!this.isLoaded) return this.#load(run, onState);
    this.#follow(onState);
    if (this.#isOutdated || this.listing.isPending || this.listing.error) this.outdate();
  }

  async #load(run, onState) {
    const { data: counts } = await read("/v1/items:summary");
    // After the counts, so that any later change of the settings moves the stream's position.
    await loadSettings();
    if (run !== this.#run) return;
    this.position = counts.revision;
    this.#setCounts(counts);
    this.#follow(onState);
    // After changes were missed, any item that the page knows may have changed.
    for (const item_number of [...this.items.keys(), ...this.#offSale.keys()]) this.#refresher.add({ item_number, revision: this.position }, true);
    await this.listing.read(true);
    if (run !== this.#run) return;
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
    this.listing.stop();
  }

  /** Reads a page of `/v1/items`, and keeps its books current from then on. */
  async list(query, signal) {
    const events = new Map();
    this.#unheeded.add(events);
    try {
      const { data, source } = await read(`/v1/items?${query}`, { signal, minRevision: this.position });
      // A product's variants are no page of the list.
      if (!query.includes("product=")) this.source = source;
      this.put(data.items, true);
      // The stream may have overtaken the response.
      this.#change(data.items.flatMap((item) => events.get(item.item_number) ?? []));
      return data;
    } finally {
      this.#unheeded.delete(events);
    }
  }

  /** The server's counts of the items that the parameters `filters` select. */
  async summary(filters, signal) {
    return (await read(`/v1/items:summary?${new URLSearchParams(filters)}`, { signal, minRevision: this.position })).data;
  }

  /** Adds the topics that match `text`, which may be too small to be among those that the server has counted. */
  async findTopics(text, signal) {
    const { topics } = await this.summary({ q: text, match: "fuzzy" }, signal);
    // The search also finds titles, whose topics it counts only in part.
    const found = topics.filter(({ topic }) => topicName(topic).toLowerCase().includes(text));
    this.#foundTopics = [...this.#foundTopics.filter(({ topic }) => topic === this.listing.filter.topic), ...found];
    this.#setCounts(this.#counts);
  }

  #setCounts(counts) {
    this.#counts = counts;
    this.topics = new Map([...this.#foundTopics, ...counts.topics].map(({ topic, total }) => [topic, total]));
    for (const topic of this.#fees.values()) {
      if (this.topics.get(topic) > 1) this.topics.set(topic, this.topics.get(topic) - 1);
      else this.topics.delete(topic);
    }
    this.total = Math.max(0, counts.total - this.#fees.size);
    this.hasMoreTopics = counts.topics.reduce((sum, { total }) => sum + total, 0) < counts.total;
    detectExamples(this.topics, this.total);
    this.#notify({ structure: true });
  }

  /** Reads the list and the counts again soon, because an item has changed in a way that may affect them. */
  outdate() {
    this.#isOutdated = true;
    this.#recounting ??= this.#recount().catch(reportError).finally(() => (this.#recounting = null));
  }

  async #recount() {
    // Yield once, so that all changes of one response cause one read.
    await Promise.resolve();
    while (this.#isOutdated && this.#stop) {
      this.#isOutdated = false;
      this.listing.refresh();
      await this.summary({}).then((counts) => this.#setCounts(counts), () => (this.#isOutdated = true));
      await new Promise((resolve) => setTimeout(resolve, RECOUNT_MS));
    }
  }

  /** Drops the books that are neither listed nor needed, if there are many. */
  trim() {
    if (this.items.size < MOST_KEPT) return;
    for (const number of this.items.keys()) {
      if (!this.#needed.has(number) && !this.listing.numbers.has(number)) this.items.delete(number);
    }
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
      if (answer?.status === 200) this.put([answer.data], true);
      if (answer?.status === 404) this.#absent.add(number);
      if (answer?.status === 200 || answer?.status === 404) break;
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
    this.#fetching.delete(number);
    this.#notify({ structure: true });
  }

  /** Takes items that are newer than the known ones. `isAsked`: they were not read because of a change. */
  put(items, isAsked = false) {
    let structure = false;
    const numbers = [];
    for (const item of items) {
      const number = item.item_number;
      const known = this.items.get(number);
      if (this.#withdrawn.has(number) || (known?.readAt ?? this.#offSale.get(number)) >= item.revision) continue;
      // A fee, such as postage, is added by a checkout and is no product to choose.
      if (item.on_sale === false || item.fee) {
        this.#hide(number, item.revision, item.on_sale === false ? undefined : item.topic, isAsked);
        continue;
      }
      this.#setFee(number, undefined);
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
        if (known || !isAsked) this.outdate();
      }
      this.items.set(number, item);
      numbers.push(number);
    }
    if (numbers.length > 0) this.#notify({ structure, numbers });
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
      if (!known) this.#unheeded.forEach((unheeded) => unheeded.set(number, event));
      if (known ? known.readAt >= revision : !this.#isWanted(event)) continue;
      const isStock = known && known.quantity !== quantity && ["title", "topic", "cost"].every((name) => known[name] === event[name]);
      this.#refresher.add(event, !isStock, Boolean(known?.opens_at) || (known?.quantity === 0 && known.tracked !== false));
      if (!isStock) continue;
      Object.assign(known, { changed: difference(known, event), quantity, revision });
      numbers.push(number);
    }
    if (numbers.length > 0) this.#notify({ numbers });
  }

  /** Whether to read an unknown item that has changed. In a large shop that is nearly always a sale, and is ignored. */
  #isWanted(event) {
    const number = event.item_number;
    return this.total <= PAGE || this.#needed.has(number) || this.#offSale.has(number) || this.listing.mayGain(event);
  }

  /** The item was not on sale at `revision`, or was a fee in `feeTopic`. Unlike a withdrawn one, it may come back. */
  #hide(number, revision, feeTopic, isAsked) {
    const known = this.items.get(number);
    if (known?.readAt > revision) return;
    this.#offSale.set(number, Math.max(revision, this.#offSale.get(number) ?? 0));
    this.items.delete(number);
    const hasFeeChanged = this.#setFee(number, feeTopic);
    if (known || (hasFeeChanged && !isAsked)) this.outdate();
    if (known) this.#notify({ structure: true, numbers: [number] });
  }

  /** Notes that an item is a fee in `topic`, or is no fee. Returns whether that is news. */
  #setFee(number, topic) {
    if (this.#fees.get(number) === topic) return false;
    if (topic === undefined) this.#fees.delete(number);
    else this.#fees.set(number, topic);
    this.#setCounts(this.#counts);
    return true;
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
    if (this.#setFee(number, undefined)) this.outdate();
    if (!this.items.delete(number)) return;
    this.outdate();
    this.#notify({ structure: true, numbers: [number] });
  }

  #notify(what) {
    this.#listeners.forEach((listener) => listener(what));
  }
}
