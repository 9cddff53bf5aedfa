//! The shop's name and currency, and the wording and prices that follow from them.

import { ask } from "./api.js";
import { count, many } from "./dom.js";

/** @typedef {import("../admin/types.js").Shop & {hasExamples?: boolean}} Settings */

const STORAGE_KEY = "shop";
/** The delay between a change in the store and re-reading the settings. The change stream has no event for settings. */
const REFRESH_MS = 5000;
const EXAMPLE_TOPICS = ["Distributed_systems", "Graduate_School"];
const EXAMPLE_BOOKS = 7;
const DEFAULT_LOW_STOCK = 5;

/** @type {Set<() => void>} */
const listeners = new Set();
/** @type {Settings} */
let settings = {};
/**
 * The cached number formats, by currency code.
 * @type {Map<string, Intl.NumberFormat>}
 */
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
    // Ignore a storage failure: the stored settings are needed only to draw a stored hold.
  }
  listeners.forEach((listener) => listener());
}

// Start with the stored settings, because a saved hold is drawn before the first response and must not show 12.50 as
// 1,250.
try {
  // Do not reuse the stored picture origins, which the store may no longer allow, nor the closed state.
  update({ ...JSON.parse(localStorage.getItem(STORAGE_KEY) ?? "{}"), image_origins: undefined, closed: undefined });
} catch {
  // Without stored settings, wait for the first response.
}

/** Reads the shop's settings. On failure, throws an error whose message is written for customers. */
export async function loadSettings() {
  const answer = await ask("/v1/shop").catch(() => null);
  if (!answer) throw new Error("the shop cannot be reached");
  if (answer.status !== 200) throw new Error("the shop cannot answer at the moment");
  const { name, currency, decimals, former_currencies, shipments, low_stock, image_origins, closed } = answer.data;
  update({ name, currency, decimals, former_currencies, shipments, low_stock, image_origins, closed });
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

/** @type {(item: {item_number: number, topic: string}) => boolean} */
export const isExampleBook = ({ item_number, topic }) => item_number <= EXAMPLE_BOOKS && EXAMPLE_TOPICS.includes(topic);

/** @param {() => void} listener called when the name, the wording or the currency has changed */
export function onSettings(listener) {
  listeners.add(listener);
}

/** @returns {boolean} whether this is the example book shop, with no name or currency set */
export const isExample = () => Boolean(settings.hasExamples) && !settings.name && !settings.currency;

/** @returns {boolean} whether the store is closed after a restore */
export const isClosed = () => Boolean(settings.closed);

/** @returns {boolean} whether sold units stay on the shelf until they are shipped */
export const hasShipments = () => Boolean(settings.shipments);

/** @returns {number} the number of available units at or below which an item counts as low on stock */
export const lowStock = () => settings.low_stock ?? DEFAULT_LOW_STOCK;

/** @returns {string[]} the origins from which pictures may be loaded */
export const imageOrigins = () => settings.image_origins ?? [];

/** @returns {string} */
export const shopName = () => settings.name ?? (isExample() ? "The book shop" : "The shop");

/**
 * @param {string} [code] the currency of an order or a report, which may be a former currency of the shop
 * @returns {{code: string, decimals: number}} the code is empty if the shop has no currency
 */
export function currency(code = settings.currency) {
  if (!code) return { code: "", decimals: 0 };
  const decimals = code === settings.currency ? settings.decimals : settings.former_currencies?.[code];
  // Fall back to the browser's decimals, because a response can use a new currency before the settings are reloaded.
  return { code, decimals: decimals ?? new Intl.NumberFormat("en", { style: "currency", currency: code }).resolvedOptions().maximumFractionDigits ?? 0 };
}

/** @returns {string} what the shop sells, in the singular */
export const noun = () => (isExample() ? "book" : "item");

/**
 * Formats a number of goods, like "1 item" or "2 books".
 * @type {(n: number) => string}
 */
export const goods = (n) => many(n, noun());

/**
 * Formats an amount like "€12.50", or like "1,250" if the shop has no currency.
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
  // Use BigInt, because floating-point division would change the last digit of large amounts.
  const unit = 10n ** BigInt(decimals);
  const fraction = String(BigInt(cost) % unit).padStart(decimals, "0");
  return format.formatToParts(BigInt(cost) / unit).map(({ type, value }) => (type === "fraction" ? fraction : value)).join("");
}
