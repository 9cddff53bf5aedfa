//! When an order was placed, shipped, returned and cancelled.

import { count, h, isolated, many } from "../dom.js";
import { lineTitle } from "../variants.js";
import { may } from "./access.js";
import { dateTime } from "./format.js";
import { unitsIn } from "./purchases.js";
import { Problem, get } from "./requests.js";
import { card } from "./widgets.js";

/** @typedef {import("./types.js").Order} Order */
/** @typedef {import("./types.js").Entry} Entry */

const MAX_PAGES_PER_ITEM = 20;
/** A return can have an earlier time than its order, if another leader recorded it. */
const CLOCK_SKEW_MS = 3_600_000;

/** @type {(order: Order, entries: Entry[], number?: number) => boolean} Whether these are all returns of an item, or of all items. */
const areAll = (order, entries, number) => unitsIn(entries.flatMap((entry) => entry.lines), number) >= unitsIn(order.returned, number)
  && (order.state !== "cancelled" || entries.some((entry) => entry.kind === "cancel"));

/** @type {(order: Order, signal: AbortSignal) => Promise<Entry[]>} Only the journal has their times, and it is indexed by item. */
async function findReturns(order, signal) {
  /** @type {Map<string, Entry>} */
  const found = new Map();
  const from = new Date(Date.parse(order.time) - CLOCK_SKEW_MS).toISOString();
  for (const { item_number: item } of order.returned ?? []) {
    let page = { entries: /** @type {Entry[]} */ ([]), next: "", more: true };
    for (let pages = 0; page.more && pages < MAX_PAGES_PER_ITEM && !areAll(order, [...found.values()], item); pages += 1) {
      page = await get("/v1/journal", { item, kind: "return,cancel", from, after: page.next, limit: 1000 }, signal);
      page.entries.filter((entry) => entry.order === order.id).forEach((entry) => found.set(entry.cursor, entry));
    }
  }
  return [...found.values()];
}

/** @type {(order: Order, returns: Entry[]) => HTMLElement} */
function eventList(order, returns) {
  const describe = (/** @type {import("./types.js").Units} */ { item_number, quantity }) =>
    `${count(quantity)} × ${isolated(lineTitle(order.lines.find((line) => line.item_number === item_number) ?? { title: `#${item_number}` }))}`;
  /** @type {{text: string, time?: string, by?: string, reason?: string}[]} */
  const events = [
    ...(order.shipments ?? []).map(({ time, lines, cancelled }) => ({ time, text: `Shipped ${many(unitsIn(lines), "unit")}${cancelled ? " (cancelled)" : ""}` })),
    ...returns.map((entry) => ({ ...entry, text: entry.kind === "cancel" ? "Cancelled" : `Returned ${entry.lines.map(describe).join(", ")}` })),
  ];
  events.sort((a, b) => Date.parse(a.time ?? order.time) - Date.parse(b.time ?? order.time)).unshift({ text: "Placed", time: order.time });
  return h("ol", { class: "milestones" }, events.map(({ text, time, by, reason }) => h("li", {}, h("p", {}, text),
    h("p", { class: "hint" }, time ? h("time", { datetime: time }, dateTime(time)) : "Time not recorded", [by, reason].map((part) => part && ` · ${isolated(part)}`)))));
}

/** @returns {(order: Order, signal: AbortSignal) => Promise<HTMLElement>} Draws the card of one order, whose returns it keeps. */
export function orderTimeline() {
  let last = { version: "", returns: /** @type {Entry[]} */ ([]) };
  return async (order, signal) => {
    const version = JSON.stringify([order.state, order.returned]);
    let gap = may("read") ? "The times of some returns were not found. Look under History on their items’ pages." : "The times of returns need the right “read”.";
    try {
      if (may("read") && last.version !== version) last = { version, returns: await findReturns(order, signal) };
    } catch (error) {
      if (!(error instanceof Problem)) throw error;
      gap = `The times of returns are missing. ${error.message}`;
    }
    return card("Timeline", null, eventList(order, last.returns), !order.reported && !areAll(order, last.returns) && h("p", { class: "hint" }, gap));
  };
}
