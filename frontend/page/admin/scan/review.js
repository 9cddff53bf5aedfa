//! Compares a draft of scans with the store's latest stock, and builds the questions to ask before saving.

import { count } from "../../shared/dom.js";
import { deliveryWording, withdrawnWording } from "../questions/table.js";
import { removeLines, resultOf, update } from "./draft.js";
import { seenAs } from "./lookup.js";
import { MAIN, freeOnShelf, isHuge, measureOf, recorded, stockAt } from "./units.js";

/** @typedef {import("./draft.js").Line} Line */
/** @typedef {import("./draft.js").Consent} Consent */
/** @typedef {import("./signals.js").Question} Question */
/**
 * A line of the draft with its current item. `now` is the stock that a count should find now.
 * @typedef {Line & {item: import("../types.js").Item, now: number}} Row
 */
/**
 * Retries the save, with any further answers from the user.
 * @typedef {(consent?: Consent) => void} GoOn
 */

/** A jump in the revision of more than this value indicates a restore. Ordinary writes cannot cause such a jump. */
const RESTORE_JUMP = 1e9;
const REASONS = ["Damaged", "Lost or stolen", "Expired", "Own use"];

/** @type {[string, () => void]} */
export const NOT_NOW = ["Do not save yet", () => {}];

/** @type {(then: number, now: number) => boolean} Whether the store was restored or replaced between two revisions. */
export const isOtherHistory = (then, now) => now < then || now - then > RESTORE_JUMP;

/** @type {(line: Line) => string} */
export const nameOf = ({ seen, at }) => `“${seen.title}”${at === MAIN ? "" : ` at ${at}`}`;

/**
 * Returns the counted units, adjusted by the stock changes since the item was scanned.
 * @type {(row: Row) => number}
 */
const countedNow = ({ units, now, seen }) => units + now - seen.stock;

/**
 * Returns how many sold or held units the count fails to cover, not counting units already recorded as owed.
 * @type {(row: Row) => number}
 */
export function shortfall(row) {
  const { held = 0, committed = 0, promised = 0, owed = 0 } = stockAt(row.item, row.at);
  return held + committed - promised - (measureOf(row.item) === "on_shelf" ? owed : 0) - Math.max(countedNow(row), 0);
}

/**
 * Returns how many units can be removed without touching sold or held units.
 * @type {(row: Row) => number}
 */
const removable = ({ item, at, now }) => Math.min(stockAt(item, at).available ?? 0, now);

/**
 * Joins the draft's lines with their current items, dropping lines whose item can no longer be counted.
 * @type {(lines: Line[], found: import("./lookup.js").Found) => Row[]}
 */
export function rowsOf(lines, { items, revision }) {
  const byNumber = new Map(items.map((item) => [item.item_number, item]));
  return lines.flatMap((line) => {
    const item = byNumber.get(line.seen.number);
    if (!item || item.tracked === false || item.parts) return [];
    // After a restore from a backup, the item number may belong to a different item.
    const { sku, title } = seenAs(item, line.at, revision);
    if (isOtherHistory(line.seen.revision, revision) && (sku ? sku !== line.seen.sku : title !== line.seen.title)) return [];
    return [{ ...line, item, now: recorded(item, line.at) }];
  });
}

/**
 * Makes the latest stock the baseline for these rows, as if they had been counted just now.
 * @type {(rows: Row[], revision: number) => void}
 */
const startFromNow = (rows, revision) => update(({ seen }) => rows.forEach((row) => (seen[row.key] = seenAs(row.item, row.at, revision))));

/**
 * Puts one of the store's questions to the stockroom, where a scanner can answer it.
 * @type {(wording: import("../questions/table.js").Wording, answer: (value: any) => void) => Question}
 */
function asked({ text, choices }, answer) {
  /** @type {Question["choices"]} */
  const answers = choices.map(([label, value]) => [label, () => answer(value)]);
  return { text, choices: [...answers, NOT_NOW] };
}

