//! Reads a report once, with its progress and a way to stop. Unlike a panel, a report does not refresh itself, because
//! reading it can be long work for the store.

import { h, setAttr, setText } from "../../shared/dom.js";
import { download } from "../ui/download.js";
import { isolateQuoted } from "../ui/format.js";
import { Problem, get } from "../store/requests.js";
import { actions, blank, button, titleBar } from "../ui/widgets.js";

/** @typedef {import("../page-types.js").Child} Child */

/** The most rows that the store sends in one page of sales by item, or of past stock. */
export const PAGE_ROWS = 50_000;

/**
 * What a report's reader works with. Both functions throw once the user has stopped or replaced the reading.
 * @typedef {object} Reading
 * @property {(path: string, query: import("../page-types.js").Query) => Promise<any>} get
 * @property {(text: string, percent?: number) => void} progress
 */

/**
 * A complete report.
 * @typedef {object} Result
 * @property {string} title
 * @property {Child[]} content
 * @property {{name: string, path: string, query: import("../page-types.js").Query}} [file] where the store has the
 * report as a CSV file
 */

/** Long enough to outlast a leader election in the store. */
const RETRY_SECONDS = 15;
const INDEX_PAUSE_MS = 2000;

/** @param {NonNullable<Result["file"]>} file */
const downloadFile = ({ query, ...file }) =>
  download("Download CSV", "Reading the report", { ...file, query: () => query, done: "Downloaded the report." });

export class Report {
  #status = h("p", { role: "status" });
  #bar = h("progress", { max: 100, "aria-label": "Progress of the report", hidden: true });
  #stop = button("Stop", () => this.#end("Stopped. Nothing is shown, because the report is not complete.", "Start again"));
  #body = h("div", { class: "panel panel-body", tabindex: -1 });
  /** @type {HTMLElement} */
  element = h("div", { class: "stack" }, h("div", { class: "report-progress" }, this.#status, this.#stop, this.#bar), this.#body);
  #reading = new AbortController();

  /**
   * @param {import("../page-types.js").Page} page
   * @param {(reading: Reading) => Promise<Result | string>} read returns a message if the filters need a correction
   */
  constructor(page, read) {
    this.page = page;
    this.read = read;
    page.signal.addEventListener("abort", () => this.#reading.abort());
  }

  /** Discards what is shown or being read, and reads the report that the filters now name. */
  reload() {
    this.#reading.abort();
    this.#reading = new AbortController();
    this.#draw("Reading…", null);
    this.#run(this.#reading.signal).catch(reportError);
  }

  /** @param {AbortSignal} signal */
  async #run(signal) {
    try {
      const result = await this.read(this.#readingUntil(signal));
      if (signal.aborted) return;
      if (typeof result === "string") this.#end(result);
      else this.#show(result);
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof Problem)) throw error;
      this.#end(error.message, "Try again");
      if (error.code === "token-needed" || error.code === "not-permitted") this.page.onRefused();
    }
  }

  /** @type {(signal: AbortSignal) => Reading} */
  #readingUntil(signal) {
    /** @type {Reading["progress"]} */
    const progress = (text, percent) => {
      signal.throwIfAborted();
      setText(this.#status, text);
      setAttr(this.#bar, "value", percent);
    };
    /** @type {Reading["get"]} */
    const patiently = async (path, query) => {
      for (;;) {
        try {
          return await get(path, query, signal, RETRY_SECONDS, true);
        } catch (error) {
          if (!(error instanceof Problem && error.code === "index-not-ready")) throw error;
          progress(error.message, error.facts.percent);
          await new Promise((resolve) => setTimeout(resolve, INDEX_PAUSE_MS));
        }
      }
    };
    return { progress, get: patiently };
  }

  /** @param {Result} result */
  #show({ title, content, file }) {
    const buttons = actions(button("Refresh", () => this.reload()), file && button("Download CSV", () => downloadFile(file), "primary"));
    this.#draw(`${title} is ready.`, [titleBar(h("h2", {}, title), buttons), ...content]);
    this.page.onState("live");
  }

  /**
   * @param {string} message why there is no report
   * @param {string} [retry] the label of a button that reads it again
   */
  #end(message, retry) {
    this.#reading.abort();
    const text = blank(message);
    if (retry) text.append(button(retry, () => this.reload()));
    this.#draw(message, [text]);
  }

  /**
   * @param {string} status is visible only during the reading. Afterwards it is for screen readers
   * @param {Child[] | null} content `null` during the reading
   */
  #draw(status, content) {
    const hadFocus = this.element.contains(document.activeElement);
    setText(this.#status, isolateQuoted(status));
    setAttr(this.#status, "class", content && "unseen");
    setAttr(this.#bar, "value", false);
    this.#bar.hidden = content !== null;
    this.#stop.hidden = content !== null;
    setAttr(this.#body, "aria-busy", !content && "true");
    this.#body.replaceChildren(...(content ?? []).filter(Boolean));
    if (hadFocus) this.#body.focus({ preventScroll: true });
  }
}
