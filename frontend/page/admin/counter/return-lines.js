//! The lines of a return: units of an order's line, whole kits, or single parts of kits.

import { count, h, isolated, many } from "../../shared/dom.js";
import { money } from "../../shared/settings.js";
import { keptOf, keptOfPart, partTitle, partsOf, soldLines, unitPrice } from "../../shared/sold.js";
import { lineTitle } from "../../shared/variants.js";
import { may } from "../store/access.js";
import { inputOf, invalid, unitsField } from "../ui/fields.js";
import { lineLabel } from "../orders/purchases.js";
import { findByCode } from "../scan/lookup.js";
import { CodeEntry, MAX_CHOICES, hasWords } from "./code-entry.js";
import { announce, lineRow } from "./line-form.js";

/** @typedef {import("../../shared/sold.js").SoldLine} SoldLine */
/** @typedef {import("../../shared/sold.js").Part} Part */
/** @typedef {import("../ui/fields.js").Field} Field */
/** @typedef {{line?: string, item_number?: number, quantity: number}} ReturnLine */
/**
 * A field for units: of a whole line, or of one `part` of its kit. `at` is the line's position in the order.
 * @typedef {{at: number, line: SoldLine, part?: Part, name: string, detail: string, field: Field}} Slot
 */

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
 * Returns how many units of `part` one unit of a slot takes back.
 * @type {(slot: Slot, part: Part) => number}
 */
const unitsOf = (slot, part) => (slot.part ? Number(slot.part.item_number === part.item_number) : slot.line.parts ? part.quantity : 1);

export class ReturnLines {
  /** @type {Slot[]} */
  #slots = [];
  /**
   * The only slot of an order with one line. It starts at 1, which the first scan confirms instead of making it 2.
   * @type {Slot | undefined}
   */
  #proposed;
  #order;
  entry = new CodeEntry({
    byCode: (code) => this.#byCode(code),
    byName: async (text) => this.#choices(this.#slots.filter(({ name }) => hasWords(name, text))).slice(0, MAX_CHOICES),
    unknown: (text) => `Nothing that is left of this order matches “${text}”.`,
  });

