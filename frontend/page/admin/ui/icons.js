//! Line icons. Each icon appears next to a text label, so icons are hidden from screen readers.

import { s } from "../../shared/dom.js";

const PATHS = {
  home: "M3 9l7-6 7 6v8h-5v-5H8v5H3z",
  tag: "M3 3h7l7.5 7.5-7 7L3 10zM6.5 6.5h.5V7h-.5z",
  checklist: "M7 4H4v13h12V4h-3M7 3h6v3H7zM7 11l2 2 4-4",
  tray: "M3 11l2-7h10l2 7v5H3zM3 11h4l1 2h4l1-2h4",
  parcel: "M10 2.5l7 3.5v8l-7 3.5L3 14V6zM3 6l7 3.5L17 6M10 9.5v8M6.5 4.3l7 3.5",
  clock: "M10 3a7 7 0 100 14 7 7 0 000-14zM10 6v4l3 2",
  bars: "M3 3v14h14M7 14v-4M11 14V5M15 14V8",
  upload: "M3 13v4h14v-4M10 13V3M6 7l4-4 4 4",
  bolt: "M11 2l-7 9h5v7l7-9h-5z",
  sliders: "M3 5h14M3 10h14M3 15h14M7 3v4M13 8v4M8 13v4",
  picture: "M3 4h14v12H3zM3 14l4-5 4 5 2-2 4 3M13 7h.5v.5H13z",
  chevron: "M6 8l4 4 4-4",
};

/** @typedef {keyof typeof PATHS} Icon */

/** @type {(name: Icon) => SVGElement} */
export const icon = (name) => s("svg", { class: "icon", viewBox: "0 0 20 20", "aria-hidden": "true" }, s("path", { d: PATHS[name] }));
