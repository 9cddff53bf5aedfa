//! The rows that the user has marked as headings, so that they do not become items.

/** @typedef {import("../types.js").PreviewLine} Row */

/** The preview lists at most this many rows after its first six, so a list of this length may be incomplete. */
const MAX_FURTHER_ROWS = 30;
/** Line numbers and ranges, like "2, 5-6", as the `pattern` of a text box. */
export const LINES_PATTERN = String.raw`[\s,]*([1-9]\d{0,6}(-[1-9]\d{0,6})?([\s,]+|$))*`;

/** @type {(rows: Row[]) => boolean} */
export const listsAllHeadings = (rows) => rows.filter(({ role, may_be_heading }) => role === "heading" || may_be_heading).length < MAX_FURTHER_ROWS;

/** @type {(row: Row) => boolean} */
export const hasOneCell = ({ cells }) => cells.filter(Boolean).length === 1;

/** @type {(range: number[]) => string} */
const rangeText = ([first, last]) => (first === last ? `${first}` : `${first}-${last}`);

export class Headings {
  /** Whether every row with just one cell is a heading. */
  hasGroups = false;
  /** Whether the user has decided. If so, the server does not ask, even if no row is marked. */
  isDecided = false;
  /**
   * The first and last line of each marked range, by sheet. The first sheet that is read has the name "".
   * @type {Map<string, number[][]>}
   */
  #ranges = new Map();

  /** @returns {string[]} the values of the parameter `heading_rows` */
  get values() {
    const lists = [...this.#ranges].filter(([, ranges]) => ranges.length).map(([sheet, ranges]) => `${sheet && `${sheet}!`}${ranges.map(rangeText)}`);
    if (this.hasGroups) lists.push("groups");
    return lists.length || !this.isDecided ? lists : ["none"];
  }

  /** @param {string} value an answer that the server has offered, in the syntax of `heading_rows` */
  answer(value) {
    const end = value.lastIndexOf("!");
    const sheet = value.slice(0, Math.max(end, 0));
    const list = value.slice(end + 1);
    this.hasGroups ||= list.includes("groups");
    this.setLines(sheet, `${this.linesOf(sheet)},${list}`);
  }

  /** @type {(sheet: string) => string} */
  linesOf(sheet) {
    return (this.#ranges.get(sheet) ?? []).map(rangeText).join(", ");
  }

  /** @type {(sheet: string, text: string) => void} */
  setLines(sheet, text) {
    const ranges = [...text.matchAll(/(\d+)(?:-(\d+))?/g)].map(([, first, last = first]) => [Math.min(+first, +last), Math.max(+first, +last)]);
    this.#ranges.set(sheet, ranges.sort(([one], [other]) => one - other));
    this.isDecided = true;
  }

  /** @type {(sheet: string, line: number) => boolean} */
  has(sheet, line) {
    return (this.#ranges.get(sheet) ?? []).some(([first, last]) => first <= line && line <= last);
  }

  /** @type {(sheet: string, line: number, isHeading: boolean) => void} */
  mark(sheet, line, isHeading) {
    const around = (this.#ranges.get(sheet) ?? []).flatMap(([first, last]) => [[first, Math.min(last, line - 1)], [Math.max(first, line + 1), last]]);
    const others = around.filter(([first, last]) => first <= last).map(rangeText);
    this.setLines(sheet, `${others},${isHeading ? line : ""}`);
  }

  /** @param {boolean} hasGroups */
  setGroups(hasGroups) {
    this.hasGroups = hasGroups;
    this.isDecided = true;
  }

  keepFirstSheet() {
    this.#ranges = new Map([["", this.#ranges.get("") ?? []]]);
  }
}
