//! The packing screen's one text field. It is never replaced or disabled, so it takes every key while the store is slow.

import { h } from "../../dom.js";
import { typeToTracking } from "./tracking.js";

/** Some scanners end a code with two Enters, or with Tab and Enter. A person's second key comes later. */
const SUFFIX_MS = 120;

export class ScanField {
  /** @type {HTMLInputElement} */
  input = h("input", {
    id: "field-reference", name: "reference", dir: "auto", maxlength: 255, autocomplete: "off", autocapitalize: "off", spellcheck: "false",
    "aria-describedby": "field-reference-note", oninput: () => (this.#isTyping = true),
  });
  /** Whether the field has text that no Enter has ended yet. */
  #isTyping = false;
  #lastKey = -Infinity;

  /**
   * @param {AbortSignal} signal
   * @param {(code: string) => void} onCode a code has ended
   * @param {() => void} onEnter a person has pressed Enter by itself
   */
  constructor(signal, onCode, onEnter) {
    this.onCode = onCode;
    addEventListener("keydown", (event) => {
      if (event.target instanceof Element && event.target.closest("dialog")) return;
      const isSuffix = event.timeStamp - this.#lastKey < SUFFIX_MS;
      const isInField = event.target === this.input;
      if (event.key !== "Tab") this.#lastKey = event.timeStamp;
      if (event.key !== "Enter") return typeToTracking(event, this.input);
      if (event.isComposing || (!isInField && !event.repeat && !(isSuffix && this.#isTyping))) return;
      event.preventDefault();
      if (this.#isTyping) this.endCode();
      else if (!isSuffix && !event.repeat) onEnter();
    }, { signal });
  }

  /** @returns {boolean} Hands over what was typed, and says whether there was any. It stays selected, so that the next scan replaces it. */
  endCode() {
    const wasTyping = this.#isTyping;
    this.#isTyping = false;
    this.focus();
    if (wasTyping) this.onCode(this.input.value.trim());
    return wasTyping;
  }

  /** @param {string} text shown unless the next code is arriving */
  show(text) {
    if (this.#isTyping) return;
    this.input.value = text;
    if (document.activeElement === this.input) this.input.select();
  }

  focus() {
    this.input.focus({ preventScroll: true });
    if (!this.#isTyping) this.input.select();
  }
}
