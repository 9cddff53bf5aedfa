//! The field in which the lines of an order, a kit or a return are entered: each scan adds a unit, and a name finds its
//! product. Codes are looked up in order, and one that cannot be added stays in sight until somebody deals with it.

import { h, many, setAttr, setText } from "../../shared/dom.js";
import { Invalid, inputOf, invalid, textField } from "../ui/fields.js";
import { isolateQuoted } from "../ui/format.js";
import { Problem } from "../store/requests.js";
import { scannerIdle } from "../scan/guard.js";
import { sound } from "../scan/signals.js";
import { actions, button } from "../ui/widgets.js";

/**
 * Something that a code or a name can mean. `add` adds one unit and returns a confirmation, or throws `Invalid`.
 * `isShort` says afterwards whether the store lacks that unit.
 * @typedef {{name: string, detail: string, add: () => string, isShort?: () => boolean}} Choice
 */
/**
 * @typedef {object} Source
 * @property {(code: string) => Promise<Choice[]>} byCode
 * @property {(text: string, signal?: AbortSignal) => Promise<Choice[]>} byName the best match first. More than
 *   `MAX_CHOICES` are not shown, but tell the user to type more
 * @property {(text: string) => string} unknown the message for a text that means nothing
 */
/** @typedef {{choices: Choice[], isSure: boolean, isCut?: boolean}} Found */

const TYPING_PAUSE_MS = 150;
export const MAX_CHOICES = 8;
const MORE = "More items match. Type more words, such as the author or the brand.";

/** @type {(text: string) => string} */
const plain = (text) => text.normalize("NFD").replace(/\p{M}/gu, "").toLowerCase();

/** @type {(name: string, text: string) => boolean} */
export const hasWords = (name, text) => plain(text).split(/\s+/).every((word) => plain(name).includes(word));

