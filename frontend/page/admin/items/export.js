//! Downloads all items as a file, or the count sheet of a location.

import { download } from "../ui/download.js";
import { daysAgo } from "../ui/format.js";

/** @param {string} [location] */
export const downloadItems = (location) => download("Export", "Reading all items", {
  name: `${location ? `count-${location}` : "items"}-${daysAgo(0)}`,
  path: "/v1/items:export",
  // Use the browser's decimal separator, which the user's spreadsheet program most likely shares.
  query: () => ({ for: "spreadsheets", prices: (0.5).toLocaleString(navigator.language).includes(",") ? "comma" : "point", location }),
  done: location ? "Downloaded the count sheet. Correct its last column, then import it." : "Downloaded all items.",
});
