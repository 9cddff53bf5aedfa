//! The form that ships an order.

import { count, many } from "../dom.js";
import { lineTitle } from "../variants.js";
import { openForm } from "./dialogs.js";
import { invalid, selectField, textField, unitsField, valuesOf } from "./fields.js";
import { locationChoices, locationName, origins } from "./locations.js";
import { linesOf, shortId, unitsIn } from "./purchases.js";

/**
 * @param {import("./types.js").Order} order
 * @param {import("./types.js").Location[]} locations
 */
export function shipOrder(order, locations) {
  const toShip = order.to_ship ?? [];
  const open = linesOf(order).filter((line) => unitsIn(toShip, line.item_number) > 0);
  const quantities = open.map((line) => {
    const max = unitsIn(toShip, line.item_number);
    const where = locations.length ? `: ${origins(locations, toShip.filter((units) => units.item_number === line.item_number))}` : "";
    return unitsField(`item-${line.item_number}`, lineTitle(line), { value: max, max, hint: `Up to ${count(max)}${where}.` });
  });
  const options = [
    ...(locations.length ? [selectField("location", "Leaves from", [["", "Where the units are"], ...locationChoices(locations)])] : []),
    textField("reference", "Reference", "", { maxlength: 255, "data-scanned": true, hint: "Optional, such as a tracking number. It stays for good, so leave out customers’ names." }),
  ];
  openForm({
    title: "Ship items",
    intro: "Records that these units have left the shop. This cannot be undone.",
    fields: [...quantities, ...options],
    submit: "Ship",
    write: () => {
      const lines = open.map(({ item_number }, index) => ({ item_number, quantity: quantities[index].read() })).filter((line) => line.quantity);
      if (lines.length === 0) invalid("Enter how many units leave.");
      const done = `Shipped ${many(unitsIn(lines), "unit")} of order ${shortId(order.id)}.`;
      return { method: "POST", path: `/v1/orders/${order.id}/shipments`, body: { lines, ...valuesOf(options) }, done };
    },
    explain: ({ code, facts }) => {
      if (code === "below-zero") return `Not saved: ${locationName(locations, facts.location)} has only ${many(facts.left, "free unit")} of item #${facts.item_number}.`;
      return code === "not-bought" ? "Not saved: some of these units were shipped or taken back in the meantime. Close this form and check the order." : undefined;
    },
  });
}
