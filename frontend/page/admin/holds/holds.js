//! The page that lists active holds (reservations) and waiting-list entries.

import { count, h } from "../../shared/dom.js";
import { money } from "../../shared/settings.js";
import { partsText, soldLines, waitingText } from "../../shared/sold.js";
import { hasTokens, may } from "../store/access.js";
import { openForm } from "../ui/dialogs.js";
import { duration } from "../ui/format.js";
import { holdersPanel } from "./holders.js";
import { itemFilter } from "../ui/item-search.js";
import { Filters, PAGE_SIZE, pagedList } from "../ui/lists.js";
import { contents, customerOf } from "../orders/purchases.js";
import { getRows } from "../store/requests.js";
import { badge, button, muted, table, titleBar, variantLink } from "../ui/widgets.js";

/** @typedef {import("../types.js").Hold} Hold */
/** @typedef {import("../ui/widgets.js").Column<Hold>} Column */

/** @type {(hold: Hold) => HTMLElement} */
function releaseButton(hold) {
  const who = hold.customer ? `“${hold.customer}”` : "The customer";
  const { done, ...form } = hold.state === "waiting"
    ? { title: "Remove from the waiting list?", intro: `${who} loses their place for ${contents(hold)}.`, submit: "Remove", done: "Removed the place" }
    : { title: "Release this hold?", intro: `${who} loses ${contents(hold)}, and may be paying right now.`, submit: "Release", done: "Released the hold" };
  const write = () => ({ method: "DELETE", path: `/v1/holds/${hold.id}`, done: `${done} for ${contents(hold)}.` });
  return button(form.submit, () => openForm({ ...form, isDestructive: true, write }));
}

/** @type {(hold: Hold) => HTMLElement[]} */
const heldLines = (hold) => soldLines(hold).map((line) => h("div", {},
  `${count(line.quantity)} × `, variantLink(line), hold.basket && muted(` for ${money(line.total, hold.currency)}`),
  waitingText(hold, line) && [" ", badge(waitingText(hold, line), "warn")],
  line.parts && h("div", { class: "kit-part hint" }, `Each: ${partsText(line.parts)}`)));

/** @type {(hold: Hold) => import("../page-types.js").Child[]} */
const totalOf = ({ total, discount = 0, currency }) =>
  [money(total, currency), discount > 0 && h("div", { class: "hint" }, `after ${money(discount, currency)} discount`)];

/** @type {(areWaiting: boolean) => Column[]} */
function columns(areWaiting) {
  /** @type {Column[]} */
  const shown = [
    ["Customer", (hold) => [
      customerOf(hold),
      h("div", { class: "on-phone muted" }, hold.basket || hold.waiting_for ? [...heldLines(hold), "Total ", ...totalOf(hold)] : contents(hold)),
      hold.by && h("div", { class: "hint" }, `by ${hold.by}`),
    ], "clip"],
    ["Items", heldLines, "text extra"],
    ["Total", totalOf, "number extra"],
    areWaiting
      ? ["Position", ({ position }) => (position ? count(position) : muted("Not drawn")), "number"]
      : ["Time left", (hold) => duration(hold.seconds_left), "number timer"],
  ];
  return may("buy") ? [...shown, ["Action", releaseButton, "number"]] : shown;
}

/** @param {import("../page-types.js").Page} page */
export function holdsPage(page) {
  const { query } = page;
  const areWaiting = () => query.state === "waiting";
  const list = pagedList(page, {
    load: async (signal) => {
      const item = await itemFilter(query.item, signal);
      return getRows("holds", { customer: query.q, item, by: query.by, state: areWaiting() && "waiting", after: query.after, limit: PAGE_SIZE }, signal);
    },
    draw: (holds) => table("Holds", columns(areWaiting()), holds, (hold) => hold.id),
    empty: () => {
      if (query.q || query.item || query.by) return "Nothing matches these filters.";
      return areWaiting() ? "Nobody is waiting." : "No live holds. A hold keeps units for a customer who is about to pay.";
    },
    noun: "result",
  });
  const filters = new Filters(page, list);
  return [
    filters.search("Search by customer"),
    titleBar(page.title("Holds")),
    hasTokens() && holdersPanel(page).element,
    h("div", { class: "card" },
      h("div", { class: "filters" },
        filters.item(),
        (hasTokens() || query.by) && filters.input("by", "Token name", { placeholder: "All", size: 12, autocapitalize: "off", spellcheck: "false" }),
        filters.select("state", "Show", [["", "Live holds"], ["waiting", "Waiting list"]])),
      list.element),
  ];
}
