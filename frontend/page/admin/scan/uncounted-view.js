//! Offers the items that a count has missed, and adds them to the count with no units if the user says so.

import { newKey } from "../../shared/api.js";
import { count, h, many } from "../../shared/dom.js";
import { may } from "../store/access.js";
import { Problem } from "../store/requests.js";
import { button } from "../ui/widgets.js";
import { assign, doubtsOf, draft, takeOver, update } from "./draft.js";
import { latestRevision } from "./lookup.js";
import { say } from "./signals.js";
import { KEPT_DAYS, ownCounts, readCounted, savedCounts } from "./uncounted.js";
import { stockAt } from "./units.js";

/** @typedef {import("./draft.js").Place} Place */
/** @typedef {Place & {item: import("../types.js").Item, seen: import("./draft.js").Seen}} Row */

/** Long enough for a count that takes several days. */
const USUAL_DAYS = 7;
const PERIODS = [1, USUAL_DAYS, KEPT_DAYS];

/**
 * Returns the period, in days, whose uncounted items the list shows. Undefined if it shows all items.
 * @type {(place: Place, query: Record<string, string>) => number | undefined}
 */
export const uncountedDays = ({ mode }, { uncounted }) => PERIODS.find((days) => mode === "count" && String(days) === uncounted);

/**
 * Creates the list's filter, and the offer that sets it after a count was saved.
 * @type {(filters: import("../ui/lists.js").Filters) =>
 *   {element: HTMLElement, offer: HTMLElement, draw: (place: Place) => void}}
 */
export function uncountedFilter(filters) {
  const choices = PERIODS.map((days) => [String(days), `Not counted in ${days === 1 ? "24 hours" : `${days} days`}`]);
  const element = filters.select("uncounted", "Show", [["", "All items"], ...choices]);
  element.classList.add("scan-show");
  const menu = /** @type {HTMLSelectElement} */ (element.querySelector("select"));
  const show = () => {
    menu.value = String(USUAL_DAYS);
    filters.set({ uncounted: menu.value });
    menu.focus();
    menu.scrollIntoView({ block: "center" });
  };
  const offer = h("div", { class: "scan-offer" }, h("p", {}, "Have you counted the whole location?"), button("Show what was not counted", show));
  const draw = (/** @type {Place} */ { mode, at }) => {
    element.hidden = mode !== "count";
    offer.hidden = mode !== "count" || savedCounts(1).every((saved) => saved.at !== at);
  };
  return { element, offer, draw };
}

/**
 * Returns the store's revision when this browser began to count the rows' location, or `Infinity` if it has not.
 * @type {(rows: Row[], days: number) => number}
 */
export function countBegan(rows, days) {
  const latest = Math.max(...rows.map(({ seen }) => seen.revision), ...Object.values(draft().seen).map(({ revision }) => revision));
  return Math.min(...ownCounts(rows[0].at, days, latest).map(({ revision }) => revision));
}

/**
 * Says why an item may exist although the count has not met it, or returns "".
 * @type {(row: Row, began: number) => string}
 */
export function reasonToLook({ item, at }, began) {
  const { committed, held } = stockAt(item, at);
  if (committed) return `${count(committed)} sold and still to ship`;
  if (held) return `${count(held)} held for a customer`;
  return item.revision > began ? "Changed since the count began" : "";
}

/** @type {(rows: Row[], days: number) => Promise<void>} */
async function countAsZero(rows, days) {
  // Somebody may have found and counted an item since it was listed.
  const counted = await readCounted(rows[0].at, days, await latestRevision());
  const began = countBegan(rows, days);
  if (began === Infinity) return say({ tone: "bad", text: "Nothing was added: this browser has counted nothing here in that period. Count the shelves first." });
  if (doubtsOf("count").length > 0 || draft().queue.length > 0) {
    return say({ tone: "bad", text: "Nothing was added: some scans have no item yet, and may be these. Look them up or remove them first." });
  }
  const open = rows.filter((row) => !counted.has(row.seen.number));
  const missing = open.filter((row) => !reasonToLook(row, began));
  takeOver();
  update((next) => missing.forEach(({ mode, at, seen }) => {
    const entry = { id: newKey(), mode, at, code: "", units: 0, isTotal: true };
    next.entries.push(entry);
    assign(next, entry, seen);
  }));
  const marked = open.length - missing.length;
  const rest = marked > 0 ? ` Left out ${many(marked, "marked item")}: look, and type what you find.` : "";
  return say({ tone: "warn", text: `Added ${many(missing.length, "item")} to the list with 0 units.`, detail: `The stock changes only when you save.${rest}` });
}

/**
 * Creates the advice and the button above the uncounted items.
 * @type {(rows: () => Row[], days: () => number) => HTMLElement}
 */
export function zeroOffer(rows, days) {
  const others = may("read") ? "" : " Your token cannot see what others have counted, so their items are listed too.";
  const add = async () => {
    try {
      await countAsZero(rows(), days());
    } catch (error) {
      if (!(error instanceof Problem)) throw error;
      say({ tone: "bad", text: `Nothing was added. ${error.message}` });
    }
    document.querySelector(".scan-result")?.scrollIntoView({ block: "nearest" });
  };
  return h("div", { class: "scan-offer" },
    h("p", { class: "muted" }, `The store expects these here. Look for them, and scan those that you find.${others}`),
    button("Count the rest of this page as 0", add));
}
