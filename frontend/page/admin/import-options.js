//! The controls for how an imported file is interpreted: the column mapping and the other import options.

import { h } from "../dom.js";
import { ITEM_FIELDS } from "./item-fields.js";

/** @typedef {import("./types.js").ImportPreview} Preview */

/**
 * The labels of the item fields that the column mapping always offers.
 * @type {Record<string, string>}
 */
const COMMON = {
  title: "Title", sku: "SKU", price: "Price", sale_price: "Sale price", quantity: "Quantity", topic: "Category", barcode: "Barcode",
  on_sale: "Active", "attribute:description": "Description", "attribute:vendor": "Vendor", "attribute:image": "Picture",
};
/**
 * The labels of the item fields that the column mapping offers only on request, or if the file has such a column.
 * @type {Record<string, string>}
 */
const RARE = {
  item_number: "Item number", source_id: "Id in the other system", product: "Product handle", cost: "Price in minor units",
  currency: "Currency", on_hand: "Units on hand", held: "Held units", in_stock: "In stock", tracked: "Track stock", status: "Status",
  hidden: "Hidden", per_customer: "Limit per customer", opens_at: "Opening time", location: "Location", type: "Row type",
  ...Object.fromEntries(ITEM_FIELDS.filter(({ isPlain }) => isPlain).map(({ name, label }) => [name, label])), parts: "Parts of a kit",
  sale_active: "Sale is active", sale_start: "Sale starts", sale_end: "Sale ends", options: "Options", attributes: "Attributes",
  "option:Size": "Size", "option:Color": "Colour", "attribute:tags": "Tags",
};
const LABELS = { ...COMMON, ...RARE };
/**
 * The label and the fixed choices of each import option, by query parameter. Sheets and locations are added later.
 * @type {Record<string, [label: string, choices: string[][]]>}
 */
const OPTIONS = {
  existing: ["Existing items", [["update", "Update them"], ["keep", "Leave them as they are"], ["refuse", "Refuse the file"]]],
  stock: ["Their stock", [["keep", "Keep the store’s"], ["set", "Replace it: a count"], ["add", "Add to it: a delivery"]]],
  decimal: ["Decimals", [["", "As the file shows"], ["point", "1,234.50"], ["comma", "1.234,50"]]],
  encoding: ["Encoding", [["", "Unicode"], ...["windows-1252", "windows-1250", "windows-1251", "macintosh", "shift_jis", "gb18030", "big5", "euc-kr"].map((name) => [name, name])]],
  locations: ["Locations", [["", "As the file shows"], ["all", "Keep each"], ["sum", "Add them up"]]],
  location: ["Only the location", [["", "Not chosen"]]],
  into: ["Into the location", [["", "As the file shows"]]],
  count: ["Sold, unshipped units", [["", "As the file shows"], ["on-shelf", "Counted too"], ["without-committed", "Left out"]]],
  sheet: ["Sheet", [["", "The first with items"]]],
  headers: ["Headings", [["", "Translate if needed"], ["translated", "Translate"]]],
  fractions: ["Quantities like 9.4", [["", "Ask"], ["down", "Round down"]]],
  round_prices: ["Prices like 11.888", [["", "Ask"], ["nearest", "Round them"]]],
  unknown_status: ["Unknown statuses", [["", "Ask"], ["hide", "Hide the item"]]],
  price_words: ["Prices like “9 plus VAT”", [["", "Ask"], ["ignore", "Take the amount"]]],
  stock_words: ["Quantities like “> 10”", [["", "Ask"], ["ignore", "Take the number"]]],
  bad_values: ["Values that are no numbers", [["", "Ask"], ["clear", "Leave them out"]]],
  zero_price: ["Prices of 0", [["", "Ask"], ["missing", "No price yet"], ["free", "Free"]]],
  separate_rows: ["Repeated titles or SKUs", [["", "Ask"], ["yes", "Separate items"]]],
  extra_cells: ["Cells without headings", [["", "Ask"], ["columns", "Further columns"]]],
  blank_stock: ["Empty stock cells", [["", "Ask"], ["zero", "Sold out"], ["untracked", "Never run out"]]],
  changed_items: ["Changed since the export", [["", "Ask"], ["keep", "Leave the item"], ["overwrite", "Overwrite it"]]],
  arrived: ["Promised units", [["", "Ask"], ["yes", "Have arrived"], ["no", "Are still to come"]]],
  bad_rows: ["Rows with errors", [["", "Ask"], ["skip", "Skip them"]]],
};

