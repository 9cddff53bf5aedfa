//! The page's names for the meanings of columns and for the import options.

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
  ?? meaning.replace(/^option:/, "Variant option: ").replace(/^attribute:/, "Attribute: ").replace(/^quantity:/, "Quantity at ");

/**
 * What a file can be for, with the parameters that say so.
 * @type {Record<string, {label: string, existing: string, stock: string}>}
 */
export const PURPOSES = {
  "": { label: "Not chosen", existing: "", stock: "" },
  "new": { label: "New products: existing items stay as they are", existing: "keep", stock: "" },
  "prices": { label: "A price list: only prices change", existing: "prices", stock: "" },
  "count": { label: "A count: its units replace the stock", existing: "", stock: "set" },
  "delivery": { label: "A delivery: its units are added", existing: "", stock: "add" },
  "catalogue": { label: "The full catalogue: all but the stock changes", existing: "update", stock: "keep" },
  "prices-count": { label: "A price list with a count", existing: "prices", stock: "set" },
  "catalogue-count": { label: "The full catalogue with a count", existing: "update", stock: "set" },
};

/**
 * The label and the fixed choices of each import option, by query parameter. Locations are added later.
 * @type {Record<string, [label: string, choices: string[][]]>}
 */
export const OPTIONS = {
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
  long_titles: ["Titles that are too long", [["", "Ask"], ["shorten", "Shorten them"]]],
  differing_prices: ["Prices by location", [["", "Ask"], ["highest", "Take the highest"]]],
  end_holds: ["Counts below held units", [["", "Ask"], ["true", "End the newest holds"]]],
  accept_shortage: ["Counts below sold units", [["", "Ask"], ["true", "Record the shortage"]]],
  zero_price: ["Prices of 0", [["", "As the file shows"], ["missing", "No price yet"], ["free", "Free"]]],
  separate_rows: ["Repeated titles or SKUs", [["", "Ask"], ["yes", "Separate items"]]],
  identical_rows: ["Identical rows", [["", "Ask"], ["once", "The same item"]]],
  extra_cells: ["Cells without headings", [["", "Ask"], ["columns", "Further columns"]]],
  blank_stock: ["New items without stock", [["", "As the file shows"], ["zero", "Sold out"], ["untracked", "Never run out"]]],
  changed_items: ["Changed since the export", [["", "Ask"], ["keep", "Leave the item"], ["overwrite", "Overwrite it"]]],
  arrived: ["Promised units", [["", "Ask"], ["yes", "Have arrived"], ["no", "Are still to come"]]],
  bad_rows: ["Rows with errors", [["", "Ask"], ["skip", "Skip them"]]],
};

/** The labels of the reading's controls, by query parameter. */
export const CONTROLS = { column: "Columns", sheet: "Sheet", sheets: "Sheet", header_row: "Column names are in", heading_rows: "Headings" };

/**
 * Names a line of the file. `sheet` is given only if several sheets are read, whose line numbers repeat.
 * @type {(place: {line: number, sheet?: string}) => string}
 */
export const lineName = ({ line, sheet }) => `line ${line}${sheet === undefined ? "" : ` of "${sheet}"`}`;
