//! When an order was placed, shipped, returned, refunded, corrected and cancelled.

import { count, h, isolated, many } from "../../shared/dom.js";
import { money } from "../../shared/settings.js";
import { lineTitle } from "../../shared/variants.js";
import { may } from "../store/access.js";
import { dateTime, signedMoney } from "../ui/format.js";
import { unitsIn } from "./purchases.js";
import { Problem, get } from "../store/requests.js";
import { card } from "../ui/widgets.js";

/** @typedef {import("../types.js").Order} Order */
/** @typedef {import("../types.js").JournalEntry} Entry */

const MAX_PAGES_PER_ITEM = 20;
/**
 * How far before an order's time to search the journal. A return can have an earlier time than its order if a different
 * leader, with a different clock, recorded the return.
 */
const CLOCK_SKEW_MS = 3_600_000;

/**
 * Whether `entries` include all of the order's returns of item `number`, or of all items without `number`.
 * @type {(order: Order, entries: Entry[], number?: number) => boolean}
 */
const areAll = (order, entries, number) => unitsIn(entries.flatMap((entry) => entry.lines), number) >= unitsIn(order.returned, number)
  && (order.state !== "cancelled" || entries.some((entry) => entry.kind === "cancel"));

/** @type {(order: Order, entries: Entry[]) => boolean} */
const hasAllRefunds = ({ refunded = 0 }, entries) =>
  entries.reduce((sum, { kind, amount = 0 }) => sum + (kind === "refund" ? amount : 0), 0) >= refunded;

/**
 * Finds the journal entries for an order's returns, refunds and corrections. Only the journal has their times. The
 * search goes item by item, because the journal is indexed by item.
 * @type {(order: Order, signal: AbortSignal) => Promise<Entry[]>}
 */
async function findCredits(order, signal) {
  /** @type {Map<string, Entry>} */
  const found = new Map();
  const channel = order.reported && order.channel;
  const from = new Date(Date.parse(order.time) - CLOCK_SKEW_MS).toISOString();
  /** @type {(item: number | undefined, kind: string, isDone: (entries: Entry[]) => boolean) => Promise<void>} */
  const search = async (item, kind, isDone) => {
    let page = { entries: /** @type {Entry[]} */ ([]), next: "", more: true };
    for (let pages = 0; page.more && pages < MAX_PAGES_PER_ITEM && !isDone([...found.values()]); pages += 1) {
      page = await get("/v1/journal", { item, channel, kind, from, after: page.next, limit: 1000 }, signal);
      page.entries.filter((entry) => entry.order === order.id).forEach((entry) => found.set(entry.cursor, entry));
    }
  };
  // If nothing was returned, search one item anyway: a sales channel can cancel an order without any return.
  for (const { item_number: item } of order.returned ?? order.lines.slice(0, 1)) {
    await search(item, "return,cancel", (entries) => areAll(order, entries, item));
  }
  for (const item of new Set(order.lines.map((row) => row.item_number))) {
    await search(item, "refund", (entries) => hasAllRefunds(order, entries));
  }
  // Search to the end, because the order does not record how many corrections it has had.
  if (channel) await search(undefined, "correction", () => false);
  return [...found.values()];
}

/** @type {(order: Order, entry: Entry) => string} */
function creditText(order, { kind, lines, amount = 0 }) {
  if (kind === "refund") return `Refunded ${money(amount, order.currency)}`;
  if (kind === "correction") {
    const change = lines.reduce((sum, { corrected = 0 }) => sum + corrected, 0);
    return `Amount corrected by ${signedMoney(change, order.currency)}`;
  }
  const describe = (/** @type {number} */ number) => {
    const row = order.lines.find((line) => line.item_number === number) ?? { title: `#${number}` };
    return `${count(unitsIn(lines, number))} × ${isolated(lineTitle(row))}`;
  };
  const items = [...new Set(lines.map((line) => line.item_number))];
  const text = kind === "cancel" ? "Cancelled" : `Returned ${items.map(describe).join(", ")}`;
  const worth = lines.reduce((sum, line) => sum + line.quantity * line.unit_cost, 0);
  // Show a return's value only if it cannot be worked out from the order's unit prices.
  return order.basket || order.refunded ? `${text}, worth ${money(worth, order.currency)}` : text;
}

/** @type {(order: Order, credits: Entry[]) => HTMLElement} */
function eventList(order, credits) {
  /** @type {{text: string, time?: string, by?: string, reason?: string}[]} */
  const events = [
    ...(order.shipments ?? []).map(({ time, lines, cancelled }) => ({ time, text: `Shipped ${many(unitsIn(lines), "unit")}${cancelled ? " (cancelled)" : ""}` })),
    ...credits.map((entry) => ({ ...entry, text: creditText(order, entry) })),
  ];
  events.sort((a, b) => Date.parse(a.time ?? order.time) - Date.parse(b.time ?? order.time)).unshift({ text: "Placed", time: order.time });
  return h("ol", { class: "milestones" }, events.map(({ text, time, by, reason }) => h("li", {}, h("p", {}, text),
    h("p", { class: "hint" }, time ? h("time", { datetime: time }, dateTime(time)) : "Time not recorded", [by, reason].map((part) => part && ` · ${isolated(part)}`)))));
}

/**
 * Returns a function that draws an order's timeline card, and caches the journal entries between calls.
 * @returns {(order: Order, signal: AbortSignal) => Promise<HTMLElement>}
 */
export function orderTimeline() {
  let last = { version: "", credits: /** @type {Entry[]} */ ([]) };
  return async (order, signal) => {
    const version = JSON.stringify([order.state, order.returned, order.refunded, order.total, order.reported?.version]);
    const what = order.refunded ? "returns and refunds" : "returns";
    let gap = may("read") ? `The times of some ${what} were not found. Look under History on their items’ pages.` : `The times of ${what} need the right “read”.`;
    try {
      if (may("read") && last.version !== version) last = { version, credits: await findCredits(order, signal) };
    } catch (error) {
      if (!(error instanceof Problem)) throw error;
      gap = `The times of ${what} are missing. ${error.message}`;
    }
    const isComplete = areAll(order, last.credits) && hasAllRefunds(order, last.credits);
    return card("Timeline", null, eventList(order, last.credits), !order.reported && !isComplete && h("p", { class: "hint" }, gap));
  };
}
