//! Kits (bundles of other items): the forms that add a kit and edit its parts, and the card that replaces its stock
//! card.

import { count, h } from "../../shared/dom.js";
import { money } from "../../shared/settings.js";
import { partsText } from "../../shared/sold.js";
import { may } from "../store/access.js";
import { ItemLines } from "../counter/item-lines.js";
import { openLineForm } from "../counter/line-form.js";
import { MAX_BYTES, checkField, invalid, priceField, textField, valuesOf } from "../ui/fields.js";
import { stockOf } from "./item-cells.js";
import { getItem } from "../item/item-forms.js";
import { locationName } from "../store/locations.js";
import { findByNumbers } from "../scan/lookup.js";
import { topicField } from "../store/topics.js";
import { address, badge, button, card, itemLink, muted, stats, table, variantLink } from "../ui/widgets.js";

/** @typedef {import("../types.js").Item} Item */
/** @typedef {import("../../shared/sold.js").Part} Part */

const ABOUT = "A kit has no stock of its own: selling it takes its parts.";

/**
 * Waits for the scans that are being looked up. Throws `Invalid` at once for a malformed field.
 * @type {(lines: ItemLines) => Promise<import("../types.js").UnitsOfItem[]>}
 */
function partsIn(lines) {
  lines.read();
  return lines.entry.settle().then(() => lines.read().map(({ item, quantity }) => ({ item_number: item.item_number, quantity })));
}

/** @type {(lines: ItemLines) => () => string[][]} */
const sumOf = (lines) => () => {
  const sum = lines.sum();
  return [["Parts alone", sum === undefined ? "–" : money(sum)]];
};

export function addKit() {
  const code = { "data-scanned": true, maxBytes: MAX_BYTES.identifier };
  const fields = [
    textField("title", "Title", "", { required: true, maxBytes: MAX_BYTES.title }),
    priceField(undefined),
    topicField("Other"),
    textField("sku", "SKU", "", code),
    textField("barcode", "Barcode", "", code),
  ];
  const rows = new ItemLines("kit");
  const active = checkField("on_sale", "Active", true, "If off, it is hidden from the shop.");
  openLineForm(rows.entry, sumOf(rows), {
    title: "Add kit",
    intro: `For a pack or a gift box. ${ABOUT}`,
    fields: [...fields, rows, active],
    submit: "Add kit",
    write: () => {
      const values = valuesOf([...fields, active]);
      return partsIn(rows).then((parts) => {
        if (parts.length === 0) invalid("Enter at least one part.");
        return { method: "POST", path: "/v1/items", body: { ...values, parts }, done: `Added “${values.title}”.` };
      });
    },
    onDone: ({ item_number }) => location.assign(address(`items/${item_number}`)),
  });
}

/**
 * Whether an item may be turned into a kit: it must have no stock. The store checks further rules, such as that the
 * item is not a part of another kit.
 * @type {(item: Item) => boolean}
 */
export const canBecomeKit = (item) => !(item.parts || item.on_hand || item.held || item.committed || item.owed);

/** @param {Item} item a kit, or an item that is to become one */
export function editParts(item) {
  const rows = new ItemLines("kit", { parts: item.parts });
  let seen = item.parts;
  openLineForm(rows.entry, sumOf(rows), {
    title: item.parts ? "Edit parts" : "Make it a kit",
    intro: item.parts
      ? "Orders and holds keep the parts that they have."
        + ` Without parts, “${item.title}” becomes an ordinary item with 0 units.`
      : ABOUT,
    fields: [rows],
    submit: "Save",
    write: () => partsIn(rows).then((parts) => {
      if (parts.length === 0 && !seen) invalid("Enter at least one part.");
      const if_unchanged = { parts: (seen ?? []).map(({ item_number, quantity }) => ({ item_number, quantity })) };
      const done = parts.length ? `Saved the parts of “${item.title}”.` : `“${item.title}” is no longer a kit.`;
      return { method: "PATCH", path: `/v1/items/${item.item_number}`, body: { parts, if_unchanged }, done };
    }),
    explain: async ({ code }) => {
      const now = code === "edit-conflict" && await getItem(item.item_number).catch(() => null);
      if (!now) return undefined;
      seen = now.parts;
      return `Not saved: this item changed while you were editing, and now has ${seen ? partsText(seen) : "no parts"}.`
        + " Save again to replace that, or cancel to keep it.";
    },
  });
}

/** @type {(parts: Part[], items: Item[]) => HTMLElement} */
function partsTable(parts, items) {
  const rows = parts.map((part) => ({ part, item: items.find((one) => one.item_number === part.item_number) }));
  return table("Parts", [
    ["Part", ({ part, item }) => [
      item ? variantLink(item) : itemLink(part),
      part.sku && h("div", { class: "hint" }, muted(part.sku)),
      item?.opens_at && badge("Scheduled", "info"),
    ], "text"],
    ["In one kit", ({ part }) => count(part.quantity), "number"],
    ["Available", ({ item }) => (item ? stockOf([item]) : badge("Withdrawn", "bad")), "number"],
  ], rows, ({ part }) => part.item_number);
}

/** @type {(latest: () => Item, locations: import("../types.js").Location[]) => Promise<HTMLElement>} */
export async function kitCard(latest, locations) {
  const { parts = [], quantity, sellable, tracked, locations: stock = [] } = latest();
  const { items } = await findByNumbers(parts.map((part) => part.item_number));
  return card("Kit", may("edit") && button("Edit parts", () => editParts(latest())),
    stats(
      ["Available", tracked ? count(quantity) : "No limit"],
      ["Sellable now", typeof sellable === "number" && (!tracked || sellable !== quantity) && count(sellable)]),
    h("p", { class: "hint" }, `${ABOUT} Count, receive and transfer those.`),
    partsTable(parts, items),
    tracked && locations.length > 0 && stock.length > 0 && table("Kits by location", [
      ["Location", (row) => locationName(locations, row.location), "text"],
      ["Complete kits", (row) => count(row.available), "number"],
    ], stock, (row) => row.location));
}
