//! The shop's name and currency, and the wording and prices that follow from them.

import { ask } from "./api.js";
import { count, many } from "./dom.js";

/** @typedef {import("./admin/types.js").Shop & {hasExamples?: boolean}} Settings */

const STORAGE_KEY = "shop";
/** The stream has no event for settings, so they are read this long after any change in the store. */
const REFRESH_MS = 5000;
const EXAMPLE_TOPICS = ["Distributed_systems", "Graduate_School"];
const DEFAULT_LOW_STOCK = 5;

/** @type {Set<() => void>} */
const listeners = new Set();
/** @type {Settings} */
let settings = {};
/** @type {Map<string, Intl.NumberFormat>} By the code of their currency. */
const formats = new Map();
let timer = 0;

/** @param {Settings} change */
function update(change) {
  const next = { ...settings, ...change };
  if (JSON.stringify(next) === JSON.stringify(settings)) return;
  formats.clear();
  settings = next;
  try {
    localStorage.setItem(STORAGE_KEY, JSON.stringify(settings));
  } catch {
    // Without storage there is no saved hold either.
  }
  listeners.forEach((listener) => listener());
}

// A saved hold is drawn before the first response, and must not show 12.50 as 1,250.
try {
  // The layout may no longer allow the origins.
  update({ ...JSON.parse(localStorage.getItem(STORAGE_KEY) ?? "{}"), image_origins: undefined });
} catch {
  // The first response brings the settings.
}

/** Reads the settings. Throws an error for customers if they stay unknown. */
export async function loadSettings() {
  const answer = await ask("/v1/shop").catch(() => null);
  if (!answer) throw new Error("the shop cannot be reached");
  // Older servers have no settings.
  if (answer.status === 404 || answer.data?.type === "/problems/upgrade-required") return;
  if (answer.status !== 200) throw new Error("the shop cannot answer at the moment");
  const { name, currency, decimals, former_currencies, shipments, low_stock, image_origins } = answer.data;
  update({ name, currency, decimals, former_currencies, shipments, low_stock, image_origins });
}

/** Reads the settings soon, and retries until that succeeds. */
export function refreshSettings() {
  if (timer) return;
  timer = window.setTimeout(() => {
    timer = 0;
    loadSettings().catch(refreshSettings);
  }, REFRESH_MS);
}

/**
 * Notes whether most items are in the topics of the example books.
 * @param {Map<string, number>} topics the number of items in each
 * @param {number} total
 */
export function detectExamples(topics, total) {
  const examples = EXAMPLE_TOPICS.reduce((sum, topic) => sum + (topics.get(topic) ?? 0), 0);
  update({ hasExamples: 2 * examples > total });
}

/** @param {() => void} listener called when the name, the wording or the currency has changed */
export function onSettings(listener) {
  listeners.add(listener);
}

/** @returns {boolean} whether this is the example book shop, which nobody has made their own */
export const isExample = () => Boolean(settings.hasExamples) && !settings.name && !settings.currency;

/** @returns {boolean} whether sold units stay on the shelf until they are shipped */
export const hasShipments = () => Boolean(settings.shipments);

/** @returns {number} the available units at which an item is low */
export const lowStock = () => settings.low_stock ?? DEFAULT_LOW_STOCK;

/** @returns {string[]} the origins from which pictures may be loaded */
export const imageOrigins = () => settings.image_origins ?? [];

/** @returns {string} */
export const shopName = () => settings.name ?? (isExample() ? "The book shop" : "The shop");

/**
 * @param {string} [code] that of an order or a report, which may be one that the shop had before
 * @returns {{code: string, decimals: number}} the code is empty if the shop has no currency
 */
export function currency(code = settings.currency) {
  if (!code) return { code: "", decimals: 0 };
  const decimals = code === settings.currency ? settings.decimals : settings.former_currencies?.[code];
  // A response can name a new currency before the settings do.
  return { code, decimals: decimals ?? new Intl.NumberFormat("en", { style: "currency", currency: code }).resolvedOptions().maximumFractionDigits ?? 0 };
}

/** @returns {string} what the shop sells, in the singular */
export const noun = () => (isExample() ? "book" : "item");

/** @type {(n: number) => string} "1 item", "2 books" */
export const goods = (n) => many(n, noun());

/**
 * "€12.50", or "1,250" without a currency.
 * @param {number} cost in minor units
 * @param {string} [own] the currency of the order or report, if it names one
 * @returns {string}
 */
export function money(cost, own = undefined) {
  const { code, decimals } = currency(own);
  if (!code) return count(cost);
  // Browsers disagree with ISO 4217 about the decimals of some currencies.
  const format = formats.get(code) ?? new Intl.NumberFormat("en", { style: "currency", currency: code, minimumFractionDigits: decimals, maximumFractionDigits: decimals });
  formats.set(code, format);
  // Dividing as floating point would change the last digit of large amounts.
  const unit = 10n ** BigInt(decimals);
  const fraction = String(BigInt(cost) % unit).padStart(decimals, "0");
  return format.formatToParts(BigInt(cost) / unit).map(({ type, value }) => (type === "fraction" ? fraction : value)).join("");
}