export class CodeEntry {
  #field = textField("code", "Scan, or type a name or code", "", {
    autocapitalize: "off", autocorrect: "off", spellcheck: "false", enterkeyhint: "enter", maxlength: 255,
  });
  input = inputOf(this.#field);
  #suggestions = h("div", { class: "line-choices", role: "group", "aria-label": "Matching items", hidden: true });
  #status = h("p", { class: "hint line-status", role: "status" });
  #doubts = h("div", { class: "line-doubts", role: "alert" });
  /** @type {HTMLElement} */
  element = h("div", { class: "code-entry" }, this.#field.element, this.#suggestions, this.#status, this.#doubts);
  /** Whether something was entered since this was last set to `false`. */
  isEdited = false;
  #steps = Promise.resolve();
  #waiting = 0;
  #searching = new AbortController();
  #source;

  /** @param {Source} source */
  constructor(source) {
    this.#source = source;
    this.input.addEventListener("input", () => this.#suggest().catch(reportError));
    this.input.addEventListener("keydown", (event) => {
      if (event.key !== "Enter" || event.isComposing) return;
      event.preventDefault();
      const text = this.#takeText();
      if (text) this.#enqueue(text, true);
    });
    this.element.addEventListener("keydown", (event) => this.#move(event));
    this.element.addEventListener("keydown", (event) => {
      if (event.key !== "Escape" || event.isComposing || !this.input.value) return;
      // Escape ends the search, and leaves the dialog open.
      event.preventDefault();
      this.#takeText();
      setText(this.#status, "");
    });
  }

  /** @param {string} code */
  scan(code) {
    this.input.focus();
    this.#enqueue(code, false);
  }

  /**
   * Waits for all lookups. Rejects with `Invalid` if anything that was scanned or typed has not become a line.
   * @returns {Promise<void>}
   */
  async settle() {
    while (this.#waiting > 0) await this.#steps;
    if (this.#doubts.hasChildNodes()) {
      this.#doubts.scrollIntoView({ block: "nearest" });
      invalid("Not saved: a code is not in the list yet. Answer its question, or choose “Leave it out”.");
    }
    const text = this.input.value.trim();
    if (text) invalid(`Not saved: “${text}” is not in the list yet. Choose its item, or empty the field.`);
  }

  /** @returns {string} */
  #takeText() {
    const text = this.input.value.trim();
    this.input.value = "";
    this.#searching.abort();
    this.#offer([]);
    return text;
  }

  /** @type {(text: string, isTyped: boolean) => void} */
  #enqueue(text, isTyped) {
    this.isEdited = true;
    this.#waiting += 1;
    setAttr(this.element, "aria-busy", "true");
    setText(this.#status, `Looking up ${many(this.#waiting, "code")}…`);
    // Start now, so that a slow connection delays a row of scans only once.
    const lookup = this.#find(text, isTyped);
    lookup.catch(() => {});
    this.#steps = this.#steps.then(() => this.#take(text, isTyped, lookup)).catch(reportError).then(() => {
      this.#waiting -= 1;
      setAttr(this.element, "aria-busy", this.#waiting > 0 && "true");
    });
  }

  /** @type {(text: string, isTyped: boolean) => Promise<Found>} */
  async #find(text, isTyped) {
    const exact = await this.#source.byCode(text);
    if (exact.length > 0 || !isTyped) return { choices: exact, isSure: exact.length === 1 };
    const choices = await this.#source.byName(text);
    // The search forgives typing errors, so a single result may still be another product.
    return { choices, isSure: choices.length === 1 && hasWords(choices[0].name, text), isCut: choices.length > MAX_CHOICES };
  }

  /** @type {(text: string, isTyped: boolean, lookup: Promise<Found>) => Promise<void>} */
  async #take(text, isTyped, lookup) {
    try {
      const { choices, isSure, isCut } = await lookup;
      await scannerIdle();
      if (isSure) this.#add(choices[0]);
      else this.#ask(choices.length ? `Which one is “${text}”?` : this.#source.unknown(text), choices, undefined, isCut);
    } catch (error) {
      if (error instanceof Invalid) return this.#ask(error.message);
      if (!(error instanceof Problem)) throw error;
      this.#ask(`“${text}” was not looked up. ${error.message}`, [], () => this.#enqueue(text, isTyped));
    }
  }

  /** @param {Choice} choice */
  #add({ add, isShort }) {
    this.isEdited = true;
    try {
      setText(this.#status, isolateQuoted(add()));
      sound(isShort?.() ? "warn" : "good");
    } catch (error) {
      if (!(error instanceof Invalid)) throw error;
      this.#ask(error.message);
    }
  }

  /** @type {(question: string, choices?: Choice[], retry?: () => void, isCut?: boolean) => void} */
  #ask(question, choices = [], retry = undefined, isCut = false) {
    const close = () => {
      doubt.remove();
      this.input.focus();
      this.element.dispatchEvent(new Event("input", { bubbles: true }));
    };
    const again = () => {
      close();
      retry?.();
    };
    const doubt = h("div", { class: "notice" },
      h("p", {}, isolateQuoted(question)),
      choices.length > 0 && h("div", { class: "line-choices" }, this.#buttons(choices, close, isCut)),
      actions(retry && button("Look up again", again), button("Leave it out", close)));
    this.#doubts.append(doubt);
    doubt.scrollIntoView({ block: "nearest" });
    setText(this.#status, "");
    sound(choices.length ? "warn" : "bad");
  }

  /** @type {(choices: Choice[], close: () => void, isCut: boolean) => HTMLElement[]} */
  #buttons(choices, close, isCut) {
    const buttons = (isCut ? choices.slice(0, MAX_CHOICES) : choices).map((choice) => this.#button(choice, close));
    return isCut ? [...buttons, h("p", { class: "hint" }, MORE)] : buttons;
  }

  /** @type {(choice: Choice, close: () => void) => HTMLElement} */
  #button(choice, close) {
    const element = button(choice.name, () => {
      close();
      this.#add(choice);
    });
    element.replaceChildren(h("bdi", {}, choice.name), " ", h("span", { class: "muted" }, choice.detail));
    return element;
  }

  async #suggest() {
    this.#searching.abort();
    this.#searching = new AbortController();
    const { signal } = this.#searching;
    await new Promise((resolve) => setTimeout(resolve, TYPING_PAUSE_MS));
    await scannerIdle();
    if (signal.aborted) return;
    const text = this.input.value.trim();
    try {
      const choices = text ? await this.#source.byName(text, signal) : [];
      if (signal.aborted) return;
      this.#offer(choices);
      if (text) setText(this.#status, choices.length ? "Choose an item, by a click or with ↓ and Enter." : isolateQuoted(this.#source.unknown(text)));
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof Problem)) throw error;
      setText(this.#status, error.message);
    }
  }

  /** @param {Choice[]} choices */
  #offer(choices) {
    if (this.#suggestions.contains(document.activeElement)) this.input.focus();
    this.#suggestions.replaceChildren(...this.#buttons(choices, () => this.#takeText(), choices.length > MAX_CHOICES));
    this.#suggestions.hidden = choices.length === 0;
  }

  /** @param {KeyboardEvent} event */
  #move(event) {
    if (event.isComposing || (event.key !== "ArrowDown" && event.key !== "ArrowUp")) return;
    event.preventDefault();
    const stops = [this.input, ...this.element.querySelectorAll("button")];
    stops[stops.findIndex((stop) => stop === event.target) + (event.key === "ArrowDown" ? 1 : -1)]?.focus();
  }
}
