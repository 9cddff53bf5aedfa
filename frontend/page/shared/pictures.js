//! Shows the pictures of items. A picture is requested only if the store's `image_origins` setting allows its origin.

import { h, setAttr } from "./dom.js";
import { imageOrigins } from "./settings.js";

/** @typedef {{attributes?: Record<string, string>}} Item */

/**
 * The URLs of pictures that failed to load.
 * @type {Set<string>}
 */
const broken = new Set();

/**
 * Returns the URL of an item's first picture, or "" if it cannot be shown. The list is split only before "http",
 * because a URL may contain commas.
 * @type {(item: Item) => string}
 */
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

/**
 * Shows an item's picture in `frame`. The `alt` text is empty, because the title next to the picture describes it.
 * @type {(frame: HTMLElement, item: Item) => void}
 */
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
