//! The buttons for topics. If there are many topics, the largest have buttons, and a search finds the others.

import { byId, count, h, many, setAttr, setText, topicName } from "../shared/dom.js";

/** Up to this many topics, all have buttons. With more, the largest do. */
const MOST_SHOWN = 10;
const LARGEST = 6;
/** The most results of a search. */
const MOST_FOUND = 60;
const TYPING_PAUSE_MS = 200;

const byName = ([a], [b]) => (a < b ? -1 : a > b ? 1 : 0);
const bySize = (a, b) => b[1] - a[1] || byName(a, b);

/** The ways to name "Home > Kitchen > Mugs", from "Mugs" to the whole. A single slash, as in "Hats/Caps", makes no path. */
function endings(topic) {
  const name = topicName(topic);
  const parts = name.split(name.includes(" > ") || name.split("/").length < 3 ? " > " : "/").map((part) => part.trim()).filter(Boolean);
  return parts.map((_, index) => parts.slice(-1 - index).join(" › "));
}

/** Topic → its shortest name that no other topic shares. */
function shortNames(topics) {
  const uses = new Map();
  const choices = topics.map(endings);
  choices.flat().forEach((name) => uses.set(name, (uses.get(name) ?? 0) + 1));
  return new Map(topics.map((topic, index) => [topic, choices[index].find((name) => uses.get(name) === 1)]));
}

export class Topics {
  #names = new Map();
  #chosen = "";
  #timer = 0;
  #asking = new AbortController();
  #byShortName = ([a], [b]) => byName([this.nameOf(a)], [this.nameOf(b)]);

  /** `onChoose()` is called when another topic is chosen. */
  constructor(catalogue, onChoose) {
    this.catalogue = catalogue;
    this.onChoose = onChoose;
    this.place = byId("topics");
    this.more = h("button", { type: "button", class: "more", "aria-expanded": "false", "aria-controls": "all-topics", onclick: () => this.#open(this.panel.hidden) });
    this.search = h("input", { type: "search", "aria-label": "Search the categories", placeholder: "Search the categories", autocomplete: "off", spellcheck: "false", oninput: () => this.#typed() });
    this.found = h("p", { class: "source", role: "status" });
    this.list = h("div", { class: "topics", role: "group", "aria-label": "Categories found" });
    this.panel = byId("all-topics");
    this.panel.append(this.search, this.found, this.list);
    this.panel.addEventListener("keydown", (event) => {
      if (event.key !== "Escape") return;
      this.#open(false);
      this.more.focus();
    });
  }

  /** The chosen topic, or empty for all. A topic without books is no longer chosen. */
  get chosen() {
    return this.catalogue.topics.has(this.#chosen) ? this.#chosen : "";
  }

  /** The name that buyers see. */
  nameOf(topic) {
    return this.#names.get(topic) ?? topicName(topic);
  }

  draw() {
    const { topics, total, hasMoreTopics } = this.catalogue;
    this.#names = shortNames([...topics.keys()]);
    const isFolded = topics.size > MOST_SHOWN;
    let shown = [...topics];
    if (isFolded) {
      shown = shown.sort(bySize).slice(0, LARGEST);
      // A topic from the search comes first, because on a phone the last buttons are outside the screen.
      if (this.chosen && !shown.some(([topic]) => topic === this.chosen)) shown.unshift([this.chosen, topics.get(this.chosen)]);
    } else {
      shown.sort(this.#byShortName);
    }
    fill(this.place, [["", total], ...shown], this, (topic) => this.#choose(topic));
    if (isFolded) {
      setText(this.more, hasMoreTopics ? "More categories" : `${count(topics.size)} categories`);
      if (!this.more.isConnected) this.place.firstElementChild.after(this.more);
    } else {
      this.more.remove();
      this.panel.hidden = true;
    }
    if (!this.panel.hidden) this.#find();
  }

  #choose(topic) {
    const wasOpen = !this.panel.hidden;
    this.#chosen = topic;
    this.#open(false);
    this.draw();
    if (wasOpen) [...this.place.children].find((button) => button.dataset.topic === topic)?.focus();
    this.onChoose();
  }

  #open(isOpen) {
    this.panel.hidden = !isOpen;
    setAttr(this.more, "aria-expanded", String(isOpen));
    if (!isOpen) return;
    this.search.value = "";
    this.#find();
    this.search.focus();
  }

  /** Shows the known topics that match at once. If the server has not counted all topics, it is asked too. */
  #typed() {
    this.#find();
    clearTimeout(this.#timer);
    this.#asking.abort();
    const typed = this.search.value.trim().toLowerCase();
    if (!typed || !this.catalogue.hasMoreTopics) return;
    const { signal } = (this.#asking = new AbortController());
    const fail = (error) => signal.aborted || setText(this.found, `There may be more: ${error.message}.`);
    this.#timer = setTimeout(() => this.catalogue.findTopics(typed, signal).catch(fail), TYPING_PAUSE_MS);
  }

  #find() {
    const typed = this.search.value.trim().toLowerCase();
    const found = [...this.catalogue.topics].filter(([topic]) => topicName(topic).toLowerCase().includes(typed));
    const shown = found.sort(this.#byShortName).slice(0, MOST_FOUND);
    fill(this.list, shown, this, (topic) => this.#choose(topic));
    setText(this.found, found.length > shown.length ? `${count(shown.length)} of ${many(found.length, "category", "categories")}: type to find the others` : many(found.length, "category", "categories"));
  }
}

/** Updates the buttons for `[topic, books]` in `place`. Keeps existing buttons and other elements. */
function fill(place, wanted, topics, choose) {
  const there = new Map([...place.children].filter((child) => "topic" in child.dataset).map((button) => [button.dataset.topic, button]));
  let next = place.firstElementChild;
  for (const [topic, books] of wanted) {
    let button = there.get(topic);
    there.delete(topic);
    button ??= h("button", { type: "button", "data-topic": topic, title: topicName(topic), onclick: () => choose(topic) }, h("bdi", {}), h("span", { class: "books-of" }));
    while (next && !("topic" in next.dataset)) next = next.nextElementSibling;
    if (next === button) next = next.nextElementSibling;
    else place.insertBefore(button, next);
    setText(button.firstChild, topics.nameOf(topic) || "All");
    setText(button.lastChild, ` ${count(books)}`);
    setAttr(button, "aria-pressed", topic === topics.chosen ? "true" : "false");
  }
  there.forEach((button) => button.remove());
}
