//! The counts that were typed and not yet saved, and the form that saves them, all or none.

import { count, h, many } from "../dom.js";
import { fullTitle } from "../variants.js";
import { openForm } from "./dialogs.js";
import { MAX_UNITS, invalid, reasonField, shortageField, valuesOf } from "./fields.js";
import { parseAmount, signed } from "./format.js";
import { getItems } from "./item-search.js";
import { muted, table } from "./widgets.js";

/** @typedef {import("./types.js").Item} Item */
/** @typedef {{key: string, item: Item, location?: import("./types.js").Location, expected: number, text: string}} Count */

/** The store's limit for one batch. */
export const MAX_COUNTS = 1000;
/** Keeps the address of a read short. */
const NUMBERS_PER_READ = 200;

/** @type {Map<string, Count>} It outlasts a visit to another page. */
export const draft = new Map();
addEventListener("beforeunload", (event) => draft.size > 0 && event.preventDefault());

/** @type {(item: Item) => "on_hand" | "on_shelf"} */
const memberOf = (item) => (item.on_shelf === undefined ? "on_hand" : "on_shelf");

/** @type {(item: Item, code?: string) => number} What a count should find. */
export const recorded = (item, code) => (code ? item.locations?.find((row) => row.location === code) : item)?.[memberOf(item)] ?? 0;

/** @type {(row: Count) => number | null} `null` unless a number of units was typed. */
export function counted({ text, expected }) {
  const units = parseAmount(text, 0);
  return units !== null && units <= Math.max(MAX_UNITS, expected) ? units : null;
}

/** @type {(row: Count) => string} */
export function difference(row) {
  const units = counted(row);
  return units === null ? row.text && "Invalid" : signed(units - row.expected);
}

/** @type {(row: Count) => string} */
const nameOf = ({ item, location }) => `“${fullTitle(item)}”${location ? ` at ${location.name}` : ""}`;

/** @type {(row: Count) => number} The sold and held units that a count does not find, beyond those that are owed already. */
function shortfall(row) {
  const stock = row.location ? row.item.locations?.find(({ location }) => location === row.location?.code) : row.item;
  const { held = 0, committed = 0, promised = 0, owed = 0 } = stock ?? {};
  return held + committed - promised - (memberOf(row.item) === "on_shelf" ? owed : 0) - (counted(row) ?? Infinity);
}

/** @type {(rows: Count[]) => HTMLElement} */
const reviewTable = (rows) => table("Counts to save", [
  ["Item", ({ item, location }) => [fullTitle(item), location && h("div", {}, muted(location.name))], "text"],
  ["Units", (row) => `${count(row.expected)} → ${row.text}`, "number"],
  ["Change", difference, "number"],
], rows, (row) => row.key);

/** @type {(rows: Count[]) => Promise<string[]>} Brings the draft up to date, and says how. A refusal names only the first change. */
async function catchUp(rows) {
  /** @type {Item[]} */
  const items = [];
  for (let start = 0; start < rows.length; start += NUMBERS_PER_READ) {
    const numbers = rows.slice(start, start + NUMBERS_PER_READ).map(({ item }) => item.item_number).join();
    items.push(...(await getItems({ numbers, attributes: "false", limit: NUMBERS_PER_READ })).rows);
  }
  return rows.flatMap((row) => {
    const item = items.find((one) => one.item_number === row.item.item_number);
    if (!item) {
      draft.delete(row.key);
      return [`${nameOf(row)} is no longer listed, and is left out.`];
    }
    const before = row.expected;
    Object.assign(row, { item, expected: recorded(item, row.location?.code) });
    return before === row.expected ? [] : [`${nameOf(row)} went from ${count(before)} to ${count(row.expected)} while you counted.`];
  });
}

/** @param {() => void} onSaved */
export function reviewCounts(onSaved) {
  const rows = () => [...draft.values()];
  const shortage = shortageField();
  const fields = [reasonField("year-end count"), shortage];
  const preview = h("div", { class: "count-review" }, reviewTable(rows()));
  openForm({
    title: "Save these counts?",
    preview,
    fields,
    submit: "Save counts",
    dismiss: "Keep counting",
    write: () => {
      const counts = rows().map((row) => ({
        item_number: row.item.item_number,
        location: row.location?.code,
        [memberOf(row.item)]: counted(row) ?? invalid(`Enter a whole number from 0 to ${count(MAX_UNITS)} for ${nameOf(row)}.`),
        [`if_${memberOf(row.item)}`]: row.expected,
      }));
      return counts.length ? { method: "POST", path: "/v1/stock:batch", body: { counts, ...valuesOf(fields) }, done: `Saved ${many(counts.length, "count")}.` } : null;
    },
    onDone: onSaved,
    explain: async ({ code, facts }) => {
      const row = rows().find(({ item, location }) => item.item_number === facts.item_number && (!facts.location || !location || facts.location === location.code));
      const changes = await catchUp(rows()).catch(() => []);
      preview.replaceChildren(reviewTable(rows()));
      if (row && (code === "below-held" || code === "below-committed")) {
        // The consent covers the whole batch, so every short row is named, and not only the one that was refused.
        const short = rows().filter((one) => one === row || shortfall(one) > 0).map((one) => `${nameOf(one)}${shortfall(one) > 0 ? ` (${count(shortfall(one))} missing)` : ""}`);
        shortage.ask();
        const advice = "Count those too, or record the missing units as owed.";
        return [`Nothing was saved: more units of ${short.join(", ")} are held or still to ship than you counted.`, ...changes, advice].join(" ");
      }
      return changes.length ? `Nothing was saved. ${changes.join(" ")} Check these, then save again.` : undefined;
    },
  });
}
