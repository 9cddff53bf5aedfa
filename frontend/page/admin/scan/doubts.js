//! Asks the user about ambiguous scans ("doubts"): codes that match no item, or more than one item.

import { newKey } from "../../shared/api.js";
import { count, many } from "../../shared/dom.js";
import { may } from "../store/access.js";
import { MAX_UNITS } from "../ui/fields.js";
import { parseAmount } from "../ui/format.js";
import { assign, doubtsOf, draft, keyOf, scanBefore, update, useAsQuantity } from "./draft.js";
import { giveBarcode } from "./new-barcode.js";
import { describe, work } from "./queue.js";
import { say } from "./signals.js";

/** @typedef {import("./draft.js").Entry} Entry */
/** @typedef {import("./draft.js").Draft} Draft */
/** @typedef {import("./signals.js").Question["choices"]} Choices */

/** @type {(seen: import("./draft.js").Seen) => string} */
const labelOf = ({ title, sku, number }) => `${title} (${sku ?? `#${number}`})`;

/** @type {(seen: import("./draft.js").Seen) => string} */
const whyNoStock = ({ title, parts }) => (parts
  ? `“${title}” is a kit, so it has no stock of its own. Scan its parts instead: ${parts}.`
  : `“${title}” is not tracked, so it has no stock. To track it, count it on its own page.`);

/**
 * Applies `change` to an ambiguous scan, unless another tab has resolved the scan already.
 * @type {(id: string, change: (next: Draft, entry: Entry) => Entry | undefined) => void}
 */
function resolve(id, change) {
  /** @type {Entry | undefined} */
  let changed;
  update((next) => {
    const entry = next.entries.find((one) => one.id === id && one.doubt);
    changed = entry && change(next, entry);
  });
  if (changed) say(describe(changed));
}

/**
 * Offers to treat an ambiguous code as a quantity, if the code is a valid quantity and there is an item to apply it to.
 * @type {(entry: Entry) => Choices}
 */
function asQuantity(entry) {
  const units = parseAmount(entry.code, 0);
  const last = scanBefore(draft(), entry);
  const name = entry.target?.title ?? (last && (draft().seen[keyOf(last)]?.title ?? last.code));
  if (units === null || units > MAX_UNITS || !name) return [];
  return [[`It is a quantity: ${count(units)} of ${name}`, () => resolve(entry.id, (next, own) => useAsQuantity(next, own, own.units ?? units))]];
}

/** @type {(ids: string[], text: string) => void} */
export function removeScans(ids, text) {
  update((next) => (next.entries = next.entries.filter(({ id }) => !ids.includes(id))));
  say({ tone: "good", text });
}

/**
 * Puts scans back in the queue for another lookup, together with any quantities typed for them.
 * @param {Entry[]} scans
 */
export function lookAgain(scans) {
  update((next) => {
    const open = next.entries.filter(({ id }) => scans.some((scan) => scan.id === id));
    next.entries = next.entries.filter((entry) => !open.includes(entry));
    for (const { mode, at, code, units, time = 0 } of open) {
      next.queue.push({ id: newKey(), time, mode, at, kind: "code", text: code });
      if (units !== undefined) next.queue.push({ id: newKey(), time, mode, at, kind: "number", text: String(units), isSure: true });
    }
  });
}

/**
 * Returns the question about the latest ambiguous scan, whose item the user may still be holding, or `null`.
 * @type {(mode: import("./draft.js").Mode) => import("./signals.js").Question | null}
 */
export function doubtQuestion(mode) {
  const open = doubtsOf(mode).filter(({ isParked }) => !isParked);
  const entry = open.at(-1);
  if (!entry) return null;
  const { code, doubt, choices = [] } = entry;
  const isNamed = doubt === "shared" || doubt === "number";
  // If several items share a barcode, ask about each scan separately, because each scan may be a different item.
  const scans = isNamed ? [entry] : open.filter((one) => one.code === code && one.doubt === doubt);
  const ids = scans.map(({ id }) => id);
  const details = open.length > scans.length ? [`${many(open.length - scans.length, "earlier scan")} to answer after this.`] : [];
  /** @type {Choices[number]} */
  const remove = [scans.length > 1 ? `Remove these ${count(scans.length)} scans` : "Remove this scan", () => removeScans(ids, `Removed “${code}”.`)];
  if (isNamed) {
    /** @type {Choices} */
    const items = choices.map((seen) => [labelOf(seen), () => resolve(entry.id, (next, own) => {
      assign(next, Object.assign(own, { code: seen.isTracked ? "" : `#${seen.number}` }), seen);
      return own;
    })]);
    return doubt === "shared"
      ? { text: `${count(choices.length)} items have the code “${code}”. Which is this?`, details, choices: [...items, remove] }
      : { text: `“${code}” is the code of an item. Did you mean that item, or a quantity?`, details, choices: [...asQuantity(entry), ...items, remove] };
  }
  const park = () => {
    update((next) => next.entries.filter(({ id }) => ids.includes(id)).forEach((one) => (one.isParked = true)));
    say({ tone: "good", text: `“${code}” stays in the list, and is not saved.` });
  };
  const text = doubt === "untracked"
    ? whyNoStock(choices[0])
    : `No item has the SKU or barcode “${code}”.${may("read") ? "" : " Your token finds hidden items only by their SKU."}`;
  /** @type {Choices} */
  const usual = [remove, ["Keep it for later", park], ["Look it up again", () => lookAgain(scans)]];
  if (doubt !== "unknown") return { text, details, choices: usual };
  if (!may("edit")) return { text, details: [...details, "Giving it to an item needs the right “edit”."], choices: [...usual, ...asQuantity(entry)] };
  const give = () => giveBarcode(code, () => {
    lookAgain(doubtsOf(mode).filter((one) => one.code === code && one.doubt === "unknown"));
    work();
  });
  return { text, details, choices: [...usual, ...asQuantity(entry), ["Give it to an item", give]] };
}
