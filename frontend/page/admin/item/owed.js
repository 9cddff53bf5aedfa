//! Shows owed units, which are sold but missing from the stock, and the orders that wait for them.

import { count, h, many } from "../../shared/dom.js";
import { hasShipments } from "../../shared/settings.js";
import { may } from "../store/access.js";
import { dateTime } from "../ui/format.js";
import { getItems } from "../ui/item-search.js";
import { Panel } from "../store/live.js";
import { customerOf, orderLink, unitsIn } from "../orders/purchases.js";
import { getRows, ignoring } from "../store/requests.js";
import { badge, card, link, muted, table, variantLink } from "../ui/widgets.js";

/** @typedef {import("../types.js").Item} Item */

const ROWS = 8;
const INTERVAL_MS = 5000;

/**
 * A `catch` handler that ignores failed requests, because other panels on the page already report the failure.
 * @type {(error: unknown) => null}
 */
const unlessRefused = ignoring(() => true, null);

/**
 * Links to an item's unshipped orders, or to all its orders if the shop does not record shipments.
 * @type {(text: string, item: Item) => HTMLElement}
 */
export const waitingOrdersLink = (text, { item_number }) =>
  link(text, "orders", { item: `#${item_number}`, fulfilment: hasShipments() && "unshipped" });

/**
 * Creates the overview's card of items with owed (sold but missing) units. The card is hidden if there are none.
 * @type {(page: import("../page-types.js").Page) => HTMLElement}
 */
export function owedItems(page) {
  const frame = h("div", { hidden: true });
  const panel = new Panel({ ...page, onState: () => {} }, async (signal) => {
    const items = (await getItems({ owed: true, limit: ROWS }, signal).catch(unlessRefused))?.rows ?? [];
    frame.hidden = items.length === 0;
    /** @type {import("../ui/widgets.js").Column<Item>[]} */
    const columns = [
      ["Item", (item) => [variantLink(item), item.sku && h("div", { class: "hint" }, muted(item.sku))], "text stretch"],
      ["Owed", ({ owed = 0 }) => badge(`${count(owed)} owed`, "bad"), "number"],
    ];
    if (may("read")) columns.push(["Orders", (item) => waitingOrdersLink("View orders", item), "number"]);
    return [items.length > 0 && card("Owed units", link("View all", "items", { show: "owed" }),
      h("p", { class: "muted" }, "These units are sold and not there. Receive them, or cancel an order."),
      table("Owed units", columns, items, (item) => item.item_number))];
  }, INTERVAL_MS);
  frame.append(panel.element);
  return frame;
}

/**
 * Creates the card that lists the orders waiting for an item's owed units, or returns `null` if none are owed.
 * @type {(item: Item, signal: AbortSignal) => Promise<HTMLElement | null>}
 */
export async function waitingOrdersCard(item, signal) {
  if (!item.owed || !may("read")) return null;
  const { item_number } = item;
  const query = { item: item_number, fulfilment: hasShipments() && "unshipped", order: hasShipments() ? "oldest" : "newest", limit: ROWS };
  const found = await getRows("orders", { ...query, ready: hasShipments() && "false" }, signal).catch(unlessRefused);
  /** @type {import("../types.js").Order[]} */
  const orders = found?.rows ?? [];
  const title = hasShipments() ? "Orders that wait" : "Latest orders";
  return card(title, waitingOrdersLink("View all", item),
    h("p", { class: "muted" }, `The shelf lacks ${many(item.owed, "unit")}. Any unit that becomes available covers that first.`),
    orders.length > 0 && table(title, [
      ["Order", (order) => orderLink(order), "text"],
      ["Time", ({ time }) => muted(dateTime(time)), "extra"],
      ["Customer", customerOf, "clip"],
      ["Units", (order) => count(unitsIn(hasShipments() ? order.to_ship : order.lines, item_number)), "number"],
    ], orders, (order) => order.id));
}
