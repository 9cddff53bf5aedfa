//! The pictures of items. Only those of an origin that the layout allows are ever requested.

import { h, setAttr } from "./dom.js";
import { imageOrigins } from "./settings.js";

/** @typedef {{attributes?: Record<string, string>}} Item */

/** @type {Set<string>} Addresses that did not load. */
const broken = new Set();

/** @type {(item: Item) => string} The address of its first picture, or nothing. An address may contain commas. */
export function pictureOf(item) {
  const [first] = (item.attributes?.image ?? "").trim().split(/[\s,|;]+(?=https?:\/\/)/i);
  try {
    const { origin, href } = new URL(first);
    return imageOrigins().includes(origin) && !broken.has(href) ? href : "";
  } catch {
    return "";
  }
}

/** @returns {HTMLElement} an empty frame for `showPicture` */
export const pictureFrame = () => h("span", { class: "photo" });

/** @type {(frame: HTMLElement, item: Item) => void} The title beside it says what it shows, so it has no text of its own. */
export function showPicture(frame, item) {
  const src = pictureOf(item);
  if ((frame.dataset.src ?? "") === src) return;
  setAttr(frame, "data-src", src);
  const onerror = (/** @type {Event & {target: Element}} */ { target }) => {
    broken.add(src);
    target.remove();
  };
  frame.replaceChildren(src && h("img", { loading: "lazy", decoding: "async", alt: "", onerror, src }));
}
