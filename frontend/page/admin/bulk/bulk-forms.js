//! The forms for changing many items at once. A refused item does not block the rest.

import { isolated, many } from "../../shared/dom.js";
import { money } from "../../shared/settings.js";
import { fullTitle } from "../../shared/variants.js";
import { lastJob, newJob } from "./bulk-job.js";
import { openPreview } from "./bulk-preview.js";
import { run, showEarlier } from "./bulk-status.js";
import { openForm } from "../ui/dialogs.js";
import { invalid, percentField, priceField, selectField } from "../ui/fields.js";
import { signed } from "../ui/format.js";
import { topicField } from "../store/topics.js";

/** @typedef {import("../types.js").Item} Item */
/**
 * Opens a form for a bulk change. `isOneLocation` means that the items' stock figures cover only one location.
 * @typedef {(items: Item[], onDone: () => void, isOneLocation: boolean) => void} Form
 */
/** @typedef {import("./bulk-job.js").Plan & {note?: string | false}} Plan */

/** @type {(item: Item, from: unknown, to: unknown, guard?: object) => import("./bulk-job.js").Row} */
const row = (item, from, to, guard) => ({ number: item.item_number, title: fullTitle(item), from, to, guard });

/**
 * Starts a bulk change: shows the form, then a preview, and runs the job once the user confirms.
 * @param {{title: string, intro?: string, fields: import("../ui/fields.js").Field[]} | null} form `null` if there is
 *   nothing to ask
 * @param {() => Plan} makePlan may throw `Invalid`
 * @param {() => void} onDone
 */
function begin(form, makePlan, onDone) {
  const earlier = lastJob();
  if (earlier?.canContinue) return showEarlier(earlier);
  const ask = form ? () => openForm({ ...form, submit: "Preview", write: preview }) : undefined;
  const preview = () => {
    const { name, field, rows, note = false } = makePlan();
    const plan = { name, field, rows: rows.filter(({ from, to }) => from !== to) };
    const same = rows.length - plan.rows.length;
    const onConfirm = () => {
      const other = lastJob();
      if (other && (other !== earlier || other.canContinue)) showEarlier(other);
      else run(newJob(plan), onDone);
    };
    const notes = [
      note,
      same > 0 && `${many(same, "item needs", "items need")} no change.`,
      plan.rows.length > 0 && Boolean(earlier?.undoRows().length) && `Your last change was “${earlier?.plan.name}”. After this one, it can no longer be undone.`,
    ];
    openPreview(plan, { notes, verb: field === "withdrawn" ? "Withdraw" : "Change", onConfirm, onBack: ask });
    return null;
  };
  (ask ?? preview)();
}

/**
 * Returns `cost` changed by `change` hundredths of a percent. Halves are rounded up.
 * @type {(cost: number, change: number) => number}
 */
const changedBy = (cost, change) => Number((BigInt(cost) * BigInt(10_000 + change) + 5000n) / 10_000n);

/** @type {Form} */
export function changePrices(items, onDone) {
  const how = selectField("how", "Change", [["percent", "By a percentage"], ["fixed", "To one price"]]);
  const percent = percentField("percent", "Percent", "Such as +5 or -20. Prices are rounded to the smallest unit.");
  const price = priceField(undefined);
  const isFixed = () => how.read() === "fixed";
  price.element.hidden = true;
  how.element.addEventListener("change", () => ([percent.element.hidden, price.element.hidden] = [isFixed(), !isFixed()]));
  begin({ title: `Change the price of ${many(items.length, "item")}`, fields: [how, percent, price] }, () => {
    const value = (isFixed() ? price : percent).read();
    const rows = items.map((item) => row(item, item.cost, isFixed() ? value : changedBy(item.cost, value), { on_sale: item.on_sale ?? true }));
    if (!rows.every(({ to }) => Number.isSafeInteger(to))) invalid("A price would become too large. Enter a smaller percentage.");
    return { name: isFixed() ? `Set prices to ${money(value)}` : `Change prices by ${signed(value / 100)}%`, field: "cost", rows };
  }, onDone);
}

/** @type {Form} */
export function changeTopic(items, onDone) {
  const field = topicField("");
  begin({ title: `Change the category of ${many(items.length, "item")}`, fields: [field] }, () => {
    const topic = field.read();
    return { name: `Set the category to ${isolated(topic)}`, field: "topic", rows: items.map((item) => row(item, item.topic, topic)) };
  }, onDone);
}

/** @type {Form} */
export function setListing(items, onDone) {
  const field = selectField("on_sale", "Status", [["no", "Hidden"], ["yes", "Active"]], items.every((item) => item.on_sale === false) ? "yes" : "no");
  const intro = "A hidden item leaves the shop and cannot be bought, until you make it active. Its stock and waiting list stay.";
  begin({ title: `Change the status of ${many(items.length, "item")}`, intro, fields: [field] }, () => {
    const isActive = field.read() === "yes";
    const isUnpriced = (/** @type {Item} */ { cost, on_sale }) => isActive && cost === 0 && on_sale === false;
    const unpriced = items.filter(isUnpriced);
    return {
      name: isActive ? "Make items active" : "Hide items",
      field: "on_sale",
      rows: items.filter((item) => !isUnpriced(item)).map((item) => row(item, item.on_sale ?? true, isActive, { cost: item.cost })),
      note: unpriced.length > 0 && `${many(unpriced.length, "item")} without a price will stay hidden, such as “${isolated(fullTitle(unpriced[0]))}”. Set a price first.`,
    };
  }, onDone);
}

/** @type {Form} */
export function withdrawAll(items, onDone, isOneLocation) {
  const units = (/** @type {"held" | "committed"} */ name) => items.reduce((sum, item) => sum + (item[name] ?? 0), 0);
  const held = units("held") ? ` ${many(units("held"), "held unit")} can still be bought.` : "";
  const toShip = units("committed") ? ` You still have ${many(units("committed"), "unit")} to ship.` : "";
  const stock = isOneLocation ? " This applies to all locations. Held units can still be bought, and sold ones must still be shipped." : held + toShip;
  const note = `This cannot be undone. The items leave the shop for good, and their waiting lists end. Their orders and history stay.${stock} To hide them for a while, change their status instead.`;
  begin(null, () => ({ name: "Withdraw items", field: "withdrawn", rows: items.map((item) => row(item, false, true)), note }), onDone);
}
