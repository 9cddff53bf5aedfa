//! The page's names for the meanings of columns and for the import options, and the server's messages in those names.

import { ITEM_FIELDS } from "../item/item-fields.js";

/** The labels of the meanings that most files need, which a column's menu offers first. */
export const COMMON = new Map(Object.entries({
  title: "Title", sku: "SKU", price: "Price", sale_price: "Sale price", quantity: "Quantity", topic: "Category", barcode: "Barcode",
  on_sale: "Active", "attribute:description": "Description", "attribute:vendor": "Vendor", "attribute:image": "Picture",
  "attribute:tags": "Tags", "option:Size": "Size", "option:Color": "Colour",
}));
const RARE = new Map(Object.entries({
  item_number: "Item number", source_id: "Id in the other system", product: "Product handle", cost: "Price in minor units",
  currency: "Currency", on_hand: "Units on hand", held: "Held units", in_stock: "In stock", tracked: "Track stock", status: "Status",
  hidden: "Hidden", per_customer: "Limit per customer", opens_at: "Opening time", location: "Location", type: "Row type",
  ...Object.fromEntries(ITEM_FIELDS.filter(({ isPlain }) => isPlain).map(({ name, label }) => [name, label])), parts: "Parts of a kit",
  sale_active: "Sale is active", sale_start: "Sale starts", sale_end: "Sale ends", options: "Options as JSON", attributes: "Attributes as JSON",
  none: "Not imported", other: "As this format defines it",
}));

/** @type {(meaning: string) => string} */
export const meaningLabel = (meaning) => COMMON.get(meaning) ?? RARE.get(meaning)
  ?? meaning.replace(/^option:/, "Variant option: ").replace(/^attribute:/, "Attribute: ");

/**
 * The label and the fixed choices of each import option, by query parameter. Locations are added later.
 * @type {Record<string, [label: string, choices: string[][]]>}
 */
export const OPTIONS = {
  existing: ["Existing items", [["update", "Update them"], ["keep", "Leave them as they are"], ["refuse", "Refuse the file"]]],
  stock: ["Their stock", [["keep", "Keep the store’s"], ["set", "Replace it: a count"], ["add", "Add to it: a delivery"]]],
  decimal: ["Decimals", [["", "As the file shows"], ["point", "1,234.50"], ["comma", "1.234,50"]]],
  encoding: ["Encoding", [["", "Unicode"], ...["windows-1252", "windows-1250", "windows-1251", "windows-1253", "macintosh", "shift_jis", "gbk", "big5", "euc-kr", "utf-16le", "utf-16be"].map((name) => [name, name])]],
  locations: ["Locations", [["", "As the file shows"], ["all", "Keep each"], ["sum", "Add them up"]]],
  location: ["Only the location", [["", "Not chosen"]]],
  into: ["Into the location", [["", "As the file shows"]]],
  count: ["Sold, unshipped units", [["", "As the file shows"], ["on-shelf", "Counted too"], ["without-committed", "Left out"]]],
  headers: ["Column names", [["", "Translate if needed"], ["translated", "Translate"]]],
  fractions: ["Quantities like 9.4", [["", "Ask"], ["down", "Round down"]]],
  round_prices: ["Prices like 11.888", [["", "Ask"], ["nearest", "Round them"]]],
  unknown_status: ["Unknown statuses", [["", "Ask"], ["hide", "Hide the item"]]],
  price_words: ["Prices like “9 plus VAT”", [["", "Ask"], ["ignore", "Take the amount"]]],
  stock_words: ["Quantities like “> 10”", [["", "Ask"], ["ignore", "Take the number"]]],
  bad_values: ["Values that are no numbers", [["", "Ask"], ["clear", "Leave them out"]]],
  zero_price: ["Prices of 0", [["", "Ask"], ["missing", "No price yet"], ["free", "Free"]]],
  separate_rows: ["Repeated titles or SKUs", [["", "Ask"], ["yes", "Separate items"]]],
  identical_rows: ["Identical rows", [["", "Ask"], ["once", "The same item"]]],
  extra_cells: ["Cells without headings", [["", "Ask"], ["columns", "Further columns"]]],
  blank_stock: ["Empty stock cells", [["", "Ask"], ["zero", "Sold out"], ["untracked", "Never run out"]]],
  changed_items: ["Changed since the export", [["", "Ask"], ["keep", "Leave the item"], ["overwrite", "Overwrite it"]]],
  arrived: ["Promised units", [["", "Ask"], ["yes", "Have arrived"], ["no", "Are still to come"]]],
  bad_rows: ["Rows with errors", [["", "Ask"], ["skip", "Skip them"]]],
};

