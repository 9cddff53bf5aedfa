//! The reading of a file, as far as the user has chosen it: the sheets, the header, the headings and the meanings of
//! the columns.

import { Headings, hasOneCell } from "./headings.js";

/** @typedef {import("../types.js").ImportPreview} Preview */
/** @typedef {import("./headings.js").Row} Row */

/** The meaning of a column that is not imported. */
export const NONE = "none";
/** The meanings that identify an item, which a column can have in addition to another. */
const KEYS = ["sku", "source_id", "product"];

export class Reading {
  /** The name of the one sheet to read, or "" to leave the choice to the server. */
  sheet = "";
  readsAllSheets = false;
  /** The line of the header, "none", or "" to leave the choice to the server. */
  headerRow = "";
  headings = new Headings();
  /**
   * The chosen meaning of each column, by the column's key. `keepsGuess` leaves the column its guessed meaning too.
   * @type {Map<string, {meaning: string, keepsGuess: boolean}>}
   */
  columns = new Map();
  /**
   * The meanings that no column has, according to the user.
   * @type {Set<string>}
   */
  declined = new Set();
  /**
   * The latest preview with these sheets and this header. Without one, the controls still show another table.
   * @type {Preview | undefined}
   */
  preview;
  /**
   * The workbook's sheets. They outlast a preview, because the preview of an empty sheet lists none.
   * @type {{name: string, rows?: number, read?: boolean, alike?: boolean}[]}
   */
  sheets = [];
  /**
   * The choices before the user began to change the column `key`.
   * @type {{key: string, columns: Reading["columns"], declined: Set<string>, isBarcode: boolean} | undefined}
   */
  #before;
  /**
   * The chosen meanings by the columns' indexes, while another header gives the columns new keys.
   * @type {({meaning: string, keepsGuess: boolean} | undefined)[]}
   */
  #byIndex = [];

