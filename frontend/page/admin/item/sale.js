//! Shows an item's limited sale: its opening time, its limit per customer, and the progress of its waiting list.

import { count } from "../../shared/dom.js";
import { may } from "../store/access.js";
import { openForm } from "../ui/dialogs.js";
import { dateTime, duration } from "../ui/format.js";
import { editSale } from "./item-forms.js";
import { actions, badge, button, card, facts, link, stats } from "../ui/widgets.js";

/** @typedef {import("../types.js").Item} Item */
/** @typedef {import("../types.js").WaitingList} WaitingList */

/** @param {Item} item */
const openNow = (item) => openForm({
  title: "Open the sale now?",
  intro: item.parts ? `Customers can buy “${item.title}” at once.` : `Customers who wait for “${item.title}” are put in random order, and the first get their turn at once. This cannot be undone.`,
  submit: "Open now",
  write: () => ({ method: "POST", path: `/v1/items/${item.item_number}/open`, done: `Opened the sale of “${item.title}”.` }),
});

/** @type {(item: Item, list: WaitingList) => HTMLElement} */
function status(item, { state, opens_at, waiting }) {
  if (!item.on_sale) return badge(waiting || opens_at ? "Paused: the list is kept, and nobody can join" : "Hidden: nobody can join", "warn");
  if (state === "drawing") return badge("Drawing places", "info");
  const isSoldOut = item.parts ? item.quantity === 0 : item.on_hand === (item.set_aside ?? 0);
  if (state === "open") return item.tracked && isSoldOut ? badge("Sold out", "bad") : badge("Open", "good");
  const seconds = Math.ceil((Date.parse(opens_at ?? "") - Date.now()) / 1000);
  return badge(seconds > 0 ? `Opens in ${duration(seconds)}` : "About to open", "info");
}

/** @type {(latest: () => Item, list: WaitingList) => HTMLElement | null} */
export function saleCard(latest, list) {
  const item = latest();
  if (!list.opens_at && !list.opened_at && !list.joined && !item.per_customer) return null;
  const buttons = may("edit") && actions(
    button("Change", () => editSale(latest(), list.waiting)),
    list.state === "scheduled" && button("Open now", () => openNow(latest()), "primary"));
  return card("Limited sale", buttons,
    list.joined > 0 && stats(["Joined", count(list.joined)], ["Waiting", count(list.waiting)], ["Got a turn", count(list.served)], ["Missed out", count(list.sold_out)]),
    facts(
      ["Status", status(item, list)],
      list.opens_at ? ["Opens", dateTime(list.opens_at)] : ["Opened", list.opened_at && dateTime(list.opened_at)],
      ["Limit per customer", item.per_customer ? count(item.per_customer) : "None"],
      ["Waiting list", may("read") && list.waiting > 0 && link("View customers", "holds", { item: `#${item.item_number}`, state: "waiting" })]));
}
