//! The form fields for choosing what is returned from an order: units of a line, whole kits, or single parts of kits.

import { count, h, isolated, many } from "../dom.js";
import { money } from "../settings.js";
import { keptOf, keptOfPart, partTitle, partsOf, soldLines, unitPrice } from "../sold.js";
import { lineTitle } from "../variants.js";
import { invalid, unitsField } from "./fields.js";
import { lineLabel } from "./purchases.js";

/** @typedef {import("../sold.js").SoldLine} SoldLine */
/** @typedef {{line?: string, item_number?: number, quantity: number}} ReturnLine */
/** @typedef {{element: HTMLElement, read: () => ReturnLine[]}} Chooser `read` throws `Invalid` */

/** @type {(line: SoldLine, name: string, whole: import("./fields.js").Field) => Chooser} */
function kitChooser(line, name, whole) {
  const parts = partsOf(line).filter((part) => keptOfPart(line, part) > 0);
  const fields = parts.map((part) => {
    const max = keptOfPart(line, part);
    const label = lineTitle({ ...part, title: partTitle(part) });
    return unitsField(`${name}-part-${part.item_number}`, label, { value: 0, max, hint: `Up to ${count(max)}.` });
  });
  const details = h("details", { class: "kit-part", open: keptOf(line) === 0 },
    h("summary", {}, `Single parts of ${isolated(line.title)}`),
    h("div", { class: "stack" }, fields.map(({ element }) => element)));
  const read = () => {
    // Expand the section, because a collapsed field cannot show its validation error.
    details.open ||= fields.some((field) => field.isChanged());
    const kits = whole.read() ?? 0;
    const singles = parts.map((part, index) => {
      const quantity = fields[index].read() ?? 0;
      const left = keptOfPart(line, part) - kits * part.quantity;
      if (quantity > left) invalid(`The whole kits leave ${many(left, "unit")} of “${partTitle(part)}”. Enter fewer.`);
      return { line: line.id, item_number: part.item_number, quantity };
    });
    return [{ line: line.id, quantity: kits }, ...singles];
  };
  return { element: h("div", {}, whole.element, details), read };
}

/** @type {(line: SoldLine, currency?: string) => string} */
function hintFor(line, currency) {
  const kept = keptOf(line);
  if (kept === 0) return "No complete kit is left.";
  const most = `Up to ${line.parts ? many(kept, "whole kit") : count(kept)}`;
  const each = unitPrice(line);
  if (each !== undefined) return `${most}, at ${money(each, currency)} each.`;
  return `${most}. Sold as ${count(line.quantity)} for ${money(line.total, currency)}.`;
}

/**
 * Returns the form fields for a return: one group for each order line that has units left to return.
 * @type {(order: import("./types.js").Order) => Chooser[]}
 */
export function returnChoosers(order) {
  const lines = soldLines(order);
  const open = lines.filter((line) => partsOf(line).some((part) => keptOfPart(line, part) > 0));
  return open.map((line) => {
    // Name the field after the line's position, because a line's id can be any text.
    const name = order.basket ? `line-${lines.indexOf(line) + 1}` : `item-${line.item_number}`;
    const value = open.length === 1 && !line.parts ? 1 : 0;
    const field = unitsField(name, lineLabel(line), { value, max: keptOf(line), hint: hintFor(line, order.currency) });
    if (line.parts) return kitChooser(line, name, field);
    const target = order.basket ? { line: line.id } : { item_number: line.item_number };
    return { element: field.element, read: () => [{ ...target, quantity: field.read() ?? 0 }] };
  });
}
