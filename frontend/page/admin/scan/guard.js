//! Keeps scans out of every control of the Admin view. Only the Enter at its end proves that a run of keys was a scan.
//! So keys reach their control at once, as a person expects, but the control's `input` and `change` events wait for a
//! moment. If the run turns out to be a scan, the control is restored, and its listeners never hear of the keys.

import { deliver } from "./routing.js";
import { codeOf, isSeparator } from "./separators.js";
import { PAUSE_MS, SCANNER_GAP_MS, pace, scannedKeys } from "./timing.js";

/** @typedef {HTMLInputElement | HTMLTextAreaElement | HTMLSelectElement} Control */
/** @typedef {{control: Control, value: string, start: number | null, end: number | null}} Snapshot */
/**
 * One character, or "" for a key of a GS1 separator. `before` has the controls that it may have changed: a page can
 * move the focus while a key is down.
 * @typedef {{key: string, at: number, target: Element, before: Snapshot[]}} Stroke
 */

/** How long events wait for the next key, unless the keys so far look like a scan. */
const HOLD_MS = 80;
/** An Enter or Tab this soon after a scan is part of it. Some scanners send two Enters, or Tab and Enter. */
const SUFFIX_MS = 120;
/** An access token, which a password manager types as fast as a scanner would. */
const TOKEN = /(^|[\s=])[\da-f]{64}$/;
const MODIFIERS = ["Shift", "Control", "Alt", "AltGraph", "CapsLock", "NumLock"];
const WITHOUT_TEXT = "[type=checkbox], [type=radio], [type=file], [type=button], [type=submit]";

/** @type {Stroke[]} */
let strokes = [];
/** @type {{control: Control, type: string}[]} */
let held = [];
/**
 * The controls whose listeners have heard of the current run, because it stalled.
 * @type {Set<Control>}
 */
const notified = new Set();
/** @type {(() => void)[]} */
let waiting = [];
let timer = 0;
let scannedAt = -Infinity;

/**
 * Resolves once no scan is being typed. A field that is changed before then could be restored to its older text.
 * @returns {Promise<void>}
 */
export const scannerIdle = () => new Promise((resolve) => (timer ? waiting.push(resolve) : resolve()));

/** @type {(target: EventTarget | null) => target is Control} */
const isControl = (target) => target instanceof Element && target.matches(`input:not(${WITHOUT_TEXT}), textarea, select`);

/** @param {EventTarget | null} control */
function remember(control) {
  if (!timer || !isControl(control)) return;
  const { value, selectionStart = null, selectionEnd = null } = /** @type {HTMLInputElement} */ (control);
  strokes.at(-1)?.before.push({ control, value, start: selectionStart, end: selectionEnd });
}

function release() {
  clearTimeout(timer);
  timer = 0;
  for (const { control, type } of held.splice(0)) {
    notified.add(control);
    control.dispatchEvent(new Event(type, { bubbles: true }));
  }
  waiting.forEach((resolve) => resolve());
  waiting = [];
}

function endRun() {
  strokes = [];
  scannedAt = -Infinity;
  release();
  notified.clear();
}

/** @param {Stroke[]} scan */
function undo(scan) {
  const snapshots = scan.flatMap(({ before }) => before).reverse();
  for (const { control, value, start, end } of snapshots) {
    control.value = value;
    if (start !== null && "setSelectionRange" in control) control.setSelectionRange(start, end);
  }
  // Keys that a person typed just before the scan still need their events.
  if (scan.length === strokes.length) held = [];
  for (const control of notified) held.push({ control, type: "input" }, { control, type: "change" });
}

const hasScannerPace = () => pace(strokes.map(({ at }) => at)) <= SCANNER_GAP_MS;

/** @type {(event: KeyboardEvent, target: Element, key: string) => void} */
function addStroke(event, target, key) {
  const { timeStamp } = event;
  if (timeStamp - (strokes.at(-1)?.at ?? -Infinity) >= PAUSE_MS) endRun();
  if (key === " ") {
    if (strokes.length === 0) return;
    // A space in a code would press a button, tick a box or open a drop-down.
    const isQuick = timeStamp - strokes[strokes.length - 1].at <= HOLD_MS;
    if (isQuick && (!isControl(target) || target.matches("select, [type^=date]"))) event.preventDefault();
  }
  // Browsers have shortcuts for a separator's keys, such as Alt+2 for the second tab.
  if (key === "" && hasScannerPace()) event.preventDefault();
  strokes.push({ key, at: timeStamp, target, before: [] });
  clearTimeout(timer);
  timer = window.setTimeout(release, hasScannerPace() ? PAUSE_MS : HOLD_MS);
  remember(target);
}

/** @type {(event: KeyboardEvent, target: Element) => void} */
function endCode(event, target) {
  const length = event.repeat ? 0 : scannedKeys(strokes.map(({ at }) => at), event.timeStamp);
  const scan = strokes.slice(strokes.length - length);
  const keys = scan.map(({ key }) => key);
  const isSuffix = event.timeStamp - scannedAt < SUFFIX_MS;
  const isToken = target instanceof HTMLInputElement && target.type === "password" && TOKEN.test(target.value);
  if ((!keys.some(Boolean) && !isSuffix) || isToken) return endRun();
  event.preventDefault();
  event.stopImmediatePropagation();
  if (isSuffix) return;
  undo(scan);
  endRun();
  scannedAt = event.timeStamp;
  deliver(codeOf(keys), scan[0].target);
}

/** @param {KeyboardEvent} event */
function onKey(event) {
  // Autofill sends key events without a key.
  const { key = "", target } = event;
  const separates = isSeparator(event);
  if (MODIFIERS.includes(key)) return;
  if (document.body.dataset.view !== "admin" || event.isComposing || !(target instanceof Element)) return endRun();
  if (key === "Enter" || key === "Tab") return endCode(event, target);
  if (separates && !event.repeat) return addStroke(event, target, "");
  const isShortcut = (event.ctrlKey || event.metaKey || event.altKey) && !event.getModifierState("AltGraph");
  if ([...key].length === 1 && !isShortcut && !event.repeat) return addStroke(event, target, key);
  endRun();
}

/** @param {Event} event */
function hold(event) {
  const { target: control, type } = event;
  if (!timer || !event.isTrusted || !isControl(control)) return;
  if (!strokes.at(-1)?.before.some((snapshot) => snapshot.control === control)) return;
  event.stopImmediatePropagation();
  if (!held.some((other) => other.control === control && other.type === type)) held.push({ control, type });
}

/** Starts the guard. Call it before adding any other listener that captures keys. */
export function guardScans() {
  addEventListener("keydown", onKey, true);
  addEventListener("beforeinput", ({ target }) => remember(target), true);
  for (const type of ["input", "change"]) addEventListener(type, hold, true);
  for (const type of ["pointerdown", "paste", "compositionstart", "submit"]) addEventListener(type, endRun, true);
  // A control's listeners expect its `input` before its `blur`. The run goes on, because a dialog can close mid-scan.
  addEventListener("blur", ({ target }) => held.some(({ control }) => control === target) && release(), true);
}
