//! Calendar periods: how the address names them, and which days they cover. Days are texts like "2026-12-31", and are
//! calculated in UTC, where none is skipped or repeated.

import { daysAgo } from "../ui/format.js";

/**
 * @typedef {object} Period
 * @property {string} from the first day
 * @property {string} to the last day, inclusive
 * @property {string} [code] the name of a month, quarter or year in addresses and file names, such as "2026-Q4"
 * @property {string} [name] the same for people
 */

export const FIRST_DAY = "1971-01-01";
export const LAST_DAY = "9998-12-31";
const DAY_MS = 86_400_000;
const DATE = new Intl.DateTimeFormat("en", { dateStyle: "medium", timeZone: "UTC" });
const MONTH = new Intl.DateTimeFormat("en", { month: "long", year: "numeric", timeZone: "UTC" });

/** @type {(year: number, month: number, day: number) => string} */
const dayOf = (year, month, day) => new Date(Date.UTC(year, month - 1, day)).toISOString().slice(0, 10);

/**
 * Whether a text is a day of the calendar that the store can report on.
 * @type {(text?: string) => boolean}
 */
export function isDay(text = "") {
  if (!/^\d{4}-\d\d-\d\d$/.test(text) || text < FIRST_DAY || text > LAST_DAY) return false;
  const [year, month, day] = text.split("-").map(Number);
  return dayOf(year, month, day) === text;
}

/**
 * Formats "2026-12-01" as "Dec 1, 2026".
 * @type {(day: string) => string}
 */
export const dateName = (day) => DATE.format(new Date(day));

/** @type {(period: Period) => number} */
export const dayCount = ({ from, to }) => (Date.parse(to) - Date.parse(from)) / DAY_MS + 1;

/** @type {(days: number) => Period} */
export const lastDays = (days) => ({ from: daysAgo(days - 1), to: daysAgo(0) });

/**
 * Returns the period of a code like "2026-12", "2026-Q4" or "2026", or `null` for any other text.
 * @type {(code: string) => Period | null}
 */
export function calendarPeriod(code) {
  const [, year, month, quarter] = /^(\d{4})(?:-(0[1-9]|1[0-2])|-Q([1-4]))?$/.exec(code) ?? [];
  if (!isDay(`${year}-12-31`)) return null;
  const first = quarter ? 3 * Number(quarter) - 2 : Number(month ?? 1);
  const months = month ? 1 : quarter ? 3 : 12;
  const from = dayOf(Number(year), first, 1);
  const name = month ? MONTH.format(new Date(from)) : quarter ? `Q${quarter} ${year}` : year;
  return { from, to: dayOf(Number(year), first + months, 0), code, name };
}

/** @type {(months: number) => Period} */
export function monthsAgo(months) {
  const [year, month] = daysAgo(0).split("-").map(Number);
  return /** @type {Period} */ (calendarPeriod(dayOf(year, month - months, 1).slice(0, 7)));
}

/**
 * The periods that move with today's date, by their value in the address.
 * @type {Map<string, {label: string, period: () => Period}>}
 */
export const MOVING = new Map([
  ["this-month", { label: "This month", period: () => monthsAgo(0) }],
  ["last-month", { label: "Last month", period: () => monthsAgo(1) }],
  ["today", { label: "Today", period: () => lastDays(1) }],
  ["7-days", { label: "Last 7 days", period: () => lastDays(7) }],
  ["30-days", { label: "Last 30 days", period: () => lastDays(30) }],
  ["90-days", { label: "Last 90 days", period: () => lastDays(90) }],
]);

/**
 * Returns the address's `period`, which is "range" if its `from` and `to` apply.
 * @type {(query: Record<string, string>) => string}
 */
export const periodCode = ({ period, from, to }) => period || (from || to ? "range" : "last-month");

/**
 * Returns the period that an address names, or a message that says how to correct it.
 * @type {(query: Record<string, string>) => Period | string}
 */
export function periodOf(query) {
  const code = periodCode(query);
  if (code !== "range") return MOVING.get(code)?.period() ?? calendarPeriod(code) ?? `“${code}” is not a period. Choose one under Period.`;
  const { from, to } = query;
  if (!isDay(from) || !isDay(to)) return "Enter the first and the last day under From and To, with years after 1970.";
  return from <= to ? { from, to } : "From is later than To. Correct one of them.";
}

/** @type {(period: Period) => string} */
export const periodName = ({ from, to, name }) => name ?? (from === to ? dateName(from) : `${dateName(from)} to ${dateName(to)}`);

/** @type {(period: Period) => string} */
export const periodFileName = ({ from, to, code }) => code ?? (from === to ? from : `${from}-to-${to}`);
