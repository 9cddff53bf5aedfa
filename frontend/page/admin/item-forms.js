//! Adds, edits and withdraws items.

import { many } from "../dom.js";
import { hasShipments } from "../settings.js";
import { productTitle } from "../variants.js";
import { openForm } from "./dialogs.js";
import { MAX_BYTES, checkField, futureTimeField, invalid, pairsField, priceField, textField, unitsField, valuesOf } from "./fields.js";
import { get } from "./requests.js";
import { topicField } from "./topics.js";
import { address } from "./widgets.js";

/** @typedef {import("./types.js").Item} Item */
/** @typedef {import("./fields.js").Field} Field */

/** @type {(number: number | string, signal?: AbortSignal) => Promise<Item>} The latest state of an item, with its stock. */
export async function getItem(number, signal = undefined) {
  const path = `/v1/items/${number}`;
  const [item, stock] = await Promise.all([get(path, { read: "linearizable" }, signal), get(`${path}/stock`, {}, signal)]);
  return { tracked: true, on_sale: true, requires_shipping: true, ...item, ...stock, quantity: stock.available };
}

/** @type {(item: Partial<Item>, ...more: Field[]) => Field[]} */
const itemFields = (item, ...more) => [
  textField("title", "Title", item.title, { required: true, maxBytes: MAX_BYTES.title }),
  priceField(item.cost),
  topicField(item.topic ?? "Other"),
  textField("sku", "SKU", item.sku, { "data-scanned": true, maxBytes: MAX_BYTES.identifier }),
  textField("barcode", "Barcode", item.barcode, { "data-scanned": true, maxBytes: MAX_BYTES.identifier }),
  ...more,
  checkField("on_sale", "Active", item.on_sale !== false, "If off, it is hidden from the shop."),
  checkField("tracked", "Track stock", item.tracked !== false, "If off, it never runs out."),
  ...(hasShipments() ? [checkField("requires_shipping", "Needs shipping", item.requires_shipping !== false, "Turn this off for gift cards and downloads.")] : []),
  textField("product", "Variant group", item.product, { hint: "Items with the same group, such as “linen-shirt”, are variants of one product.", maxBytes: MAX_BYTES.identifier }),
  pairsField("options", "Options", "Add option", item.options),
  pairsField("attributes", "More details", "Add attribute", item.attributes, { description: "Description", image: "Picture address" }),
];

/** @param {Item} [sibling] a variant to start from */
export function addItem(sibling) {
  const action = sibling ? "Add variant" : "Add product";
  const options = Object.fromEntries(Object.keys(sibling?.options ?? {}).map((name) => [name, ""]));
  const start = sibling ? { ...sibling, title: productTitle(sibling), sku: undefined, barcode: undefined, options } : {};
  const fields = itemFields(start, unitsField("quantity", "Units on hand", { value: 0, required: true }));
  openForm({
    title: action,
    fields,
    submit: action,
    write: () => {
      // Until an upgrade is finished, the store refuses even the default.
      const body = valuesOf(fields.filter((field) => field.name !== "requires_shipping" || !field.read()));
      for (const [name, value] of Object.entries(body.options ?? {})) if (!value) invalid(`Enter a value for the option “${name}”.`);
      return { method: "POST", path: "/v1/items", body, done: `Added “${body.title}”.` };
    },
    onDone: (item) => location.assign(address(`items/${item.item_number}`)),
  });
}

/** @type {(values: Record<string, unknown>, names: string[]) => object} Absent values become `null`. */
const pick = (values, names) => Object.fromEntries(names.map((name) => [name, Object.hasOwn(values, name) ? values[name] ?? null : null]));

/** @type {(before: Record<string, string>, after: Record<string, string>) => object} The store merges attributes by name. */
function attributeChanges(before, after) {
  return pick(after, Object.keys({ ...before, ...after }).filter((name) => before[name] !== after[name]));
}

