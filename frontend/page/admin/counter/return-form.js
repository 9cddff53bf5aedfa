//! The form that records a return. It shows what to pay back, and afterwards offers an exchange.

import { many } from "../../shared/dom.js";
import { currency, money } from "../../shared/settings.js";
import { partsOf, soldLines } from "../../shared/sold.js";
import { fullTitle } from "../../shared/variants.js";
import { may } from "../store/access.js";
import { checkField, invalid, reasonField, selectField, valuesOf } from "../ui/fields.js";
import { locationChoices } from "../store/locations.js";
import { REFUNDS, SHIPMENTS, checkUnchanged } from "../orders/order-changes.js";
import { newWarningRemark } from "../orders/order-warnings.js";
import { lineOf } from "../packing/parcels.js";
import { orderName, returnedTotal, unitsIn } from "../orders/purchases.js";
import { button, toast } from "../ui/widgets.js";
import { openLineForm } from "./line-form.js";
import { newOrder } from "./new-order.js";
import { showOutcome } from "./outcome.js";
import { ReturnLines } from "./return-lines.js";
import { returnWorth } from "./return-worth.js";

/** @typedef {import("../types.js").Order} Order */
/** @typedef {import("../types.js").Location} Location */

/** @type {(order: Order, locations: Location[]) => import("../ui/fields.js").Field[]} */
function optionFields(order, locations) {
  const isMixed = order.fulfilment === "partly-shipped";
  const restock = checkField("restock", "Put back into stock", true, "Turn this off for damaged or missing goods.");
  const places = [["", "Where they came from"], ...locationChoices(locations)];
  return [
    // The box says that the goods can be sold. Whether a count has included them is another question.
    { ...restock, read: () => (restock.read() ? null : false) },
    ...(locations.length && order.fulfilment !== "unshipped" ? [selectField("location", isMixed ? "Location of shipped units" : "Location", places)] : []),
    reasonField("too small"),
  ];
}

/**
 * Foresees the question whether the units were shipped: an item has both kinds, and not all of them come back.
 * @type {(order: Order, units: number[][]) => import("../store/writes.js").Doubt[]}
 */
function doubtsAbout(order, units) {
  const back = soldLines(order).flatMap((line, at) =>
    partsOf(line).map(({ item_number }, part) => ({ item_number, quantity: units[at][part] })));
  const unclear = back.find(({ item_number, quantity }) => {
    const kept = unitsIn(order.lines, item_number) - unitsIn(order.returned, item_number);
    const toShip = unitsIn(order.to_ship, item_number);
    return quantity > 0 && toShip > 0 && toShip < kept && unitsIn(back, item_number) < kept;
  });
  return unclear ? [{ code: "return-unclear", facts: unclear }] : [];
}

/**
 * Explains why the order lacks the units. The form has checked them against all that was left of the order, but not
 * against what is left to ship.
 * @type {(order: Order, facts: {item_number: number, left: number}, isUnshipped?: boolean) => string}
 */
function explainExcess(order, { item_number, left }, isUnshipped) {
  if (!isUnshipped) return "Not saved: some of these units were returned in the meantime. Close this form and check the order.";
  return `Not saved: the order has ${many(left, "unit")} of “${fullTitle(lineOf(order, item_number))}” left to ship.`
    + " Take back shipped units, and items such as postage, in a return of their own.";
}

/** @type {(order: Order, after: Order, shown: number | undefined) => void} */
function finish(order, after, shown) {
  // The response lacks the amount until the upgrade from the previous release is finished.
  const worth = after.return_amount ?? returnedTotal(after) - returnedTotal(order);
  const amount = money(worth, order.currency);
  const units = many(unitsIn(after.returned) - unitsIn(order.returned), "unit");
  toast(`Returned ${units} worth ${amount} from order ${orderName(order)}.${newWarningRemark(order, after)}`);
  const changed = shown === undefined || shown === worth ? "" : ` That is not the ${money(shown, order.currency)} that the form showed, because the order changed at the last moment.`;
  // Amounts in two currencies have no difference.
  const mayExchange = may("browse") && currency(order.currency).code === currency().code;
  const next = mayExchange && button("Exchange for other items", () => newOrder({ exchange: { order, worth } }), "primary");
  showOutcome(`Returned ${units}. Pay back ${amount}.${changed}`, next || undefined);
  // The dialog is still open, and gives the focus back to its opener when it closes.
  if (next) queueMicrotask(() => next.focus());
}

/** @type {(order: Order, locations: Location[]) => void} */
export function returnItems(order, locations) {
  const lines = new ReturnLines(order);
  const options = optionFields(order, locations);
  const cap = order.refunded ? ` After the refunds of ${money(order.refunded, order.currency)}, a return is worth at most what is left.` : "";
  const worth = () => {
    const units = lines.units();
    return units && returnWorth(order, units);
  };
  const sums = () => {
    const amount = worth();
    return [["Pay back", amount === undefined ? "–" : money(amount, order.currency)]];
  };
  // The store itself checks for other returns, by `if_returned`.
  const check = () => checkUnchanged(order, REFUNDS, SHIPMENTS);
  const request = async () => {
    await lines.entry.settle();
    const chosen = lines.read();
    if (chosen.length === 0) invalid("Scan what comes back, or enter its units.");
    const body = { lines: chosen, ...valuesOf(options), if_returned: unitsIn(order.returned) };
    const doubts = doubtsAbout(order, lines.units() ?? invalid("Enter no more units than are left."));
    await check();
    const done = `Returned items from order ${orderName(order)}.`;
    return { method: "POST", path: `/v1/orders/${order.id}/returns`, body, done, doubts, check };
  };
  openLineForm(lines.entry, sums, {
    title: `Return items of order ${orderName(order)}`,
    intro: `The store records the return. Pay the money back at your till or with your payment provider.${cap}`,
    fields: [lines, ...options],
    submit: "Return",
    write: () => {
      // Read the fields before they are locked, so that an invalid one can take the focus.
      lines.read();
      return request();
    },
    onDone: (after) => finish(order, after, worth()),
    explain: ({ code, facts, sent }) =>
      (code === "not-bought" ? explainExcess(order, facts, sent?.unshipped) : undefined),
  });
}
