//! Shows how many holds each access token has created, and releases all holds of a token.

import { newKey } from "../../shared/api.js";
import { count, h, many } from "../../shared/dom.js";
import { may } from "../store/access.js";
import { openForm } from "../ui/dialogs.js";
import { patiently, showProgress } from "../store/job.js";
import { Panel } from "../store/live.js";
import { get } from "../store/requests.js";
import { button, card, link, muted, table } from "../ui/widgets.js";
import { attempt } from "../store/writes.js";

/** @typedef {import("../types.js").Holder} Holder */

/** @type {(counts: {holds: number, places: number}) => string} */
const holdsAndPlaces = ({ holds, places }) => `${many(holds, "hold")}${places ? ` and ${many(places, "waiting place")}` : ""}`;

/** @param {Holder} holder */
function release({ by, holds, places }) {
  const released = { holds: 0, places: 0 };
  /**
   * The cursor for the next release request, or `null` after the last request.
   * @type {string | null | undefined}
   */
  let after;
  let key = newKey();
  showProgress({
    title: "Release holds",
    noun: "holds and places",
    measure: () => {
      const done = released.holds + released.places;
      const total = Math.max(done, holds + places);
      return { total, left: total - done, isDone: after === null };
    },
    sendNext: async () => {
      const step = await attempt({ method: "POST", path: "/v1/holds:release", body: { by, after } }, key, patiently);
      released.holds += step.holds;
      released.places += step.places;
      after = step.next;
      key = newKey();
    },
    success: () => `Released ${holdsAndPlaces(released)} of “${by}”.`,
    remarks: () => [h("p", {}, "A token can hold again until it is removed with ", h("code", {}, `catalogctl token remove ${by}`), ".")],
  });
}

/** @param {Holder} holder */
function askToRelease(holder) {
  openForm({
    title: "Release all holds of this token?",
    intro: `“${holder.by}” loses ${holdsAndPlaces(holder)}. Its customers may be paying right now.`,
    submit: "Release all",
    isDestructive: true,
    write: () => {
      release(holder);
      return null;
    },
  });
}

/** @param {import("../page-types.js").Page} page */
export function holdersPanel(page) {
  /**
   * The latest figures. A button's click handler reads them here, because buttons survive a refresh of the table.
   * @type {Holder[]}
   */
  let holders = [];
  const releaseButton = (/** @type {Holder} */ drawn) =>
    drawn.by && button("Release all", () => askToRelease(holders.find(({ by }) => by === drawn.by) ?? drawn));
  const name = (/** @type {Holder} */ { by, holds }) => (by ? link(by, "holds", { by, state: holds === 0 && "waiting" }) : muted("Not recorded"));
  /** @type {import("../ui/widgets.js").Column<Holder>[]} */
  const columns = [
    ["Token", (holder) => [name(holder), h("div", { class: "hint" }, holdsAndPlaces(holder))], "text stretch"],
    ["Units", ({ units }) => count(units), "number"],
  ];
  if (may("edit")) columns.push(["Action", releaseButton, "number"]);
  return new Panel(page, async (signal) => {
    holders = (await get("/v1/holds:summary", {}, signal)).holders;
    return [holders.some(({ by }) => by) && card("By token", null, table("Holds by token", columns, holders, ({ by }) => by ?? ""))];
  });
}
