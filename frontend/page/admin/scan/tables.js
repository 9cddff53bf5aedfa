//! The scan screen's two tables: the lines that are not saved yet, and the list of items to work through.

import { count, h, isolated, many } from "../../shared/dom.js";
import { signed } from "../ui/format.js";
import { pictured, thumbnail } from "../items/item-cells.js";
import { itemDetails } from "../ui/item-details.js";
import { findItems } from "../ui/item-search.js";
import { pagedList } from "../ui/lists.js";
import { badge, blank, button, muted, table } from "../ui/widgets.js";
import { lookAgain, removeScans } from "./doubts.js";
import { doubtsOf, draft, keyOf, linesOf, resultOf } from "./draft.js";
import { seenAs } from "./lookup.js";
import { record, work } from "./queue.js";
import { findUncounted } from "./uncounted.js";
import { countBegan, reasonToLook, uncountedDays, zeroOffer } from "./uncounted-view.js";
import { isHuge } from "./units.js";

/** @typedef {import("./draft.js").Place} Place */
/** @typedef {import("./draft.js").Seen} Seen */
/** @typedef {import("./draft.js").Line} Line */
/** @typedef {(place: Place, target: () => Seen, name: string, label: string) => HTMLElement} TotalField */

const HEADINGS = { count: ["Expected", "Counted"], receive: ["In stock", "Received"], "write-off": ["In stock", "Write off"], transfer: ["In stock", "Move"] };

/**
 * Returns the text for each line's total field, including typed totals that are still in the queue.
 * @type {(mode: import("./draft.js").Mode) => Map<string, string>}
 */
export function totalsOf(mode) {
  const totals = new Map(linesOf(mode).map(({ key, units }) => [key, String(units)]));
  for (const { target, text = "", ...place } of draft().queue) {
    if (target && place.kind !== "code") totals.set(keyOf({ ...place, item: target.number }), text);
  }
  return totals;
}

/** @type {(text: string) => HTMLElement} */
const unseen = (text) => h("span", { class: "unseen" }, text);

/** @type {(name: string, onClick: () => void) => HTMLElement} */
function removeButton(name, onClick) {
  const element = button("×", onClick, "remove");
  element.setAttribute("aria-label", `Remove ${name}`);
  return element;
}

/** @type {(lines: Line[], field: TotalField, placeName: (code: string) => string) => HTMLElement} */
export function linesTable(lines, field, placeName) {
  const [before, heading] = HEADINGS[lines[0].mode];
  const change = (/** @type {Line} */ line) => {
    const text = signed(resultOf(line) - line.seen.stock);
    return isHuge(line.seen.stock, resultOf(line)) ? badge(text, "warn") : text;
  };
  const about = (/** @type {Line} */ { seen, at }) => [seen.sku, placeName(at)].filter(Boolean).join(" · ");
  return table("Lines that are not saved", [
    ["Item", (line) => [line.seen.title, h("div", { class: "hint", dir: "auto" }, about(line)), h("div", { class: "on-phone muted" }, `${before} ${count(line.seen.stock)}`)], "text stretch"],
    [before, ({ seen }) => count(seen.stock), "number extra"],
    [heading, ({ mode, at, seen }) => field({ mode, at }, () => seen, `line-${seen.number}`, `${heading}: ${seen.title} ${placeName(at)}`), "number counted"],
    ["Change", change, "number"],
    [unseen("Remove"), ({ mode, at, seen }) => removeButton(seen.title, () => record({ mode, at }, { kind: "remove", target: seen }))],
  ], lines, ({ key }) => key);
}

/**
 * Shows the ambiguous scans that the user chose to keep for later.
 * @type {(mode: import("./draft.js").Mode) => HTMLElement | false}
 */
export function parkedTable(mode) {
  const parked = doubtsOf(mode).filter(({ isParked }) => isParked);
  const scansOf = (/** @type {string} */ code) => doubtsOf(mode).filter((entry) => entry.isParked && entry.code === code);
  const retry = (/** @type {string} */ code) => {
    lookAgain(scansOf(code));
    work();
  };
  return parked.length > 0 && table("Codes kept for later", [
    ["Kept for later", (code) => [code, h("div", { class: "hint" }, many(scansOf(code).reduce((sum, { units = 1 }) => sum + units, 0), "unit"))], "text stretch"],
    [unseen("Look up"), (code) => button("Look up again", () => retry(code))],
    [unseen("Remove"), (code) => removeButton(code, () => removeScans(scansOf(code).map(({ id }) => id), `Removed “${code}”.`))],
  ], [...new Set(parked.map(({ code }) => code))], (code) => `${mode} ${code}`);
}

