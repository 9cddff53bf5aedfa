//! The page of one order, with its shipments, its returns and its cancellation.

import { count, h, many } from "../dom.js";
import { money } from "../settings.js";
import { lineTitle } from "../variants.js";
import { may } from "./access.js";
import { channelFacts, reportedLines } from "./channel-order.js";
import { openForm } from "./dialogs.js";
import { checkField, choiceField, invalid, reasonField, selectField, unitsField, valuesOf } from "./fields.js";
import { balance } from "./format.js";
import { Filters } from "./lists.js";
import { Panel, patch } from "./live.js";
import { loadLocations, locationChoices, origins } from "./locations.js";
import { orderTimeline } from "./order-timeline.js";
import { orderSearch } from "./orders.js";
import { customerOf, linesOf, orderName, orderStatus, pricedLinesOf, unitsIn } from "./purchases.js";
import { get, unlessMissing } from "./requests.js";
import { shipmentCards } from "./shipments.js";
import { reallocate, shipOrder } from "./shipping.js";
import { actions, button, card, facts, link, table, titleBar, toast, variantLink } from "./widgets.js";

/** @typedef {import("./types.js").Order} Order */
/** @typedef {import("./types.js").Line} Line */
/** @typedef {import("./types.js").Location} Location */

/** @type {(order: Order) => Line[]} What the customer still has. */
const remaining = (order) => pricedLinesOf(order).map((line) => ({ ...line, quantity: line.quantity - line.returned })).filter((line) => line.quantity > 0);

/** @type {(lines: Line[]) => number} */
const worth = (lines) => lines.reduce((sum, line) => sum + line.quantity * line.unit_cost, 0);

/** @type {(lines: Line[], order: Order) => string} */
const summary = (lines, { currency }) => `${many(lines.reduce((sum, line) => sum + line.quantity, 0), "unit")} worth ${money(worth(lines), currency)}`;

/** @type {(order: Order, locations: Location[]) => void} */
function returnItems(order, locations) {
  const open = remaining(order);
  const quantities = open.map((line) => unitsField(`item-${line.item_number}`, lineTitle(line),
    { value: open.length === 1 ? 1 : 0, max: line.quantity, hint: `Up to ${count(line.quantity)}, at ${money(line.unit_cost, order.currency)} each.` }));
  const isMixed = order.to_ship?.length && order.shipped?.length;
  const which = choiceField("unshipped", "These units", [["no", "Were shipped, and have come back"], ["yes", "Were not shipped"]], "Say whether these units were shipped.");
  const options = [
    ...(isMixed ? [{ ...which, read: () => which.read() === "yes" }] : []),
    checkField("restock", "Put back into stock", true, "Turn this off for damaged or missing goods."),
    ...(locations.length && order.fulfilment !== "unshipped" ? [selectField("location", isMixed ? "Location of shipped units" : "Location", [["", "Where they came from"], ...locationChoices(locations)])] : []),
    reasonField("too small"),
  ];
  openForm({
    title: `Return items of order ${orderName(order)}`,
    intro: "The store records the return. Refund the money with your payment provider.",
    fields: [...quantities, ...options],
    submit: "Return",
    write: () => {
      const chosen = open.map((line, index) => ({ ...line, quantity: quantities[index].read() })).filter((line) => line.quantity);
      if (chosen.length === 0) invalid("Enter how many units come back.");
      const body = { lines: chosen.map(({ item_number, quantity }) => ({ item_number, quantity })), ...valuesOf(options) };
      const done = `Returned ${summary(chosen, order)} from order ${orderName(order)}.`;
      return { method: "POST", path: `/v1/orders/${order.id}/returns`, body: { ...body, if_returned: unitsIn(order.returned) }, olderBody: body, done };
    },
    explain: ({ code }) => (code === "not-bought" ? `Not saved: some of these units were returned${isMixed ? " or shipped" : ""} in the meantime. Close this form and check the order.` : undefined),
  });
}

/** @param {Order} order */
async function cancelOrder(order) {
  const reason = reasonField("ordered twice");
  const out = order.fulfilment ? unitsIn(remaining(order)) - unitsIn(order.to_ship) : 0;
  const shipped = choiceField("restock_shipped", `The ${many(out, "shipped unit")}`, [["no", "Not back"], ["yes", "Back on the shelf"]], "Say whether the shipped units are back.");
  // Any other shop presumes that they are back, and may be too old to be told so.
  const isStrict = out > 0 && (await get("/v1/shop").then((shop) => shop.strict_stock, () => true));
  const answer = () => (shipped.read() === "no" ? { restock_shipped: false } : isStrict && { restock_shipped: true });
  openForm({
    title: `Cancel order ${orderName(order)}?`,
    intro: `This ${out ? "cancels" : "puts"} ${summary(remaining(order), order)}${out ? "" : " back into stock"}, and cannot be undone. Refund the money with your payment provider.`,
    fields: out ? [shipped, reason] : [reason],
    submit: "Cancel order",
    dismiss: "Keep order",
    isDestructive: true,
    write: () => ({ method: "POST", path: `/v1/orders/${order.id}/cancel`, body: { ...valuesOf([reason]), ...(out && answer()) }, done: `Cancelled order ${orderName(order)}.` }),
    explain: ({ code }) => (code === "cancellation-unclear" ? "Not saved: units were shipped in the meantime. Close this form and check the order." : undefined),
    onDone: ({ warnings }) => warnings && !out && toast(`Cancelled order ${orderName(order)}, but units were shipped in the meantime, and count as back in stock. Count them.`),
  });
}

