//! The controls that choose a report's period. They are drop-down lists, because Firefox and Safari on desktops have no
//! field for a month.

import { h } from "../../shared/dom.js";
import { FIRST_DAY, LAST_DAY, MOVING, calendarPeriod, monthsAgo, periodCode, periodOf } from "./periods.js";

const KINDS = [["month", "A month"], ["quarter", "A quarter"], ["year", "A year"], ["range", "Any days"]];
const QUARTERS = ["Jan to Mar", "Apr to Jun", "Jul to Sep", "Oct to Dec"].map((months, index) => [`Q${index + 1}`, `Q${index + 1}: ${months}`]);
const MONTH = new Intl.DateTimeFormat("en", { month: "long", timeZone: "UTC" });
const MONTHS = Array.from({ length: 12 }, (_, index) => [String(index + 1).padStart(2, "0"), MONTH.format(Date.UTC(2000, index))]);

/**
 * Returns the choice under Period that a period's code belongs to.
 * @type {(code: string) => string}
 */
function kindOf(code) {
  if (!calendarPeriod(code)) return code;
  return code.includes("Q") ? "quarter" : code.includes("-") ? "month" : "year";
}

/**
 * Lists the years from this one back, or from `chosen` if that is later.
 * @type {(chosen: number) => string[][]}
 */
function years(chosen) {
  const last = Math.max(chosen, new Date().getFullYear());
  return Array.from({ length: last - parseInt(FIRST_DAY) + 1 }, (_, index) => [`${last - index}`, `${last - index}`]);
}

/** @type {(filters: import("../ui/lists.js").Filters) => HTMLElement[]} */
export function periodFilter(filters) {
  const { query } = filters.page;
  const current = () => {
    const period = periodOf(query);
    return typeof period === "string" ? monthsAgo(1) : period;
  };
  /** @type {(name: string, label: string, choices: string[][]) => HTMLSelectElement} */
  const menu = (name, label, choices) => {
    const select = h("select", { name, onchange: choose }, choices.map(([value, text]) => h("option", { value }, text)));
    h("label", {}, label, select);
    return select;
  };
  const kind = menu("period", "Period", [...[...MOVING].map(([code, { label }]) => [code, label]), ...KINDS]);
  const month = menu("month", "Month", MONTHS);
  const quarter = menu("quarter", "Quarter", QUARTERS);
  const year = menu("year", "Year", years(parseInt(current().from)));
  /** @type {(name: string, label: string) => HTMLInputElement} */
  const date = (name, label) => filters.input(name, label, { type: "date", min: FIRST_DAY, max: LAST_DAY }).getElementsByTagName("input")[0];
  const from = date("from", "From");
  const to = date("to", "To");
  /** @type {[control: HTMLElement, kinds: string[]][]} */
  const details = [[month, ["month"]], [quarter, ["quarter"]], [year, ["month", "quarter", "year"]], [from, ["range"]], [to, ["range"]]];
  /** @param {HTMLElement} control */
  const labelOf = (control) => /** @type {HTMLElement} */ (control.parentElement);
  const showDetails = () => details.forEach(([control, kinds]) => { labelOf(control).hidden = !kinds.includes(kind.value); });

  /** Starts the lists from the period that is shown, so that "Last month" in January leads to last year. */
  function fillLists() {
    const start = current().from;
    year.value = start.slice(0, 4);
    month.value = start.slice(5, 7);
    quarter.value = `Q${Math.ceil(Number(month.value) / 3)}`;
  }

  /** @param {Event} event */
  function choose({ target }) {
    filters.apply();
    if (target === kind) fillLists();
    const days = kind.value === "range" ? current() : { from: "", to: "" };
    from.value = days.from;
    to.value = days.to;
    /** @type {Record<string, string>} */
    const codes = { month: `${year.value}-${month.value}`, quarter: `${year.value}-${quarter.value}`, year: year.value };
    showDetails();
    filters.set({ period: codes[kind.value] ?? kind.value, from: days.from, to: days.to });
  }

  kind.value = kindOf(periodCode(query));
  fillLists();
  showDetails();
  return [kind, ...details.map(([control]) => control)].map(labelOf);
}
