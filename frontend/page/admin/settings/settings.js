//! The settings page: the shop's name, currency, low-stock threshold, and whether it records shipments.

import { h, many } from "../../shared/dom.js";
import { imageOrigins, loadSettings, lowStock } from "../../shared/settings.js";
import { may } from "../store/access.js";
import { openForm } from "../ui/dialogs.js";
import { MAX_BYTES, checkField, invalid, textField, unitsField } from "../ui/fields.js";
import { Panel } from "../store/live.js";
import { locationsCard } from "./location-settings.js";
import { Problem, get } from "../store/requests.js";
import { retentionCard } from "./retention.js";
import { button, card, facts, muted, toast } from "../ui/widgets.js";

/** @type {(value?: string) => import("../ui/fields.js").Field} */
function currencyField(value) {
  const field = textField("currency", "Currency", value, { list: "field-currencies", autocapitalize: "characters", hint: "A code of three letters, such as USD or EUR." });
  const names = new Intl.DisplayNames("en", { type: "currency" });
  /** @type {string[]} */
  const codes = /** @type {any} */ (Intl).supportedValuesOf("currency");
  field.element.append(h("datalist", { id: "field-currencies" }, codes.map((code) => h("option", { value: code }, names.of(code)))));
  const read = () => {
    const code = field.read()?.toUpperCase() ?? null;
    return code === null || /^[A-Z]{3}$/.test(code) ? code : invalid("The currency must be a code of three letters, such as USD or EUR.");
  };
  return { ...field, read };
}

/**
 * @param {() => void} [onDone]
 * @param {string} [suggested] a currency to fill in
 */
export async function editSettings(onDone, suggested) {
  let shop, example;
  try {
    [shop, { items: [example] }] = await Promise.all([get("/v1/shop", { read: "linearizable" }), get("/v1/items", { limit: 1, on_sale: may("read") && "any" })]);
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    return toast(error.message);
  }
  /** @type {Record<string, any>} */
  const before = { shipments: false, ...shop, low_stock: shop.low_stock ?? lowStock() };
  /** @type {{example?: import("../types.js").Item, old?: string}} */
  const prices = { example, old: before.currency };
  const shipments = checkField("shipments", "Record shipments", before.shipments, "Sold units stay on the shelf until you ship them.");
  const fields = [
    textField("name", "Name", before.name, { maxBytes: MAX_BYTES.identifier }),
    currencyField(suggested ?? before.currency),
    unitsField("low_stock", "Low stock", { value: before.low_stock, hint: "An item is low at this many available units. If you sell unique pieces, enter 0." }),
    shipments,
  ];
  openForm({
    title: "Settings",
    fields,
    submit: "Save",
    write: () => {
      const body = Object.fromEntries(fields.map(({ name, read }) => [name, read()]).filter(([name, value]) => value !== (before[name] ?? null)));
      if (Object.keys(body).length === 0) return null;
      const isUnclear = "currency" in body && (prices.example || prices.old);
      const doubts = isUnclear ? [{ code: "currency-unclear", facts: prices }] : [];
      return { method: "PATCH", path: "/v1/shop", body, done: "Saved the settings.", doubts };
    },
    onDone: () => loadSettings().then(onDone, () => toast("Saved. Reload the page to see the new settings.")),
  });
}

/** @param {import("../page-types.js").Page} page */
export function settingsPage(page) {
  const panel = new Panel(page, async (signal) => {
    const shop = await get("/v1/shop", {}, signal);
    const threshold = shop.low_stock ?? lowStock();
    return [facts(
      ["Name", shop.name ?? muted("None")],
      ["Currency", shop.currency ?? muted("None")],
      ["Low stock", threshold ? `${many(threshold, "unit")} or fewer` : "Only when sold out"],
      ["Shipments", shop.shipments ? "Recorded" : muted("Not recorded")],
      ["Pictures from", imageOrigins().join(", ") || muted("Nowhere. Whoever runs the store can allow origins with “image_origins” in its layout.")],
    )];
  });
  return [page.title("Settings"), card("Shop", may("edit") && button("Edit", () => editSettings()), panel.element), locationsCard(page), retentionCard(page)];
}
