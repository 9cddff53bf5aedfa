//! The settings for erasing personal data from old orders. They have their own form, because saving starts an erasure,
//! so the user must first see how many orders it affects.

import { count, h, many, setText } from "../../shared/dom.js";
import { may } from "../store/access.js";
import { closeDialog, openDialog, openForm } from "../ui/dialogs.js";
import { unitsField } from "../ui/fields.js";
import { dateTime, duration } from "../ui/format.js";
import { Panel } from "../store/live.js";
import { Problem, get } from "../store/requests.js";
import { actions, button, card, facts, muted } from "../ui/widgets.js";

/** @typedef {import("../types.js").ErasurePreview} Preview */
/** @typedef {import("../types.js").ErasureRun} Run */
/** @typedef {import("../types.js").Retention} Status */

const MAX_DAYS = 36_500;
const DAY_MS = 86_400_000;
const CLOCKS_DIFFER = "Nothing was changed. The store’s clock is more than a day ahead of this device’s, so orders could be erased too early. Have both checked.";

/**
 * Whether the store's clock is more than a day ahead of the browser's, which would erase orders too early. Saving the
 * setting makes the store trust its clock.
 * @type {(days: number, preview: Preview) => boolean}
 */
const isStoreAhead = (days, { before }) => Date.parse(before) > Math.max(0, Date.now() - (days - 1) * DAY_MS);

/** @type {(days: number, preview: Preview) => void} */
function askToErase(days, { orders, waiting, before }) {
  const age = many(days, "day");
  openForm({
    title: `Erase personal data after ${age}?`,
    intro: `This erases the customer and the note of ${many(orders, "order")} from before ${dateTime(before)}`
      + `${waiting ? `, and of ${count(waiting)} more once shipped` : ""}. Others follow each day. It cannot be undone.`,
    submit: orders ? `Erase ${many(orders, "order")}` : "Turn on",
    isDestructive: true,
    write: () => ({
      method: "PATCH", path: "/v1/shop", body: { erase_after_days: days, confirm_erasure: true }, done: `Personal data is now erased after ${age}.`,
    }),
  });
}

/** @param {number} days */
async function countAndAsk(days) {
  const status = h("p", { role: "status" }, "Counting…");
  const dialog = openDialog("Orders to erase", status, h("div", { class: "dialog-foot" }, actions(button("Cancel", closeDialog))));
  try {
    for (let after = ""; dialog.open;) {
      /** @type {Preview} */
      const preview = await get(`/v1/retention/${days}/preview`, { after, read: "linearizable" });
      setText(status, `Checked ${many(preview.scanned, "order")}…`);
      if (preview.next) after = preview.next;
      else if (isStoreAhead(days, preview)) return setText(status, CLOCKS_DIFFER);
      else if (dialog.open) return askToErase(days, preview);
    }
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    setText(status, `Nothing was changed. ${error.message}`);
  }
}

/** @param {number} [current] */
function editRetention(current) {
  const field = unitsField("erase_after_days", "Erase after (days)", { value: current, min: 1, max: MAX_DAYS, required: true });
  openForm({
    title: "Erase old personal data",
    intro: "Older orders lose their customer and their note. Items and amounts stay. The next step shows how many orders that is.",
    fields: [field],
    submit: "Count orders",
    write: () => {
      countAndAsk(field.read()).catch(reportError);
      return null;
    },
  });
}

const turnOff = () => openForm({
  title: "Stop erasing old personal data?",
  intro: "What is erased already does not come back.",
  submit: "Turn off",
  write: () => ({ method: "PATCH", path: "/v1/shop", body: { erase_after_days: null }, done: "Personal data no longer expires." }),
});

/** @type {(run: Run) => string[][]} */
const runFacts = ({ finished_at, due, orders, waiting }) => [
  finished_at ? ["Last run", `Erased ${many(orders, "order")} on ${dateTime(finished_at)}`] : ["Running", `Erased ${count(orders)} of ${many(due, "order")} found`],
  ["Waiting", waiting ? `${many(waiting, "order")} with units left to ship` : ""],
];

/** @param {import("../page-types.js").Page} page */
export function retentionCard(page) {
  /** @type {Status} */
  let status = {};
  const panel = new Panel(page, async (signal) => {
    const shop = await get("/v1/shop", {}, signal);
    status = shop.erase_after_days && may("read") ? await get("/v1/retention", {}, signal) : shop;
    const { erase_after_days: days = 0, run, next_run_at, behind_seconds = 0 } = status;
    return [
      behind_seconds > 0 && h("p", { class: "notice" },
        `The store’s clock has jumped ahead, so orders are erased ${duration(behind_seconds)} late. Have the clock checked, then set the period again.`),
      facts(
        ["Erased", days ? `After ${many(days, "day")}` : muted("Only on request")],
        ...(run ? runFacts(run) : []),
        ["Next run", next_run_at && dateTime(next_run_at)],
      ),
      may("edit") && actions(button("Set period", () => editRetention(status.erase_after_days)), days > 0 && button("Turn off", turnOff)),
    ];
  });
  return card("Personal data", null, panel.element);
}
