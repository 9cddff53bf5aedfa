//! The settings page: the shop's name, currency, low-stock threshold, and whether it records shipments.

import { count, h, many } from "../dom.js";
import { currency, imageOrigins, loadSettings, lowStock } from "../settings.js";
import { may } from "./access.js";
import { openForm } from "./dialogs.js";
import { MAX_BYTES, checkField, invalid, textField, unitsField } from "./fields.js";
import { decimal } from "./format.js";
import { Panel } from "./live.js";
import { locationsCard } from "./location-settings.js";
import { Problem, get } from "./requests.js";
import { retentionCard } from "./retention.js";
import { button, card, facts, muted, toast } from "./widgets.js";

/** @type {(value?: string) => import("./fields.js").Field} */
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

/** @type {(cost: number, code?: string | null) => string} */
const amount = (cost, code) => (code ? `${decimal(cost, currency(code).decimals)} ${code}` : count(cost));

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
  /** @type {[Record<string, any>, import("./types.js").Item | undefined]} */
  const [before, item] = [{ shipments: false, strict_stock: false, ...shop, low_stock: shop.low_stock ?? lowStock() }, example];
  const shipments = checkField("shipments", "Record shipments", before.shipments, "Sold units stay on the shelf until you ship them.");
  const strict = checkField("strict_stock", "Never guess for connected programs", before.strict_stock,
    "A program must then say, for example, whether a cancelled order’s goods are back on the shelf, so that no unit is sold twice.");
  shipments.element.addEventListener("change", () => strict.element.querySelectorAll("input").forEach((box) => (box.checked = shipments.read())));
  const fields = [
    textField("name", "Name", before.name, { maxBytes: MAX_BYTES.identifier }),
    currencyField(suggested ?? before.currency),
    unitsField("low_stock", "Low stock", { value: before.low_stock, hint: "An item is low at this many available units. If you sell unique pieces, enter 0." }),
    shipments,
    strict,
  ];
  /** @type {string | null | undefined} */
  let confirmed;
  openForm({
    title: "Settings",
    fields,
    submit: "Save",
    write: () => {
      const body = Object.fromEntries(fields.map(({ name, read }) => [name, read()]).filter(([name, value]) => value !== (before[name] ?? null)));
      if (item && "currency" in body && confirmed !== body.currency) {
        confirmed = body.currency;
        const orders = before.currency ? `Earlier orders stay in ${before.currency}.` : "Earlier orders get the currency too.";
        invalid(`Not saved yet: no price is converted. “${item.title}” costs ${amount(item.cost, before.currency)} now, and would cost ${amount(item.cost, body.currency)}. ${orders} Save again to change it.`);
      }
      return Object.keys(body).length ? { method: "PATCH", path: "/v1/shop", body, done: "Saved the settings." } : null;
    },
    onDone: () => loadSettings().then(onDone, () => toast("Saved. Reload the page to see the new settings.")),
  });
}

/** @param {import("./page-types.js").Page} page */
export function settingsPage(page) {
  const panel = new Panel(page, async (signal) => {
    const shop = await get("/v1/shop", {}, signal);
    const threshold = shop.low_stock ?? lowStock();
    return [facts(
      ["Name", shop.name ?? muted("None")],
      ["Currency", shop.currency ?? muted("None")],
      ["Low stock", threshold ? `${many(threshold, "unit")} or fewer` : "Only when sold out"],
      ["Shipments", shop.shipments ? "Recorded" : muted("Not recorded")],
      ["Connected programs", (shop.shipments || shop.strict_stock) && `If one does not say where sold units are, the store ${shop.strict_stock ? "refuses its request" : "guesses, and warns it"}.`],
      ["Pictures from", imageOrigins().join(", ") || muted("Nowhere. Whoever runs the store can allow origins with “image_origins” in its layout.")],
    )];
  });
  return [page.title("Settings"), card("Shop", may("edit") && button("Edit", () => editSettings()), panel.element), locationsCard(page), retentionCard(page)];
}
