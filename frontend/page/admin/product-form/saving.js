//! Builds the single request that saves a product, after comparing the edits with the store's current state. Each
//! change includes the values that it replaces, so the store refuses to overwrite somebody else's edit. The comparison
//! here shows the user the conflicting values.

import { newKey } from "../../shared/api.js";
import { many } from "../../shared/dom.js";
import { currency, money } from "../../shared/settings.js";
import { variantName } from "../../shared/variants.js";
import { may } from "../store/access.js";
import { invalid } from "../ui/fields.js";
import { ITEM_FIELDS } from "../item/item-fields.js";
import { checkNoTwin, isSame, priceDoubts } from "./changes.js";
import { nameOf } from "./draft.js";
import { freeHandle } from "./naming.js";
import { pick } from "./shared-fields.js";

/** @typedef {import("../types.js").Item} Item */
/** @typedef {import("../store/writes.js").Write} Write */
/** @typedef {import("./changes.js").Change} Change */

const MAX_REMARKS = 3;
/** @type {Record<string, string>} */
const LABELS = { title: "Title", topic: "Category", options: "Options", ...Object.fromEntries(ITEM_FIELDS.map(({ name, label }) => [name, label])) };

/** @type {(name: string, value: any) => string} */
function nowIs(name, value) {
  if (name === "cost") return `Price${currency().code ? ` (${currency().code})` : ""} is now ${money(value)}.`;
  const label = Object.hasOwn(LABELS, name) ? LABELS[name] : name;
  if (typeof value === "boolean") return `${label} is now ${value ? "on" : "off"}.`;
  const text = typeof value === "object" ? Object.entries(value).map((pair) => pair.join(": ")).join(", ") : value;
  return `${label} is now ${text ? `“${text.length > 80 ? `${text.slice(0, 80)}…` : text}”` : "empty"}.`;
}

/**
 * Returns the names of the fields that somebody else has changed to a value other than the `wanted` value.
 * @type {(wanted: Record<string, any>, seen?: Record<string, any>, now?: Record<string, any>) => string[]}
 */
const overwritten = (wanted, seen = {}, now = {}) => Object.keys(wanted).filter((name) => !isSame(now[name], seen[name]) && !isSame(now[name], wanted[name]));

export class Saving {
  /**
   * The variants as the user last saw them: when the form opened, or when a conflict was reported.
   * @type {Map<number, Item>}
   */
  #seen;
  #readAgain;
  /** @type {Change[]} The rows of the last request. */
  sent = [];
  /** @type {string | undefined} */
  handle;

  /**
   * @param {Item[]} items
   * @param {() => Promise<Item[]>} readAgain
   */
  constructor(items, readAgain) {
    this.#seen = new Map(items.map((item) => [item.item_number, item]));
    this.#readAgain = readAgain;
    this.handle = items[0]?.product;
  }

