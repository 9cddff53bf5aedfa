//! Modal dialogs and forms. They are outside the self-refreshing panels, so a refresh never disturbs typing.

import { byId, h, many, setAttr, setText } from "../../shared/dom.js";
import { Invalid } from "./fields.js";
import { isolateQuoted } from "./format.js";
import { closeQuestion } from "../questions/dialog.js";
import { Problem } from "../store/requests.js";
import { reportUnused, takeScans } from "../scan/routing.js";
import { actions, button, toast } from "./widgets.js";
import { Unconfirmed, send } from "../store/writes.js";

/** @typedef {import("../store/writes.js").Write} Write */

/** @type {HTMLDialogElement | null} */
let current = null;

export function closeDialog() {
  closeQuestion();
  current?.close();
  current?.remove();
}

/** @type {(title: string, ...content: HTMLElement[]) => HTMLDialogElement} */
export function openDialog(title, ...content) {
  closeDialog();
  const onclose = () => {
    dialog.remove();
    // The button that opened the dialog may have been removed. If so, focus the page's title.
    const focused = document.activeElement;
    if (focused === document.body) byId("admin-title")?.focus({ preventScroll: true });
    // Chromium gives a field its focus back without the caret, so the next scan would be lost.
    if (focused instanceof HTMLInputElement && !focused.closest("dialog")) {
      focused.blur();
      focused.focus({ preventScroll: true });
    }
  };
  // Do not submit the form on an auto-repeated Enter, or after a code from a scanner that is as slow as a person.
  const onkeydown = (/** @type {KeyboardEvent & {target: Element}} */ event) => {
    if (event.key === "Enter" && (event.repeat || event.target.matches("[data-scanned]"))) event.preventDefault();
  };
  const dialog = h("dialog", { id: "admin-dialog", class: "admin", "aria-labelledby": "admin-dialog-title", onclose, onkeydown },
    h("h2", { id: "admin-dialog-title" }, title), content);
  document.body.append(dialog);
  dialog.showModal();
  current = dialog;
  return dialog;
}

/**
 * Opens a form that makes one write, or leads to another dialog.
 * @param {object} form
 * @param {string} form.title
 * @param {string} [form.intro]
 * @param {HTMLElement} [form.preview] what will be saved
 * @param {{element: HTMLElement}[]} [form.fields]
 * @param {string} form.submit the label of its main button
 * @param {string} [form.dismiss] the label of the button that closes the form
 * @param {boolean} [form.isDestructive]
 * @param {() => Write | Promise<Write> | null} form.write returns the write to send, `null` if there is nothing to do,
 *   or a promise if it must read first. May throw `Invalid`
 * @param {(problem: Problem) => string | undefined | Promise<string | undefined>} [form.explain] a better message for a
 *   refusal
 * @param {(answer: any, late: string[]) => void} [form.onDone] may take codes out of `late`, the scans that came while
 *   the form was saving. The user is told about the rest
 * @param {(code: string) => void} [form.onScan] takes the scans that no field for codes takes
 * @returns {HTMLDialogElement}
 */
export function openForm({ title, intro, preview, fields = [], submit, dismiss = "Cancel", isDestructive, write, explain, onDone, onScan }) {
  const inputs = h("fieldset", { class: "fields", hidden: fields.length === 0 }, fields.map(({ element }) => element));
  const alert = h("p", { class: "refusal", role: "alert" });
  const main = h("button", { type: "submit", class: isDestructive ? "primary danger" : "primary" }, submit);
  const other = button(dismiss, closeDialog);
  /**
   * The write whose outcome is not known yet. While there is one, the fields are locked, so that a retry sends the same
   * request.
   * @type {Write | null}
   */
  let open = null;
  let isSending = false;
  /** @type {string[]} */
  const late = [];
  const waiting = h("p", { class: "notice", role: "status" });

  const draw = () => {
    inputs.disabled = isSending || open !== null;
    if (!inputs.disabled && dialog.open) late.splice(0).forEach((code) => onScan?.(code));
    setText(waiting, late.length ? `${many(late.length, "scan")} came too late to be saved with this.` : "");
    setAttr(main, "aria-disabled", isSending && "true");
    setText(main, isSending ? "Saving…" : open ? "Try again" : submit);
    setText(other, open ? "Close" : dismiss);
  };
  const onsubmit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    if (isSending) return;
    setText(alert, "");
    try {
      const next = open ?? write();
      if (!next) return dialog.close();
      isSending = true;
      main.focus();
      draw();
      open = await next;
      if (!dialog.open) return;
      draw();
      const answer = await send(open);
      if (dialog.open) onDone?.(answer, late);
      dialog.close();
    } catch (error) {
      if (!(error instanceof Invalid || error instanceof Problem || error instanceof Unconfirmed)) throw error;
      if (!(error instanceof Unconfirmed)) open = null;
      setText(alert, isolateQuoted((error instanceof Problem && (await explain?.(error))) || error.message));
      if (!dialog.open) toast(`${title}: ${error.message}`);
    } finally {
      isSending = false;
      draw();
    }
  };
  const dialog = openDialog(title, h("form", { novalidate: true, onsubmit },
    intro && h("p", { id: "admin-dialog-intro" }, isolateQuoted(intro)), preview, inputs, h("div", { class: "dialog-foot" }, onScan && waiting, alert, actions(other, main))));
  if (onScan) {
    takeScans(dialog, (code) => {
      late.push(code);
      draw();
    });
    dialog.addEventListener("close", () => reportUnused(...late.splice(0)));
  }
  setAttr(dialog, "aria-describedby", intro && "admin-dialog-intro");
  if (isDestructive) other.focus();
  else inputs.querySelector("[inputmode=numeric]:focus")?.select();
  return dialog;
}

/**
 * Runs a download in a dialog that shows the progress, and lets the user cancel it or retry after a failure.
 * @param {string} title
 * @param {string} activity what is being read, such as "Reading orders"
 * @param {(signal: AbortSignal, status: HTMLElement) => Promise<string>} save saves the file, and returns the success
 *   message
 */
export async function runDownload(title, activity, save) {
  const status = h("p", { role: "status" }, `${activity}…`);
  const progress = h("progress", { "aria-label": activity });
  const buttons = actions(button("Cancel", closeDialog));
  const dialog = openDialog(title, status, progress, h("div", { class: "dialog-foot" }, buttons));
  const download = new AbortController();
  dialog.addEventListener("close", () => download.abort());
  try {
    const done = await save(download.signal, status);
    dialog.close();
    toast(done);
  } catch (error) {
    if (download.signal.aborted) return;
    if (!(error instanceof Problem)) throw error;
    setText(status, `${error.message} No file was saved, because it would be incomplete.`);
    progress.remove();
    buttons.append(button("Try again", () => runDownload(title, activity, save), "primary"));
  }
}
