//! Shows the warnings from the responses to writes. They need action, so they stay until the user dismisses them.

import { byId, count, h, many } from "../../shared/dom.js";
import { patch } from "./live.js";
import { button } from "../ui/widgets.js";

/** @typedef {import("../types.js").StockWarning} Warning */

/** The most warnings shown at once. An import can produce a warning for every row. */
const MAX_SHOWN = 5;

/**
 * The warnings that have not been dismissed, keyed by their text.
 * @type {Map<string, Warning>}
 */
const warnings = new Map();

export const warningNotices = h("div", { class: "warnings", role: "status" });

function draw() {
  const shown = [...warnings.keys()].slice(0, MAX_SHOWN);
  const dismiss = (/** @type {string} */ detail) => {
    forgetWarnings([{ detail }]);
    (warningNotices.querySelector("button") ?? byId("admin-title"))?.focus({ preventScroll: true });
  };
  const dismissAll = () => {
    forgetWarnings();
    byId("admin-title")?.focus({ preventScroll: true });
  };
  patch(warningNotices, [
    ...shown.map((detail) => h("div", { class: "notice", "data-key": detail },
      h("p", {}, h("b", {}, "Saved, with a warning: "), `${detail}.`), button("Dismiss", () => dismiss(detail)))),
    warnings.size > shown.length && h("div", { class: "notice" },
      h("p", {}, `${count(warnings.size - shown.length)} more will appear as you dismiss these.`), button("Dismiss all", dismissAll)),
  ]);
}

/**
 * Builds the warnings for an item's withdrawal from the response's headers, because that response has no body.
 * @type {(path: string, headers: Headers) => Warning[]}
 */
export function warningsOfWithdrawal(path, headers) {
  const item = `item #${path.match(/\/items\/(\d+)/)?.[1]}`;
  const absent = Number(headers.get("absent-units"));
  const kits = headers.get("broken-kits")?.replace(/\d+/g, "#$&");
  const found = [];
  if (absent) {
    const cause = `the withdrawn ${item} lacks ${many(absent, "sold or held unit")}, so some orders keep waiting`;
    found.push({ code: "absent-units", detail: `${cause}. Find them under Orders with the filter “Waiting”, and pay those customers back` });
  }
  if (kits) {
    const cause = `these kits cannot be sold without the withdrawn ${item}: ${kits}`;
    found.push({ code: "broken-kits", detail: `${cause}. Give them other parts, or withdraw them` });
  }
  return found;
}

/** @param {Warning[]} [added] */
export function showWarnings(added = []) {
  if (added.length === 0) return;
  added.forEach((warning) => warnings.set(warning.detail, warning));
  draw();
  warningNotices.scrollIntoView({ block: "center" });
}

/** @param {{detail: string}[]} [settled] the warnings to dismiss; all warnings by default */
export function forgetWarnings(settled = [...warnings.values()]) {
  settled.forEach(({ detail }) => warnings.delete(detail));
  draw();
}
