//! Saves the scanned lines of one mode exactly once, by storing each write and its idempotency key before sending it.

import { newKey } from "../../shared/api.js";
import { count, many } from "../../shared/dom.js";
import { isolateQuoted } from "../ui/format.js";
import { refreshPanels } from "../store/live.js";
import { Problem } from "../store/requests.js";
import { RETRY_WITHIN_MS, attempt, isUncertain } from "../store/writes.js";
import { MODES, doubtsOf, draft, isInCharge, linesOf, removeLines, sizeOf, update } from "./draft.js";
import { findByNumbers, latestRevision } from "./lookup.js";
import {
  NOT_NOW, aboutCounts, aboutDelivery, aboutItems, aboutSize, aboutTransfer, aboutWithdrawn, aboutWriteOff,
  isOtherHistory, nameOf, requestRow, rowsOf, shortfall,
} from "./review.js";
import { ask, say } from "./signals.js";
import { noteCounted } from "./uncounted.js";

/** @typedef {import("./draft.js").Input} Input */
/** @typedef {import("./draft.js").Sent} Sent */

/** The most rows that the store accepts in one batch. */
const MAX_ROWS = 1000;
/** The most lines that the store accepts in one transfer. */
const MAX_TRANSFER_LINES = 100;
/** Error codes that a concurrent stock change can cause. The save then reads the stock again and retries. */
const RACES = ["stock-changed", "below-zero", "delivery-unclear", "no-such-item", "item-is-kit"];
const MAX_RACES = 5;
/** Error codes that only the operator can end. To keep retrying would hold up all later scans. */
const LASTING = ["upgrade-required", "request-blocked"];
/** How many items the confirmation of a count names. */
const SHOWN_GAPS = 20;

/**
 * The idempotency key that this tab has just created. Its write needs no check for a restore, because the store was
 * read a moment before.
 */
let freshKey = "";

/**
 * Returns a function that queues the save again, ahead of any later scans.
 * @type {(input: Input) => import("./review.js").GoOn}
 */
const againWith = (input) => (consent) => update(({ queue }) => queue.unshift({ ...input, id: newKey(), consent: { ...input.consent, ...consent } }));

/** @type {(mode: import("./draft.js").Mode) => Promise<import("./lookup.js").Found>} */
export const readLines = (mode) => findByNumbers([...new Set(linesOf(mode).map(({ seen }) => seen.number))]);

/**
 * Returns the rows that the next write of a save takes, and that write's body.
 * @type {(input: Input, rows: import("./review.js").Row[], reason: string) => [import("./review.js").Row[], object]}
 */
function nextBatch({ mode, to, consent = {} }, rows, reason) {
  const from = rows[0].at;
  const batch = mode === "transfer" ? rows.filter(({ at }) => at === from).slice(0, MAX_TRANSFER_LINES) : rows.slice(0, MAX_ROWS);
  const lines = batch.map((row) => requestRow(row, consent));
  if (mode === "transfer") return [batch, { from, to, lines, reason: reason || undefined }];
  const hasAdjustments = mode === "count" && consent.races && consent.difference;
  return [batch, { counts: lines, reason: reason || (hasAdjustments ? "Stock count" : undefined), accept_shortage: consent.shortage }];
}

/**
 * Takes a save off the queue, and either asks the user a question or stores the write to be sent.
 * @type {(input: Input, found: import("./lookup.js").Found) => void}
 */
export function beginSave(input, found) {
  const { mode, consent = {} } = input;
  const lines = linesOf(mode);
  const reason = draft().reasons[mode] ?? "";
  const goOn = againWith(input);
  const hasDoubts = doubtsOf(mode).some(({ isParked }) => !isParked);
  const rows = rowsOf(lines, found);
  const question = aboutItems(lines, rows, found.revision, goOn) ?? aboutSize(rows, consent, goOn) ?? {
    count: () => aboutCounts(rows, found.revision, consent, goOn),
    receive: () => aboutDelivery(rows, consent, goOn),
    "write-off": () => aboutWriteOff(rows, reason, goOn),
    transfer: () => (rows.length ? aboutTransfer(rows, input.to) : undefined),
  }[mode]();
  if (hasDoubts || lines.length === 0 || question) {
    update(({ queue }) => queue.shift());
    if (hasDoubts) say({ tone: "bad", text: "Not saved. Answer the question below, then save again." });
    else if (question) ask(question);
    else say({ tone: "warn", text: "There is nothing to save." });
    return;
  }
  const [batch, body] = nextBatch(input, rows, reason);
  freshKey = newKey();
  update((next) => {
    next.queue.shift();
    next.sent = { key: freshKey, body, lines: batch.map(({ key }) => key), time: Date.now(), revision: found.revision, input };
  });
}

/** @type {(gaps: import("./draft.js").Gap[]) => {sum: string, detail: string}} */
function describeGaps(gaps) {
  const total = (/** @type {number} */ sign) => gaps.reduce((sum, { units }) => sum + Math.max(sign * units, 0), 0);
  const sums = [total(-1) > 0 && `${many(total(-1), "unit")} missing`, total(1) > 0 && `${many(total(1), "unit")} extra`];
  const largest = [...gaps].sort((a, b) => Math.abs(b.units) - Math.abs(a.units)).slice(0, SHOWN_GAPS);
  const lines = largest.map(({ name, units }) => `${name}: ${count(Math.abs(units))} ${units < 0 ? "missing" : "extra"}.`);
  if (gaps.length > largest.length) lines.push(`For ${many(gaps.length - largest.length, "smaller difference")}, see the items’ History.`);
  return { sum: sums.filter(Boolean).join(", ") || "Nothing is missing or extra", detail: isolateQuoted(lines.join(" ")) };
}

