//! Distinguishes a barcode scanner's keystrokes from a person's by their timing.

/** Keystrokes count as a scan if their average gap is at most this long. */
const SCANNER_GAP_MS = 50;
/** Keystrokes with a longer average gap certainly come from a person, not from a scanner. */
const PERSON_GAP_MS = 150;
/** A pause of at least this length separates typed text from a scan that follows it. */
const PAUSE_MS = 300;
/**
 * For a code with this many characters or more, the timing of the final Enter is ignored, because some scanners delay
 * it.
 */
const LONG_ENOUGH = 3;

/** @typedef {{at: number, length: number}} Stroke */
/**
 * A field's text, split into the typed and the scanned part. `isSlow` means that it was too slow for a scanner.
 * @typedef {{typed: string, scanned: string, isSlow: boolean}} Keys
 */

/**
 * The time of the current key press. It is more accurate than an input event's time, which is delayed on a busy phone.
 */
let pressedAt = 0;
addEventListener("keydown", (event) => (pressedAt = event.timeStamp), true);
addEventListener("keyup", () => (pressedAt = 0), true);

/** @type {(strokes: Stroke[]) => number} */
const lengthOf = (strokes) => strokes.reduce((sum, { length }) => sum + length, 0);

/**
 * Returns the mean time between two characters, in milliseconds.
 * @type {(strokes: Stroke[], end: number) => number}
 */
function pace(strokes, end) {
  const length = lengthOf(strokes);
  if (length === 0) return Infinity;
  return length >= LONG_ENOUGH ? (strokes[strokes.length - 1].at - strokes[0].at) / (length - 1) : (end - strokes[0].at) / length;
}

/**
 * Records the timing of the keystrokes in a field.
 * @param {HTMLInputElement} input
 * @returns {(end: KeyboardEvent | null) => Keys} a function that splits the field's text into typed and scanned parts.
 *   `end` is the key that ended the input, or `null` if the field lost the focus
 */
export function watchKeys(input) {
  /** @type {Stroke[]} */
  let strokes = [];
  input.addEventListener("input", (event) => {
    const { data, inputType } = /** @type {InputEvent} */ (event);
    // An on-screen keyboard sends the whole word again with each letter.
    if (data && inputType !== "insertCompositionText") strokes.push({ at: pressedAt || event.timeStamp, length: data.length });
    else strokes = [];
  });
  return (end) => {
    const all = strokes;
    strokes = [];
    let first = Math.max(all.length - 1, 0);
    while (first > 0 && all[first].at - all[first - 1].at < PAUSE_MS) first -= 1;
    const burst = all.slice(first);
    const time = end?.timeStamp ?? performance.now();
    const isScan = end && pace(burst, time) <= SCANNER_GAP_MS && time - burst[burst.length - 1].at < PAUSE_MS;
    if (!isScan) return { typed: input.value.trim(), scanned: "", isSlow: pace(all, time) > PERSON_GAP_MS };
    const caret = input.selectionStart ?? input.value.length;
    const start = Math.max(caret - lengthOf(burst), 0);
    return { typed: (input.value.slice(0, start) + input.value.slice(caret)).trim(), scanned: input.value.slice(start, caret).trim(), isSlow: false };
  };
}

/**
 * Whether the key is Enter or Tab, which scanners send at the end of a code.
 * @type {(event: KeyboardEvent) => boolean}
 */
export const endsCode = ({ key, isComposing }) => (key === "Enter" || key === "Tab") && !isComposing;

/** @type {WeakSet<HTMLInputElement>} */
const edited = new WeakSet();

/**
 * Sets a field's text, unless the user is typing in the field.
 * @type {(input: HTMLInputElement, text: string) => void}
 */
export function showText(input, text) {
  if (!edited.has(input) && input.value !== text) input.value = text;
}

/**
 * Calls `onKeys` with a field's text on Enter, on Tab, and when the field loses the focus.
 * @param {HTMLInputElement} input
 * @param {(keys: Keys) => void} onKeys
 * @param {() => void} [onEnter] called after an Enter that a person has pressed
 * @returns {HTMLInputElement}
 */
export function takeKeys(input, onKeys, onEnter) {
  const split = watchKeys(input);
  const take = (/** @type {KeyboardEvent | null} */ end) => {
    if (!edited.delete(input)) return false;
    const keys = split(end);
    onKeys(keys);
    return Boolean(keys.scanned);
  };
  input.addEventListener("input", () => edited.add(input));
  // Ignore the blur event from switching windows: the field is still the active element, and keeps its partial input.
  input.addEventListener("blur", () => document.activeElement === input || take(null));
  input.addEventListener("keydown", (event) => {
    if (!endsCode(event)) return;
    const isScan = take(event);
    if (isScan || event.key === "Enter") event.preventDefault();
    if (!isScan && event.key === "Enter") onEnter?.();
  });
  return input;
}
