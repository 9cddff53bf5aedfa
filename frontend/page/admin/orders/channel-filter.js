//! The filter by sales channel. The store keeps no list of channels, so the filter offers those that it has seen in
//! orders, and takes any other code as text.

import { h } from "../../shared/dom.js";
import { onToken } from "../../shared/token.js";
import { get } from "../store/requests.js";

const SAMPLE = 1000;
/** After the first sample, only the newest orders can name further channels. */
const LATER_SAMPLE = 50;
/** The value of the option that shows the text field. No channel's code has this character. */
const ANOTHER = "*";

/** @type {Set<string>} */
const known = new Set();
let isSampled = false;
onToken(() => {
  known.clear();
  isSampled = false;
});

/**
 * @param {import("../ui/lists.js").Filters} filters
 * @returns {{element: Node, offerFrom: (orders: import("../page-types.js").Query) => void}} `offerFrom` adds the
 *   channels of the newest orders that match a query
 */
export function channelFilter(filters) {
  const { query, signal } = filters.page;
  const typed = filters.input("channel", "Channel code", { size: 10, maxlength: 64, autocapitalize: "off", spellcheck: "false" });
  const input = /** @type {HTMLInputElement} */ (typed.querySelector("input"));
  typed.hidden = true;
  const onchange = () => {
    typed.hidden = select.value !== ANOTHER;
    if (!typed.hidden) return;
    input.value = select.value;
    filters.set({ channel: select.value });
  };
  /** @type {HTMLSelectElement} */
  const select = h("select", { name: "known-channel", onchange }, h("option", { value: "" }, "All"), h("option", { value: ANOTHER }, "Another…"));

  /** @param {string} code */
  const offer = (code) => {
    const options = [...select.options];
    if (options.some(({ value }) => value === code)) return;
    select.add(h("option", { value: code }, code), options.find(({ value }) => value > code || value === ANOTHER));
  };
  /** @param {import("../page-types.js").Query} filter */
  const sample = async (filter) => {
    /** @type {{orders: import("../types.js").Order[]}} */
    const { orders } = await get("/v1/orders", { limit: SAMPLE, order: "newest", ...filter }, signal);
    orders.forEach(({ channel }) => channel && known.add(channel));
    known.forEach(offer);
  };

  const chosen = query.channel?.toLowerCase() ?? "";
  [chosen, ...known].forEach(offer);
  select.value = chosen;
  // Errors are ignored, because the list beside this filter reports them, and a code can still be typed.
  sample({ limit: isSampled ? LATER_SAMPLE : SAMPLE }).then(() => { isSampled = true; }, () => {});
  const element = new DocumentFragment();
  element.append(h("label", {}, "Channel", select), typed);
  return { element, offerFrom: (filter) => void sample(filter).catch(() => {}) };
}
