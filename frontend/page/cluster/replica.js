//! The card of one replica: its role, and its log as bars and cells.

import { clock, count, h, many, s, setAttr, setText } from "../shared/dom.js";

/** The last entries of the log, each shown as a cell. */
export const CELLS = 40;
const CELL = { width: 7, height: 18, step: 8 };
const ROLES = { leader: "Leader", follower: "Follower", candidate: "Candidate", learner: "Learner", alone: "No majority", differs: "Differs", halted: "Halted", down: "Down" };
const BARS = [["last_log", "last"], ["committed", "committed"], ["applied", "applied"], ["purged", "purged"]];

export class Replica {
  /** Its last status, even if it is old. */
  #status = null;
  #silentSince = null;

  constructor(name) {
    this.title = h("h3", {}, name);
    this.badge = h("span", { class: "badge" });
    this.line = h("p", { class: "line" });
    this.cells = Array.from({ length: CELLS }, (_, index) => s("rect", { x: index * CELL.step, y: 0, width: CELL.width, height: CELL.height, rx: 1.5 }));
    this.strip = s("svg", { class: "strip", role: "img", viewBox: `0 0 ${CELLS * CELL.step - 1} ${CELL.height}` }, this.cells);
    this.bars = BARS.map(([key, text]) => {
      const fill = h("span", { class: `fill ${key}` });
      const number = h("b", {});
      return { key, fill, number, element: h("div", {}, h("dt", {}, text), h("dd", {}, h("span", { class: "bar" }, fill), number)) };
    });
    this.lag = h("p", { class: "lag" });
    this.why = h("p", { class: "why" });
    this.element = h("article", { class: "card replica", "data-node": name },
      h("div", { class: "head" }, this.title, this.badge),
      this.line, this.strip,
      h("dl", { class: "bars" }, this.bars.map((bar) => bar.element)),
      this.lag, this.why);
  }

  /** `scale`: `{end, most, committed, tolerance}` for all replicas. `leader`: the replica that a majority follows. */
  draw(view, status, scale, leader) {
    if (status) this.#status = status;
    const known = this.#status;
    const said = status && (view.active || status.role === "differs") ? status.role : "down";
    const role = said === "leader" && leader !== view.node ? "alone" : said;
    setAttr(this.element, "data-role", role);
    setText(this.badge, view.halted ? ROLES.halted : ROLES[role] ?? role);
    setText(this.line, [view.address, known && `term ${count(known.term)}`, known && many(known.orders, "order")].filter(Boolean).join(" · "));
    const at = known ?? { last_log: 0, committed: 0, applied: 0, purged: 0 };
    const first = Math.max(1, scale.end - CELLS + 1);
    const behind = Math.max(0, scale.committed - at.applied);
    const isBehind = behind > scale.tolerance || role === "down";
    // Replicas that are in step differ only because they were asked at different times.
    const end = isBehind ? scale.end : at.last_log;
    this.cells.forEach((cell, index) => setAttr(cell, "class", cellOf(at, first + index, end)));
    setAttr(this.strip, "aria-label", `The last ${CELLS} entries of the log: this replica has applied up to ${count(at.applied)} of ${count(scale.committed)}.`);
    for (const bar of this.bars) {
      bar.fill.style.width = `${(100 * at[bar.key]) / scale.most}%`;
      setText(bar.number, known ? count(at[bar.key]) : "–");
    }
    setAttr(this.lag, "data-behind", isBehind || role === "alone" || Boolean(view.symptom));
    setText(this.why, view.symptom ?? view.why ?? "");
    if (view.halted) return setText(this.lag, "It cannot apply a log entry, so it does not serve");
    if (role === "down") {
      // The time of day instead of a duration, so that screen readers do not announce it every second.
      this.#silentSince ??= view.silent_ms === undefined ? null : Date.now() - view.silent_ms;
      const since = this.#silentSince ? ` since ${clock.format(this.#silentSince)}; its figures are from then` : "";
      return setText(this.lag, `Not answering${since}${known && behind > 0 ? `, ${many(behind, "entry", "entries")} behind` : ""}`);
    }
    this.#silentSince = null;
    if (role === "differs") setText(this.lag, "Its data differs from the others, so it does not serve: replace it");
    else if (role === "alone") setText(this.lag, "Claims to lead, but no majority follows");
    else if (view.symptom && !isBehind) setText(this.lag, "Its machine is sick");
    else setText(this.lag, isBehind ? `${many(behind, "entry", "entries")} behind` : role === "leader" ? "The others copy its log" : "In step");
  }
}

function cellOf(at, index, end) {
  if (index > end) return "none";
  if (index <= at.purged) return "purged";
  if (index <= at.applied) return "applied";
  if (index <= at.committed) return "committed";
  return index <= at.last_log ? "logged" : "missing";
}
