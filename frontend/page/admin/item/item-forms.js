//! Edits and withdraws single items.

import { many } from "../../shared/dom.js";
import { openForm } from "../ui/dialogs.js";
import { MAX_BYTES, checkField, futureTimeField, invalid, pairsField, priceField, textField, unitsField } from "../ui/fields.js";
import { getItems } from "../ui/item-search.js";
import { checkNoTwin, priceDoubts } from "../product-form/changes.js";
import { retitled } from "../product-form/naming.js";
import { SWITCH_DEFAULTS, attributeChanges, attributesField, codeFields, groupField, pick, switchFields } from "../product-form/shared-fields.js";
import { get, getLatestStock } from "../store/requests.js";
import { topicField } from "../store/topics.js";

/** @typedef {import("../types.js").Item} Item */
/** @typedef {import("../ui/fields.js").Field} Field */

const MAX_COMPARED = 10_000;

/**
 * The latest state of an item, with its stock.
 * @type {(number: number | string, signal?: AbortSignal) => Promise<Item>}
 */
export async function getItem(number, signal = undefined) {
  const path = `/v1/items/${number}`;
  const [item, stock] = await Promise.all([get(path, { read: "linearizable" }, signal), getLatestStock(number, signal)]);
  return { ...SWITCH_DEFAULTS, ...item, ...stock, parts: item.parts, quantity: stock.available };
}

/** @type {(product: string, query: import("../page-types.js").Query) => Promise<Item[]>} */
export async function latestVariants(product, query) {
  const { rows } = await getItems({ ...query, product, read: "linearizable" });
  return rows.map((item) => ({ ...SWITCH_DEFAULTS, ...item }));
}

/**
 * Opens a form that edits an item. Only edited fields are sent, each on the condition that nobody else has changed the
 * field. `If-Match` is not used, because every sale changes the item's ETag.
 * @param {Item} item
 * @param {{title: string, intro?: string, fields: Field[]}} form
 * @param {(body: Record<string, any>) => Promise<void>} [review] may add to the edits, or throw `Invalid`
 */
function openEditor(item, form, review = undefined) {
  /** @type {Record<string, any>} The values that the user has been shown. */
  const seen = { ...item };
  const edited = () => form.fields.filter((field) => field.isChanged());
  /** @type {Record<string, any>} */
  let body = {};
  const request = async () => {
    await review?.(body);
    body.if_unchanged = pick(seen, Object.keys(body));
    if ("attributes" in body) {
      body.attributes = attributeChanges(item.attributes ?? {}, body.attributes ?? {});
      body.if_unchanged.attributes = pick(seen.attributes ?? {}, Object.keys(body.attributes));
    }
    const done = `Saved “${body.title ?? item.title}”.`;
    return { method: "PATCH", path: `/v1/items/${item.item_number}`, body, done, doubts: priceDoubts(item, body) };
  };
  openForm({
    ...form,
    submit: "Save",
    write: () => {
      if (edited().length === 0) return null;
      body = Object.fromEntries(edited().map(({ name, read }) => [name, read()]));
      return request();
    },
    explain: async ({ code }) => {
      if (code !== "edit-conflict") return undefined;
      /** @type {Record<string, any>} */
      const now = await getItem(item.item_number).catch(() => seen);
      const conflicts = form.fields.filter(({ name }) => name in body && JSON.stringify(now[name]) !== JSON.stringify(seen[name]));
      for (const { name } of conflicts) seen[name] = now[name];
      const values = conflicts.map(({ name, label, describe }) => `${label} is now ${now[name] === undefined ? "empty" : describe(now[name])}. `);
      return `Not saved: this item changed while you were editing. ${values.join("")}Save again to replace that, or cancel to keep it.`;
    },
  });
}

/**
 * Opens a form that edits one variant, without changing the product's other variants.
 * @type {(item: Item, intro?: string) => void}
 */
export function editVariant(item, intro = "This changes only this variant.") {
  const fields = [
    textField("title", "Title", item.title, { required: true, maxBytes: MAX_BYTES.title }),
    priceField(item.cost),
    topicField(item.topic),
    ...codeFields(item),
    ...switchFields(item),
    groupField(item.product),
    pairsField("options", "Options", "Add option", item.options),
    attributesField(item.attributes),
  ];
  openEditor(item, { title: "Edit variant", intro, fields }, async (body) => {
    if (!("options" in body || "product" in body)) return;
    const { product, options } = { ...item, ...body };
    for (const [name, value] of Object.entries(body.options ?? {})) if (!value.trim()) invalid(`Enter a value for the option “${name}”.`);
    const variants = product ? await latestVariants(product, { attributes: "false", limit: MAX_COMPARED }) : [];
    checkNoTwin(options, variants.filter((other) => other.item_number !== item.item_number));
    const title = retitled(item, options ?? {});
    if (title !== item.title) body.title ??= title;
  });
}

/** @type {(item: Item, waiting: number) => void} */
export const editSale = (item, waiting) => openEditor(item, {
  title: "Limited sale",
  intro: item.parts ? "Nothing is sold before the opening. A kit has no waiting list, so the fastest customers get it." : `Nothing is sold before the opening. Customers who join before it are put in random order, so being fast does not help.${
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
  const absent = item.owed || item.promised ? " Its owed and promised units are forgotten, so pay back the customers who wait for them." : "";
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
