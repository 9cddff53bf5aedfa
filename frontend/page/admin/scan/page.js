//! The scan screen, on which stock is counted, received, written off and transferred.

import { count, h, many, setAttr, setText } from "../../shared/dom.js";
import { hasShipments } from "../../shared/settings.js";
import { locked, may } from "../store/access.js";
import { parseAmount } from "../ui/format.js";
import { Filters } from "../ui/lists.js";
import { Panel, patch } from "../store/live.js";
import { loadLocations, locationChoices, locationName } from "../store/locations.js";
import { topicFilter } from "../store/topics.js";
import { actions, address, button, link, titleBar } from "../ui/widgets.js";
import { commandIn, commandSheet, modeCommand } from "./commands.js";
import { MODES, changes, doubtsOf, draft, keyOf, linesOf, sizeOf, takeOver, update } from "./draft.js";
import { answer, feedback } from "./feedback.js";
import { showText, takeKeys } from "./keys.js";
import { record, work } from "./queue.js";
import { takeScans } from "./routing.js";
import { ask, say, screen } from "./signals.js";
import { itemList, linesTable, nothingScanned, parkedTable, totalsOf } from "./tables.js";
import { uncountedFilter } from "./uncounted-view.js";
import { MAIN } from "./units.js";

/** @typedef {import("./draft.js").Mode} Mode */
/** @typedef {import("./draft.js").Place} Place */
/** @typedef {import("./keys.js").Keys} Keys */

/** The largest typed number that counts as a quantity. A larger number is more likely a code typed from a label. */
const MAX_TYPED = 9999;
const SHOWN_LINES = 50;
const LOCATIONS_INTERVAL_MS = 30_000;
const ALL_MODES = /** @type {Mode[]} */ (Object.keys(MODES));
const PLAIN = { autocomplete: "off", autocapitalize: "off", autocorrect: "off", spellcheck: "false", dir: "auto" };

/** @type {(text: string) => boolean} */
const isQuantity = (text) => !/^0\d/.test(text) && (parseAmount(text, 0) ?? Infinity) <= MAX_TYPED;

/** @type {(mode: Mode) => string} */
const advice = (mode) => ({
  count: `Count ${hasShipments() ? "everything on the shelf, including held units and those to ship" : "all unsold units, including held ones"}. Items that you leave out stay as they are.`,
  receive: "These units are added to the stock.",
  "write-off": "These units are taken from the available stock.",
  transfer: "These units move to the location under “To”. Held units and those to ship stay where they are.",
})[mode];

/** @param {Mode} mode */
function confirmDiscard(mode) {
  const discard = () => update((next) => {
    if (next.sent) return;
    next.entries = next.entries.filter((entry) => entry.mode !== mode);
    next.queue = next.queue.filter((input) => input.mode !== mode);
    delete next.reasons[mode];
  });
  if (draft().sent) say({ tone: "bad", text: "A save is under way. Discard the rest when it is confirmed." });
  else ask({ text: `Discard all that is not saved under “${MODES[mode].name}”?`, choices: [["Keep the list", () => {}], ["Discard the list", discard]] });
}

class ScanScreen {
  /**
   * The shop's locations: empty if the shop has only one location, and undefined until they are loaded.
   * @type {import("../types.js").Location[] | undefined}
   */
  #locations;
  #shownLines = SHOWN_LINES;
  #wasSending = false;
  /** @type {Map<string, string>} */
  #totals = new Map();
  #code = h("input", { id: "admin-search", name: "code", enterkeyhint: "enter", "aria-keyshortcuts": "/", placeholder: "SKU or barcode", ...PLAIN });
  #quantity = h("input", { name: "quantity", inputmode: "numeric", enterkeyhint: "enter", ...PLAIN });
  #reason = h("input", { name: "reason", ...PLAIN });
  #location = h("select", { name: "location", onchange: () => this.#choose({ location: this.#location.value }) });
  #destination = h("select", { name: "to", onchange: () => this.#choose({ to: this.#destination.value }) });
  #locationLabel = h("span");
  #modes = h("div", { class: "scan-modes", role: "group", "aria-label": "What to do" });
  #advice = h("p", { class: "muted" });
  #lines = h("div", { class: "stack" });
  #total = h("p");
  #discard = button("Discard", () => confirmDiscard(this.#place().mode));
  #feedback = feedback(() => this.#place().mode);