/**
 * Rewrites an import message from the server, replacing catalogctl's options with the names of the page's controls.
 * @type {(text: string) => string}
 */
export function inPageTerms(text) {
  const column = (/** @type {string} */ _, /** @type {string} */ field, /** @type {string} */ value) => {
    const chosen = value === "COLUMN" ? "a column" : value ? `column ${value}` : "“None”";
    return `${chosen} for “${LABELS[field] ?? field}”`;
  };
  const option = (/** @type {string} */ whole, /** @type {string} */ name, value = "") => {
    const [label, choices] = OPTIONS[name.replace("-", "_")] ?? [name === "column" && "Columns"];
    const choice = choices?.find(([one]) => one && one === value.trim());
    return label ? `“${label}${choice ? `: ${choice[1]}` : ""}”${choice ? "" : value}` : whole;
  };
  const reworded = text.replace(/: (say so with --(column|encoding)|give each row its own, .*|run catalogctl currency CODE, such as .*)$/, "").replace(/(?<=^|without a )topic(s?)\b/, (_, plural) => (plural ? "categories" : "category"))
    .replace(/(,| are) not on sale\b/, "$1 not active").replace(/may be what is on sale|says what is on sale/, (words) => words.replace("on sale", "active"))
    .replace(/\badd --/g, "choose --").replace(/(?:run )?catalogctl currency /g, "set the shop’s currency to ")
    .replace(/(?:--column |(?<=(?:,|or) )(?=\w+=COLUMN))(\w+)=(\w*)/g, column).replace(/(?<=^|[ (])--([a-z-]+)( [a-z\d-]+)?/g, option);
  return `${reworded[0].toUpperCase()}${reworded.slice(1)}`;
}

export class ImportOptions {
  /**
   * The column that the user chose for each item field: the column's name, its position, or "" for no column.
   * @type {Map<string, string>}
   */
  columns = new Map();
  /** @type {Record<string, string>} */
  values = { existing: "update", ask: "true" };
  #hasNoHeader = false;
  #showsAll = false;
  /**
   * The file's sheets and locations and the store's locations, as choices for the options of the same names.
   * @type {Record<string, string[][]>}
   */
  #found = {};
  #hasTitles = true;
  /** @type {Preview["questions"]} */
  #asked = [];

  /** @param {() => void} onChange */
  constructor(onChange) {
    this.onChange = onChange;
  }

  /**
   * Updates the choices from the server's preview of the file, and from the store's locations.
   * @type {(preview: Preview, locations: string[][]) => void}
   */
  learn({ sheets, locations: named, translated, meanings }, locations) {
    const pairs = (/** @type {string[]} */ names) => (names.length > 1 ? names.map((name) => [name, name]) : []);
    // The preview of an empty sheet lists no sheets. Keep the previous list, so that the user can switch back.
    this.#found = { sheet: sheets.length ? pairs(sheets) : this.#found.sheet ?? [], location: pairs(named), into: locations };
    this.#hasTitles = "title" in meanings;
    if (translated) this.values.headers = "translated";
  }

  /**
   * Returns the questions that the user must still answer. The server stops asking once either the title or the SKU
   * column is chosen, so the question about the other column is kept here until it is answered.
   * @type {(preview: Preview) => Preview["questions"]}
   */
  openQuestions({ questions, meanings, columns }) {
    const answer = (/** @type {Preview["questions"][number]} */ { choices }) => choices[0]?.value.split("=") ?? [];
    const kept = this.#asked.filter((question) => {
      const [meaning, column] = answer(question);
      return ["sku", "title"].includes(meaning) && !this.columns.has(meaning) && !(meaning in meanings) && columns.some(({ name }) => name === column);
    });
    this.#asked = [...kept, ...questions.filter((question) => kept.every((old) => answer(old)[0] !== answer(question)[0]))];
    return this.#asked;
  }

  /** @returns {string} */
  get query() {
    const values = Object.entries(this.values).filter(([name, value]) => value
      && (name !== "stock" || this.values.existing === "update") && (name !== "delivery" || this.isDelivery));
    return String(new URLSearchParams([...values, ...[...this.columns].map((pair) => ["column", pair.join("=")])]));
  }

  /** @type {(parameter: string, value: string) => void} */
  set(parameter, value) {
    if (parameter === "column") this.columns.set(value.slice(0, value.indexOf("=")), value.slice(value.indexOf("=") + 1));
    else this.values[parameter] = value;
    if (parameter === "sheet") this.columns.clear();
    if (value && parameter.startsWith("location")) this.values[parameter === "location" ? "locations" : "location"] = "";
    this.onChange();
  }

  /**
   * Draws the controls for the options `names`. While `questions` are unanswered, the stock option has no default.
   * @type {(names: string[], questions?: Preview["questions"]) => HTMLElement}
   */
  optionControls(names, questions = []) {
    const hasChoice = (/** @type {string} */ name) => this.values[name] || OPTIONS[name][1].length > 1 || this.#found[name]?.length;
    return h("div", { class: "filters" }, names.filter(hasChoice).map((name) => {
      const [label, fixed] = OPTIONS[name];
      const disabled = name === "stock" && this.values.existing !== "update";
      // A file without titles is a stock count, so by default its quantities replace the store's.
      const usual = name === "stock" && !this.#hasTitles ? "set" : fixed[0][0];
      const isAsked = name === "stock" && !this.values.stock && questions.length > 0;
      const value = disabled ? "keep" : this.values[name] ?? (isAsked ? "" : usual);
      const choices = [...(isAsked ? [["", "Not chosen"]] : []), ...fixed, ...(this.#found[name] ?? [])];
      if (!choices.some(([known]) => known === value)) choices.push([value, value]);
      const control = select({ name, disabled, onchange: () => this.set(name, control.value) }, choices, value);
      return h("label", {}, label, control);
    }));
  }

  get isDelivery() {
    return this.values.existing === "update" && this.values.stock === "add";
  }

  /** @returns {HTMLElement} */
  deliveryControl() {
    const input = h("input", { name: "delivery", value: this.values.delivery ?? "", maxlength: 200, onchange: () => this.set("delivery", input.value.trim()) });
    return h("div", { class: "filters" }, h("label", {}, "Number of the delivery note (optional)", input));
  }

  /** @type {(preview: Preview) => HTMLElement[]} */
  columnControls({ columns, meanings }) {
    // Identifying columns by position instead of by name tells the server that the first row may be data.
    const keyOf = (/** @type {string} */ name, /** @type {number} */ index) =>
      (this.#hasNoHeader || !/\D/.test(name) || columns.filter((other) => other.name === name).length > 1 ? String(index + 1) : name);
    const choices = columns.map(({ name, example }, index) => [keyOf(name, index), `${name || index + 1}${example && `: ${example}`}`]);
    const control = (/** @type {string} */ meaning) => {
      const chosen = this.columns.get(meaning);
      const byUser = choices.find(([key], index) => key === chosen || String(index + 1) === chosen);
      const [value = ""] = (chosen === undefined ? choices[meanings[meaning] - 1] : byUser) ?? [];
      const menu = select({ name: `column-${meaning}`, onchange: () => this.set("column", `${meaning}=${menu.value}`) }, [["", "None"], ...choices], value);
      return h("label", { "data-rare": !(meaning in COMMON || meaning in meanings || chosen !== undefined) }, LABELS[meaning] ?? meaning, menu);
    };
    const grid = h("div", { class: "filters", "data-all": this.#showsAll }, Object.keys({ ...LABELS, ...meanings }).map(control));
    const box = (/** @type {string} */ name, /** @type {string} */ label, /** @type {boolean} */ checked, /** @type {() => void} */ onchange) =>
      h("label", { class: "switch" }, h("input", { type: "checkbox", name, checked, onchange }), label);
    return [grid, h("div", { class: "actions switches" },
      box("all-columns", "Show all fields", this.#showsAll, () => (this.#showsAll = grid.toggleAttribute("data-all"))),
      box("no-header", "The first row is an item, not headings", this.#hasNoHeader, () => {
        this.#hasNoHeader = !this.#hasNoHeader;
        this.columns.clear();
        this.onChange();
      }))];
  }
}

/** @type {(attributes: object, choices: string[][], chosen: string) => HTMLSelectElement} */
const select = (attributes, choices, chosen) => h("select", attributes, choices.map(([value, text]) => h("option", { value, selected: value === chosen }, text)));
