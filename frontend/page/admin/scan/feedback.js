//! The part of the scan screen that shows the last result, the open question, and the scans still being processed.

import { h, many, setText } from "../../shared/dom.js";
import { isolateQuoted } from "../ui/format.js";
import { patch } from "../store/live.js";
import { actions, button } from "../ui/widgets.js";
import { doubtQuestion } from "./doubts.js";
import { draft, isDraftKept, redraw, takeOver } from "./draft.js";
import { work } from "./queue.js";
import { say, screen } from "./signals.js";

/** @typedef {import("./draft.js").Mode} Mode */

/** @type {(mode: Mode) => import("./signals.js").Question | null} */
const questionOf = (mode) => screen.question ?? (draft().sent ? null : doubtQuestion(mode));

/** @type {(mode: Mode, index: number) => void} */
export function answer(mode, index) {
  const choice = questionOf(mode)?.choices[index];
  if (!choice) return say({ tone: "bad", text: questionOf(mode) ? `The question has no answer ${index + 1}.` : "There is no question to answer." });
  takeOver();
  [screen.question, screen.message] = [null, null];
  choice[1]();
  redraw();
  work();
}

/** @returns {string} */
function progress() {
  const { queue, sent } = draft();
  const scans = queue.filter(({ kind }) => kind !== "save").length;
  const parts = [(sent || scans < queue.length) && !screen.question && (sent && screen.obstacle ? "The save is not confirmed yet. It will not count twice." : "Saving…"), scans > 0 && `${many(scans, "scan")} recorded, to be looked up.`];
  return parts.filter(Boolean).join(" ");
}

/** @type {(mode: () => Mode) => {element: HTMLElement, draw: (needsLocation: boolean) => void}} */
export function feedback(mode) {
  const result = h("div", { class: "scan-result", role: "status" });
  const asking = h("div", { class: "scan-question", role: "alert" });
  const obstacle = h("div", { class: "scan-obstacle", role: "alert" });
  const waiting = h("p", { class: "hint scan-waiting" });
  const element = h("div", { class: "scan-feedback", tabindex: -1 }, result, waiting, obstacle, asking);
  /** @type {import("./signals.js").Message | null | undefined} */
  let said;
  let asked = "";

  const choiceButton = (/** @type {string} */ label, /** @type {number} */ index) => {
    const choose = button(label, () => {
      element.focus({ preventScroll: true });
      answer(mode(), index);
    });
    choose.prepend(h("kbd", {}, String(index + 1)), " ");
    return choose;
  };
  const draw = (/** @type {boolean} */ needsLocation) => {
    if (said !== screen.message) {
      said = screen.message;
      const { text, tone, detail, figure } = said ?? { text: "Ready to scan", detail: "Each scan adds one. Type a number and Enter for more." };
      // Replace the nodes, so that a screen reader announces the message even if its text is unchanged.
      result.replaceChildren(h("div", { "data-tone": tone },
        h("div", {}, h("p", { dir: "auto" }, isolateQuoted(text)), detail && h("p", { class: "detail", dir: "auto" }, detail)), figure && h("b", {}, figure)));
    }
    const question = questionOf(mode());
    result.hidden = Boolean(question) && !said;
    const text = JSON.stringify(question);
    if (text !== asked) {
      asked = text;
      asking.replaceChildren(...(question ? [
        h("p", {}, isolateQuoted(question.text)),
        h("ul", { hidden: !question.details?.length, tabindex: 0, "aria-label": "Details" }, (question.details ?? []).map((line) => h("li", {}, isolateQuoted(line)))),
        actions(...question.choices.map(([label], index) => choiceButton(label, index))),
      ] : []));
      if (question) asking.scrollIntoView({ block: "nearest" });
    }
    setText(waiting, progress());
    patch(obstacle, [
      screen.obstacle && h("div", { class: "notice" }, h("p", {}, `${screen.obstacle} Your scans are kept.`), button("Try now", work)),
      needsLocation && h("p", { class: "notice", "data-key": "location" }, "Choose the location, or scan its command code. Scans wait until then."),
      !isDraftKept() && h("p", { class: "notice" }, "This browser cannot store the list. Save it before you reload or close this tab."),
    ]);
  };
  return { element, draw };
}
