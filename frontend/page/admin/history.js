//! An item's entries in the journal, newest first.

import { count, h, isolated } from "../dom.js";
import { hasShipments, money } from "../settings.js";
import { dateTime, signed } from "./format.js";
import { Filters, pagedList } from "./lists.js";
import { getRows } from "./requests.js";
import { card, link, muted, table } from "./widgets.js";

/** @typedef {import("./types.js").Entry} Entry */
/** @typedef {import("./types.js").Movement} Movement */

const ROWS = 20;
const KINDS = [["", "Everything"], ["order", "Orders"], ["return,cancel", "Returns"], ["opening,added,adjustment,count", "Stock changes"], ["price", "Prices"]];

/** @type {Record<string, (line: Movement) => string>} */
const EVENTS = {
  opening: () => "Opening balance",
  added: () => "Item added",
  order: ({ quantity }) => `Sold ${count(quantity)}`,
  return: ({ quantity, on_hand_change }) => `Returned ${count(quantity)}${on_hand_change ? "" : ", not restocked"}`,
  cancel: () => "Order cancelled",
  adjustment: ({ quantity, on_hand_change }) => `${on_hand_change > 0 ? "Received" : "Adjusted by"} ${count(quantity)}`,
  count: ({ quantity, locations }) => (locations ? `Counted, ${count(quantity)} on hand in all` : `Counted ${count(quantity)}${hasShipments() ? " unsold" : ""}`),
  price: ({ unit_cost, previous_unit_cost = 0, currency }) => `Price from ${money(previous_unit_cost, currency)} to ${money(unit_cost, currency)}`,
  withdrawn: () => "Item withdrawn",
  shipment: ({ quantity }) => `Shipped ${count(quantity)}`,
  transfer: ({ quantity }) => `Moved ${count(quantity)}`,
  "shipment-change": () => "Shipment’s reference changed",
  "shipment-cancel": ({ quantity }) => `Shipment of ${count(quantity)} cancelled`,
  reallocation: ({ quantity }) => `${count(quantity)} to ship from another location`,
  "set-aside": ({ quantity }) => `Set aside ${count(quantity)}`,
  "put-on-sale": ({ quantity }) => `Made ${count(quantity)} available`,
  "item-shipping": ({ requires_shipping }) => (requires_shipping ? "Needs shipping" : "Needs no shipping"),
};

/** @type {(line: Movement) => string} " (main −2, berlin +2)" */
function places({ locations = [] }) {
  const parts = locations.map(({ location, on_hand_change, quantity }) =>
    (locations.length > 1 ? `${location} ${quantity && !on_hand_change ? count(quantity) : signed(on_hand_change)}` : location));
  return parts.length ? ` (${parts.join(", ")})` : "";
}

/** @type {(entry: Entry, number: number) => Movement} An order has other items too, and may have this one twice. */
const movementOf = (entry, number) => entry.lines.filter((line) => line.item_number === number)
  .reduce((a, b) => ({ ...a, quantity: a.quantity + b.quantity, on_hand_change: a.on_hand_change + b.on_hand_change }));

/** @type {(page: import("./types.js").Page, number: number) => HTMLElement} */
export function historyCard(page, number) {
  const event = (/** @type {Entry} */ entry) => {
    const line = { ...movementOf(entry, number), currency: entry.currency };
    const text = `${EVENTS[entry.kind]?.(line) ?? entry.kind}${places(line)}`;
    const details = [dateTime(entry.time), entry.by, entry.reason ?? entry.reference].flatMap((part) => (part ? [isolated(part)] : [])).join(" · ");
    return [entry.order ? link(text, `orders/${entry.order}`) : text, h("div", { class: "on-phone muted" }, details)];
  };
  /** @type {import("./widgets.js").Column<Entry>[]} */
  const columns = [
    ["Time", (entry) => muted(dateTime(entry.time)), "extra"],
    ["Event", event, "text"],
    ["Reason", (entry) => entry.reason ?? entry.reference ?? muted("–"), "text extra"],
    ["By", (entry) => entry.by ?? muted("–"), "extra"],
    ["Change", (entry) => signed(movementOf(entry, number).on_hand_change), "number"],
  ];
  const list = pagedList(page, {
    load: (signal) => getRows("journal", { item: number, kind: page.query.kind, order: "newest", after: page.query.after, limit: ROWS }, signal),
    draw: (entries) => table("History", columns, entries, (entry) => entry.cursor),
    empty: () => "Nothing has been recorded.",
    noun: "event",
  });
  return card("History", h("div", { class: "filters inline" }, new Filters(page, list).select("kind", "Show", KINDS)), list.element);
}
