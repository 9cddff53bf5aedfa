//! The overview's card with the warnings of the last days.

import { h, isolated } from "../../shared/dom.js";
import { ZONE, daysAgo } from "../ui/format.js";
import { getItems } from "../ui/item-search.js";
import { pagedList } from "../ui/lists.js";
import { journalWarningText, warningRow } from "../orders/order-warnings.js";
import { shortId } from "../orders/purchases.js";
import { getRows } from "../store/requests.js";
import { card, link, variantLink } from "../ui/widgets.js";

/** @typedef {import("../types.js").JournalEntry} Entry */

const DAYS = 7;
const ENTRIES = 4;
const INTERVAL_MS = 5000;

/** @type {(entry: Entry, items: import("../types.js").Item[]) => HTMLElement[]} */
const rowsOf = ({ order = "", channel, order_reference, time, lines }, items) => lines.map((line) => {
  const name = order_reference ? [channel, isolated(order_reference)].filter(Boolean).join(" ") : shortId(order);
  const item = variantLink(items.find((one) => one.item_number === line.item_number) ?? line);
  return warningRow([item, " · ", link(`Order ${name}`, `orders/${order}`)], journalWarningText(line), time);
});

/**
 * Creates the overview's card of recent warnings. The card is hidden if there are none.
 * @type {(page: import("../page-types.js").Page) => HTMLElement}
 */
export function recentWarnings(page) {
  const frame = h("div", { hidden: true });
  const list = pagedList({ ...page, onState: () => {} }, {
    load: async (signal) => {
      const { after } = page.query;
      const query = { kind: "warning", from: daysAgo(DAYS - 1), zone: ZONE, order: "newest", after, limit: ENTRIES };
      /** @type {{rows: Entry[], next: string | null}} */
      const { rows, next } = await getRows("journal", query, signal);
      const numbers = [...new Set(rows.flatMap(({ lines }) => lines.map((line) => line.item_number)))];
      const filter = { numbers: numbers.join(","), attributes: "false", limit: numbers.length };
      const items = numbers.length ? (await getItems(filter, signal)).rows : [];
      frame.hidden = rows.length === 0 && !after;
      return { rows: rows.flatMap((entry) => rowsOf(entry, items)), next };
    },
    draw: (rows) => h("ul", { class: "messages warn" }, rows),
    empty: () => "There are none.",
    noun: "warning",
    intervalMs: INTERVAL_MS,
  });
  const intro = h("p", { class: "muted" }, `Each stays here for ${DAYS} days, even if somebody has dealt with it.`);
  frame.append(card("Recent warnings", null, intro, list.element));
  return frame;
}
