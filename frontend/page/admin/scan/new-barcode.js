//! The form that assigns an unknown barcode to an item.

import { h, setText } from "../../shared/dom.js";
import { fullTitle } from "../../shared/variants.js";
import { openForm } from "../ui/dialogs.js";
import { choiceField, inputOf, invalid, textField } from "../ui/fields.js";
import { choiceName } from "../ui/item-details.js";
import { suggestItems } from "../ui/item-search.js";
import { Problem } from "../store/requests.js";

/** @typedef {import("../types.js").Item} Item */

const MAX_FOUND = 30;

/** @type {(code: string, onDone: () => void) => void} */
export function giveBarcode(code, onDone) {
  const search = textField("find", "Find the item by its title or SKU", "", { type: "search", "data-scanned": true });
  const choice = choiceField("item", "Item", [], "Find the item, and choose it.");
  const select = choice.element.getElementsByTagName("select")[0];
  const status = h("p", { class: "hint", role: "status" });
  /** @type {Item[]} */
  let found = [];
  /**
   * The item for which the user was already warned that its existing barcode will be replaced.
   * @type {Item | undefined}
   */
  let warned;
  let reading = new AbortController();

  const find = async () => {
    reading.abort();
    reading = new AbortController();
    const { signal } = reading;
    try {
      const { rows, hasMore } = await suggestItems(search.read() ?? "", MAX_FOUND, signal);
      if (signal.aborted) return;
      found = rows;
      const options = rows.map((item) => h("option", { value: item.item_number, dir: "auto" }, choiceName(item, rows)));
      select.replaceChildren(select.options[0], ...options);
      select.selectedIndex = rows.length === 1 ? 1 : 0;
      setText(status, rows.length === 0 ? "No item matches. Add it under Products first." : hasMore ? "There are more items. Type more of the title." : "");
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof Problem)) throw error;
      setText(status, error.message);
    }
  };
  inputOf(search).addEventListener("input", () => find().catch(reportError));
  choice.element.append(status);
  openForm({
    title: "Give this barcode to an item",
    intro: `The item gets the barcode “${code}”, and these scans then count for it.`,
    fields: [search, choice],
    submit: "Save barcode",
    write: () => {
      const number = Number(choice.read());
      const item = found.find(({ item_number }) => item_number === number) ?? invalid("Choose the item again.");
      if (item.barcode && warned !== item) {
        warned = item;
        invalid(`Not saved yet: this item has the barcode “${item.barcode}”, and can have only one. Save again to replace it.`);
      }
      const body = { barcode: code, if_unchanged: { barcode: item.barcode ?? null } };
      return { method: "PATCH", path: `/v1/items/${number}`, body, done: `“${fullTitle(item)}” now has the barcode “${code}”.` };
    },
    explain: ({ code: problem }) => (problem === "edit-conflict" ? "Not saved: somebody has just changed this item’s barcode. Find it again." : undefined),
    onDone,
  });
  find().catch(reportError);
}
