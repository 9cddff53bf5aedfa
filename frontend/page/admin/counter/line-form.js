//! The dialog and the rows that orders, kits and returns share.

import { h, setText } from "../../shared/dom.js";
import { openForm } from "../ui/dialogs.js";
import { patch } from "../store/live.js";

/** @typedef {import("../page-types.js").Child} Child */
/** @typedef {import("./code-entry.js").CodeEntry} CodeEntry */

/** The key that starts a sale and confirms a form with lines. Scanners send only characters, Enter and Tab. */
export const COUNTER_KEY = "F2";

/**
 * Shows the counter's key on a button. The style sheet draws it, so that the button's text stays its label.
 * @type {(element: HTMLElement) => HTMLElement}
 */
export function withKey(element) {
  element.setAttribute("aria-keyshortcuts", COUNTER_KEY);
  return element;
}

/** @type {(name: string, detail: HTMLElement, ...controls: Child[]) => HTMLElement} */
export const lineRow = (name, detail, ...controls) => h("div", { class: "line-row", role: "group", "aria-label": name },
  h("div", { class: "line-name" }, h("b", { dir: "auto" }, name), detail), controls);

/**
 * Whether a character was typed where no field takes it.
 * @type {(event: KeyboardEvent) => boolean}
 */
const isStrayText = ({ key, ctrlKey, metaKey, target }) =>
  /^\S$/u.test(key) && !ctrlKey && !metaKey && target instanceof Element && target.matches("dialog, button, summary, [type=checkbox]");

/**
 * Opens a form whose scans go to `entry`, and whose sums stay in sight.
 * @param {CodeEntry} entry
 * @param {() => Child[][]} sums returns pairs of a label and an amount, of which the last is the result
 * @param {Parameters<typeof openForm>[0]} form
 * @returns {HTMLDialogElement}
 */
export function openLineForm(entry, sums, form) {
  const dialog = openForm({ ...form, onScan: (code) => entry.scan(code) });
  const main = withKey(/** @type {HTMLElement} */ (dialog.querySelector("[type=submit]")));
  const list = h("dl");
  const draw = () => patch(list, sums().filter(([, amount]) => amount).map(([label, amount]) =>
    h("div", { "data-key": label }, h("dt", {}, label), h("dd", {}, amount))));
  main.parentElement?.before(h("div", { class: "line-sums", role: "status" }, list));
  dialog.classList.add("line-form");
  dialog.addEventListener("input", draw);
  // Once a kit has its own barcode, the next scan is a part, and must not replace that barcode.
  dialog.addEventListener("scan", () => entry.input.focus());
  // A refusal is out of date once the user corrects the form, and would cover its lines.
  const dropRefusal = () => dialog.querySelector(".refusal")?.replaceChildren();
  for (const type of ["beforeinput", "click"]) dialog.querySelector(".fields")?.addEventListener(type, dropRefusal);
  dialog.addEventListener("cancel", (event) => {
    // Lines that are locked may have been saved already.
    if (!entry.isEdited || entry.input.matches(":disabled")) return;
    entry.isEdited = false;
    event.preventDefault();
    setText(dialog.querySelector(".refusal"), "The lines are not saved. Press Escape again to discard them.");
  });
  dialog.addEventListener("keydown", (event) => {
    if (event.key === COUNTER_KEY && !event.repeat) main.click();
    // After a refusal, the main button has the focus. A slow scanner's code would be lost there, and its Enter confirm.
    if (isStrayText(event)) entry.input.focus();
    if (event.key !== "Enter" || event.isComposing || !(event.target instanceof Element) || !event.target.matches("input, select")) return;
    // Enter never confirms, so that not even a scanner that is as slow as a person can.
    event.preventDefault();
    entry.input.focus();
  });
  draw();
  return dialog;
}

/**
 * Tells the form that its lines have changed.
 * @type {(element: HTMLElement) => void}
 */
export const announce = (element) => void element.dispatchEvent(new Event("input", { bubbles: true }));
