//! The overview's "To do" card: counts of things that need attention, each linking to its list.

import { count, h } from "../../shared/dom.js";
import { hasShipments } from "../../shared/settings.js";
import { may } from "../store/access.js";
import { ZONE, daysAgo } from "../ui/format.js";
import { getItems } from "../ui/item-search.js";
import { Panel } from "../store/live.js";
import { awaitsItems } from "../orders/reported.js";
import { getRows } from "../store/requests.js";
import { countStoppedWebhooks } from "../settings/webhooks.js";
import { address, card, link } from "../ui/widgets.js";

/** @typedef {import("../page-types.js").Query} Query */
/** @typedef {{size: number, hasMore: boolean}} Size */
/** @typedef {Size & {noun: string, label: string, href: string, tone: string}} Task */

/** The highest count shown. The store has no totals for these lists, so each list is read up to this length. */
const MOST = 100;
const INTERVAL_MS = 5000;

/**
 * Counts `rows` up to `MOST`. Read `MOST + 1` rows, so that the result can show whether there are more.
 * @type {<T>(rows: T[], sizeOf?: (row: T) => number) => Size}
 */
const measure = (rows, sizeOf = () => 1) =>
  ({ size: rows.slice(0, MOST).reduce((sum, row) => sum + sizeOf(row), 0), hasMore: rows.length > MOST });

/** @type {(size: Size) => string} */
const figure = ({ size, hasMore }) => `${count(size)}${hasMore ? "+" : ""}`;

/** @type {(query: Query, signal: AbortSignal) => Promise<{rows: import("../types.js").Order[]}>} */
const orders = (query, signal) => getRows("orders", { ...query, limit: MOST + 1 }, signal);

/** @type {(signal: AbortSignal) => Promise<Task[]>} */
async function shipping(signal) {
  if (!hasShipments() || !may("read")) return [];
  /** @type {(label: string, tone: string, ready: string) => Promise<Task>} */
  const task = async (label, tone, ready) => {
    const { rows } = await orders({ fulfilment: "unshipped", order: "oldest", ready }, signal);
    return { ...measure(rows), noun: "order", label, tone, href: address("pack", { ready }) };
  };
  return Promise.all([task("ready to ship", "info", "true"), task("waiting for stock", "warn", "false")]);
}

/** @type {(signal: AbortSignal) => Promise<Task[]>} */
async function owed(signal) {
  const { rows } = await getItems({ owed: true, attributes: "false", limit: MOST + 1 }, signal);
  return [{ ...measure(rows, (item) => item.owed ?? 0), noun: "unit", label: "owed", tone: "bad", href: address("items", { show: "owed" }) }];
}

/** @type {(signal: AbortSignal) => Promise<Task[]>} */
async function unmatched(signal) {
  if (!may("read")) return [];
  const { rows } = await orders({ unmatched: true, order: "newest" }, signal);
  const size = measure(rows, (order) => (awaitsItems(order) ? 1 : 0));
  return [{ ...size, noun: "order", label: "with unmatched lines", tone: "warn", href: address("orders", { unmatched: true }) }];
}

/** @type {(signal: AbortSignal) => Promise<Task[]>} */
async function webhooks(signal) {
  if (!may("operate") || !may("read")) return [];
  return [{ size: await countStoppedWebhooks(signal), hasMore: false, noun: "webhook", label: "failing", tone: "bad", href: address("webhooks") }];
}

/** @type {(signal: AbortSignal) => Promise<HTMLElement | null>} */
async function ordersToday(signal) {
  if (!may("read")) return null;
  const day = { from: daysAgo(0), to: daysAgo(0) };
  const { rows } = await orders({ ...day, zone: ZONE, order: "newest" }, signal);
  return h("p", {}, link(`Orders today: ${figure(measure(rows))}`, "orders", day));
}

/** @type {(task: Task) => HTMLElement} */
const tile = (task) => h("li", { "data-key": task.label }, h("a", { href: task.href, "data-tone": task.tone },
  h("b", {}, figure(task)), ` ${task.noun}${task.size === 1 ? "" : "s"} ${task.label}`));

/** @type {(page: import("../page-types.js").Page) => HTMLElement} */
export const toDoCard = (page) => card("To do", null, new Panel(page, async (signal) => {
  // Read one list at a time. In a large store these reads are scans, and share a queue with the sales reports.
  const found = [];
  for (const read of [shipping, owed, unmatched, webhooks]) found.push(await read(signal));
  const today = await ordersToday(signal);
  const tasks = found.flat().filter(({ size }) => size > 0);
  const nothing = may("read") ? "Nothing needs doing." : "No units are owed. To see orders here, you need a token with the right “read”.";
  return [tasks.length ? h("ul", { class: "to-do" }, tasks.map(tile)) : h("p", { class: "muted" }, nothing), today];
}, INTERVAL_MS).element);
