//! An item's stock, and the forms to receive, count, write off and transfer it.

import { count, h, many } from "../../shared/dom.js";
import { may } from "../store/access.js";
import { openForm } from "../ui/dialogs.js";
import { MAX_UNITS, checkField, choiceField, invalid, reasonField, selectField, shortageField, textField, unitsField, valuesOf } from "../ui/fields.js";
import { signed } from "../ui/format.js";
import { locationChoices, locationFields, locationName, stockTable } from "../store/locations.js";
import { waitingOrderNames } from "../orders/order-numbers.js";
import { canBePromised, promiseUnits, takePromiseBack } from "./promises.js";
import { getLatestStock } from "../store/requests.js";
import { MAIN, askingFirst, measureOf, recorded, stockAt } from "../scan/units.js";
import { actions, button, card, stats } from "../ui/widgets.js";

/** @typedef {import("../types.js").Item} Item */
/** @typedef {import("../types.js").Location} Location */

/** @type {(item: Item, sign: number) => (units: number) => [number, number]} */
const adding = (item, sign) => (units) => [item[measureOf(item)] ?? 0, (item[measureOf(item)] ?? 0) + sign * units];

/** @type {(item: Item, locations: Location[]) => void} */
function receive(item, locations) {
  const units = unitsField("add_quantity", "Units received", { min: 1, max: MAX_UNITS, required: true });
  const fields = [...locationFields(locations), ...askingFirst(units, adding(item, 1)), reasonField("delivery 1042")];
  openForm({
    title: "Receive stock",
    intro: `Adds units to “${item.title}”.${item.promised ? ` Promised: ${count(item.promised)}.` : ""}${item.owed ? ` They first cover the ${many(item.owed, "owed unit")}.` : ""}`,
    fields,
    submit: "Receive",
    write: () => {
      const body = valuesOf(fields);
      const { item_number } = item;
      const { promised } = stockAt(item, body.location ?? MAIN);
      const doubts = promised ? [{ code: "delivery-unclear", facts: { item_number, promised } }] : [];
      const done = `Received ${many(body.add_quantity, "unit")} of “${item.title}”.`;
      return { method: "PATCH", path: `/v1/items/${item_number}`, body, done, doubts };
    },
  });
}

/** @type {(item: Item, locations: Location[]) => void} */
function writeOff(item, locations) {
  const units = unitsField("add_quantity", "Units to write off", { min: 1, max: MAX_UNITS, required: true });
  const reason = textField("reason", "Reason", "", { required: true, maxlength: 255, hint: "Such as “broken”. It stays in the history, so leave out customers’ names." });
  const fields = [...locationFields(locations), ...askingFirst(units, adding(item, -1)), reason];
  openForm({
    title: "Write off stock",
    intro: `Takes damaged or lost units of “${item.title}” from the available stock.`,
    fields,
    submit: "Write off",
    write: () => {
      const values = valuesOf(fields);
      const done = `Wrote off ${many(values.add_quantity, "unit")} of “${item.title}”.`;
      return { method: "PATCH", path: `/v1/items/${item.item_number}`, body: { ...values, add_quantity: -values.add_quantity }, done };
    },
    explain: ({ code, facts }) => (code === "below-zero"
      ? `Not saved: the shelf has only ${many(facts.left, "available unit")}. If held or sold ones are gone too, count the item instead: that records them as owed.`
      : undefined),
  });
}

