//! Tells a scanner's keys from a person's, by the times at which they were pressed.

/** A scanner's keys are closer than this on average. */
const SCANNER_GAP_MS = 50;
/** No scanner is this slow. */
const PERSON_GAP_MS = 150;
/** A longer pause separates what was typed from a scan that follows it. */
const PAUSE_MS = 300;
/** Some scanners wait before their Enter, so a code of this length is judged without it. */
const LONG_ENOUGH = 3;

/** @typedef {{at: number, length: number}} Stroke */
/** @typedef {{typed: string, scanned: string, isSlow: boolean}} Keys `isSlow`: only a person can have typed it */

/** The time of a key event is that of the device. That of an input event is later on a busy phone. */
let pressedAt = 0;
addEventListener("keydown", (event) => (pressedAt = event.timeStamp), true);
addEventListener("keyup", () => (pressedAt = 0), true);

/** @type {(strokes: Stroke[]) => number} */
const lengthOf = (strokes) => strokes.reduce((sum, { length }) => sum + length, 0);

/** @type {(strokes: Stroke[], end: number) => number} The mean time between two characters. */
function pace(strokes, end) {
  const length = lengthOf(strokes);
  if (length === 0) return Infinity;
  return length >= LONG_ENOUGH ? (strokes[strokes.length - 1].at - strokes[0].at) / (length - 1) : (end - strokes[0].at) / length;
}

/**
 * Notes the keys that go into a field.
 * @param {HTMLInputElement} input
 * @returns {(end: KeyboardEvent | null) => Keys} splits the field's text when a key, or else the loss of the focus, ends it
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
    const [burst, time] = [all.slice(first), end?.timeStamp ?? performance.now()];
    const isScan = end && pace(burst, time) <= SCANNER_GAP_MS && time - burst[burst.length - 1].at < PAUSE_MS;
    if (!isScan) return { typed: input.value.trim(), scanned: "", isSlow: pace(all, time) > PERSON_GAP_MS };
    const caret = input.selectionStart ?? input.value.length;
    const start = Math.max(caret - lengthOf(burst), 0);
    return { typed: (input.value.slice(0, start) + input.value.slice(caret)).trim(), scanned: input.value.slice(start, caret).trim(), isSlow: false };
  };
}

/** @type {(event: KeyboardEvent) => boolean} Scanners end a code with one of these. */
export const endsCode = ({ key, isComposing }) => (key === "Enter" || key === "Tab") && !isComposing;

/** @type {WeakSet<HTMLInputElement>} */
const edited = new WeakSet();

/** @type {(input: HTMLInputElement, text: string) => void} Does nothing to a field in which somebody is typing. */
export function showText(input, text) {
  if (!edited.has(input) && input.value !== text) input.value = text;
}

/**
 * Makes a field hand over its text on Enter, Tab or the loss of the focus.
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
  // A field keeps the focus, and its half-typed number, while another window is in front.
  input.addEventListener("blur", () => document.activeElement === input || take(null));
  input.addEventListener("keydown", (event) => {
    if (!endsCode(event)) return;
    const isScan = take(event);
    if (isScan || event.key === "Enter") event.preventDefault();
    if (!isScan && event.key === "Enter") onEnter?.();
  });
  return input;
}
