//! The store's time, for countdowns to an opening. The browser's own clock may be wrong by any amount.

import { many } from "../shared/dom.js";

/** How often the offset to the store's clock is measured, because `performance.now()` stops while a device sleeps. */
const SYNC_MS = 30_000;
const RETRY_MS = 2000;
/** The `Date` header has whole seconds. */
const RESOLUTION_MS = 1000;

/** @type {number | null} The store's time minus `performance.now()`. */
let offset = null;
let nextSync = 0;
document.addEventListener("visibilitychange", () => { nextSync = 0; });

async function sync() {
  nextSync = performance.now() + SYNC_MS;
  const response = await fetch("/livez", { cache: "no-store" }).catch(() => null);
  const measured = Date.parse(response?.headers.get("date") ?? "") + RESOLUTION_MS / 2 - performance.now();
  if (Number.isNaN(measured)) nextSync = performance.now() + RETRY_MS;
  // Ignore differences within the header's resolution, which would only make the countdown jump.
  else if (offset === null || Math.abs(measured - offset) > RESOLUTION_MS) offset = measured;
}

/** @type {(n: number) => string} */
const twoDigits = (n) => String(n).padStart(2, "0");

/**
 * Formats a countdown like "Opens in 4:59". The text never says that the sale is open, because only the store decides
 * that.
 * @param {string} opensAt in RFC 3339
 * @returns {string}
 */
export function countdown(opensAt) {
  if (performance.now() >= nextSync) sync();
  if (offset === null) return "Not open yet";
  const seconds = Math.ceil((Date.parse(opensAt) - offset - performance.now()) / 1000);
  if (seconds <= 0) return "Opening";
  const hours = Math.floor(seconds / 3600);
  const minutes = Math.floor(seconds / 60) % 60;
  if (hours >= 48) return `Opens in ${many(Math.floor(hours / 24), "day")}`;
  return `Opens in ${hours > 0 ? `${hours}:${twoDigits(minutes)}` : minutes}:${twoDigits(seconds % 60)}`;
}
