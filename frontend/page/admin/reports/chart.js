//! Net sales by day or month as a bar chart. Positions are percentages, so that it fits any width without scaling its
//! text.

import { h, many, s } from "../../shared/dom.js";
import { balance } from "../ui/format.js";

/** @type {(fraction: number) => string} */
const percent = (fraction) => `${(100 * fraction).toFixed(3)}%`;

/**
 * Returns round values for the chart's axis that span the amounts and zero, highest first.
 * @type {(amounts: number[]) => number[]}
 */
function ticksFor(amounts) {
  const low = Math.min(0, ...amounts);
  const high = Math.max(1, ...amounts);
  const rough = Math.max(1, (high - low) / 4);
  const magnitude = 10 ** Math.floor(Math.log10(rough));
  const step = magnitude * ([1, 2, 5].find((factor) => factor * magnitude >= rough) ?? 10);
  const top = Math.ceil(high / step);
  const bottom = Math.floor(low / step);
  return Array.from({ length: top - bottom + 1 }, (_, index) => (top - index) * step);
}

/**
 * @param {{name: string, net: import("../types.js").SalesSum}[]} periods
 * @param {string} unit "day" or "month"
 * @param {string} [currency]
 * @returns {HTMLElement}
 */
export function salesChart(periods, unit, currency) {
  const ticks = ticksFor(periods.map(({ net }) => net.amount));
  const range = ticks[0] - ticks[ticks.length - 1];
  const y = (/** @type {number} */ amount) => percent((ticks[0] - amount) / range);
  const slot = 1 / periods.length;
  const width = Math.min(0.7 * slot, 0.12);
  // A month's name is too long for four labels, or for one at the edge of a phone's screen.
  const labelEvery = Math.ceil(periods.length / (unit === "month" ? 3 : 4));
  const lastLabel = periods.length - 1 - (unit === "month" ? Math.floor(labelEvery / 2) : 0);
  const bars = periods.map(({ name, net }, index) => s("g", { class: net.amount < 0 ? "day loss" : "day" },
    s("title", {}, `${name}: ${balance(net.amount, currency)}, ${many(net.units, "unit")}`),
    s("rect", { class: "slot", x: percent(index * slot), width: percent(slot), height: "100%" }),
    s("rect", { x: percent((index + 0.5) * slot - width / 2), y: y(Math.max(net.amount, 0)), width: percent(width), height: percent(Math.abs(net.amount) / range), rx: 2 }),
    (lastLabel - index) % labelEvery === 0 && s("text", { x: percent((index + 0.5) * slot), y: "100%", dy: 18 }, name)));
  const best = periods.reduce((a, b) => (b.net.amount > a.net.amount ? b : a));
  const label = `Net sales by ${unit}. The best ${unit} is ${best.name} with ${balance(best.net.amount, currency)}. The table has all figures.`;
  return h("figure", { class: "sales-chart" },
    h("div", { class: "axis", "aria-hidden": "true" }, ticks.map((tick) => h("span", {}, balance(tick, currency)))),
    s("svg", { role: "img", "aria-label": label }, ticks.map((tick) => s("line", { x2: "100%", y1: y(tick), y2: y(tick) })), bars));
}
