//! Command barcodes, which operate the scan screen without a keyboard, and the printable sheet that lists them.

import { h } from "../../shared/dom.js";
import { Panel } from "../store/live.js";
import { loadLocations } from "../store/locations.js";
import { actions, button, link, titleBar } from "../ui/widgets.js";
import { barcode } from "./code128.js";
import { MODES } from "./draft.js";

/**
 * The prefix of command barcodes. A full stop is typed correctly under more keyboard layouts than other punctuation.
 */
const PREFIX = "CMD.";
const ANSWERS = 6;

/**
 * Returns the command in a scanned code, such as "save" for "CMD.SAVE", ignoring case. Undefined for other codes.
 * @type {(code: string) => string | undefined}
 */
export const commandIn = (code) => (code.toUpperCase().startsWith(PREFIX) ? code.slice(PREFIX.length).toLowerCase() : undefined);

/** @type {(mode: string) => string} */
export const modeCommand = (mode) => mode.replace("-", "");

/**
 * Draws a group of command barcodes. `commands` are pairs of a command and its label.
 * @type {(title: string, commands: string[][]) => HTMLElement}
 */
const group = (title, commands) => h("section", { class: "card", "data-key": title }, h("h2", {}, title),
  h("ul", { class: "commands" }, commands.map(([command, label]) => {
    const code = `${PREFIX}${command.toUpperCase()}`;
    return h("li", { "data-key": code }, h("b", { dir: "auto" }, label), barcode(code), h("code", {}, code));
  })));

/** @param {import("../page-types.js").Page} page */
export function commandSheet(page) {
  const panel = new Panel(page, async (signal) => {
    const locations = await loadLocations(true, signal);
    return [
      group("What to do", Object.entries(MODES).map(([mode, { name }]) => [modeCommand(mode), name])),
      group("The list", [["undo", "Undo the last scan"], ["save", "Save"]]),
      group("Answers to a question", Array.from({ length: ANSWERS }, (_, index) => [String(index + 1), `Answer ${index + 1}`])),
      locations.length > 0 && group("Locations", locations.map(({ code, name }) => [`at.${code}`, name])),
      locations.length > 0 && group("Destinations of a transfer", locations.map(({ code, name }) => [`to.${code}`, `To ${name}`])),
    ];
  }, 30_000);
  return [h("div", { class: "stack command-sheet" },
    titleBar(page.title("Command codes"), actions(link("Back to scanning", "count", { ...page.query, sheet: "" }), button("Print", () => print(), "primary"))),
    h("p", { class: "muted" }, "Scan these in the Stockroom to work without a mouse or a keyboard."),
    panel.element)];
}