/** @type {(lines: Line[], rows: Row[], revision: number, goOn: GoOn) => Question | undefined} */
export function aboutItems(lines, rows, revision, goOn) {
  const kept = new Set(rows.map(({ key }) => key));
  const gone = lines.filter(({ key }) => !kept.has(key));
  if (gone.length) {
    const leaveOut = () => {
      update((draft) => removeLines(draft, gone.map(({ key }) => key)));
      goOn();
    };
    return { text: "These items were withdrawn, or are no longer tracked, or have become kits.", details: gone.map(nameOf), choices: [["Remove them and save", leaveOut], NOT_NOW] };
  }
  const old = rows.filter(({ seen }) => isOtherHistory(seen.revision, revision));
  if (old.length === 0) return undefined;
  const accept = () => {
    startFromNow(old, revision);
    goOn();
  };
  return {
    text: "The store was restored from a backup after these were scanned. Save only if they still apply.",
    details: old.map((row) => `${nameOf(row)}: ${count(row.units)} scanned, and the store now has ${count(row.now)}`),
    choices: [["They still apply", accept], NOT_NOW],
  };
}

/** @type {(rows: Row[], consent: Consent, goOn: GoOn) => Question | undefined} */
export function aboutSize(rows, consent, goOn) {
  const huge = rows.filter((row) => isHuge(row.seen.stock, resultOf(row)));
  if (consent.huge || huge.length === 0) return undefined;
  return {
    text: `${huge.length === 1 ? "This is a very large change. Is it" : "These are very large changes. Are they"} right?`,
    details: huge.map((row) => `${nameOf(row)}: from ${count(row.seen.stock)} to ${count(resultOf(row))}`),
    choices: [["Yes, save", () => goOn({ huge: true })], NOT_NOW],
  };
}

/** @type {(rows: Row[], revision: number, consent: Consent, goOn: GoOn) => Question | undefined} */
export function aboutCounts(rows, revision, consent, goOn) {
  const late = rows.filter(({ seen }) => seen.isLate);
  if (late.length && !consent.late) {
    return {
      text: "These were looked up long after they were scanned. If some were sold in between, your count would put them back.",
      details: late.map((row) => `${nameOf(row)}: you counted ${count(row.units)}, and the store had ${count(row.seen.stock)}`),
      choices: [["None were sold: save", () => goOn({ late: true })], NOT_NOW],
    };
  }
  const changed = rows.filter(({ seen, now }) => seen.stock !== now);
  if (changed.length === 0 || consent.difference) return undefined;
  const outcome = (/** @type {Row} */ row) => (countedNow(row) < 0 ? `0, although ${count(-countedNow(row))} more left than you counted` : count(countedNow(row)));
  const keepCounts = () => {
    startFromNow(changed, revision);
    goOn({ difference: true, huge: true });
  };
  return {
    text: "The stock changed while you counted. Apply your difference, so that units sold meanwhile stay sold. Keep your count only if it already allows for these changes.",
    details: changed.map((row) => `${nameOf(row)} went from ${count(row.seen.stock)} to ${count(row.now)}. You counted ${count(row.units)}, so your difference gives ${outcome(row)}.`),
    choices: [["Apply my difference", () => goOn({ difference: true })], ["Keep my count", keepCounts], NOT_NOW],
  };
}

/** @type {(rows: Row[], consent: Consent, goOn: GoOn) => Question | undefined} */
export function aboutDelivery(rows, consent, goOn) {
  const promised = (/** @type {Row} */ { item, at }) => stockAt(item, at).promised ?? 0;
  const row = rows.find((one) => one.units > 0 && promised(one) > 0 && consent.arrived?.[one.key] === undefined);
  if (!row) return undefined;
  const wording = deliveryWording(nameOf(row), promised(row));
  return asked(wording, (hasArrived) => goOn({ arrived: { ...consent.arrived, [row.key]: hasArrived } }));
}

