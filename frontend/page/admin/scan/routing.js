//! Decides who gets a scan: the focused field if it is made for codes, else the dialog or screen if it takes scans,
//! else the page's search. If nobody does, the user is told.

import { byId, h, many, setText } from "../../shared/dom.js";
import { isolateQuoted } from "../ui/format.js";
import { button } from "../ui/widgets.js";
import { sound } from "./signals.js";

/** Limits the notice's height, so that it does not cover a form. */
const SHOWN_CODES = 10;

/** @type {WeakMap<Element, (code: string) => void>} */
const receivers = new WeakMap();
/** @type {string[]} */
let unused = [];
const text = h("p", { role: "alert" });
const notice = h("div", { class: "notice unused-scans" }, text, button("Dismiss", () => {
  const dialog = notice.closest("dialog");
  forgetUnusedScans();
  (dialog?.querySelector("input, select, button") ?? byId("admin-title"))?.focus({ preventScroll: true });
}));

const view = () => /** @type {HTMLElement} */ (byId("admin-view"));

/** @returns {HTMLElement | null | undefined} */
const topDialog = () => ["token", "admin-question", "admin-dialog"].map(byId).find((one) => one?.hasAttribute("open"));

/**
 * Makes `receive` take the scans while `element`, a dialog or a part of a screen, is in front.
 * @type {(element: Element, receive: (code: string) => void) => void}
 */
export function takeScans(element, receive) {
  element.setAttribute("data-takes-scans", "");
  receivers.set(element, receive);
}

/**
 * Replaces a field's text with a code. The field then gets a `scan` event, and no Enter.
 * @type {(input: HTMLInputElement, code: string) => void}
 */
export function scanInto(input, code) {
  input.value = code;
  input.focus();
  input.select();
  for (const type of ["input", "change", "scan"]) input.dispatchEvent(new Event(type, { bubbles: true }));
}

export function forgetUnusedScans() {
  unused = [];
  notice.remove();
}

/** @param {string[]} codes */
export function reportUnused(...codes) {
  if (codes.length === 0) return;
  // The notice has gone with its dialog.
  if (!notice.isConnected) unused = [];
  unused.push(...codes);
  const dialog = topDialog();
  const place = dialog?.querySelector(".dialog-foot") ?? dialog ?? view();
  if (notice.parentElement !== place) place.prepend(notice);
  const earlier = unused.length > SHOWN_CODES ? `, after ${many(unused.length - SHOWN_CODES, "other code")}` : "";
  const quoted = unused.slice(-SHOWN_CODES).map((code) => `“${code}”`).join(", ");
  const advice = dialog?.querySelector("[data-scanned]") ? " To fill a field with a code, put the cursor there and scan again." : "";
  setText(text, isolateQuoted(`Scanned, but not used here: ${quoted}${earlier}.${advice}`));
  sound("bad");
}

/**
 * @param {string} code
 * @param {Element} focused the element that had the focus when the scan began
 */
export function deliver(code, focused) {
  const scope = topDialog() ?? view();
  const isForCodes = focused instanceof HTMLInputElement && focused.matches("[data-scanned]:enabled, #admin-search[type=search]");
  if (isForCodes && scope.contains(focused)) return scanInto(focused, code);
  const receive = receivers.get(scope) ?? receivers.get(scope.querySelector("[data-takes-scans]") ?? scope);
  if (receive) return receive(code);
  const search = scope.querySelector("#admin-search");
  return search instanceof HTMLInputElement ? scanInto(search, code) : reportUnused(code);
}