/** @param {Order} order */
const eraseOrder = (order) => openForm({
  title: "Erase the customer and the note?",
  intro: `This removes both from order ${orderName(order)}, and cannot be undone. Its number, items and amounts stay, and so do the customer’s other orders.`,
  submit: "Erase",
  isDestructive: true,
  write: () => ({ method: "POST", path: `/v1/orders/${order.id}/erase`, done: `Erased the customer and the note of order ${orderName(order)}.` }),
});

/** @type {(order: Order, line: import("./purchases.js").OrderLine, locations: Location[]) => string} */
function remarks(order, { item_number, sku, returned, from }, locations) {
  const toShip = unitsIn(order.to_ship, item_number);
  const parts = [sku, from && locations.length && origins(locations, from), toShip && `${count(toShip)} to ship`, returned && `${count(returned)} returned`];
  return parts.filter(Boolean).join(" · ");
}

/** @type {(order: Order, locations: Location[]) => import("./widgets.js").Column<import("./purchases.js").OrderLine>[]} */
const columnsOf = (order, locations) => [
  ["Item", (line) => [variantLink(line), h("div", { class: "muted" }, remarks(order, line, locations))], "text"],
  ["Price", (line) => money(line.unit_cost, order.currency), "number extra"],
  ["Units", (line) => count(line.quantity), "number"],
  ["Amount", (line) => money(worth([line]), order.currency), "number"],
];

/**
 * @param {import("./types.js").Page} page
 * @param {string} id as it is in the address
 */
export function orderPage(page, id) {
  /** @type {Order} */
  let order;
  const timeline = orderTimeline();
  const links = actions();
  const panel = new Panel(page, async (signal) => {
    // Browsers read a backslash as a slash, which would let a link choose another route.
    order = await get(`/v1/orders/${id.replace(/[\\#]/g, encodeURIComponent)}`, {}, signal).catch(unlessMissing);
    if (!order) return [h("p", { class: "card blank" }, "There is no order with this id.")];
    page.title(`Order ${orderName(order)}`);
    const locations = await loadLocations(may("browse") && (order.fulfilment || order.lines[0]?.from), signal);
    const events = await timeline(order, signal);
    const left = remaining(order);
    const { location } = page.query;
    patch(links, !may("read") ? [] : [
      (left.length > 0 || order.reported?.unmatched) && order.state !== "cancelled" && link("Packing slip", "pack/slips", { order: order.id, location }),
      may("stock") && unitsIn(order.to_ship) > 0 && link("Pack this order", `pack/${order.id}`, { location }),
    ]);
    const ship = may("stock") && unitsIn(order.to_ship) > 0 && button("Ship", () => shipOrder(order, locations, location), "primary");
    const move = ship && locations.length > 0 && button("Change location", () => reallocate(order, locations));
    const takeBack = may("buy") && !order.reported && left.length > 0
      ? [button("Return items", () => returnItems(order, locations)), button("Cancel order", () => cancelOrder(order), "danger")]
      : [];
    const buttons = (ship || takeBack.length > 0) && actions(ship, move, ...takeBack);
    const returns = order.returned?.length ? [["Returned", balance(worth(left) - order.total, order.currency)], ["Net", money(worth(left), order.currency)]] : [];
    const lines = order.reported ? reportedLines(order, order.reported, locations) : [table("Items", columnsOf(order, locations), linesOf(order), (line) => line.item_number)];
    const erase = may("edit") && Boolean(order.customer || order.note) && button("Erase", () => eraseOrder(order), "danger");
    return [h("div", { class: "columns" },
      h("div", { class: "stack" },
        card("Items", buttons, ...lines, facts(["Total", money(order.total, order.currency)], ...returns)),
        shipmentCards(() => order, locations)),
      h("div", { class: "stack" }, card("Details", erase, facts(
        ["Status", orderStatus(order)],
        ["Customer", order.customer && may("read") ? link(order.customer, "orders", { q: order.customer }) : customerOf(order)],
        ...channelFacts(order, may("read")),
        ["Note", order.note],
        ["References", order.references?.join(", ")],
        ["Id", h("code", {}, order.id)])), events))];
  });
  return [orderSearch(new Filters(page)), titleBar(page.title("Order"), links), panel.element];
}
