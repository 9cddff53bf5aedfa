//! The packing screen's field for scanned codes. It is never replaced or disabled, so no key is lost while the store is
//! slow.

import { h } from "../../shared/dom.js";

export class ScanField {
  /** @type {HTMLInputElement} */
  input = h("input", {
    id: "field-reference", name: "reference", dir: "auto", maxlength: 255, autocomplete: "off", autocapitalize: "off", spellcheck: "false",
    "aria-describedby": "field-reference-note", onbeforeinput: () => (this.#isTyping = true),
  });
  /** Whether the field contains a code that has not been completed with Enter yet. */
  #isTyping = false;

  /**
   * @param {AbortSignal} signal
   * @param {(code: string) => void} onCode called with each completed code
   * @param {() => void} onEnter called when a person presses Enter without having typed a code
   */
  constructor(signal, onCode, onEnter) {
    this.onCode = onCode;
    addEventListener("keydown", (event) => {
      const { key, target } = event;
      if (event.isComposing || (target instanceof Element && target.closest("dialog"))) return;
      const isShortcut = event.ctrlKey || event.metaKey || event.altKey;
      if (/^\S$/u.test(key) && !isShortcut && !(target instanceof HTMLInputElement)) this.focus();
      if (key !== "Enter" || (target !== this.input && !event.repeat)) return;
      event.preventDefault();
      if (this.#isTyping) this.endCode();
      else if (!event.repeat) onEnter();
    }, { signal });
  }

  /**
   * Takes a scan. Text at the cursor is the start of the same code, split by a delay.
   * @param {string} code
   */
  scan(code) {
    const { input } = this;
    if (document.activeElement !== input) input.select();
    input.setRangeText(code, input.selectionStart ?? 0, input.selectionEnd ?? 0, "end");
    this.#isTyping = true;
    this.endCode();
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