  /** @param {import("../page-types.js").Page} page */
  constructor(page) {
    this.page = page;
    this.items = itemList(page, () => this.#place(), (...parts) => this.#totalField(...parts));
    const filters = new Filters(page, this.items.list);
    const search = filters.input("q", "Find", { type: "search", placeholder: "Title or SKU", ...PLAIN });
    this.uncounted = uncountedFilter(filters);
    const locations = new Panel(page, async (signal) => {
      const before = this.#place().at;
      this.#locations = await loadLocations(true, signal);
      const choices = [["", "Choose…"], ...locationChoices(this.#locations)];
      for (const menu of [this.#location, this.#destination]) patch(menu, choices.map(([value, name]) => h("option", { value, "data-key": value }, name)));
      if (before === this.#place().at) this.#draw();
      else this.#arrive();
      return [];
    }, LOCATIONS_INTERVAL_MS);
    const order = (/** @type {"undo" | "save"} */ kind) => () => {
      if (document.activeElement instanceof HTMLInputElement) document.activeElement.blur();
      this.#order(kind);
    };
    // Keep the focus on mouse down. A field submits its number on blur, and the new line would move the button
    // mid-click.
    const onmousedown = (/** @type {Event} */ event) => event.preventDefault();
    this.element = h("div", { class: "stack scan" },
      titleBar(page.title("Stockroom"), actions(
        h("a", { class: "scan-exit", href: address("overview") }, "Overview"),
        link("Command codes", "count", { sheet: "commands", location: page.query.location }))),
      h("section", { class: "card scan-desk", "aria-label": "Scanner" },
        h("div", { class: "scan-place" }, this.#modes,
          h("div", { class: "scan-route" }, h("label", { hidden: true }, this.#locationLabel, this.#location), h("label", { hidden: true }, "To", this.#destination))),
        h("div", { class: "scan-fields" }, h("label", {}, "Scan or type a code", this.#code), h("label", {}, "Quantity", this.#quantity)),
        this.#feedback.element, this.uncounted.offer, locations.element),
      h("div", { class: "scan-lists" },
        h("section", { class: "card scan-draft" }, titleBar(h("h2", {}, "Not saved yet"), this.#discard),
          this.#advice, this.#lines, h("label", {}, "Reason", this.#reason)),
        h("section", { class: "card scan-items" },
          titleBar(h("h2", {}, "Items"), page.query.product && link("Show all products", "count", { location: page.query.location })),
          h("div", { class: "filters" }, search, topicFilter(filters), this.uncounted.element), this.items.list.element)),
      h("div", { class: "scan-bar", onmousedown }, this.#total, actions(button("Undo", order("undo")), button("Save", order("save"), "primary"))));
    this.#listen();
    [screen.message, screen.question] = [null, null];
    this.#draw();
    work();
  }

  /** @returns {Place} */
  #place() {
    const { mode, location } = this.page.query;
    const at = this.#locations?.length === 0 ? MAIN : this.#locations?.find(({ code }) => code === location)?.code;
    return { mode: ALL_MODES.find((one) => one === mode) ?? "count", at: at ?? "" };
  }

  /** @returns {string | undefined} the code of the location that a transfer goes to */
  #to() {
    const { to } = this.page.query;
    // A scanner can choose the destination and save before the locations are loaded. The store checks the code anyway.
    return this.#locations ? this.#locations.find(({ code }) => code === to)?.code : to;
  }

  /** @param {"undo" | "save"} kind */
  #order(kind) {
    record(this.#place(), { kind, to: this.#to() });
  }

  #listen() {
    const { signal } = this.page;
    changes.addEventListener("change", () => this.#draw(), { signal });
    // A tab that was closed may have left scans in the queue.
    addEventListener("focus", work, { signal });
    addEventListener("keydown", ({ key, ctrlKey, metaKey, altKey, target }) => {
      const isTyping = target instanceof Element && target.closest("input, dialog");
      if (/^\S$/u.test(key) && !ctrlKey && !metaKey && !altKey && !isTyping) this.#code.focus();
    }, { signal, capture: true });
    takeScans(this.element, (code) => {
      // Text typed before a scan can only be a quantity. Any other text is the start of the same code, split by a
      // delay.
      const start = isQuantity(this.#code.value.trim()) ? "" : this.#code.value.trim();
      if (start) this.#code.value = "";
      // A field hands over its typed text when it loses the focus.
      if (document.activeElement instanceof HTMLInputElement) document.activeElement.blur();
      this.#scan(start + code);
    });
    takeKeys(this.#code, ({ typed }) => {
      this.#code.value = "";
      this.#enter(this.#place(), { typed, isSlow: false });
    });
    takeKeys(this.#quantity, (keys) => {
      this.#quantity.value = "";
      this.#enter(this.#place(), keys);
    }, () => this.#code.focus());
    takeKeys(this.#reason, ({ typed }) => {
      takeOver();
      const { mode } = this.#place();
      update(({ reasons }) => (reasons[mode] = [...typed].slice(0, 255).join("")));
    }, () => this.#code.focus());
  }

  /** @type {(place: Place, keys: Keys, target?: import("./draft.js").Seen) => void} */
  #enter(place, { typed, isSlow }, target = undefined) {
    if (commandIn(typed) !== undefined) this.#scan(typed);
    else if (typed) record(place, isQuantity(typed) ? { kind: "number", text: typed, isSure: isSlow, target } : { kind: "code", text: typed, target });
    else if (target) record(place, { kind: "remove", target });
  }

  /** @param {string} code */
  #scan(code) {
    this.#code.focus();
    const place = this.#place();
    const command = commandIn(code);
    const mode = ALL_MODES.find((one) => modeCommand(one) === command);
    const [, side, location] = /^(at|to)\.(.+)$/.exec(command ?? "") ?? [];
    const isLocation = location && (this.#locations?.some((one) => one.code === location) ?? true);
    if (command === "undo" || command === "save") this.#order(command);
    else if (command && /^[1-9]$/.test(command)) answer(place.mode, Number(command) - 1);
    else if (mode) this.#choose({ mode });
    else if (isLocation) this.#choose(side === "at" ? { location } : { mode: "transfer", to: location });
    else record(place, { kind: "code", text: code });
    this.#draw();
  }

  /**
   * Switches the mode or the location without reloading the page, so that no keystroke is lost.
   * @param {Record<string, string>} change
   */
  #choose(change) {
    Object.assign(this.page.query, change);
    this.page.addressBar.replace(address(this.page.path, this.page.query), history.state);
    const { mode, at } = this.#place();
    if (!draft().sent) screen.question = null;
    const name = [MODES[mode].name, this.#placeName(at)].filter(Boolean).join(mode === "transfer" ? " from " : " at ");
    say({ tone: "good", text: `${name}${this.#toText()}`, detail: advice(mode) });
    this.#arrive();
  }

  /** Assigns the current location to the scans that were queued before a location was known. */
  #arrive() {
    const { at } = this.#place();
    takeOver();
    update(({ queue }) => queue.forEach((input) => (input.at ||= at)));
    this.items.forget();
    work();
  }

  /**
   * Returns a location's name, or "" if the shop has only one location.
   * @type {(code: string) => string}
   */
  #placeName(code) {
    return this.#locations?.length ? locationName(this.#locations, code) : "";
  }

  /** @returns {string} the destination of a transfer, like " to Berlin", or "" */
  #toText() {
    const to = this.#place().mode === "transfer" && this.#to();
    return to ? ` to ${this.#placeName(to) || to}` : "";
  }

  /**
   * Creates the field for an item's total. Enter moves to the next row, and from the last row to the scan field.
   * @type {import("./tables.js").TotalField}
   */
  #totalField(place, target, name, label) {
    const key = keyOf({ ...place, item: target().number });
    const input = h("input", { name, "data-line": key, inputmode: "numeric", enterkeyhint: "next", "aria-label": label.trim(), ...PLAIN, onfocus: () => input.select() });
    showText(input, this.#totals.get(key) ?? "");
    return takeKeys(input, (keys) => this.#enter(place, keys, target()), () => {
      const inputs = [...(input.closest("table")?.querySelectorAll("input") ?? []), this.#code];
      inputs[inputs.indexOf(input) + 1].focus();
    });
  }

  #draw() {
    const [{ mode, at }, { reasons, sent }] = [this.#place(), draft()];
    const lines = linesOf(mode).reverse();
    this.#totals = totalsOf(mode);
    patch(this.#modes, ALL_MODES.map((one) => {
      const tab = button(MODES[one].name, () => this.#choose({ mode: one }));
      const open = linesOf(one).length + doubtsOf(one).length;
      if (one === "transfer" && one !== mode && open === 0 && !this.#locations?.length) return false;
      setAttr(tab, "aria-pressed", String(one === mode));
      if (open > 0 && one !== mode) tab.append(" ", h("span", { class: "count" }, count(open), h("span", { class: "unseen" }, " not saved")));
      return tab;
    }));
    const needsLocation = Boolean(this.#locations?.length) && !at;
    this.#location.parentElement.hidden = !this.#locations?.length;
    this.#location.value = at;
    setAttr(this.#location, "aria-invalid", needsLocation && "true");
    setText(this.#locationLabel, mode === "transfer" ? "From" : "Location");
    this.#destination.parentElement.hidden = mode !== "transfer";
    this.#destination.value = this.#to() ?? "";
    this.#feedback.draw(needsLocation);
    this.uncounted.draw({ mode, at });
    this.#discard.hidden = ![...draft().entries, ...draft().queue].some((one) => one.mode === mode);
    setText(this.#advice, advice(mode));
    const showAll = () => {
      this.#shownLines = Infinity;
      this.#draw();
    };
    patch(this.#lines, [
      lines.length ? linesTable(lines.slice(0, this.#shownLines), (...parts) => this.#totalField(...parts), (code) => this.#placeName(code)) : nothingScanned(),
      lines.length > this.#shownLines && button("Show all lines", showAll),
      parkedTable(mode),
    ]);
    for (const input of this.element.querySelectorAll("[data-line]")) showText(input, this.#totals.get(input.dataset.line) ?? "");
    showText(this.#reason, reasons[mode] ?? "");
    this.#reason.placeholder = { count: "Optional, such as “year-end count”", receive: "Optional, such as “delivery 1042”", "write-off": "Such as “water damage”", transfer: "Optional, such as “book fair”" }[mode];
    const [units, items] = sizeOf(lines);
    setText(this.#total, `${MODES[mode].name}: ${many(units, "unit")} of ${many(items, "item")}${this.#toText()}`);
    if (this.#wasSending && !sent) this.items.forget();
    this.#wasSending = Boolean(sent);
  }
}

/** @param {import("../page-types.js").Page} page */
export function scanPage(page) {
  if (!may("browse")) return [page.title("Stockroom"), locked("browse", "the items to count")];
  return page.query.sheet ? commandSheet(page) : [new ScanScreen(page).element];
}
