//! The dialog of a question. It opens above the form that is saving, so "Go back" finds that form as it was.

import { byId, h, setText } from "../../shared/dom.js";
import { Invalid } from "../ui/fields.js";
import { isolateQuoted } from "../ui/format.js";
import { actions, button } from "../ui/widgets.js";

/** @typedef {import("./table.js").Answer} Answer */

export const closeQuestion = () => /** @type {HTMLDialogElement | null} */ (byId("admin-question"))?.close();

/**
 * Resolves with the user's answer, or with `null` if there is none.
 * @param {import("./table.js").Question} question
 * @returns {Promise<Answer | null>}
 */
export function openQuestion({ title, text, fields = [], choices, apply }) {
  closeQuestion();
  /** @type {Answer | null} */
  let answer = null;
  const alert = h("p", { class: "refusal", role: "alert" });
  const choose = (/** @type {unknown} */ value) => {
    try {
      answer = apply(value);
      dialog.close();
    } catch (error) {
      if (!(error instanceof Invalid)) throw error;
      setText(alert, error.message);
    }
  };
  const labels = { "aria-labelledby": "admin-question-title", "aria-describedby": "admin-question-text" };
  const heading = h("h2", { id: "admin-question-title", tabindex: -1 }, title);
  const dialog = h("dialog", { id: "admin-question", class: "admin", ...labels },
    heading,
    h("p", { id: "admin-question-text" }, isolateQuoted(text)),
    fields.length > 0 && h("div", { class: "fields" }, fields.map(({ element }) => element)),
    h("div", { class: "answers" }, choices.map(([label, value]) => button(label, () => choose(value)))),
    h("div", { class: "dialog-foot" }, alert, actions(button("Go back", closeQuestion))));
  // Stay in front of the other dialogs in the document too, so that `dialog[open]` finds the top one.
  const form = document.querySelector("dialog[open]");
  if (form) form.before(dialog);
  else document.body.append(dialog);
  dialog.showModal();
  // No answer has the focus, so that a stray Enter cannot give one.
  (dialog.querySelector("input") ?? heading).focus();
  return new Promise((resolve) => dialog.addEventListener("close", () => {
    dialog.remove();
    resolve(answer);
  }));
}