/** @type {(rows: Row[], facts: any, consent: Consent, goOn: GoOn) => Question | undefined} */
export function aboutWithdrawn(rows, { sku, committed }, consent, goOn) {
  const row = rows.find((one) => one.item.sku === sku && countedNow(one) > 0 && consent.sold?.[one.key] === undefined);
  if (!row) return undefined;
  const wording = withdrawnWording(nameOf(row), countedNow(row), committed);
  return asked(wording, (units) => goOn({ sold: { ...consent.sold, [row.key]: units } }));
}

/** @type {(rows: Row[], reason: string, goOn: GoOn) => Question | undefined} */
export function aboutWriteOff(rows, reason, goOn) {
  const short = rows.filter((row) => row.units > removable(row));
  if (short.length) {
    return {
      text: "Only available units can be written off. If held or sold ones are gone too, count the item instead: that records them as owed.",
      details: short.map((row) => `${nameOf(row)}: ${count(row.units)} to write off, ${count(removable(row))} available`),
      choices: [NOT_NOW],
    };
  }
  const give = (/** @type {string} */ text) => () => {
    update(({ reasons }) => (reasons["write-off"] = text));
    goOn();
  };
  return reason ? undefined : { text: "Why are these written off? Choose a reason, or type your own under Reason and save again.", choices: REASONS.map((text) => [text, give(text)]) };
}

/** @type {(rows: Row[], to?: string) => Question | undefined} */
export function aboutTransfer(rows, to) {
  if (!to) return { text: "Choose where the units go under “To”, or scan its command code. Then save again.", choices: [NOT_NOW] };
  const there = rows.filter(({ at }) => at === to);
  if (there.length) {
    return { text: "These were scanned at the location that they are to go to. Choose another under “To”, or remove them.", details: there.map(nameOf), choices: [NOT_NOW] };
  }
  const empty = rows.filter(({ units }) => units === 0);
  if (empty.length) return { text: "These lines have no units. Type their units, or remove them.", details: empty.map(nameOf), choices: [NOT_NOW] };
  const short = rows.filter(({ item, at, units }) => units > freeOnShelf(item, at));
  if (short.length === 0) return undefined;
  return {
    text: "Only units that are neither sold nor held can be moved. Leave the others here, or count the item if the shelf has more.",
    details: short.map((row) => `${nameOf(row)}: ${count(row.units)} to move, ${count(freeOnShelf(row.item, row.at))} free`),
    choices: [NOT_NOW],
  };
}

/**
 * Converts a line of the draft to a row for `/v1/stock:batch`, or to a line for `/v1/transfers`.
 * @type {(row: Row, consent: Consent) => object}
 */
export function requestRow(row, { arrived, sold, races, difference: isAllowed }) {
  const { mode, item, at, units, now, seen, key } = row;
  if (mode === "transfer") return { item_number: item.item_number, quantity: units };
  const place = { item_number: item.item_number, location: item.locations || at !== MAIN ? at : undefined };
  if (mode === "receive") return { ...place, add_quantity: units, arrived: arrived?.[key] };
  if (mode === "write-off") return { ...place, add_quantity: -units };
  const leftOut = sold?.[key] ?? 0;
  const loss = seen.stock - (units - leftOut);
  // A count is refused if a sale happens between the read and the write, so a busy till could block the count for ever.
  // After such a refusal, send a loss as an adjustment, which has no such condition. A surplus must stay a count: it
  // may be goods that came back, and only a count makes the store ask about those.
  if (isAllowed && races && loss >= 0 && loss <= removable(row)) return { ...place, add_quantity: 0 - loss };
  const measure = measureOf(item);
  const answer = sold && key in sold && { without_withdrawn: true };
  return { ...place, [measure]: Math.max(countedNow(row) - leftOut, 0), [`if_${measure}`]: now, ...answer };
}