  /** @param {import("../types.js").Order} order */
  constructor(order) {
    this.#order = order;
    const rows = soldLines(order).map((line, at) => partsOf(line).some((part) => keptOfPart(line, part) > 0) && this.#rowsOf(line, at));
    if (this.#slots.length === 1) {
      this.#proposed = this.#slots[0];
      inputOf(this.#proposed.field).value = "1";
      inputOf(this.#proposed.field).addEventListener("input", () => (this.#proposed = undefined));
    }
    /** @type {HTMLElement} */
    this.element = h("fieldset", {}, h("legend", { class: "unseen" }, "Lines"), this.entry.element, h("div", { class: "line-rows" }, rows));
  }

  /**
   * Returns the units that come back, by line and part, unless a field is invalid or asks for more than is left.
   * @returns {number[][] | undefined}
   */
  units() {
    const lines = soldLines(this.#order);
    const units = lines.map((line, at) => partsOf(line).map((part) => this.#listed(at, part)));
    return lines.every((line, at) => partsOf(line).every((part, index) => units[at][index] <= keptOfPart(line, part))) ? units : undefined;
  }

  /**
   * Throws `Invalid` for a malformed field, or for more units than are left.
   * @returns {ReturnLine[]}
   */
  read() {
    const lines = this.#slots.map((slot) => {
      // A collapsed field could not show its error.
      if (slot.field.isChanged()) this.#unfold(slot);
      const quantity = slot.field.read() ?? 0;
      if (!this.#order.basket) return { item_number: slot.line.item_number, quantity };
      return { line: slot.line.id, item_number: slot.part?.item_number, quantity };
    });
    for (const { at, line, part, field } of this.#slots) {
      const excess = part ? this.#listed(at, part) - keptOfPart(line, part) : 0;
      if (part && excess > 0) invalid(`The whole kits leave ${many(field.read() - excess, "unit")} of “${partTitle(part)}”. Enter fewer.`);
    }
    return lines.filter(({ quantity }) => quantity > 0);
  }

  /**
   * Returns the units of a part that the fields of its line take back, or `NaN` if one of them is invalid.
   * @type {(at: number, part: Part) => number}
   */
  #listed(at, part) {
    return this.#slots.filter((slot) => slot.at === at).reduce((sum, slot) => sum + Number(slot.field.peek?.()) * unitsOf(slot, part), 0);
  }

  /** @type {(line: SoldLine, at: number) => HTMLElement} */
  #rowsOf(line, at) {
    const order = this.#order;
    // Name the field after the line's position, because a line's id can be any text.
    const id = order.basket ? `line-${at + 1}` : `item-${line.item_number}`;
    const label = lineLabel(order, line);
    const field = unitsField(id, line.parts ? "Kits" : "Units", { value: 0, max: keptOf(line) });
    const whole = this.#row({ at, line, name: label, detail: hintFor(line, order.currency), field });
    if (!line.parts) return whole;
    const parts = line.parts.filter((part) => keptOfPart(line, part) > 0).map((part) => {
      const max = keptOfPart(line, part);
      const name = lineTitle({ ...part, title: partTitle(part) });
      const detail = `Up to ${count(max)}, out of ${isolated(label)}.`;
      return this.#row({ at, line, part, name, detail, field: unitsField(`${id}-part-${part.item_number}`, "Units", { value: 0, max }) });
    });
    return h("div", {}, whole, h("details", { class: "kit-part", open: keptOf(line) === 0 }, h("summary", {}, `Single parts of ${isolated(line.title)}`), parts));
  }

  /** @type {(slot: Slot) => HTMLElement} */
  #row(slot) {
    this.#slots.push(slot);
    return lineRow(slot.name, h("p", { class: "hint" }, slot.detail), slot.field.element);
  }

  /** @param {Slot} slot */
  #unfold({ field }) {
    field.element.closest("details")?.setAttribute("open", "");
  }

  /** @type {(slot: Slot) => boolean} */
  #hasRoom(slot) {
    const { at, line } = slot;
    return slot === this.#proposed || partsOf(line).every((part) => this.#listed(at, part) + unitsOf(slot, part) <= keptOfPart(line, part));
  }

  /** @type {(code: string) => Promise<import("./code-entry.js").Choice[]>} */
  async #byCode(code) {
    const items = may("browse") ? (await findByCode(code)).items : [];
    // The order's own SKU still finds an item that was withdrawn or renamed since.
    return this.#choices(this.#slots.filter(({ line, part }) => {
      const { item_number, sku } = part ?? line;
      return sku === code || code === `#${item_number}` || items.some((item) => item.item_number === item_number);
    }));
  }

  /**
   * Offers the slots that have room for another unit. If none has, the first one stays, to say so.
   * @type {(slots: Slot[]) => import("./code-entry.js").Choice[]}
   */
  #choices(slots) {
    const open = slots.filter((slot) => this.#hasRoom(slot));
    return (open.length ? open : slots.slice(0, 1)).map((slot) => ({ name: slot.name, detail: slot.detail, add: () => this.#add(slot) }));
  }

  /** @type {(slot: Slot) => string} */
  #add(slot) {
    if (!this.units()) invalid(`“${slot.name}” was not added. Correct the units below, and add it again.`);
    if (!this.#hasRoom(slot)) invalid(`One “${slot.name}” too many: all that is left of it in this order is listed already.`);
    const input = inputOf(slot.field);
    input.value = String(slot === this.#proposed ? 1 : Number(slot.field.peek?.()) + 1);
    this.#unfold(slot);
    announce(input);
    return `${input.value} × “${slot.name}”`;
  }
}
