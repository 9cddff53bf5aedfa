//! Asks for the counts without which an item's stock cannot be tracked.

import { MAX_UNITS, invalid, unitsField } from "../ui/fields.js";
import { get, getLatestStock } from "../store/requests.js";
import { MAIN, askingFirst, measureOf, recorded, stockAt } from "../scan/units.js";
import { changeRow, nameOfItem, rowOf } from "./rows.js";

/**
 * One request must count all locations. So a count is sent again together with the others, and an edit is sent again
 * after them.
 * @type {import("./table.js").Asker}
 */
export async function trackingQuestion({ item_number, location: lacking }, request) {
  /** @type {[{locations: import("../types.js").Location[]}, import("../types.js").Item]} */
  const [{ locations }, stock] = await Promise.all([get("/v1/locations"), getLatestStock(item_number)]);
  const name = await nameOfItem(item_number);
  const measure = measureOf(stock);
  const isCount = request.path.endsWith("/stock");
  const row = rowOf(request, item_number);
  const places = locations.filter(({ code }) => !isCount || code !== (row?.location ?? MAIN));
  if (!row || places.length === 0) return undefined;
  const shelves = places.map(({ code, name: place }) => {
    const seen = recorded(stock, code);
    const required = locations.length === 1 || seen > 0 || Boolean(stockAt(stock, code).held) || code === lacking;
    const label = locations.length === 1 ? "Units counted" : `Units at ${place}`;
    const hint = required ? "" : "Leave it empty if there are none.";
    const units = unitsField(`units-${code}`, label, { max: MAX_UNITS, required, hint });
    return { code, seen, fields: askingFirst(units, (value) => [seen, value ?? seen]) };
  });
  const apply = () => {
    const counts = shelves
      .map(({ code, seen, fields }) => ({ location: code, [measure]: fields[0].read(), [`if_${measure}`]: seen }))
      .filter((one) => one[measure] !== null)
      .map((one) => ({ item_number, ...one, tracked: true }));
    const batch = { method: "POST", path: "/v1/stock:batch" };
    if (isCount) {
      const { reason, end_holds, accept_shortage, ...own } = row;
      return { ...batch, body: { counts: [{ item_number, ...own }, ...counts], reason, end_holds, accept_shortage } };
    }
    if (counts.length === 0) invalid("Enter the units of at least one location.");
    const first = { ...batch, body: { counts }, done: `Counted ${name}, which is tracked now.` };
    return { first, ...changeRow(request, row, { if_unchanged: { ...row.if_unchanged, tracked: true } }) };
  };
  const what = measure === "on_shelf" ? "the units on the shelf, including held ones and those to ship"
    : "the unsold units, including held ones";
  return {
    title: isCount ? "How many are at the other locations?" : "How many are there?",
    text: `The store does not know the stock of ${name}, because it was not tracked. Count ${what}.`,
    fields: shelves.flatMap(({ fields }) => fields),
    choices: [["Save the count, and track the stock", true]],
    apply,
  };
}
