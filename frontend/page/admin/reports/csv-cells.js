//! The cells of the CSV files that the page writes for spreadsheets.

import { decimal } from "../ui/format.js";

/** What follows the start of a cell with a formula, or with a formula that has apostrophes already. */
const FORMULA = String.raw`(?=[\s\0\x85\u200b\u2060"']*[=+\-@＝＋－＠])`;
const AT_START = new RegExp(`^${FORMULA}`);
const INSIDE = new RegExp(`([;\\t\\r\\n]|,(?='))${FORMULA}`, "g");

/**
 * Quotes text for a CSV cell, and inserts an apostrophe wherever a spreadsheet would see the start of a formula. In
 * many locales, spreadsheets split at semicolons and ignore the quotes, so a cell can also start inside the text. The
 * rule is that of `guard.rs` in item-files, which writes all other CSV files.
 */
export const textCell = (text = "") => text && `"${text.replace(INSIDE, "$1'").replace(AT_START, "'").replaceAll('"', '""')}"`;

/**
 * Formats a variant's options like "Color: Blue, Size: M".
 * @type {(options?: Record<string, string>) => string}
 */
export const optionsCell = (options = {}) => textCell(Object.entries(options).map(([name, value]) => `${name}: ${value}`).join(", "));

/**
 * Formats minor units that may be negative. The cell is not quoted, so that a spreadsheet reads it as a number.
 * @type {(minor: number, decimals: number) => string}
 */
export const amountCell = (minor, decimals) => `${minor < 0 ? "-" : ""}${decimal(Math.abs(minor), decimals)}`;
