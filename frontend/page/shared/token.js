//! The token of a shop with roles: asks for it when a request needs one, and keeps it for this tab alone.

import { h, setText } from "./dom.js";

const STORED = "token";
const TO = { browse: "see the shop", read: "see the shop and your orders", buy: "buy, hold or return items", price: "set amounts or record refunds", edit: "change items", operate: "see the cluster" };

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
/** Clicks that wait for the open dialog. */
let clicks = [];
const listeners = new Set();
let form = null;

/** Whether an answer refuses a request for want of rights. That says nothing of earlier attempts. */
export const wantsToken = (data) => ["/problems/token-needed", "/problems/not-permitted"].includes(data?.type);

/** The header with the token, if there is one. */
export const authorization = () => (token ? { authorization: `Bearer ${token}` } : {});

/** Calls `listener` when this tab's token has changed. */
export const onToken = (listener) => listeners.add(listener);

/** Resolves when it is worth sending a refused read again. `sent` are the request's headers, `problem` is its answer. */
export async function otherToken(sent, problem) {
  if (askForToken({ sent, problem })) await new Promise((resolve) => waiting.push(resolve));
}

/** Asks for the token that a click needs. Resolves with whether to send its request again: `false` after "Not now". */
export async function tokenForClick(refusal) {
  declined.delete(refusal.problem.right);
  return askForToken(refusal) ? new Promise((resolve) => clicks.push(resolve)) : true;
}

/** Shows that a token is needed. Returns `false` if the request is worth sending again at once instead. */
export function askForToken({ sent, problem }) {
  if (sent.authorization !== authorization().authorization) return false;
  form ??= build();
  const isUnknown = Boolean(token) && problem.status === 401;
  if (isUnknown) {
    // Without it, all that anyone may do works again.
    keep("");
    setText(form.why, "The shop does not know that token.");
    return false;
  }
  right = problem.right;
  if (token) setText(form.why, "Your token may not do that.");
  for (const place of [form.need, form.reminder]) setText(place, `You need a token to ${TO[right]}. `);
  form.notice.hidden = false;
  if (!declined.has(right) && !form.dialog.open) form.dialog.showModal();
  return true;
}

/** Opens the dialog without a refused request. */
export function signIn() {
  if (!form) {
    form = build();
    form.notice.hidden = true;
  }
  setText(form.need, "Sign in with your token. ");
  if (!form.dialog.open) form.dialog.showModal();
}

/** Forgets this tab's token. */
export const signOut = () => keep("");

function answerClicks(isGiven) {
  for (const resolve of clicks) resolve(isGiven);
  clicks = [];
}

function keep(next) {
  token = next;
  try {
    sessionStorage.setItem(STORED, token);
  } catch {
    // As above.
  }
  listeners.forEach((listener) => listener());
}

function submit(event) {
  event.preventDefault();
  const typed = form.input.value.trim().replace(/^(bearer\s+|(export\s+)?\w+=)/i, "");
  // Other characters cannot stand in a header.
  if (!/^[!-~]+$/.test(typed)) return setText(form.why, "That is no token: it has only letters and digits.");
  if (form.consent && !form.consent.checked) return setText(form.why, "The token was not sent. Open this page with https://, or allow sending it unencrypted.");
  keep(typed);
  form.input.value = "";
  setText(form.why, "");
  form.notice.hidden = true;
  form.dialog.close();
  for (const resolve of waiting) resolve();
  answerClicks(true);
  declined.clear();
  waiting = [];
}

function build() {
  const decline = () => {
    declined.add(right);
    dialog.close();
    answerClicks(false);
  };
  // A browser may close a dialog without a `cancel` event.
  const onclose = () => dialog.open || answerClicks(false);
  const [need, reminder, why] = [h("span"), h("span"), h("p", { role: "alert" })];
  const input = h("input", { type: "password", autocomplete: "off", required: true });
  // Browsers count HTTPS and this machine's addresses as secure.
  const consent = !isSecureContext && h("input", { type: "checkbox" });
  const dialog = h("dialog", { id: "token", class: "book-dialog token", "aria-labelledby": "token-title", oncancel: decline, onclose },
    h("h2", { id: "token-title" }, "Your token"),
    h("form", { onsubmit: submit },
      h("p", {}, need, "Whoever runs the shop can give you one. It is kept until you close this tab."),
      h("label", {}, "Token", input),
      consent && h("label", { class: "switch" }, consent, "Send it unencrypted. This page does not use https://, so anybody on the network can read the token."),
      why,
      h("div", { class: "actions" },
        h("button", { type: "submit", class: "primary" }, "Go on"),
        h("button", { type: "button", class: "quiet", onclick: decline }, "Not now"))));
  const notice = h("p", { id: "token-needed", class: "notice token-needed" }, reminder,
    h("button", { type: "button", onclick: () => dialog.showModal() }, "Enter a token"));
  document.querySelector("main").prepend(notice);
  document.body.append(dialog);
  return { dialog, notice, need, reminder, why, input, consent };
}
