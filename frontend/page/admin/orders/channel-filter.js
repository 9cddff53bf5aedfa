//! The filter by sales channel. The store keeps no list of channels, so the filter offers those that it has seen in
//! orders, and takes any other code as text.

import { h } from "../../shared/dom.js";
import { onToken } from "../../shared/token.js";
import { get } from "../store/requests.js";

/** @typedef {import("../page-types.js").Query} Query */

/** How many orders are read whenever the filter is shown. */
const SAMPLE = 50;
/** How many orders are read to find rare channels, once the user reaches for the menu. Most visits never do. */
const WIDE_SAMPLE = 1000;
/** The value of the option that shows the text field. No channel's code has this character. */
const ANOTHER = "*";

/** @type {Set<string>} */
const known = new Set();
/** @type {Set<string>} The queries, as JSON, whose wide sample has been requested. */
const widened = new Set();
onToken(() => {
  known.clear();
  widened.clear();
});

/**
 * @param {import("../ui/lists.js").Filters} filters
 * @returns {{element: Node, offerFrom: (orders: Query) => void}} `offerFrom` adds the channels of the newest orders
 *   that match a query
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
  /** @type {(filter: Query, limit: number) => Promise<void>} */
  const sample = async (filter, limit) => {
    /** @type {{orders: import("../types.js").Order[]}} */
    const { orders } = await get("/v1/orders", { ...filter, limit, order: "newest" }, signal);
    orders.forEach(({ channel }) => channel && known.add(channel));
    known.forEach(offer);
  };
  /** @type {Query} */
  let scope = {};
  /** @param {Query} filter */
  const offerFrom = (filter) => {
    scope = filter;
    // Errors are ignored, because the list beside this filter reports them, and a code can still be typed.
    sample(filter, SAMPLE).catch(() => {});
  };
  const widen = () => {
    for (const filter of [{}, scope]) {
      const name = JSON.stringify(filter);
      if (!widened.has(name)) sample(filter, WIDE_SAMPLE).catch(() => widened.delete(name));
      widened.add(name);
    }
  };
  select.addEventListener("pointerenter", widen);
  select.addEventListener("focus", widen);

  const chosen = query.channel?.toLowerCase() ?? "";
  [chosen, ...known].forEach(offer);
  select.value = chosen;
  offerFrom({});
  const element = new DocumentFragment();
  element.append(h("label", {}, "Channel", select), typed);
  return { element, offerFrom };
}