  /** @param {Preview} preview */
  learn(preview) {
    this.preview = preview;
    if (preview.columns.length > 0) {
      this.#byIndex.splice(0).forEach((choice, index) => {
        const column = preview.columns[index];
        if (choice && column) this.columns.set(column.key ?? column.name, choice);
      });
    }
    const visible = preview.reading?.sheets ?? [];
    const hidden = preview.sheets.filter((name) => !visible.some((sheet) => sheet.name === name)).map((name) => ({ name }));
    this.sheets = preview.reading ? [...visible, ...hidden] : this.sheets.map((sheet) => ({ ...sheet, read: false }));
  }

  get isChosen() {
    return Boolean(this.sheet || this.readsAllSheets || this.headerRow || this.headings.isDecided || this.columns.size || this.declined.size);
  }

  /** @returns {string[][]} the query parameters of the next preview */
  get parameters() {
    // A choice rests while its column is absent, as "Group heading" is until headings are marked.
    const present = [...this.columns].filter(([key]) => this.preview?.columns.some((column) => column.key === key));
    const skipped = present.filter(([, { keepsGuess }]) => !keepsGuess).map(([key]) => `${NONE}=${key}`);
    const given = present.filter(([, { meaning }]) => meaning !== NONE).map(([key, { meaning }]) => `${meaning}=${key}`);
    // Without `header_row`, a position would make the server doubt that the file has a header.
    const hasPositions = present.some(([key]) => /^\d+$/.test(key));
    const headerRow = this.headerRow || (hasPositions ? String(this.preview?.reading?.header_row ?? NONE) : "");
    return [
      this.readsAllSheets ? ["sheets", "all"] : ["sheet", this.sheet],
      ["header_row", headerRow],
      ...this.headings.values.map((value) => ["heading_rows", value]),
      ...[...[...this.declined].map((meaning) => `${meaning}=`), ...skipped, ...given].map((value) => ["column", value]),
    ].filter(([, value]) => value);
  }

  /**
   * Applies an answer that is given as a query parameter.
   * @type {(parameter: string, value: string) => void}
   */
  answer(parameter, value) {
    if (parameter === "sheets" || parameter === "sheet") this.#chooseSheet(parameter === "sheet" ? value : "", parameter === "sheets");
    else if (parameter === "header_row") this.#moveHeader(value);
    else if (!this.preview) return;
    else if (parameter === "heading_rows") this.headings.answer(value);
    else this.#answerColumn(value.slice(0, value.indexOf("=")), value.slice(value.indexOf("=") + 1));
  }

  /** @type {(meaning: string, column: string) => void} */
  #answerColumn(meaning, column) {
    const columns = this.preview?.columns ?? [];
    const named = (/^\d+$/.test(column) ? columns[Number(column) - 1] : undefined) ?? columns.find(({ name }) => name === column);
    this.#before = undefined;
    if (column) return this.assign(named?.key ?? column, meaning);
    this.#release(meaning);
    this.declined.add(meaning);
  }

  /**
   * Gives a column a meaning, and takes that meaning from any other column.
   * @type {(key: string, meaning: string) => void}
   */
  assign(key, meaning) {
    const column = this.preview?.columns.find((one) => one.key === key);
    if (!column) return;
    // The arrow keys choose each meaning that they pass in a menu. That must not cost other columns their meanings.
    if (this.#before?.key !== key) {
      const isBarcode = Boolean(column.meanings?.includes("barcode")) && (this.columns.get(key)?.keepsGuess ?? true);
      this.#before = { key, columns: this.columns, declined: this.declined, isBarcode };
    }
    this.columns = new Map(this.#before.columns);
    this.declined = new Set(this.#before.declined);
    // "other" only names what a known format does with the column, so choosing it takes the change back.
    if (meaning === "other") return;
    this.#release(meaning, column.sheets);
    this.declined.delete(meaning);
    this.columns.set(key, { meaning, keepsGuess: this.#before.isBarcode && KEYS.includes(meaning) });
  }

  /**
   * Takes a meaning from all columns, except those that have no values in any of `sheets`.
   * @type {(meaning: string, sheets?: string[]) => void}
   */
  #release(meaning, sheets = undefined) {
    if (meaning === NONE) return;
    for (const [key, choice] of this.columns) {
      const own = this.preview?.columns.find((column) => column.key === key)?.sheets;
      const isApart = sheets && own?.every((sheet) => !sheets.includes(sheet));
      if (choice.meaning === meaning && !isApart) this.columns.set(key, { ...choice, meaning: NONE });
    }
  }

  /** @type {(sheet: string, readsAll: boolean) => void} */
  #chooseSheet(sheet, readsAll) {
    const first = readsAll ? this.sheets.find(({ alike }) => alike)?.name : sheet;
    if (!this.preview || first !== this.#firstSheet) this.#chooseHeader("");
    this.headings.keepFirstSheet();
    this.sheet = sheet;
    this.readsAllSheets = readsAll;
  }

  /**
   * Chooses another line of the same sheet as the header. The columns keep their meanings.
   * @param {string} line
   */
  #moveHeader(line) {
    const choices = this.preview?.columns.map(({ key, name }) => this.columns.get(key ?? name)) ?? this.#byIndex;
    this.#chooseHeader(line);
    this.#byIndex = choices;
  }

  /** @param {string} line */
  #chooseHeader(line) {
    this.#byIndex = [];
    this.headerRow = line;
    this.headings = new Headings();
    this.columns = new Map();
    this.declined = new Set();
    this.preview = undefined;
    this.#before = undefined;
  }

  get #firstSheet() {
    return this.sheets.find(({ read }) => read)?.name;
  }

  /**
   * The name by which `headings` knows a sheet.
   * @type {(sheet: string | undefined) => string}
   */
  sheetKey(sheet) {
    return sheet === undefined || sheet === this.#firstSheet ? "" : sheet;
  }

  /** @type {(place: {line: number, sheet?: string}, isHeading: boolean) => void} */
  mark({ line, sheet }, isHeading) {
    const rows = this.preview?.reading?.rows;
    if (!rows) return;
    // The rule for groups has no exceptions, so the other groups are marked one by one.
    if (!isHeading && this.headings.hasGroups && rows.some((row) => row.line === line && row.sheet === sheet && hasOneCell(row))) {
      this.headings.setGroups(false);
      rows.filter((row) => row.role === "heading" && hasOneCell(row)).forEach((row) => this.headings.mark(this.sheetKey(row.sheet), row.line, true));
    }
    this.headings.mark(this.sheetKey(sheet), line, isHeading);
  }
}
