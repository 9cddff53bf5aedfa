//! The dialog for joining a waiting list, which explains the rules and asks for a name and a quantity.

import { h, isolated, setText } from "../shared/dom.js";
import { CLAIM_SECONDS } from "./hold.js";
import { customerId } from "./saved.js";
import { money } from "../shared/settings.js";
import { fullTitle } from "../shared/variants.js";

/** @typedef {{item_number: number, quantity: number, max_unit_cost: number}} Line */

const when = new Intl.DateTimeFormat("en", { month: "long", day: "numeric", hour: "numeric", minute: "2-digit", timeZoneName: "short" });

/**
 * @param {import("./availability.js").Item} item
 * @param {{quantity: number, customer: string}} preset
 * @param {(line: Line, customer: string) => void} onJoin
 */
export function askToJoin(item, preset, onJoin) {
  const { item_number, cost, opens_at } = item;
  const name = h("input", { type: "text", maxlength: "255", autocomplete: "name", required: true, value: preset.customer });
  const quantity = h("input", { type: "number", min: "1", max: "1000000", inputmode: "numeric", required: true, value: preset.quantity });
  const error = h("p", { role: "alert" });
  /** @param {Event} event */
  const submit = (event) => {
    event.preventDefault();
    const customer = customerId(name.value);
    if (!customer) return setText(error, "Enter your name: each customer gets one place.");
    dialog.close();
    onJoin({ item_number, quantity: Number(quantity.value), max_unit_cost: cost }, customer);
  };
  const rule = opens_at
    ? `The sale opens on ${when.format(Date.parse(opens_at))}. A draw then orders everybody who has joined, so there is no need to hurry.`
    : "What other customers do not pay for goes to the waiting list, in order.";
  const dialog = h("dialog", { id: "join", class: "book-dialog join", "aria-labelledby": "join-title", "aria-describedby": "join-rule", onclose: () => dialog.remove() },
    h("h2", { id: "join-title" }, `Wait for “${isolated(fullTitle(item))}”`),
    h("form", { onsubmit: submit },
      h("p", { id: "join-rule" }, `${rule} When it is your turn, you have ${CLAIM_SECONDS / 60} minutes to respond on this page. The price stays ${money(cost)} each.`),
      h("label", { class: "name" }, h("span", {}, "Your name"), name),
      h("label", { class: "name" }, h("span", {}, "How many"), quantity),
      error,
      h("div", { class: "actions" },
        h("button", { type: "submit", class: "primary" }, opens_at ? "Join the draw" : "Join the waiting list"),
        h("button", { type: "button", class: "quiet", onclick: () => dialog.close() }, "Not now"))));
  document.body.append(dialog);
  dialog.showModal();
}
