//! The packing screen's field for scanned codes. It is never replaced or disabled, so no key is lost while the store is
//! slow.

import { h } from "../../dom.js";
import { typeToTracking } from "./tracking.js";

/**
 * An Enter within this time of the previous key comes from the scanner, not from a person. Some scanners end a code
 * with two Enters, or with Tab and Enter.
 */
const SUFFIX_MS = 120;

export class ScanField {
  /** @type {HTMLInputElement} */
  input = h("input", {
    id: "field-reference", name: "reference", dir: "auto", maxlength: 255, autocomplete: "off", autocapitalize: "off", spellcheck: "false",
    "aria-describedby": "field-reference-note", oninput: () => (this.#isTyping = true),
  });
  /** Whether the field contains a code that has not been completed with Enter yet. */
  #isTyping = false;
  #lastKey = -Infinity;

  /**
   * @param {AbortSignal} signal
   * @param {(code: string) => void} onCode called with each completed code
   * @param {() => void} onEnter called when a person presses Enter without having typed a code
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

  /**
   * Passes any pending text to `onCode`, and returns whether there was any. The text stays selected, so that the next
   * scan replaces it.
   * @returns {boolean}
   */
  endCode() {
    const wasTyping = this.#isTyping;
    this.#isTyping = false;
    this.focus();
    if (wasTyping) this.onCode(this.input.value.trim());
    return wasTyping;
  }

  /**
   * Puts `text` in the field, unless a code is being typed or scanned.
   * @param {string} text
   */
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
