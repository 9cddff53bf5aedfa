//! Prices, numbers and times, as people read and type them.

import { count, isolated } from "../dom.js";
import { money } from "../settings.js";

export const ZONE = Intl.DateTimeFormat().resolvedOptions().timeZone;
const DATE_TIME = new Intl.DateTimeFormat("en", { dateStyle: "medium", timeStyle: "short", hourCycle: "h23" });
const DAY = new Intl.DateTimeFormat("en", { month: "short", day: "numeric", timeZone: "UTC" });

/** @type {(time: string) => string} "Dec 1, 2026, 14:03" in the browser's zone */
export const dateTime = (time) => DATE_TIME.format(new Date(time));

/** @type {(day: string) => string} "Dec 1" for "2026-12-01" */
export const dayName = (day) => DAY.format(new Date(day));

/** @type {(time: Date) => string} "2026-12-01T14:03" in the browser's zone */
export const localTime = (time) => new Date(time.getTime() - time.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);

/** @type {(days: number) => string} The date so many days before today. */
export function daysAgo(days) {
  const date = new Date();
  date.setDate(date.getDate() - days);
  return localTime(date).slice(0, 10);
}

/** @type {(seconds: number) => string} "45 s", "9 min 5 s", "2 d 3 h" */
export function duration(seconds) {
  const [days, hours, minutes] = [seconds / 86_400, (seconds / 3600) % 24, (seconds / 60) % 60].map(Math.floor);
  if (days) return `${days} d ${hours} h`;
  if (hours) return `${hours} h ${minutes} min`;
  return minutes ? `${minutes} min ${seconds % 60} s` : `${seconds} s`;
}

/** @type {(n: number) => string} "+5", "−5", "0" */
export const signed = (n) => (n < 0 ? `−${count(-n)}` : `${n ? "+" : ""}${count(n)}`);

/** @type {(amount: number, currency?: string) => string} Money that may be negative. */
export const balance = (amount, currency) => (amount < 0 ? `−${money(-amount, currency)}` : money(amount, currency));

/** @type {(change: number, currency?: string) => string} "+€3.00", "−€3.00" */
export const signedMoney = (change, currency) => `${change > 0 ? "+" : ""}${balance(change, currency)}`;

/** @type {(minor: number | bigint, decimals: number) => string} "12.50" for 1250 */
export function decimal(minor, decimals) {
  const digits = String(BigInt(minor)).padStart(decimals + 1, "0");
  return decimals ? `${digits.slice(0, -decimals)}.${digits.slice(-decimals)}` : digits;
}

/** @type {(message: string) => string} Messages have users' text in quotation marks. */
export const isolateQuoted = (message) => message.replace(/“([^”]*)”/g, (_, text) => `“${isolated(text)}”`);

/** Each captures the whole part and the fraction. */
const NOTATIONS = [
  /^(\d*)(?:[.,](\d*))?$/,
  /^([1-9]\d{0,2}(?:,\d{3})+)(?:\.(\d*))?$/,
  /^([1-9]\d{0,2}(?:[\s'’]\d{3})+)(?:[.,](\d*))?$/,
  // Without the comma, "12.505" is more likely a slip than twelve thousand.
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
