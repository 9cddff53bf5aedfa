//! An item's entries in the journal, newest first.

import { count, h, isolated } from "../../shared/dom.js";
import { hasShipments, money } from "../../shared/settings.js";
import { Balances } from "./balances.js";
import { dateTime, signed, signedMoney } from "../ui/format.js";
import { Filters, pagedList } from "../ui/lists.js";
import { journalWarningText } from "../orders/order-warnings.js";
import { unitsIn } from "../orders/purchases.js";
import { getRows } from "../store/requests.js";
import { card, link, muted, table } from "../ui/widgets.js";

/** @typedef {import("../types.js").JournalEntry} Entry */
/** @typedef {import("../types.js").JournalLine & {currency?: string}} Movement */

const ROWS = 20;
const KINDS = [["", "Everything"], ["order", "Orders"], ["return,cancel", "Returns"], ["refund", "Refunds"], ["opening,added,adjustment,count", "Stock changes"], ["price", "Prices"],
  ["owed,promised", "Owed and promised"], ["correction", "Corrections"], ["warning", "Warnings"]];

/** @type {Record<string, (line: Movement) => string>} */
const EVENTS = {
  opening: () => "Opening balance",
  added: () => "Item added",
  order: ({ quantity }) => `Sold ${count(quantity)}`,
  return: ({ quantity, on_hand_change }) => `Returned ${count(quantity)}${on_hand_change ? "" : ", not restocked"}`,
  refund: ({ refunded = 0, currency }) => `Refunded ${money(refunded, currency)}`,
  correction: ({ corrected = 0, currency }) => `Amount corrected by ${signedMoney(corrected, currency)}`,
  warning: () => "Warning",
  cancel: () => "Order cancelled",
  adjustment: ({ quantity, on_hand_change }) => `${on_hand_change > 0 ? "Received" : on_hand_change < 0 ? "Removed" : "Adjusted by"} ${count(quantity)}`,
  count: ({ quantity, locations, on_shelf, previous_on_shelf = 0 }) => {
    if (on_shelf !== undefined) return `Counted ${count(on_shelf)} on the shelf, expected ${count(previous_on_shelf)}`;
    return locations ? `Counted, ${count(quantity)} on hand in all` : `Counted ${count(quantity)}${hasShipments() ? " unsold" : ""}`;
  },
  price: ({ unit_cost, previous_unit_cost = 0, currency }) => `Price from ${money(previous_unit_cost, currency)} to ${money(unit_cost, currency)}`,
  withdrawn: () => "Item withdrawn",
  shipment: ({ quantity }) => `Shipped ${count(quantity)}`,
  transfer: ({ quantity }) => `Moved ${count(quantity)}`,
  "shipment-change": () => "Shipment’s reference changed",
  "shipment-cancel": ({ quantity }) => `Shipment of ${count(quantity)} cancelled`,
  reallocation: ({ quantity }) => `${count(quantity)} to ship from another location`,
  "set-aside": ({ quantity }) => `Set aside ${count(quantity)}`,
  "put-on-sale": ({ quantity }) => `Made ${count(quantity)} available`,
  owed: ({ quantity, owed_change = 0, on_hand_change }) => `${count(quantity)} ${owed_change > 0 ? "sold and not there" : on_hand_change ? "given to waiting orders" : "no longer owed"}`,
  promised: ({ quantity, promised_change = 0, on_hand_change }) =>
    (promised_change > 0 ? `Promised ${count(quantity)}` : `${count(quantity)} promised: ${on_hand_change ? "taken back" : "arrived or taken back"}`),
  "channel-order": () => "Order reported",
  "item-shipping": ({ requires_shipping }) => (requires_shipping ? "Needs shipping" : "Needs no shipping"),
};

/** @type {["committed_change" | "owed_change" | "promised_change", string][]} */
const CHANGES = [["committed_change", "to ship"], ["owed_change", "owed"], ["promised_change", "promised"]];

/**
 * Shows how a journal entry changed an item's units on hand, and below that its units to ship, owed and promised.
 * @type {(entry: Entry, number: number) => import("../page-types.js").Child[]}
 */
function changes(entry, number) {
  const lines = entry.lines.filter((line) => line.item_number === number);
  return [signed(movementOf(entry, number).on_hand_change), ...CHANGES.map(([member, name]) => {
    const change = lines.reduce((sum, line) => sum + (line[member] ?? 0), 0);
    return change !== 0 && h("div", { class: "hint" }, `${signed(change)} ${name}`);
  })];
}