/** @param {Sent} sent */
function finish({ lines, input }) {
  const { mode } = input;
  const saved = new Set(lines);
  const earlier = input.consent?.saved ?? [0, 0];
  const [units, items] = sizeOf(linesOf(mode).filter(({ key }) => saved.has(key))).map((size, index) => size + earlier[index]);
  const gapOf = (/** @type {import("./draft.js").Line} */ line) =>
    ({ name: nameOf(line), units: line.units - (input.consent?.sold?.[line.key] ?? 0) - line.seen.stock });
  const counted = linesOf(mode).filter(({ key }) => mode === "count" && saved.has(key));
  const gaps = [...(input.consent?.gaps ?? []), ...counted.map(gapOf).filter((gap) => gap.units !== 0)];
  const left = linesOf(mode).length - lines.length;
  noteCounted(counted);
  update((next) => {
    removeLines(next, lines);
    next.sent = null;
    // Drop repeated presses of Save, which would replace the confirmation with "There is nothing to save".
    while (next.queue[0]?.kind === "save" && next.queue[0].mode === mode) next.queue.shift();
    if (left > 0) next.queue.unshift({ ...input, id: newKey(), consent: { ...input.consent, saved: [units, items], gaps } });
    else delete next.reasons[mode];
  });
  const { sum, detail } = describeGaps(gaps);
  const done = `${MODES[mode].done} ${many(units, "unit")} of ${many(items, "item")}${mode === "transfer" ? ` to ${input.to}` : ""}.${mode === "count" ? ` ${sum}.` : ""}`;
  say({ tone: "good", detail: detail || undefined, text: left > 0 ? `Saved a part. ${done} ${count(left)} more to save.` : `Saved. ${done}` });
  refreshPanels();
}

/**
 * Asks the user whether an unconfirmed save took effect. Retrying could apply the save twice, so a person must check.
 * @type {(sent: Sent, why: string) => false}
 */
function askWhetherSaved(sent, why) {
  const ifOpen = (/** @type {() => void} */ act) => () => draft().sent?.key === sent.key && act();
  ask({
    text: `A save was never confirmed, and ${why}. Look at the History of one of its items: is it there?`,
    choices: [["It was saved", ifOpen(() => finish(sent))], ["It was not saved", ifOpen(() => update((next) => (next.sent = null)))]],
  });
  return false;
}

/**
 * Decides how to continue after the store has refused a save, and returns the function that does so.
 * @type {(sent: Sent, problem: Problem) => Promise<() => void>}
 */
async function afterRefusal({ input }, { code, facts, message }) {
  const { races = 0 } = input.consent ?? {};
  const goOn = againWith(input);
  if (RACES.includes(code) && races < MAX_RACES) return () => goOn({ races: races + 1 });
  if (code === "withdrawn-committed") {
    const rows = rowsOf(linesOf(input.mode), await readLines(input.mode));
    const question = aboutWithdrawn(rows, facts, input.consent ?? {}, goOn);
    if (question) return () => ask(question);
  }
  if ((code !== "below-held" && code !== "below-committed") || input.consent?.shortage) return () => say({ tone: "bad", text: `Not saved. ${message}` });
  const found = await readLines(input.mode);
  // Accepting a shortage applies to all rows, so list every row that is short, and not only the refused row.
  const short = rowsOf(linesOf(input.mode), found).filter((row) => shortfall(row) > 0 || (row.seen.number === facts.item_number && row.at === (facts.location ?? row.at)));
  return () => ask({
    text: "More units are held or still to ship than you counted. Count those too, or record the missing units as owed.",
    details: short.map((row) => `${nameOf(row)}${shortfall(row) > 0 ? `: ${count(shortfall(row))} missing` : ""}`),
    choices: [["Record them as owed", () => goOn({ shortage: true })], NOT_NOW],
  });
}

/**
 * Sends the stored write. Returns false if the user must decide whether it took effect. Throws a `Problem` if no final
 * response arrives.
 * @type {(sent: Sent) => Promise<boolean>}
 */
export async function settle(sent) {
  const isFresh = sent.key === freshKey;
  freshKey = "";
  if (Date.now() - sent.time > RETRY_WITHIN_MS) return askWhetherSaved(sent, "is too old to repeat safely");
  if (!isFresh && isOtherHistory(sent.revision, await latestRevision())) return askWhetherSaved(sent, "the store has been restored since");
  const isOpen = () => isInCharge() && draft().sent?.key === sent.key;
  try {
    const path = sent.input.mode === "transfer" ? "/v1/transfers" : "/v1/stock:batch";
    await attempt({ method: "POST", path, body: sent.body }, sent.key);
    if (isOpen()) finish(sent);
  } catch (error) {
    if (!(error instanceof Problem) || (isUncertain(error) && !LASTING.includes(error.code))) throw error;
    if (error.code === "request-blocked" && !isFresh) return askWhetherSaved(sent, "is blocked now, because it triggers a bug in the store");
    if (error.code === "expired") return askWhetherSaved(sent, "the store cannot tell whether it arrived");
    const goOn = await afterRefusal(sent, error);
    if (!isOpen()) return true;
    update((next) => (next.sent = null));
    goOn();
  }
  return true;
}
