//! Changes or withdraws many items. Each has a write of its own, so one that is refused does not hold up the others.

import { h, many } from "../dom.js";
import { money } from "../settings.js";
import { openForm } from "./dialogs.js";
import { invalid, percentField, priceField, selectField } from "./fields.js";
import { runJob } from "./job.js";
import { topicField } from "./topics.js";

/** @typedef {import("./types.js").Item} Item */
/** @typedef {(items: Item[], onDone: () => void) => void} Form */

/** The most refusals that are listed. */
const MAX_LISTED = 50;

/**
 * @param {string} title
 * @param {Item[]} items
 * @param {(item: Item) => object | string | null} changeOf the body of a change, `null` to withdraw, or why it is left alone
 * @param {() => void} onClose
 * @returns {null} for `openForm`, whose dialog this replaces
 */
function changeAll(title, items, changeOf, onClose) {
  /** @type {string[]} */
  const skipped = [];
  const skip = (/** @type {Item} */ item, /** @type {string} */ why) => {
    skipped.push(`${item.title}: ${why}`);
    return [];
  };
  const steps = items.flatMap((item) => {
    const body = changeOf(item);
    if (typeof body === "string") return skip(item, body);
    const write = { method: body ? "PATCH" : "DELETE", path: `/v1/items/${item.item_number}`, body: body ?? undefined };
    const onRefusal = (/** @type {import("./requests.js").Problem} */ { code, message }) =>
      skip(item, code === "edit-conflict" ? "Somebody has changed it since it was shown." : message);
    return [{ write, size: 1, onRefusal }];
  });
  const remarks = () => (skipped.length === 0 ? [] : [
    h("p", {}, h("b", {}, `${many(skipped.length, "item")} left unchanged${skipped.length > MAX_LISTED ? ", among them" : ""}:`)),
    h("ul", {}, skipped.slice(0, MAX_LISTED).map((text) => h("li", {}, text))),
  ]);
  runJob({ title, noun: "items", steps, remarks, success: () => `Done: ${many(items.length - skipped.length, "item")}.`, onClose });
  return null;
}

/** @type {(cost: number, change: number) => number} `change` is in hundredths of a percent. Halves are rounded up. */
const changedBy = (cost, change) => Number((BigInt(cost) * BigInt(10_000 + change) + 5000n) / 10_000n);

/** @type {Form} Each price is changed only if it is still the one that was shown. */
export function changePrices(items, onDone) {
  const how = selectField("how", "Change", [["percent", "By a percentage"], ["fixed", "To one price"]]);
  const [percent, price] = [percentField("percent", "Percent", "Such as +5 or -20. Prices are rounded to the smallest unit."), priceField(undefined)];
  price.element.hidden = true;
  how.element.addEventListener("change", () => ([percent.element.hidden, price.element.hidden] = [how.read() === "fixed", how.read() !== "fixed"]));
  let confirmed = "";
  openForm({
    title: `Change the price of ${many(items.length, "item")}`,
    fields: [how, percent, price],
    submit: "Change prices",
    write: () => {
      const value = (how.read() === "fixed" ? price : percent).read();
      const costOf = (/** @type {Item} */ { cost }) => (how.read() === "fixed" ? value : changedBy(cost, value));
      if (confirmed !== `${how.read()} ${value}`) {
        confirmed = `${how.read()} ${value}`;
        invalid(`Not changed yet. “${items[0].title}” would go from ${money(items[0].cost)} to ${money(costOf(items[0]))}. Press the button again to change all.`);
      }
      return changeAll("Changing prices", items, (item) => ({ cost: costOf(item), if_unchanged: { cost: item.cost } }), onDone);
    },
  });
}

/** @type {Form} */
export function changeTopic(items, onDone) {
  const field = topicField("");
  const write = () => {
    const topic = field.read();
    return changeAll("Changing topics", items, () => ({ topic }), onDone);
  };
  openForm({ title: `Change the topic of ${many(items.length, "item")}`, fields: [field], submit: "Change topics", write });
}

/** @type {Form} */
export function setListing(items, onDone) {
  const field = selectField("on_sale", "Listing", [["no", "Not on sale"], ["yes", "On sale"]]);
  const changeOf = (/** @type {Item} */ { cost, on_sale }) => {
    if (field.read() === "no") return { on_sale: false };
    if (cost === 0 && on_sale === false) return "It has no price, so anybody could buy it for nothing. Edit it by itself.";
    return { on_sale: true, if_unchanged: { cost } };
  };
  openForm({
    title: `Change the listing of ${many(items.length, "item")}`,
    intro: "An item that is not on sale leaves the shop and cannot be bought, until you put it back. Its stock and waiting list stay.",
    fields: [field],
    submit: "Change listing",
    write: () => changeAll("Changing the listing", items, changeOf, onDone),
  });
}

/** @type {Form} */
export function withdrawAll(items, onDone) {
  const units = (/** @type {"held" | "committed"} */ name) => items.reduce((sum, item) => sum + (item[name] ?? 0), 0);
  const held = units("held") ? ` ${many(units("held"), "held unit")} can still be bought.` : "";
  const toShip = units("committed") ? ` You still have ${many(units("committed"), "unit")} to ship.` : "";
  openForm({
    title: `Withdraw ${many(items.length, "item")}?`,
    intro: `They leave the shop for good, and their waiting lists end. Their orders and history stay.${held}${toShip} To hide them for a while, change their listing instead.`,
    submit: "Withdraw",
    isDestructive: true,
    write: () => changeAll("Withdrawing", items, () => null, onDone),
  });
}
