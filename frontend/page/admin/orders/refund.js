//! The form that records a refund: money paid back without a return of goods.

import { isolated } from "../../shared/dom.js";
import { money } from "../../shared/settings.js";
import { openForm } from "../ui/dialogs.js";
import { amountField, invalid, reasonField, selectField, valuesOf } from "../ui/fields.js";
import { REFUNDS, checkUnchanged } from "./order-changes.js";
import { lineLabel, netOf, orderName } from "./purchases.js";

/** @param {import("../types.js").Order} order */
export function refundOrder(order) {
  const format = (/** @type {number} */ amount) => money(amount, order.currency);
  const lines = (order.basket ?? []).flatMap((line) => {
    const left = Math.min(line.total - (line.returned_total ?? 0) - (line.refunded ?? 0), netOf(order));
    return left > 0 ? [[line.id ?? "", `${isolated(lineLabel(order, line))}: up to ${format(left)}`]] : [];
  });
  const fields = [
    amountField("amount", "Amount", { required: true, hint: `Up to ${format(netOf(order))}.` }, order.currency),
    ...(lines.length ? [selectField("line", "For", [["", "The whole order"], ...lines])] : []),
    reasonField("arrived late"),
  ];
  openForm({
    title: `Record a refund for order ${orderName(order)}`,
    intro: "For money that you pay back without getting goods back. A return counts its own value, so it needs"
      + " no refund here. This cannot be undone. Pay the money with your payment provider.",
    fields,
    submit: "Record refund",
    write: () => {
      const body = valuesOf(fields);
      if (body.amount === 0) invalid("Enter an amount above zero.");
      const done = `Recorded a refund of ${format(body.amount)} for order ${orderName(order)}.`;
      return checkUnchanged(order, REFUNDS).then(() => ({ method: "POST", path: `/v1/orders/${order.id}/refunds`, body, done }));
    },
    explain: ({ code, facts }) =>
      (code === "refund-too-large" ? `Not saved: only ${format(facts.left)} is left to pay back.` : undefined),
  });
}
