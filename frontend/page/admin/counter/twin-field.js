//! The question for an order that equals an unconfirmed one. It may be that order, entered again, or the next customer
//! may buy the same. A guess would record one sale twice, or two sales once.

import { newKey } from "../../shared/api.js";
import { choiceField } from "../ui/fields.js";
import { unconfirmedTwin } from "../store/writes.js";

/** @typedef {import("../store/writes.js").Write} Write */

const ANSWERS = [["same", "The same sale, entered again"], ["another", "Another sale"]];
const QUESTION = "Not placed yet: an earlier order with the same lines was not confirmed, and may have been saved. Say under “This order is” whether this is the same sale.";

/**
 * Creates the field, which is hidden until it is needed. `resolve` returns the write to send, or throws `Invalid`.
 * @returns {{element: HTMLElement, resolve: (write: Write) => Write}}
 */
export function twinField() {
  const { element, read } = choiceField("twin", "This order is", ANSWERS, QUESTION);
  element.hidden = true;
  const resolve = (/** @type {Write} */ write) => {
    const twin = unconfirmedTwin(write);
    element.hidden = !twin;
    if (!twin) return write;
    element.scrollIntoView({ block: "center" });
    return read() === "same" ? twin : { ...write, nonce: newKey() };
  };
  return { element, resolve };
}
