//! Records each scan immediately, and processes the scans in order, however slow the store is.

import { newKey } from "../../shared/api.js";
import { count } from "../../shared/dom.js";
import { parseAmount } from "../ui/format.js";
import { Problem } from "../store/requests.js";
import { assign, draft, isInCharge, keyOf, linesOf, redraw, removeLines, resultOf, scanBefore, takeOver, update, useAsQuantity } from "./draft.js";
import { findByCode, seenAs } from "./lookup.js";
import { beginSave, readLines, settle } from "./saving.js";
import { say, screen, sound } from "./signals.js";
import { isHuge } from "./units.js";

/** @typedef {import("./draft.js").Input} Input */
/** @typedef {import("./draft.js").Entry} Entry */
/** @typedef {import("./draft.js").Seen} Seen */

const RETRY_MS = 2000;
/** If an item's stock is read more than this long after the scan, it may no longer be the stock that was counted. */
const LATE_MS = 30_000;

let isWorking = false;
let timer = 0;

/** @type {(place: import("./draft.js").Place, action: import("./draft.js").Action) => void} */
export function record(place, action) {
  takeOver();
  update(({ queue }) => queue.push({ ...place, ...action, id: newKey(), time: Date.now() }));
  if (screen.obstacle || !place.at) sound("warn");
  work();
}

/** Resumes processing the queue of scans, in this tab. */
export function work() {
  takeOver();
  run().catch(reportError);
}

async function run() {
  if (isWorking) return;
  isWorking = true;
  clearTimeout(timer);
  try {
    while (isInCharge() && (await step())) screen.obstacle = "";
    screen.obstacle = "";
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    if (!screen.obstacle) sound("warn");
    screen.obstacle = `${error.message}${error.isTransient ? " Trying again." : ""}`;
    if (error.isTransient) timer = window.setTimeout(() => run().catch(reportError), RETRY_MS);
  } finally {
    isWorking = false;
    redraw();
  }
}

/** @returns {Promise<boolean>} whether there may be more to do */
async function step() {
  const { sent, queue: [input] } = draft();
  if (sent) return settle(sent);
  if (!input?.at) return false;
  const isStillNext = () => isInCharge() && !draft().sent && draft().queue[0]?.id === input.id;
  if (input.kind === "save") {
    const found = await readLines(input.mode);
    if (!isStillNext()) return true;
    screen.question = null;
    beginSave(input, found);
    return true;
  }
  const matches = await matchesOf(input);
  if (!isStillNext()) return true;
  const wasAsking = Boolean(screen.question);
  screen.question = null;
  /** @type {import("./signals.js").Message} */
  let message = { tone: "good", text: "" };
  update((next) => {
    next.queue.shift();
    message = apply(next, input, matches);
  });
  say(wasAsking && message.tone === "good" ? { ...message, tone: "warn", detail: "The list is not saved yet. Save again when you have finished." } : message);
  return true;
}

/**
 * Looks up the items that match the input's text.
 * @type {(input: Input) => Promise<Seen[]>}
 */
async function matchesOf({ text, isSure, mode, at, time }) {
  if (!text || isSure) return [];
  const { entries, seen } = draft();
  const earlier = entries.find((entry) => entry.code === text && entry.item && entry.mode === mode && entry.at === at);
  if (earlier) return [seen[keyOf(earlier)]];
  const { items, revision } = await findByCode(text);
  return items.map((item) => ({ ...seenAs(item, at, revision), isLate: Date.now() - time > LATE_MS || undefined }));
}

/** @type {(next: import("./draft.js").Draft, input: Input, matches: Seen[]) => import("./signals.js").Message} */
function apply(next, { id, kind, mode, at, time, text = "", target }, matches) {
  if (kind === "remove") {
    removeLines(next, [keyOf({ mode, at, item: target?.number })]);
    return { tone: "good", text: `Removed “${target?.title}” from the list.` };
  }
  if (kind === "undo") {
    const last = next.entries.filter((entry) => entry.mode === mode).pop();
    if (!last) return { tone: "warn", text: "There is nothing to undo." };
    next.entries = next.entries.filter((entry) => entry !== last);
    return { ...describe(last), tone: "good", detail: `Took back ${last.isTotal ? "the total" : "the last scan"}${last.units === undefined ? "" : ` of ${count(last.units)}`}.` };
  }
  /** @type {Entry} */
  const entry = { id, mode, at, code: text, target };
  next.entries.push(entry);
  if (kind === "number" && matches.length === 0) {
    const owner = useAsQuantity(next, entry, parseAmount(text, 0) ?? 0);
    if (owner) return describe(owner);
  }
  const isQuestion = kind === "number" && (target || scanBefore(next, entry));
  if (matches.length === 1 && !isQuestion) assign(next, entry, matches[0]);
  else Object.assign(entry, { doubt: matches.length === 0 ? "unknown" : isQuestion ? "number" : "shared", choices: matches, time });
  return describe(entry);
}

/**
 * Returns the message to show for a draft entry, with the current total of the entry's line.
 * @type {(entry: Entry) => import("./signals.js").Message}
 */
export function describe(entry) {
  const { mode, code, doubt, units = 1, isTotal } = entry;
  if (doubt) return doubt === "unknown" ? { tone: "bad", text: `Unknown code “${code}”` } : { tone: "warn", text: `“${code}” needs an answer` };
  const seen = draft().seen[keyOf(entry)];
  const line = linesOf(mode).find(({ key }) => key === keyOf(entry));
  if (!line) return { tone: "good", text: seen?.title ?? code, figure: "–" };
  const sum = !isTotal && line.units > units && units !== 1 && `${count(line.units - units)} + ${count(units)}`;
  const isDoubtful = isHuge(seen.stock, resultOf(line)) && entry.units !== undefined;
  const detail = [seen.sku, sum, `${mode === "count" ? "expected" : "in stock"} ${count(seen.stock)}`, isDoubtful && "a very large change"].filter(Boolean).join(" · ");
  return { tone: isDoubtful ? "warn" : "good", text: seen.title, detail, figure: count(line.units) };
}