/**
 * Sends only the fields that were edited, each on the condition that nobody else has changed it. `If-Match` would fail
 * after every sale.
 * @param {Item} item
 * @param {{title: string, intro?: string, fields: Field[]}} form
 */
function openEditor(item, form) {
  /** @type {Record<string, any>} The values that the user has been shown. */
  const seen = { ...item };
  const edited = () => form.fields.filter((field) => field.isChanged());
  let isWarned = false;
  openForm({
    ...form,
    submit: "Save",
    write: () => {
      if (edited().length === 0) return null;
      const body = Object.fromEntries(edited().map(({ name, read }) => [name, read()]));
      if (body.on_sale && (body.cost ?? item.cost) === 0 && !isWarned) {
        isWarned = true;
        invalid("Not saved yet: this item has no price, so anybody could buy it for nothing. Give it a price, or save again if it is free.");
      }
      body.if_unchanged = pick(seen, Object.keys(body));
      if ("attributes" in body) {
        body.attributes = attributeChanges(item.attributes ?? {}, body.attributes ?? {});
        body.if_unchanged.attributes = pick(seen.attributes ?? {}, Object.keys(body.attributes));
      }
      return { method: "PATCH", path: `/v1/items/${item.item_number}`, body, done: `Saved “${body.title ?? item.title}”.` };
    },
    explain: async ({ code }) => {
      if (code !== "edit-conflict") return undefined;
      /** @type {Record<string, any>} */
      const now = await getItem(item.item_number).catch(() => seen);
      const conflicts = edited().filter(({ name }) => JSON.stringify(now[name]) !== JSON.stringify(seen[name]));
      for (const { name } of conflicts) seen[name] = now[name];
      const values = conflicts.map(({ name, label, describe }) => `${label} is now ${now[name] === undefined ? "empty" : describe(now[name])}. `);
      return `Not saved: this item changed while you were editing. ${values.join("")}Save again to replace that, or cancel to keep it.`;
    },
  });
}

/** @param {Item} item */
export const editItem = (item) => openEditor(item, { title: "Edit item", fields: itemFields(item) });

/** @type {(item: Item, waiting: number) => void} */
export const editSale = (item, waiting) => openEditor(item, {
  title: "Limited sale",
  intro: `Nothing is sold before the opening. Customers who join before it are put in random order, so being fast does not help.${
    waiting || item.held ? ` A new time or limit leaves ${many(waiting, "waiting place")} and ${many(item.held, "held unit")} as they are.` : ""}`,
  fields: [
    futureTimeField("opens_at", "Opening time", item.opens_at, item.opens_at ? "Clearing it opens the sale now." : "Leave it empty to keep selling."),
    unitsField("per_customer", "Limit per customer", { value: item.per_customer, min: 1, hint: "Leave it empty for no limit." }),
    ...(item.on_sale ? [] : [checkField("on_sale", "Active", false, "Customers can join only while the item is active.")]),
  ],
});

/** @param {Item} item */
export async function withdrawItem(item) {
  const { waiting } = await get(`/v1/items/${item.item_number}/waiting-list`).catch(() => ({}));
  const toShip = item.committed ? ` You still have ${many(item.committed, "unit")} to ship.` : "";
  const absent = item.owed || item.promised ? " Its owed and promised units are forgotten." : "";
  const endHolds = checkField("end_holds", `Release its holds (${many(item.held, "unit")})`, false, "Otherwise they can still be bought.");
  openForm({
    title: "Withdraw this item?",
    intro: `“${item.title}” leaves the shop for good, and its waiting list ends${waiting ? ` (${many(waiting, "place")})` : ""}. Its orders and history stay.${toShip}${absent} To hide it for a while, edit it and turn off “Active”.`,
    fields: item.held ? [endHolds] : [],
    submit: "Withdraw",
    isDestructive: true,
    write: () => ({ method: "DELETE", path: `/v1/items/${item.item_number}${endHolds.read() ? "?end_holds=true" : ""}`, done: `Withdrew “${item.title}”.` }),
  });
}
