//! The list of locations, and the form that adds or changes one.

import { h } from "../../shared/dom.js";
import { may } from "../store/access.js";
import { openForm } from "../ui/dialogs.js";
import { downloadItems } from "../items/export.js";
import { MAX_BYTES, invalid, selectField, textField, unitsField, valuesOf } from "../ui/fields.js";
import { Panel } from "../store/live.js";
import { get } from "../store/requests.js";
import { actions, button, card, link, table } from "../ui/widgets.js";

/** @typedef {import("../types.js").Location} Location */

/** @type {Record<string, string>} */
const SELLS = { always: "Sells to all orders", "when-named": "Sells only if an order chooses it", never: "Does not sell" };

/** @type {(all: Location[], location?: Location) => void} */
function editLocation(all, location) {
  const codeField = textField("code", "Code", "", { required: true, autocapitalize: "off", hint: "Such as “berlin”. It can never be changed or used again." });
  const fields = [
    textField("name", "Name", location?.name, { required: true, maxBytes: MAX_BYTES.identifier }),
    selectField("sells", "Selling", Object.entries(SELLS), location?.sells),
    unitsField("priority", "Priority", { value: location?.priority ?? 2, max: 1_000_000, required: true, hint: "Orders take units from the lowest first." }),
  ];
  openForm({
    title: location ? "Edit location" : "Add location",
    intro: location && "If it stops selling, its stock is set aside. Its holds can still be bought, and its orders are still to ship.",
    fields: location ? fields : [codeField, ...fields],
    submit: "Save",
    write: () => {
      const code = location?.code ?? codeField.read();
      if (!/^[a-z\d][a-z\d_-]{0,63}$/.test(code)) invalid("A code has up to 64 small letters, digits, - and _.");
      if (!location && all.some((other) => other.code === code)) invalid(`The location “${code}” exists. Edit it, or choose another code.`);
      const body = valuesOf(fields.filter((field) => !location || field.isChanged()));
      return Object.keys(body).length ? { method: "PUT", path: `/v1/locations/${code}`, body, done: `Saved “${fields[0].read()}”.` } : null;
    },
  });
}

/** @param {Location} location */
const removeLocation = ({ code, name }) => openForm({
  title: "Remove this location?",
  intro: `“${name}” must have no stock and nothing to ship. Its code can never be used again.`,
  submit: "Remove",
  isDestructive: true,
  write: () => ({ method: "DELETE", path: `/v1/locations/${code}`, done: `Removed “${name}”.` }),
});

/** @type {(page: import("../page-types.js").Page) => HTMLElement} */
export function locationsCard(page) {
  /** @type {Location[]} */
  let all;
  /** @type {import("../ui/widgets.js").Column<Location>[]} */
  const columns = [
    ["Location", ({ name, sells, priority, updating }) =>
      [name, h("div", { class: "muted" }, `${SELLS[sells]} · priority ${priority}${updating ? " · updating quantities…" : ""}`)], "text"],
    ["Actions", ({ code }) => actions(
      link("Low stock", "items", { show: "low", location: all.length > 1 && code }),
      may("read") && button("Count sheet", () => downloadItems(code)),
      may("edit") && button("Change", () => editLocation(all, all.find((one) => one.code === code))),
      may("edit") && code !== "main" && button("Remove", () => all.filter((one) => one.code === code).forEach(removeLocation), "danger")), "number"],
  ];
  return new Panel(page, async (signal) => {
    all = (await get("/v1/locations", {}, signal)).locations;
    return [card("Locations", may("edit") && button("Add location", () => editLocation(all, undefined)), table("Locations", columns, all, ({ code }) => code))];
  }).element;
}
