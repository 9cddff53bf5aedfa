//! The setup checklist that the overview shows in place of reports while the store is empty.

import { h } from "../../shared/dom.js";
import { currency, hasShipments } from "../../shared/settings.js";
import { may } from "../store/access.js";
import { getItems } from "../ui/item-search.js";
import { Panel } from "../store/live.js";
import { getRows } from "../store/requests.js";
import { actions, badge, button, card, link } from "../ui/widgets.js";

/** @type {(title: string, text: string, isDone: boolean, ...controls: HTMLElement[]) => HTMLElement} */
const step = (title, text, isDone, ...controls) =>
  h("li", {}, h("div", {}, h("h3", {}, title, " ", isDone && badge("Done", "good")), h("p", { class: "muted" }, text)), actions(...controls));

async function stepsCard() {
  // These forms are many files, which the overview of a store with items does not need.
  const [{ addProduct }, { editSettings }] = await Promise.all([import("../product-form/form.js"), import("../settings/settings.js")]);
  const hasCurrency = Boolean(currency().code);
  return card("Set up your shop", null, h("ol", { class: "first-steps" },
    step("Choose a name and a currency", "Do this first: prices are not converted when the currency changes.", hasCurrency,
      button("Name and currency", () => editSettings(), hasCurrency ? "" : "primary")),
    step("Add your products", "Bring a spreadsheet or the export of your old shop or till, or type in the first one.", false,
      link("Import a file", "import"), button("Add product", addProduct, hasCurrency ? "primary" : "")),
    step("Set up shipping and locations", "Optional: record parcels, and keep stock in more than one place.", hasShipments(), link("Open settings", "settings"))));
}

/**
 * Whether the store has no items and no orders. A store whose items were all withdrawn still has sales to report.
 * @type {(signal: AbortSignal) => Promise<boolean>}
 */
async function isEmpty(signal) {
  if ((await getItems({ limit: 1, attributes: "false" }, signal)).rows.length > 0) return false;
  return !may("read") || (await getRows("orders", { limit: 1 }, signal)).rows.length === 0;
}

/** @type {(page: import("../page-types.js").Page, ...content: HTMLElement[]) => HTMLElement[]} */
export function firstStepsOr(page, ...content) {
  if (!may("edit")) return content;
  const reports = h("div", { class: "stack", hidden: true }, content);
  // If the store does not respond, show the reports, which display the error themselves.
  const panel = new Panel({ ...page, onState: () => {} }, async (signal) => {
    const steps = await isEmpty(signal).then((isNew) => (isNew ? stepsCard() : null)).catch(() => null);
    if (signal.aborted) return [];
    reports.hidden = Boolean(steps);
    panel.element.hidden = !steps;
    return [steps];
  });
  return [panel.element, reports];
}
