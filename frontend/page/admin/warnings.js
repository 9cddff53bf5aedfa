//! The warnings in the store's answers to writes. They ask for a correction, so they stay until they are dismissed.

import { byId, count, h } from "../dom.js";
import { patch } from "./live.js";
import { button } from "./widgets.js";

/** @typedef {import("./types.js").Warning} Warning */

/** An import can have one for each row. */
const MAX_SHOWN = 5;

/** @type {Map<string, Warning>} By their text. */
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

/** @param {Warning[]} [added] */
export function showWarnings(added = []) {
  if (added.length === 0) return;
  added.forEach((warning) => warnings.set(warning.detail, warning));
  draw();
  warningNotices.scrollIntoView({ block: "center" });
}

/** @param {{detail: string}[]} [settled] all if missing */
export function forgetWarnings(settled = [...warnings.values()]) {
  settled.forEach(({ detail }) => warnings.delete(detail));
  draw();
}
