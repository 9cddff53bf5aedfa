//! The token of a shop with roles: asks for it when a request needs one, and keeps it for this tab alone.

import { h, setText } from "./dom.js";

const STORED = "token";
const TO = { read: "see the shop", buy: "buy, hold or return books", edit: "change books", operate: "see the cluster" };

let token = "";
try {
  token = sessionStorage.getItem(STORED) ?? "";
} catch {
  // Without storage the token lasts until the page is loaded again.
}
/** The rights for which the user has closed the dialog. It does not open by itself for them again. */
const declined = new Set();
let right = "";
let waiting = [];
let form = null;

/** Whether an answer refuses a request for want of rights. That says nothing of earlier attempts. */
export const wantsToken = (data) => ["/problems/token-needed", "/problems/not-permitted"].includes(data?.type);

/** The header with the token, if there is one. */
export const authorization = () => (token ? { authorization: `Bearer ${token}` } : {});

/**
 * Resolves when it is worth sending a refused request again: with `true` if the user has gone back to the page meanwhile.
 * `sent` are the request's headers, `problem` is its answer.
 */
export function otherToken(sent, problem) {
  if (sent.authorization !== authorization().authorization) return Promise.resolve();
  form ??= build();
  const isUnknown = Boolean(token) && problem.status === 401;
  if (isUnknown) {
    // Without it, all that anyone may do works again.
    keep("");
    setText(form.why, "The shop does not know that token.");
    return Promise.resolve();
  }
  right = problem.right;
  if (token) setText(form.why, "Your token may not do that.");
  for (const place of [form.need, form.reminder]) setText(place, `You need a token to ${TO[right]}. `);
  form.notice.hidden = false;
  if (!declined.has(right) && !form.dialog.open) form.dialog.showModal();
  return new Promise((resolve) => waiting.push(resolve));
}

function keep(next) {
  token = next;
  try {
    sessionStorage.setItem(STORED, token);
  } catch {
    // As above.
  }
}

function submit(event) {
  event.preventDefault();
  const typed = form.input.value.trim().replace(/^(bearer\s+|(export\s+)?\w+=)/i, "");
  // Other characters cannot stand in a header.
  if (!/^[!-~]+$/.test(typed)) return setText(form.why, "That is no token: it has only letters and digits.");
  keep(typed);
  form.input.value = "";
  setText(form.why, "");
  form.notice.hidden = true;
  form.dialog.close();
  for (const resolve of waiting) resolve(declined.size > 0);
  declined.clear();
  waiting = [];
}

function build() {
  const decline = () => {
    declined.add(right);
    dialog.close();
  };
  const [need, reminder, why] = [h("span"), h("span"), h("p", { role: "alert" })];
  const input = h("input", { type: "password", autocomplete: "off", required: true });
  const dialog = h("dialog", { id: "token", class: "book-dialog token", "aria-labelledby": "token-title", oncancel: decline },
    h("h2", { id: "token-title" }, "Your token"),
    h("form", { onsubmit: submit },
      h("p", {}, need, "Whoever runs the shop can give you one. It is kept until you close this tab."),
      h("label", {}, "Token", input),
      why,
      h("div", { class: "actions" },
        h("button", { type: "submit", class: "primary" }, "Go on"),
        h("button", { type: "button", class: "quiet", onclick: decline }, "Not now"))));
  const notice = h("p", { id: "token-needed", class: "notice token-needed" }, reminder,
    h("button", { type: "button", onclick: () => dialog.showModal() }, "Enter a token"));
  document.querySelector("main").prepend(notice);
  document.body.append(dialog);
  return { dialog, notice, need, reminder, why, input };
}