/**
 * Formats the changes per location, like " (main −2, berlin +2)".
 * @type {(line: Movement) => string}
 */
function places({ locations = [] }) {
  const parts = locations.map(({ location, on_hand_change, quantity }) =>
    (locations.length > 1 ? `${location} ${quantity && !on_hand_change ? count(quantity) : signed(on_hand_change)}` : location));
  return parts.length ? ` (${parts.join(", ")})` : "";
}

/**
 * Sums the lines of a journal entry that concern item `number`. An order can have several lines for one item.
 * @type {(entry: Entry, number: number) => Movement}
 */
function movementOf(entry, number) {
  const rows = entry.lines.filter((line) => line.item_number === number);
  /** @type {(parts: Record<string, any>[], name: string) => number} */
  const sum = (parts, name) => parts.reduce((total, part) => total + (part[name] ?? 0), 0);
  const units = (/** @type {object[]} */ parts) =>
    ({ quantity: sum(parts, "quantity"), on_hand_change: sum(parts, "on_hand_change") });
  const shares = rows.flatMap((row) => row.locations ?? []);
  const locations = [...new Set(shares.map(({ location }) => location))]
    .map((location) => ({ location, ...units(shares.filter((share) => share.location === location)) }));
  const amounts = { refunded: sum(rows, "refunded"), corrected: sum(rows, "corrected") };
  return { ...rows[0], ...units(rows), ...amounts, ...(shares.length > 0 && { locations }) };
}

/**
 * Returns a journal entry's reason, or else its reference, unless that is the order number, which is shown already.
 * @type {(entry: Entry) => string | undefined}
 */
const reasonOf = ({ reason, reference, order_reference }) => reason ?? (reference === order_reference ? undefined : reference);

/** @type {(page: import("../page-types.js").Page, number: number) => HTMLElement} */
export function historyCard(page, number) {
  const event = (/** @type {Entry} */ entry) => {
    const line = { ...movementOf(entry, number), currency: entry.currency };
    const order = [entry.channel, entry.order_reference && isolated(entry.order_reference)].filter(Boolean).join(" ");
    const inKits = unitsIn(entry.lines.filter((row) => row.kit), number);
    const text = `${EVENTS[entry.kind]?.(line) ?? entry.kind}${inKits ? `, ${count(inKits)} in kits` : ""}${places(line)}${order && ` · ${order}`}`;
    const details = [dateTime(entry.time), entry.by, reasonOf(entry)].flatMap((part) => (part ? [isolated(part)] : [])).join(" · ");
    const warnings = entry.lines.filter((row) => row.warning && row.item_number === number);
    return [
      entry.order ? link(text, `orders/${entry.order}`) : text,
      ...warnings.map((row) => h("div", {}, journalWarningText(row))),
      h("div", { class: "on-phone muted" }, details),
    ];
  };
  const balances = new Balances(number);
  const balance = (/** @type {Entry} */ entry) => {
    const units = balances.after(entry);
    return units === undefined ? muted("–") : h("b", {}, count(units));
  };
  /** @type {import("../ui/widgets.js").Column<Entry>[]} */
  const columns = [
    ["Time", (entry) => muted(dateTime(entry.time)), "extra"],
    ["Event", event, "text"],
    ["Reason", (entry) => reasonOf(entry) ?? muted("–"), "text extra"],
    ["By", (entry) => entry.by ?? muted("–"), "extra"],
    ["Change", (entry) => changes(entry, number), "number"],
    ["Balance", balance, "number"],
  ];
  const list = pagedList(page, {
    load: async (signal) => {
      const { kind, channel, after } = page.query;
      const found = await getRows("journal", { item: number, kind, channel: channel?.toLowerCase(), order: "newest", after, limit: ROWS }, signal);
      await balances.cover(found.rows, signal);
      return found;
    },
    draw: (entries) => table("History", columns, entries, (entry) => entry.cursor),
    empty: () => "Nothing has been recorded.",
    noun: "event",
  });
  const filters = new Filters(page, list);
  return card("History", h("div", { class: "filters inline" }, filters.select("kind", "Show", KINDS), filters.channel()), list.element,
    h("p", { class: "hint" }, `The balance is the units on hand after each event, at all locations${hasShipments() ? ": with promised units, and without those to ship" : ""}.`));
}
