//! The notice that the store is closed after a restore, and the checklist with which staff reopen it.

import { h } from "../../shared/dom.js";
import { isClosed, loadSettings, refreshSettings } from "../../shared/settings.js";
import { may } from "../store/access.js";
import { openForm } from "../ui/dialogs.js";
import { checkField, invalid } from "../ui/fields.js";
import { patch } from "../store/live.js";
import { button } from "../ui/widgets.js";

/** The steps of "After a restore" in docs/operator/recovery.md. */
const CHECKLIST = [
  ["Enter the lost orders again.", "Their units count as unsold. Have checkouts and connectors resend theirs, and enter the others under Orders. If an order needs a lost item or delivery, add that first."],
  ["Repeat later erasures.", "The erased customers are back. Check the setting of erasure by age."],
  ["Record later returns, refunds, cancellations and shipments.", "Otherwise parcels are sent twice. Then count the shelves."],
  ["Resume the webhooks.", "First repeat any later removal, change or rotation of a secret."],
  ["Reset programs that follow the store.", "Copies of its items must start over."],
  ["Check the tokens.", "The restore has listed them."],
];

export const closedNotice = h("div", { class: "closed", role: "status" });

/** Shows or removes the notice. Call this function when the settings or the rights have changed. */
export function drawClosedNotice() {
  const mayReopen = may("edit");
  const next = mayReopen ? "" : " Reopening it needs the right “edit”.";
  const notice = h("div", { class: "notice" },
    h("p", {}, h("b", {}, "The store is closed after a restore. "), `It takes only the orders and shipments that were lost. Enter them as usual.${next}`),
    mayReopen && button("Reopen the store", reopen));
  patch(closedNotice, isClosed() ? [notice] : []);
}

function reopen() {
  const isDone = checkField("is_done", "The lost orders are entered", false);
  openForm({
    title: "Reopen the store",
    intro: "The store has forgotten what happened after its backup. Before it sells again:",
    preview: h("ol", { class: "checklist" }, CHECKLIST.map(([step, why]) => h("li", {}, h("b", {}, step), ` ${why}`))),
    fields: [isDone],
    submit: "Reopen",
    isDestructive: true,
    write: () => {
      if (!isDone.read()) invalid("Confirm that the lost orders are entered. Otherwise their units are sold twice, and the store cannot be closed again.");
      return { method: "PATCH", path: "/v1/shop", body: { closed: false }, done: "Reopened the store." };
    },
    onDone: () => loadSettings().catch(refreshSettings),
  });
}