/** The labels of the reading's controls, by the option of catalogctl that does the same. */
export const CONTROLS = { column: "Columns", sheet: "Sheet", sheets: "Sheet", header_row: "Column names are in", heading_rows: "Headings" };
const KNOWN = new Map([...Object.entries(OPTIONS), ...Object.entries(CONTROLS).map(([name, label]) =>
  /** @type {[string, [string, string[][]]]} */ ([name, [label, name === "sheets" ? [["all", "All sheets"]] : []]]))]);
/** Stands for the user's text, a quotation or a list of column names, while a message is rewritten. */
const QUOTED = "\ue000";

/** @type {(whole: string, meaning: string, value: string) => string} */
function columnTerm(_, meaning, value) {
  const label = meaning === "option:NAME" ? "Variant option" : meaningLabel(meaning);
  if (!value) return `“Not imported” for the column that is “${label}”`;
  return `“${label}” for ${value === "COLUMN" ? "a column" : `column ${value}`}`;
}

/** @type {(whole: string, name: string, value?: string) => string} */
function optionTerm(whole, name, value = "") {
  const [label, choices] = KNOWN.get(name.replaceAll("-", "_")) ?? [];
  const choice = choices?.find(([one]) => one && one === value.trim());
  return label ? `“${label}${choice ? `: ${choice[1]}` : ""}”${choice ? "" : value}` : whole;
}

/**
 * Rewrites an import message from the server, replacing catalogctl's options with the names of the page's controls.
 * @type {(text: string) => string}
 */
export function inPageTerms(text) {
  /** @type {string[]} */
  const quotations = [];
  const reworded = text.replace(/"[^"]*"|(?<=were skipped: |the columns are: ).*|\ue000/g, (quotation) => quotations.push(quotation) ? QUOTED : "")
    .replace(/: (say so with --(column|encoding)|if so, add --heading-rows .*|add --sheets all, .*|give each row its own, .*|run catalogctl currency CODE, such as .*)$/, "")
    .replace(/(?<=^|without a )topic(s?)\b/, (_, plural) => (plural ? "categories" : "category"))
    .replace(/(,| are) not on sale\b/, "$1 not active")
    .replace(/may be what is on sale|says what is on sale/, (words) => words.replace("on sale", "active"))
    .replace("--column price=COLUMN names the prices", "if the file has prices, give their column the meaning “Price”")
    .replace(/\badd --/g, "choose --")
    .replace(/(?:run )?catalogctl currency /g, "set the shop’s currency to ")
    .replace(/(?:--column |(?<=(?:,|or) )(?=\w+=COLUMN))([\w:]+)=([\p{L}\p{N}_\ue000]*)/gu, columnTerm)
    .replace(/(?<=^|[ (])--([a-z-]+)( [a-z\d-]+)?/g, optionTerm)
    .replace(/^./, (first) => first.toUpperCase());
  return reworded.replaceAll(QUOTED, () => quotations.shift() ?? "");
}

/**
 * Names a line of the file. `sheet` is given only if several sheets are read, whose line numbers repeat.
 * @type {(place: {line: number, sheet?: string}) => string}
 */
export const lineName = ({ line, sheet }) => `line ${line}${sheet === undefined ? "" : ` of "${sheet}"`}`;
