//! The page of one order, with its returns and its cancellation.

import { count, h, many } from "../dom.js";
import { money } from "../settings.js";
import { may } from "./access.js";
import { openForm } from "./dialogs.js";
import { checkField, invalid, reasonField, unitsField, valuesOf } from "./fields.js";
import { balance, dateTime } from "./format.js";
import { Filters } from "./lists.js";
import { Panel } from "./live.js";
import { orderSearch } from "./orders.js";
import { customerOf, linesOf, orderStatus, shortId } from "./purchases.js";
import { get, unlessMissing } from "./requests.js";
import { actions, button, card, facts, itemLink, link, table, titleBar } from "./widgets.js";

/** @typedef {import("./types.js").Order} Order */
/** @typedef {import("./types.js").Line} Line */

/** @type {(order: Order) => Line[]} What the customer still has. */
const remaining = (order) => linesOf(order).map((line) => ({ ...line, quantity: line.quantity - line.returned })).filter((line) => line.quantity > 0);

/** @type {(lines: Line[]) => number} */
const worth = (lines) => lines.reduce((sum, line) => sum + line.quantity * line.unit_cost, 0);

/** @type {(lines: Line[]) => string} */
const summary = (lines) => `${many(lines.reduce((sum, line) => sum + line.quantity, 0), "unit")} worth ${money(worth(lines))}`;

/** @param {Order} order */
function returnItems(order) {
  const open = remaining(order);
  const quantities = open.map(({ item_number, title, quantity, unit_cost, sku }) => unitsField(`item-${item_number}`, sku ? `${title} (${sku})` : title,
    { value: open.length === 1 ? 1 : 0, max: quantity, hint: `Up to ${count(quantity)}, at ${money(unit_cost)} each.` }));
  const options = [checkField("restock", "Put back into stock", true, "Turn this off for damaged goods."), reasonField("too small")];
  openForm({
    title: "Return items",
    intro: "The store records the return. Refund the money with your payment provider.",
    fields: [...quantities, ...options],
    submit: "Return",
    write: () => {
      const chosen = open.map((line, index) => ({ ...line, quantity: quantities[index].read() })).filter((line) => line.quantity);
      if (chosen.length === 0) invalid("Enter how many units come back.");
      const body = { lines: chosen.map(({ item_number, quantity }) => ({ item_number, quantity })), ...valuesOf(options) };
      return { method: "POST", path: `/v1/orders/${order.id}/returns`, body, done: `Returned ${summary(chosen)} from order ${shortId(order.id)}.` };
    },
    explain: ({ code }) => (code === "not-bought" ? "Not saved: some of these units were returned in the meantime. Close this form and check the order." : undefined),
  });
}

/** @param {Order} order */
function cancelOrder(order) {
  const fields = [reasonField("ordered twice")];
  openForm({
    title: "Cancel this order?",
    intro: `This puts ${summary(remaining(order))} back into stock, and cannot be undone. Refund the money with your payment provider.`,
    fields,
    submit: "Cancel order",
    dismiss: "Keep order",
    isDestructive: true,
    write: () => ({ method: "POST", path: `/v1/orders/${order.id}/cancel`, body: valuesOf(fields), done: `Cancelled order ${shortId(order.id)}.` }),
  });
}

/** @type {import("./widgets.js").Column<import("./purchases.js").OrderLine>[]} */
const COLUMNS = [
  ["Item", (line) => [itemLink(line), h("div", { class: "muted" }, [line.sku, line.returned && `${count(line.returned)} returned`].filter(Boolean).join(" · "))], "text"],
  ["Price", (line) => money(line.unit_cost), "number extra"],
  ["Units", (line) => count(line.quantity), "number"],
  ["Amount", (line) => money(worth([line])), "number"],
];

/**
 * @param {import("./types.js").Page} page
 * @param {string} id as it is in the address
 */
export function orderPage(page, id) {
  /** @type {Order} */
  let order;
  const panel = new Panel(page, async (signal) => {
    // Browsers read a backslash as a slash, which would let a link choose another route.
    order = await get(`/v1/orders/${id.replace(/[\\#]/g, encodeURIComponent)}`, {}, signal).catch(unlessMissing);
    if (!order) return [h("p", { class: "card blank" }, "There is no order with this id.")];
    page.title(`Order ${shortId(order.id)}`);
    const left = remaining(order);
    const buttons = may("buy") && left.length > 0
      && actions(button("Return items", () => returnItems(order)), button("Cancel order", () => cancelOrder(order), "danger"));
    const returns = order.returned?.length ? [["Returned", balance(worth(left) - order.total)], ["Net", money(worth(left))]] : [];
    return [h("div", { class: "columns" },
      card("Items", buttons, table("Items", COLUMNS, linesOf(order), (line) => line.item_number), facts(["Total", money(order.total)], ...returns)),
      card("Details", null, facts(
        ["Status", orderStatus(order)],
        ["Placed", dateTime(order.time)],
        ["Customer", order.customer && may("read") ? link(order.customer, "orders", { q: order.customer }) : customerOf(order)],
        ["Note", order.note],
        ["Id", h("code", {}, order.id)])))];
  });
  return [orderSearch(new Filters(page)), titleBar(page.title("Order")), panel.element];
}