  /**
   * Builds the write that saves the product. If somebody else has made a conflicting change, throws `Invalid` once;
   * saving again overwrites that change.
   * @param {Change[]} changes one for each variant
   * @param {string} title the product's title
   * @returns {Promise<Write>}
   */
  async write(changes, title) {
    const stored = changes.find(({ row }) => row.item)?.row.item;
    if (stored) await this.#compare(changes);
    const needsHandle = !stored?.product && (changes.length > 1 || (!stored && changes[0].row.choice.size > 0));
    if (needsHandle && stored && this.#seen.get(stored.item_number)?.product) invalid("Not saved: somebody has just made this item a variant of a product. Close this form, and open it again.");
    if (needsHandle) this.handle = await freeHandle(title);
    const present = changes.filter(({ row }) => !row.item || this.#seen.has(row.item.item_number));
    const grouped = present.map(({ row, values }) => ({ row, values: this.handle && (needsHandle || !row.item) ? { ...values, product: this.handle } : values }));
    this.sent = grouped.filter(({ values }) => Object.keys(values).length > 0);
    if (this.sent.length === 0) invalid("Nothing is left to save: what you changed is no longer part of this product. Close this form, and open it again.");
    const added = this.sent.filter(({ row }) => !row.item).length;
    const done = stored ? `Saved “${title}”${added ? ` with ${many(added, "new variant")}` : ""}.` : `Added “${title}”${added > 1 ? ` with ${many(added, "variant")}` : ""}.`;
    const doubts = this.sent.flatMap(({ row, values }) => priceDoubts(row.item, values));
    return { ...(this.sent.length === 1 ? this.#single(this.sent[0]) : this.#batch(this.sent)), done, doubts };
  }

  /** @type {(change: Change) => Omit<Write, "done">} */
  #single({ row: { item }, values }) {
    if (!item) return { method: "POST", path: "/v1/items", body: values };
    return { method: "PATCH", path: `/v1/items/${item.item_number}`, body: { ...values, if_unchanged: this.#replaced(item, values) } };
  }

  /** @type {(changes: Change[]) => Omit<Write, "done">} */
  #batch(changes) {
    const isUpdate = changes.some(({ row }) => row.item);
    // Each batch row needs a key. An update must not use a new variant's SKU as its key, because the row would then
    // overwrite any other item with that SKU.
    const keyOf = (/** @type {Change} */ { row, values }) => (row.item ? { item_number: row.item.item_number } : (isUpdate || !values.sku) && { source_id: `admin:${newKey()}` });
    const items = changes.map((change) => {
      const { row: { item }, values } = change;
      return { ...keyOf(change), ...values, if_unchanged: item && this.#replaced(item, values) };
    });
    return { method: "POST", path: "/v1/items:batch", body: { existing: isUpdate ? "update" : "refuse", items } };
  }

  /**
   * Returns the values that the user saw for the fields in `values`, to be sent as `if_unchanged`.
   * @type {(item: Item, values: Record<string, any>) => Record<string, any>}
   */
  #replaced(item, values) {
    const seen = this.#seen.get(item.item_number) ?? item;
    const replaced = pick(seen, Object.keys(values));
    if (values.attributes) replaced.attributes = pick(seen.attributes ?? {}, Object.keys(values.attributes));
    return replaced;
  }

  /** @type {(changes: Change[]) => Promise<void>} */
  async #compare(changes) {
    const latest = await this.#readAgain();
    const now = new Map(latest.map((item) => [item.item_number, item]));
    const renamed = new Set(changes.filter(({ values }) => "options" in values).map(({ row }) => row.item?.item_number));
    changes.forEach(({ values }) => checkNoTwin(values.options, latest.filter((item) => !renamed.has(item.item_number))));
    const remarks = [
      ...changes.flatMap((change) => this.#conflicts(change, now, changes.length > 1)),
      ...latest.filter((item) => !this.#seen.has(item.item_number)).map((item) => `The variant “${variantName(item)}” is new, and will not get your changes.`),
    ];
    this.#seen = now;
    if (remarks.length === 0) return;
    const more = remarks.length > MAX_REMARKS ? ` And ${many(remarks.length - MAX_REMARKS, "more change")}.` : "";
    invalid(`Not saved: this product changed while you were editing. ${remarks.slice(0, MAX_REMARKS).join(" ")}${more} Save again to use your values, or cancel to keep these.`);
  }

  /** @type {(change: Change, now: Map<number, Item>, isNamed: boolean) => string[]} */
  #conflicts({ row, values }, now, isNamed) {
    const seen = row.item && this.#seen.get(row.item.item_number);
    if (!seen || Object.keys(values).length === 0) return [];
    /** @type {Record<string, any> | undefined} */
    const item = now.get(seen.item_number);
    if (!item) return [`“${nameOf(row)}” has been withdrawn${may("read") ? "" : ", hidden"} or moved, and will not be saved.`];
    const { attributes = {}, ...fields } = values;
    return [
      // Always compare the title, even if it was not edited: after a restore, the number may belong to another item.
      ...overwritten({ title: seen.title, ...fields }, seen, item).map((name) => nowIs(name, item[name])),
      ...overwritten(attributes, seen.attributes, item.attributes).map((name) => nowIs(`“${name}”`, item.attributes?.[name])),
    ].map((remark) => (isNamed ? `“${nameOf(row)}”: ${remark}` : remark));
  }
}
