//! Reads what a person types into the stockroom's fields, which have no button to confirm it.

import { pace } from "./timing.js";

/** Keystrokes with a longer average gap certainly come from a person, not from a scanner. */
const PERSON_GAP_MS = 150;

/**
 * A field's text. `isSlow` means that it was too slow even for a badly set scanner.
 * @typedef {{typed: string, isSlow: boolean}} Keys
 */

/**
 * The fields that are being edited, each with its earlier text and the times of its keys.
 * @type {WeakMap<HTMLInputElement, {before: string, times: number[]}>}
 */
const edits = new WeakMap();

/**
 * The time of the current key press. It is more accurate than an input event's time, which is delayed on a busy phone.
 */
let pressedAt = 0;
addEventListener("keydown", (event) => (pressedAt = event.timeStamp), true);
addEventListener("keyup", () => (pressedAt = 0), true);

/**
 * Sets a field's text, unless the user is typing in the field.
 * @type {(input: HTMLInputElement, text: string) => void}
 */
export function showText(input, text) {
  if (!edits.has(input) && input.value !== text) input.value = text;
}

/**
 * Calls `onKeys` with a field's new text on Enter, on Tab, and when the field loses the focus.
 * @param {HTMLInputElement} input
 * @param {(keys: Keys) => void} onKeys
 * @param {() => void} [onEnter]
 * @returns {HTMLInputElement}
 */
export function takeKeys(input, onKeys, onEnter) {
  const take = (/** @type {number} */ end) => {
    const edit = edits.get(input);
    edits.delete(input);
    // The text is unchanged after a scan, which the guard has taken out again.
    if (edit && edit.before !== input.value) onKeys({ typed: input.value.trim(), isSlow: pace([...edit.times, end]) > PERSON_GAP_MS });
  };
  input.addEventListener("beforeinput", ({ data, timeStamp }) => {
    const edit = edits.get(input) ?? { before: input.value, times: [] };
    edit.times.push(...Array.from(data ?? "", () => pressedAt || timeStamp));
    edits.set(input, edit);
  });
  // Ignore the blur event from switching windows: the field is still the active element, and keeps its partial input.
  input.addEventListener("blur", () => document.activeElement === input || take(performance.now()));
  input.addEventListener("keydown", (event) => {
    if (event.isComposing || (event.key !== "Enter" && event.key !== "Tab")) return;
    take(event.timeStamp);
    if (event.key === "Tab") return;
    event.preventDefault();
    onEnter?.();
  });
  return input;
}
