//! The notice on an order's page that says what to take or pay back after a sale or a return. Unlike a toast, it stays
//! while the money changes hands.

import { h } from "../../shared/dom.js";

const notice = h("div", { class: "counter-outcome", role: "status" });
/** The order whose page is about to open, and is to keep the notice. */
let awaited = "";

/**
 * @param {string} text
 * @param {HTMLElement | undefined} next the button for the likely next step
 * @param {string} [orderId] the order, if its page is not open yet
 */
export function showOutcome(text, next, orderId = "") {
  awaited = orderId;
  notice.replaceChildren(h("p", {}, text), next ?? "");
}

export const clearOutcome = () => notice.replaceChildren();

/** @type {(orderId: string) => HTMLElement} */
export function outcomeNotice(orderId) {
  if (orderId !== awaited) clearOutcome();
  awaited = "";
  return notice;
}