export const nothingScanned = () => blank("Scan an item, or type its units in the list of items.");

/**
 * @type {(page: import("../page-types.js").Page, place: () => Place, field: TotalField) => {list:
 *   import("../store/live.js").Panel, forget: () => void}}
 */
export function itemList(page, place, field) {
  /**
   * The stock of each listed item. During a count, a row keeps the stock that it first showed, so that a sale during
   * the count is detected.
   * @type {Map<string, Seen>}
   */
  let shown = new Map();
  /** @type {import("./uncounted-view.js").Row[]} */
  let listed = [];
  /**
   * The page of uncounted items. It is read once, because finding them may read the whole catalogue, and so that no row
   * vanishes while the user types down the list.
   * @type {{key: string, found: import("../ui/item-search.js").Items} | undefined}
   */
  let uncounted;
  const days = () => uncountedDays(place(), page.query) ?? 0;
  /** @type {(at: string, signal: AbortSignal) => Promise<import("../ui/item-search.js").Items>} */
  const find = async (at, signal) => {
    const { q, topic, product, after } = page.query;
    const key = JSON.stringify([at, days(), q, topic, product, after]);
    if (uncounted?.key !== key) uncounted = undefined;
    if (!days()) return findItems({ q, topic, product, after }, signal);
    uncounted ??= { key, found: await findUncounted(at, days(), { q, topic, product, after }, signal) };
    return uncounted.found;
  };
  const list = pagedList(page, {
    load: async (signal) => {
      const { mode, at } = place();
      if (!at) return { rows: [], next: null };
      const found = await find(at, signal);
      const rows = found.rows.map((item) => {
        const key = keyOf({ mode, at, item: item.item_number });
        const latest = seenAs(item, at, found.revision ?? 0);
        const first = mode === "count" && shown.get(key)?.isTracked ? shown.get(key) : undefined;
        return { key, item, mode, at, seen: draft().seen[key] ?? first ?? latest };
      });
      if (!signal.aborted) shown = new Map(rows.map(({ key, seen }) => [key, seen]));
      return { ...found, rows };
    },
    draw: (rows) => {
      const [before, heading] = HEADINGS[rows[0].mode];
      listed = rows;
      const began = days() && countBegan(rows, days());
      const about = (/** @type {import("./uncounted-view.js").Row} */ row) => {
        const reason = days() > 0 && reasonToLook(row, began);
        const details = [...itemDetails(row.item, rows.map(({ item }) => item)).map(isolated), row.item.sku].filter(Boolean).join(" · ");
        return [Boolean(details) && h("div", { class: "hint" }, muted(details)), Boolean(reason) && h("div", { class: "hint scan-reason" }, reason)];
      };
      const items = table("Items", [
        ["Item", (row) => pictured(thumbnail(row.item), h("bdi", {}, row.seen.title), ...about(row)), "text stretch"],
        [before, ({ seen }) => (seen.isTracked ? count(seen.stock) : muted("–")), "number"],
        [heading, ({ key, mode, at, seen }) =>
          (seen.isTracked ? field({ mode, at }, () => shown.get(key) ?? seen, `count-${seen.number}`, `${heading}: ${seen.title} ${seen.sku ?? ""}`) : muted(seen.parts ? "Kit" : "Not tracked")), "number counted"],
      ], rows, ({ key }) => key);
      return days() ? h("div", { class: "stack", "data-key": "uncounted" }, zeroOffer(() => listed, days), items) : items;
    },
    empty: () => {
      if (!place().at) return "Choose the location first.";
      return days() ? "Everything that has stock here was counted in this period." : "No items here.";
    },
    noun: "item",
  });
  const forget = () => {
    shown.clear();
    uncounted = undefined;
    list.reload();
  };
  return { list, forget };
}
