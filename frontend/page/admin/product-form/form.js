//! The form that adds or edits a product with all its variants.

import { count, h, setText } from "../../shared/dom.js";
import { may } from "../store/access.js";
import { openForm } from "../ui/dialogs.js";
import { inputOf } from "../ui/fields.js";
import { editVariant, getItem, latestVariants } from "../item/item-forms.js";
import { Problem, unlessMissing } from "../store/requests.js";
import { address, toast } from "../ui/widgets.js";
import { checkDistinct, readChanges } from "./changes.js";
import { Draft, MAX_VARIANTS, nameOf } from "./draft.js";
import { OptionEditor } from "./option-editor.js";
import { Saving } from "./saving.js";
import { SharedFields, groupField } from "./shared-fields.js";
import { VariantTable } from "./variant-table.js";

/** @typedef {import("../types.js").Item} Item */

const TOO_MANY = `This product has more than ${count(MAX_VARIANTS)} variants, which is the limit of the product form.`;

export const addProduct = () => openProductForm([], null);

/**
 * Reads the latest state of all variants of an item's product.
 * @type {(item: Item) => Promise<Item[]>}
 */
async function readProduct({ product, item_number }) {
  const items = product ? await latestVariants(product, { limit: MAX_VARIANTS + 1 }) : [];
  if (items.some((item) => item.item_number === item_number)) return items;
  // The list omits hidden items for some tokens, but any token can read a hidden item by its number.
  const item = await getItem(item_number).catch(unlessMissing);
  return item && (!product || item.product === product) ? [...items, item] : items;
}

/**
 * @param {Item} item any variant of the product
 * @param {boolean} [isForNewVariant]
 */
export async function editProduct(item, isForNewVariant = false) {
  const { hash } = location;
  try {
    const items = item.product ? await readProduct(item) : [item];
    // After a slow response, do not open the form if the user has changed page or opened another dialog.
    if (location.hash !== hash || document.querySelector("#admin-dialog")) return;
    if (items.length === 0) toast("This item has been withdrawn or moved.");
    else if (items.length <= MAX_VARIANTS) openProductForm(items, item, isForNewVariant);
    else if (isForNewVariant) toast(`${TOO_MANY} Add more with an import.`);
    else editVariant(item, `${TOO_MANY} This changes one of them. To change many, select them under Products.`);
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    toast(error.message);
  }
}

/** @type {(problem: Problem, saving: Saving, table: VariantTable) => string | undefined} */
function explain({ code, facts }, { sent }, table) {
  const { row, values } = sent[facts.index ?? facts.items?.[0]?.index ?? 0] ?? {};
  if (row?.choice.size && (code === "sku-taken" || (code === "number-taken" && facts.sku))) {
    table.focusSku(row);
    const owner = facts.item_number ?? facts.items[0].item_number;
    return `Not saved: item #${owner} already has the SKU “${values.sku}” that you gave “${nameOf(row)}”. Choose another, or remove it there first.`;
  }
  return ["edit-conflict", "number-taken"].includes(code) ? "Not saved: this product has just changed. Save again to see how." : undefined;
}

/**
 * Requires a second Escape to close a form with edited variants, so that one slip cannot discard a whole table.
 * @type {(dialog: HTMLDialogElement, draft: Draft) => void}
 */
function confirmEscape(dialog, draft) {
  let isEdited = false;
  dialog.addEventListener("input", () => (isEdited = true));
  dialog.addEventListener("cancel", (event) => {
    if (!isEdited || !draft.hasVariants) return;
    isEdited = false;
    event.preventDefault();
    setText(dialog.querySelector(".refusal"), "Your changes are not saved. Press Escape again to discard them.");
  });
}

/**
 * Opens the form for the product with the variants `items`. `opened` is the item whose page is open, or `null` for a
 * new product.
 * @type {(items: Item[], opened: Item | null, isForNewVariant?: boolean) => void}
 */
function openProductForm(items, opened, isForNewVariant = false) {
  const isOpened = (/** @type {Item} */ item) => item.item_number === opened?.item_number;
  const draft = new Draft(items);
  const shared = new SharedFields([...items.filter(isOpened), ...items.filter((item) => !isOpened(item))]);
  const table = new VariantTable(draft, shared.price, shared.storedTitle);
  const group = opened && !draft.hasVariants ? groupField(opened.product) : null;
  const options = new OptionEditor(draft, () => {
    table.draw();
    if (group) group.element.hidden = draft.hasVariants;
  });
  const saving = new Saving(items, async () => (opened ? readProduct(opened) : []));

  const write = () => {
    const title = opened && !shared.title.isChanged() ? shared.storedTitle : shared.title.read();
    if (inputOf(shared.price).value.trim() && shared.price.isChanged()) shared.price.read();
    options.check();
    table.check();
    const changes = readChanges(draft.included, { title, shared, table }, group?.isChanged() && !draft.hasVariants ? { product: group.read() } : {});
    checkDistinct(changes, table);
    if (changes.every(({ values }) => Object.keys(values).length === 0)) return null;
    return saving.write(changes, title);
  };
  const dialog = openForm({
    title: opened ? "Edit product" : "Add product",
    intro: opened?.product && !may("read") ? "Your token lacks the right “read”, so other hidden variants are neither shown nor changed." : undefined,
    fields: [shared.title, shared.price, shared.topic, options, table, { element: h("div", { class: "switch-row" }, shared.switches.map(({ element }) => element)) }, shared.attributes, ...(group ? [group] : [])],
    submit: opened ? "Save" : "Add product",
    write,
    explain: (problem) => explain(problem, saving, table),
    onDone: ({ item_number }) => opened || location.assign(item_number ? address(`items/${item_number}`) : address("items", { product: saving.handle })),
  });
  dialog.classList.add("product-form");
  confirmEscape(dialog, draft);
  if (isForNewVariant) options.focus();
}
