//! An item's stock, and the forms to receive, count and transfer it.

import { count, h, many } from "../dom.js";
import { may } from "./access.js";
import { openForm } from "./dialogs.js";
import { MAX_UNITS, checkField, choiceField, invalid, reasonField, selectField, shortageField, unitsField, valuesOf } from "./fields.js";
import { locationChoices, locationFields, locationName, stockTable } from "./locations.js";
import { canBePromised, promiseUnits, takePromiseBack } from "./promises.js";
import { shortId } from "./purchases.js";
import { actions, button, card, stats, toast } from "./widgets.js";
import { send } from "./writes.js";

/** @typedef {import("./types.js").Item} Item */
/** @typedef {import("./types.js").Location} Location */

/** @type {(item: Item, locations: Location[]) => void} */
function receive(item, locations) {
  const units = unitsField("add_quantity", "Units received", { min: 1, max: MAX_UNITS, required: true });
  const choice = choiceField("arrived", "This delivery", [["yes", "Is the arrival of promised units"], ["no", "Comes on top of the promised units"]], "Say whether these are the promised units.");
  choice.element.hidden = !item.promised;
  const arrived = { ...choice, read: () => (choice.element.hidden ? null : choice.read() === "yes") };
  const fields = [...locationFields(locations), units, arrived, reasonField("delivery 1042")];
  openForm({
    title: "Receive stock",
    intro: `Adds units to “${item.title}”.${item.promised ? ` Promised: ${count(item.promised)}.` : ""}${item.owed ? ` They first cover the ${many(item.owed, "owed unit")}.` : ""}`,
    fields,
    submit: "Receive",
    write: () => {
      const body = valuesOf(fields);
      return { method: "PATCH", path: `/v1/items/${item.item_number}`, body, done: `Received ${many(body.add_quantity, "unit")} of “${item.title}”.` };
    },
    explain: ({ code, facts }) => {
      if (code !== "delivery-unclear") return undefined;
      choice.element.hidden = false;
      return `Not saved: this item now has ${many(facts.promised, "promised unit")}. Say whether these are the ones.`;
    },
  });
}

/** @type {(item: Item) => Promise<unknown>} */
const startTracking = ({ item_number, title }) => send({ method: "PATCH", path: `/v1/items/${item_number}`, body: { tracked: true }, done: `“${title}” is tracked now.` })
  .catch((error) => toast(`“${title}” is still not tracked: ${error.message}`));

/** @type {(item: Item, locations: Location[]) => void} */
function recount(item, locations) {
  const member = item.on_shelf === undefined ? "on_hand" : "on_shelf";
  /** @type {Record<string, number>} What the store had when the count began, by location. */
  const expected = { "": item[member] ?? 0, ...Object.fromEntries((item.locations ?? []).map((row) => [row.location, row[member]])) };
  let location = "";
  const endHolds = checkField("end_holds", "Release the newest holds until the rest fit", false);
  endHolds.element.hidden = true;
  const track = checkField("tracked", "Track stock from now on", may("edit"), "It is not tracked now, so it never runs out, whatever you count.");
  const units = unitsField(member, "Units counted", { max: Math.max(MAX_UNITS, expected[""]), required: true });
  const shortage = shortageField();
  const fields = [...locationFields(locations), units, reasonField("water damage"), endHolds, shortage];
  shortage.dependsOn(fields);
  const what = member === "on_hand" ? `unsold units of “${item.title}”, including held ones` : `units of “${item.title}” on the shelf, including held ones and those to ship`;
  const debt = item.owed && member === "on_hand" ? ` Include those for the ${many(item.owed, "owed unit")}.` : "";
  openForm({
    title: "Count stock",
    intro: `Count all ${what}.${debt} ${locations.length ? "Each location is counted by itself." : `The store had ${count(expected[""])} when you began.`}`,
    fields: item.tracked || !may("edit") ? fields : [...fields, track],
    submit: "Save count",
    write: () => {
      const values = valuesOf(fields);
      location = values.location ?? "";
      const remark = item.tracked || track.read() ? "" : " It is not tracked, so it still never runs out.";
      const done = `Counted ${many(values[member], "unit")} of “${item.title}”${location && ` at ${locationName(locations, location)}`}.${remark}`;
      return { method: "PUT", path: `/v1/items/${item.item_number}/stock`, body: { ...values, [`if_${member}`]: expected[location] ?? 0 }, done };
    },
    onDone: () => !item.tracked && track.read() && startTracking(item),
    explain: ({ code, facts }) => {
      if (code === "below-held" || code === "below-committed") shortage.ask();
      if (code === "below-held") {
        endHolds.element.hidden = false;
        const counted = member === "on_hand" ? "you counted" : "your count leaves after the units to ship";
        return `Not saved: customers hold ${many(facts.held, "unit")}, more than ${counted}. Count those too, release holds, or record the missing units as owed.`;
      }
      if (code === "below-committed") {
        const orders = facts.orders?.length ? ` (orders ${facts.orders.map(shortId).join(", ")})` : "";
        return `Not saved: you counted fewer than the ${many(facts.committed, "unit")} to ship${orders}. If some have left, record their shipments first. If the count is right, record the missing units as owed.`;
      }
      if (code !== "stock-changed") return undefined;
      const before = expected[location] ?? 0;
      expected[location] = facts[member];
      return `Not saved: the stock went from ${count(before)} to ${count(facts[member])} while you counted. Check your count, then save again.`;
    },
  });
}