/** @type {(item: Item, locations: Location[]) => void} */
function recount(item, locations) {
  const member = measureOf(item);
  const total = item[member] ?? 0;
  /**
   * Returns the stock that the store had at a location when the count began.
   * @type {(code: string) => number}
   */
  const expected = (code) => (code ? recorded(item, code) : total);
  /**
   * The newer stock that the store has reported since the count began, by location.
   * @type {Map<string, number>}
   */
  const latest = new Map();
  let location = "";
  let counted = 0;
  let races = 0;
  const choice = choiceField("changed", "The stock has changed", [["difference", "Apply my difference"], ["count", "Keep my count"]], "Choose whether to apply your difference or to keep your count.");
  choice.element.hidden = true;
  const place = locationFields(locations);
  const endHolds = checkField("end_holds", "Release the newest holds until the rest fit", false);
  endHolds.element.hidden = true;
  const track = checkField("tracked", "Track stock from now on", may("edit"), "It is not tracked now, so it never runs out, whatever you count.");
  const units = unitsField(member, "Units counted", { max: Math.max(MAX_UNITS, total), required: true });
  const shortage = shortageField();
  const checked = askingFirst(units, (value) => [expected(place[0]?.read() ?? ""), value]);
  const fields = [...place, ...checked, reasonField("year-end count"), { ...choice, read: () => null }, endHolds, shortage];
  shortage.dependsOn(fields);
  const what = member === "on_hand" ? `unsold units of “${item.title}”, including held ones` : `units of “${item.title}” on the shelf, including held ones and those to ship`;
  const debt = item.owed && member === "on_hand" ? ` Include those for the ${many(item.owed, "owed unit")}.` : "";
  openForm({
    title: "Count stock",
    intro: `Count all ${what}.${debt} ${locations.length ? "Each location is counted by itself." : `The store had ${count(total)} when you began.`}`,
    fields: item.tracked || !may("edit") ? fields : [...fields, track],
    submit: "Save count",
    write: () => {
      const values = valuesOf(fields);
      [location, counted] = [values.location ?? "", values[member]];
      const now = latest.get(location) ?? expected(location);
      const isDifference = latest.has(location) && choice.read() === "difference";
      const difference = counted - expected(location);
      const tracking = track.read() ? " It is tracked now." : " It is not tracked, so it still never runs out.";
      const remark = item.tracked ? "" : tracking;
      const name = `“${item.title}”${location && ` at ${locationName(locations, location)}`}`;
      const gap = counted !== now ? `${count(Math.abs(counted - now))} ${counted < now ? "missing" : "extra"}` : "none missing or extra";
      const done = `${isDifference ? `Applied your difference of ${signed(difference)} to` : `Counted ${many(counted, "unit")} of`} ${name}${item.tracked && !isDifference ? `: ${gap}` : ""}.${remark}`;
      const path = `/v1/items/${item.item_number}`;
      const tracked = (!item.tracked && track.read()) || undefined;
      const countFrom = (/** @type {number} */ stock) => {
        const figure = isDifference ? Math.max(stock + difference, 0) : counted;
        const body = { ...values, [member]: figure, [`if_${member}`]: stock, tracked };
        return { method: "PUT", path: `${path}/stock`, body, done };
      };
      if (!isDifference || races < 2) return countFrom(now);
      // A count is refused after any concurrent sale, so a busy till could block it for ever. After repeated refusals,
      // send a loss as an adjustment, which has no condition. A surplus must stay a count: it may be goods that came
      // back, and only a count makes the store ask about those.
      if (difference < 0 && !tracked) {
        const body = { add_quantity: difference, location: values.location, reason: values.reason ?? "Stock count" };
        return { method: "PATCH", path, body, done };
      }
      return getLatestStock(item.item_number)
        .then((stock) => countFrom(location ? recorded(stock, location) : stock[member]));
    },
    explain: async ({ code, facts }) => {
      if (code === "below-held" || code === "below-committed") shortage.ask();
      if (code === "below-held") {
        endHolds.element.hidden = false;
        const found = member === "on_hand" ? "you counted" : "your count leaves after the units to ship";
        return `Not saved: customers hold ${many(facts.held, "unit")}, more than ${found}. Count those too, release holds, or record the missing units as owed.`;
      }
      if (code === "below-committed") {
        const orders = facts.orders?.length ? ` (orders ${(await waitingOrderNames(facts.orders, item.item_number)).join(", ")})` : "";
        return `Not saved: you counted fewer than the ${many(facts.committed, "unit")} to ship${orders}. If some have left, record their shipments first. If the count is right, record the missing units as owed.`;
      }
      if (code === "below-zero") {
        races = 0;
        return "Not saved: your difference is more than the available units. Save again to record it as a count.";
      }
      if (code !== "stock-changed") return undefined;
      if (location && facts.location && facts.location !== location) {
        const other = locationName(locations, facts.location);
        return `Not saved: the stock at ${other} changed while you counted. Save again.`;
      }
      races += 1;
      latest.set(location, facts[member]);
      choice.element.hidden = false;
      // Reset "Keep my count", because that answer applied only to the previous stock change.
      choice.element.querySelectorAll("select").forEach((select) => select.value === "count" && (select.value = ""));
      const result = Math.max(counted + facts[member] - expected(location), 0);
      return `Not saved: the stock went from ${count(expected(location))} to ${count(facts[member])} while you counted. “Apply my difference” saves ${count(result)}, so that units sold meanwhile stay sold. Keep your count only if it already allows for this change.`;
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
    ...askingFirst(unitsField("quantity", "Units", { min: 1, max: MAX_UNITS, required: true }), () => [0, 0]),
    reasonField("van 3"),
  ];
  openForm({
    title: "Transfer stock",
    intro: `Moves available units of “${item.title}”. Held units and those to ship stay where they are.`,
    fields,
    submit: "Transfer",
    write: () => {
      const { quantity, ...route } = valuesOf(fields);
      if (route.from === route.to) invalid("Choose two different locations.");
      const done = `Moved ${many(quantity, "unit")} of “${item.title}” from ${locationName(locations, route.from)} to ${locationName(locations, route.to)}.`;
      return { method: "POST", path: "/v1/transfers", body: { ...route, lines: [{ item_number: item.item_number, quantity }] }, done };
    },
    explain: ({ code, facts }) => (code === "below-zero" ? `Not saved: ${locationName(locations, facts.location)} has only ${many(facts.left, "available unit")}.` : undefined),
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
  const buttons = may("stock") && actions(item.tracked && form("Receive", receive), !item.fee && form("Count", recount), item.tracked && form("Write off", writeOff),
    isSpread && form("Transfer", transfer),
    canBePromised(item) && form("Promise", promiseUnits), Boolean(item.promised) && form("Take promise back", takePromiseBack));
  return card("Stock", buttons,
    item.tracked ? totals(item) : h("p", { class: "muted" }, `Not tracked: this item never runs out.${item.held ? ` Customers hold ${many(item.held, "unit")}.` : ""}`),
    isSpread && stockTable(item, locations));
}
