//! Units that are sold and not there, and the orders that wait for them.

import { count, h, many } from "../dom.js";
import { hasShipments } from "../settings.js";
import { may } from "./access.js";
import { dateTime } from "./format.js";
import { getItems } from "./item-search.js";
import { Panel } from "./live.js";
import { customerOf, orderLink, unitsIn } from "./purchases.js";
import { Problem, getRows } from "./requests.js";
import { unlessReadyIsUnknown } from "./waiting-orders.js";
import { badge, card, link, muted, table, variantLink } from "./widgets.js";

/** @typedef {import("./types.js").Item} Item */

const ROWS = 8;
const INTERVAL_MS = 5000;

/** @type {(error: unknown) => null} For `catch`: the panels beside these report a store that does not answer. */
function unlessRefused(error) {
  if (error instanceof Problem) return null;
  throw error;
}

/** @type {(text: string, item: Item) => HTMLElement} Without shipments, the store cannot tell which orders have left. */
export const waitingOrdersLink = (text, { item_number }) =>
  link(text, "orders", { item: `#${item_number}`, fulfilment: hasShipments() && "unshipped" });

/** @type {(page: import("./page-types.js").Page) => HTMLElement} For the overview. It is hidden while nothing is owed. */
export function owedItems(page) {
  const frame = h("div", { hidden: true });
  const panel = new Panel({ ...page, onState: () => {} }, async (signal) => {
    const items = (await getItems({ owed: true, limit: ROWS }, signal).catch(unlessRefused))?.rows ?? [];
    frame.hidden = items.length === 0;
    /** @type {import("./widgets.js").Column<Item>[]} */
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

/** @type {(item: Item, signal: AbortSignal) => Promise<HTMLElement | null>} For the page of an item that owes units. */
export async function waitingOrdersCard(item, signal) {
  if (!item.owed || !may("read")) return null;
  const { item_number } = item;
  const query = { item: item_number, fulfilment: hasShipments() && "unshipped", order: hasShipments() ? "oldest" : "newest", limit: ROWS };
  const found = await getRows("orders", { ...query, ready: hasShipments() && "false" }, signal)
    .catch((error) => unlessReadyIsUnknown(error) ?? getRows("orders", query, signal))
    .catch(unlessRefused);
  /** @type {import("./types.js").Order[]} */
  const orders = found?.rows ?? [];
  const title = hasShipments() ? "Orders that wait" : "Latest orders";
  return card(title, waitingOrdersLink("View all", item),
    h("p", { class: "muted" }, `The shelf lacks ${many(item.owed, "unit")}. Any unit that becomes free covers that first.`),
    orders.length > 0 && table(title, [
      ["Order", (order) => orderLink(order), "text"],
      ["Time", ({ time }) => muted(dateTime(time)), "extra"],
      ["Customer", customerOf, "clip"],
      ["Units", (order) => count(unitsIn(hasShipments() ? order.to_ship : order.lines, item_number)), "number"],
    ], orders, (order) => order.id));
}
