//! Formats and parses prices, numbers and times.

import { count, isolated } from "../../shared/dom.js";
import { money } from "../../shared/settings.js";

export const ZONE = Intl.DateTimeFormat().resolvedOptions().timeZone;
const DATE_TIME = new Intl.DateTimeFormat("en", { dateStyle: "medium", timeStyle: "short", hourCycle: "h23" });
const DAY = new Intl.DateTimeFormat("en", { month: "short", day: "numeric", timeZone: "UTC" });

/**
 * Formats a time like "Dec 1, 2026, 14:03", in the browser's time zone.
 * @type {(time: string) => string}
 */
export const dateTime = (time) => DATE_TIME.format(new Date(time));

/**
 * Formats "2026-12-01" as "Dec 1".
 * @type {(day: string) => string}
 */
export const dayName = (day) => DAY.format(new Date(day));

/**
 * Formats a time like "2026-12-01T14:03", in the browser's time zone.
 * @type {(time: Date) => string}
 */
export const localTime = (time) => new Date(time.getTime() - time.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);

/**
 * Returns the local date `days` days ago, as YYYY-MM-DD.
 * @type {(days: number) => string}
 */
export function daysAgo(days) {
  const date = new Date();
  date.setDate(date.getDate() - days);
  return localTime(date).slice(0, 10);
}

/**
 * Formats a duration like "45 s", "9 min 5 s" or "2 d 3 h".
 * @type {(seconds: number) => string}
 */
export function duration(seconds) {
  const [days, hours, minutes] = [seconds / 86_400, (seconds / 3600) % 24, (seconds / 60) % 60].map(Math.floor);
  if (days) return `${days} d ${hours} h`;
  if (hours) return `${hours} h ${minutes} min`;
  return minutes ? `${minutes} min ${seconds % 60} s` : `${seconds} s`;
}

/**
 * Formats a number with its sign, like "+5", "−5" or "0".
 * @type {(n: number) => string}
 */
export const signed = (n) => (n < 0 ? `−${count(-n)}` : `${n ? "+" : ""}${count(n)}`);

/**
 * Formats an amount of money that may be negative.
 * @type {(amount: number, currency?: string) => string}
 */
export const balance = (amount, currency) => (amount < 0 ? `−${money(-amount, currency)}` : money(amount, currency));

/**
 * Formats a change in money with its sign, like "+€3.00" or "−€3.00".
 * @type {(change: number, currency?: string) => string}
 */
export const signedMoney = (change, currency) => `${change > 0 ? "+" : ""}${balance(change, currency)}`;

/**
 * Formats minor units as a decimal number, such as 1250 as "12.50".
 * @type {(minor: number | bigint, decimals: number) => string}
 */
export function decimal(minor, decimals) {
  const digits = String(BigInt(minor)).padStart(decimals + 1, "0");
  return decimals ? `${digits.slice(0, -decimals)}.${digits.slice(-decimals)}` : digits;
}

/**
 * Isolates the text direction of each quotation in a message, because quoted user text may be right-to-left.
 * @type {(message: string) => string}
 */
export const isolateQuoted = (message) => message.replace(/“([^”]*)”/g, (_, text) => `“${isolated(text)}”`);

/** The accepted ways to write a number. Each pattern captures the whole part and the fraction. */
const NOTATIONS = [
  /^(\d*)(?:[.,](\d*))?$/,
  /^([1-9]\d{0,2}(?:,\d{3})+)(?:\.(\d*))?$/,
  /^([1-9]\d{0,2}(?:[\s'’]\d{3})+)(?:[.,](\d*))?$/,
  // Dots as thousands separators need a decimal comma: "12.505" alone is more likely a typo than twelve thousand.
  /^([1-9]\d{0,2}(?:\.\d{3})+),(\d+)$/,
];

/**
 * Parses "12.5", "12,50", "1,250.00" or "1.250,00" into minor units, without rounding.
 * @param {string} text
 * @param {number} decimals
 * @returns {number | null} `null` unless the text has exactly one meaning
 */
export function parseAmount(text, decimals) {
  if (!/\d/.test(text)) return null;
  const meanings = NOTATIONS.flatMap((notation) => {
    const [, whole, fraction = ""] = notation.exec(text.trim()) ?? [];
    if (whole === undefined || fraction.length > decimals) return [];
    return [Number(whole.replace(/\D/g, "") + fraction.padEnd(decimals, "0"))];
  });
  return meanings.length === 1 && Number.isSafeInteger(meanings[0]) ? meanings[0] : null;
}
