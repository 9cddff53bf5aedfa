//! Helpers to create elements from text and attributes, never from markup, and to format numbers and times.

const SVG = "http://www.w3.org/2000/svg";

function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (value === undefined || value === null || value === false) continue;
    if (typeof value === "function") element.addEventListener(name.slice(2), value);
    else element.setAttribute(name, value === true ? "" : value);
  }
  element.append(...children.flat().filter((child) => child !== undefined && child !== null && child !== false));
  return element;
}

/** An HTML element: `h("button", {type: "button", onclick: f}, "Add")`. */
export const h = (tag, attributes, ...children) => fill(document.createElement(tag), attributes, children);

/** An SVG element. */
export const s = (tag, attributes, ...children) => fill(document.createElementNS(SVG, tag), attributes, children);

/** A click handler that ignores the second click of a double click, even if the first one was on another button. */
export const singleClick = (handler) => (event) => {
  if (event.detail <= 1) handler(event);
};

/** The element with this id. */
export const byId = (id) => document.getElementById(id);

/** Sets the text if it differs, so that screen readers do not announce it again. */
export function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/** Sets an attribute, or removes it if `value` is false or missing. */
export function setAttr(element, name, value) {
  if (value === false || value === null || value === undefined) element.removeAttribute(name);
  else if (element.getAttribute(name) !== String(value)) element.setAttribute(name, value === true ? "" : value);
}

const whole = new Intl.NumberFormat("en");
const short = new Intl.NumberFormat("en", { notation: "compact", maximumFractionDigits: 1 });

/** 1,234 */
export const count = (n) => whole.format(n);

/** 1.2K, for numbers that change fast. */
export const brief = (n) => (n < 1000 ? whole.format(Math.round(n * 10) / 10) : short.format(n));

/** "1 book", "2 books" */
export const many = (n, one, more = `${one}s`) => `${count(n)} ${n === 1 ? one : more}`;

/** 0.42 ms, 12 ms, 1.3 s, 5 min */
export function time(ms) {
  if (ms < 10) return `${Math.round(ms * 100) / 100} ms`;
  if (ms < 1000) return `${Math.round(ms)} ms`;
  if (ms < 60_000) return `${Math.round(ms / 100) / 10} s`;
  if (ms < 3_600_000) return `${Math.floor(ms / 60_000)} min`;
  return `${Math.floor(ms / 3_600_000)} h`;
}

/** 14:03:22 */
export const clock = new Intl.DateTimeFormat("en", { timeStyle: "medium", hour12: false });

/** Turns `Distributed_systems` into "Distributed systems". */
export const topicName = (topic) => topic.replaceAll("_", " ");

const RIGHT_TO_LEFT = /[\u0590-\u08ff\u200f\u202b\u202e\u2067\ufb1d-\ufdff\ufe70-\ufefc\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]/u;

/** What `<bdi>` does, for a user's text inside a string: it keeps its own direction, and leaves that of the sentence alone. */
export const isolated = (text) => (RIGHT_TO_LEFT.test(text) ? `\u2068${text}\u2069` : text);

/** Returns a function that runs `work` once in the next frame, however often it is called. */
export function eachFrame(work) {
  let asked = false;
  return () => {
    if (asked) return;
    requestAnimationFrame(() => { asked = false; work(); });
    asked = true;
  };
}