/** @type {(item: Item, locations: Location[]) => void} */
function transfer(item, locations) {
  const choices = locationChoices(locations);
  const source = item.locations?.find((row) => row.available > 0)?.location ?? choices[0][0];
  const fields = [
    selectField("from", "From", choices, source),
    selectField("to", "To", choices, choices.find(([code]) => code !== source)?.[0]),
    unitsField("quantity", "Units", { min: 1, max: MAX_UNITS, required: true }),
    reasonField("van 3"),
  ];
  openForm({
    title: "Transfer stock",
    intro: `Moves free units of “${item.title}”. Held units and those to ship stay where they are.`,
    fields,
    submit: "Transfer",
    write: () => {
      const { quantity, ...route } = valuesOf(fields);
      if (route.from === route.to) invalid("Choose two different locations.");
      const done = `Moved ${many(quantity, "unit")} of “${item.title}” from ${locationName(locations, route.from)} to ${locationName(locations, route.to)}.`;
      return { method: "POST", path: "/v1/transfers", body: { ...route, lines: [{ item_number: item.item_number, quantity }] }, done };
    },
    explain: ({ code, facts }) => (code === "below-zero" ? `Not saved: ${locationName(locations, facts.location)} has only ${many(facts.left, "free unit")}.` : undefined),
  });
}

/** @type {(item: Item) => HTMLElement} */
function totals({ on_hand, on_shelf, committed = 0, held, set_aside, quantity, owed, promised, sellable }) {
  const first = on_shelf === undefined ? [["On hand", count(on_hand)]] : [["On shelf", count(on_shelf)], ["To ship", count(committed)]];
  const ifAny = (/** @type {number | undefined} */ units) => (units ? count(units) : null);
  return stats(...first, ["Held", count(held)], ["Set aside", ifAny(set_aside)], ["Available", count(quantity)], ["Owed", ifAny(owed)], ["Promised", ifAny(promised)],
    ["Sellable now", typeof sellable === "number" && (sellable !== quantity || owed || promised) ? count(sellable) : null]);
}

/** @type {(latest: () => Item, locations: Location[]) => HTMLElement} */
export function stockCard(latest, locations) {
  const item = latest();
  const form = (/** @type {string} */ label, /** @type {typeof receive} */ open) => button(label, () => open(latest(), locations));
  const isSpread = item.tracked && locations.length > 0;
  const buttons = may("stock") && actions(item.tracked && form("Receive", receive), form("Count", recount), isSpread && form("Transfer", transfer),
    canBePromised(item) && form("Promise", promiseUnits), Boolean(item.promised) && form("Take promise back", takePromiseBack));
  return card("Stock", buttons,
    item.tracked ? totals(item) : h("p", { class: "muted" }, `Not tracked: this item never runs out.${item.held ? ` Customers hold ${many(item.held, "unit")}.` : ""}`),
    isSpread && stockTable(item, locations));
}
