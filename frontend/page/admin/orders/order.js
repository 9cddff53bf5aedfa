//! The page of one order, with its shipments, its returns and its cancellation.

import { h, many } from "../../shared/dom.js";
import { money } from "../../shared/settings.js";
import { may } from "../store/access.js";
import { channelFacts, reportedLines } from "./channel-order.js";
import { outcomeNotice } from "../counter/outcome.js";
import { returnItems } from "../counter/return-form.js";
import { openForm } from "../ui/dialogs.js";
import { reasonField, valuesOf } from "../ui/fields.js";
import { Filters } from "../ui/lists.js";
import { Panel, patch } from "../store/live.js";
import { loadLocations } from "../store/locations.js";
import { REFUNDS, RETURNS, SHIPMENTS, checkUnchanged } from "./order-changes.js";
import { orderSums, soldTable } from "./order-lines.js";
import { orderTimeline } from "./order-timeline.js";
import { newWarningRemark, warningsCard } from "./order-warnings.js";
import { orderSearch } from "./orders.js";
import { customerOf, goodsOf, netOf, orderName, orderStatus, unitsIn } from "./purchases.js";
import { refundOrder } from "./refund.js";
import { get, unlessMissing } from "../store/requests.js";
import { shipmentCards } from "./shipments.js";
import { reallocate, shipOrder } from "./shipping.js";
import { waitingNotice } from "./waiting-orders.js";
import { actions, button, card, facts, link, titleBar, toast } from "../ui/widgets.js";

/** @typedef {import("../types.js").Order} Order */

/** @type {(order: Order) => number} The units that the customer still has. */
const unitsKept = (order) => unitsIn(order.lines) - unitsIn(order.returned);

/** @type {(units: number, amount: number, order: Order) => string} */
const summary = (units, amount, { currency }) => `${many(units, "unit")} worth ${money(amount, currency)}`;

/** @param {Order} order */
function cancelOrder(order) {
  const reason = reasonField("ordered twice");
  const out = order.fulfilment ? unitsIn(goodsOf(order, order.lines)) - unitsIn(goodsOf(order, order.returned)) - unitsIn(order.to_ship) : 0;
  const check = () => checkUnchanged(order, REFUNDS, RETURNS, SHIPMENTS);
  openForm({
    title: `Cancel order ${orderName(order)}?`,
    intro: `This ${out ? "cancels" : "puts"} ${summary(unitsKept(order), netOf(order), order)}${out ? "" : " back into stock"}, and cannot be undone. Refund the money with your payment provider.`,
    fields: [reason],
    submit: "Cancel order",
    dismiss: "Keep order",
    isDestructive: true,
    write: () => {
      const request = { method: "POST", path: `/v1/orders/${order.id}/cancel`, body: valuesOf([reason]) };
      const doubts = out ? [{ code: "cancellation-unclear", facts: { shipped: out } }] : [];
      return check().then(() => ({ ...request, done: `Cancelled order ${orderName(order)}.`, doubts, check }));
    },
    onDone: (/** @type {import("../page-types.js").Alerts} */ after) => {
      const wasShipped = !out && after.warnings?.some(({ code }) => code === "cancellation-unclear");
      const but = wasShipped ? ", but units were shipped in the meantime, and count as back in stock. Count them" : "";
      toast(`Cancelled order ${orderName(order)}${but}.${newWarningRemark(order, after)}`);
    },
  });
}

/** @param {Order} order */
const eraseOrder = (order) => openForm({
  title: "Erase the customer and the note?",
  intro: `This removes both${order.reported ? ", and the channel’s titles of its lines," : ""} from order `
    + `${orderName(order)}, and cannot be undone. `
    + "Its number, items and amounts stay, and so do the customer’s other orders.",
  submit: "Erase personal data",
  isDestructive: true,
  write: () => ({ method: "POST", path: `/v1/orders/${order.id}/erase`, done: `Erased the customer and the note of order ${orderName(order)}.` }),
});

/**
 * @param {import("../page-types.js").Page} page
 * @param {string} id the order's id, still URL-encoded
 */
export function orderPage(page, id) {
  /** @type {Order} */
  let order;
  const timeline = orderTimeline();
  const links = actions();
  const panel = new Panel(page, async (signal) => {
    // Escape the id: browsers treat a backslash as a slash, which would let a crafted link call another route.
    order = await get(`/v1/orders/${id.replace(/[\\#]/g, encodeURIComponent)}`, {}, signal).catch(unlessMissing);
    if (!order) return [h("p", { class: "card blank" }, "There is no order with this id.")];
    page.title(`Order ${orderName(order)}`);
    const locations = await loadLocations(may("browse") && (order.fulfilment || order.lines.some((row) => row.from)), signal);
    const events = await timeline(order, signal);
    const hasUnits = unitsKept(order) > 0;
    const { location } = page.query;
    patch(links, !may("read") ? [] : [
      (hasUnits || order.reported?.unmatched) && order.state !== "cancelled" && link("Packing slip", "pack/slips", { order: order.id, location }),
      may("stock") && unitsIn(order.to_ship) > 0 && link("Pack this order", `pack/${order.id}`, { location }),
    ]);
    const ship = may("stock") && unitsIn(order.to_ship) > 0 && button("Ship", () => shipOrder(order, locations, location), "primary");
    const move = ship && locations.length > 0 && button("Change location", () => reallocate(order, locations));
    const mayChange = may("buy") && !order.reported;
    const offers = [
      ship,
      move,
      mayChange && hasUnits && button("Return items", () => returnItems(order, locations)),
      mayChange && may("price") && netOf(order) > 0 && button("Refund", () => refundOrder(order)),
      mayChange && hasUnits && button("Cancel order", () => cancelOrder(order), "danger"),
    ];
    const buttons = offers.some(Boolean) && actions(...offers);
    const lines = order.reported ? reportedLines(order, order.reported, locations) : [soldTable(order, locations)];
    const hasPersonalText = order.customer || order.note || order.reported?.lines.some(({ title }) => title);
    const erase = may("edit") && Boolean(hasPersonalText) && button("Erase personal data", () => eraseOrder(order), "danger");
    return [h("div", { class: "columns" },
      h("div", { class: "stack" },
        warningsCard(order, locations),
        card("Items", buttons, waitingNotice(order, locations), ...lines, orderSums(order)),
        shipmentCards(() => order, locations)),
      h("div", { class: "stack" }, card("Details", erase, facts(
        ["Status", orderStatus(order)],
        ["Customer", order.customer && may("read") ? link(order.customer, "orders", { q: order.customer }) : customerOf(order)],
        ...channelFacts(order, may("read")),
        ["Note", order.note],
        ["References", order.references?.join(", ")],
        ["Id", h("code", {}, order.id)])), events))];
  });
  return [orderSearch(new Filters(page)), titleBar(page.title("Order"), links), outcomeNotice(id), panel.element];
}
