//! A chosen file with the user's choices for it. Fetches its previews, and starts from a remembered reading.

import { may } from "../store/access.js";
import { loadLocations, locationChoices } from "../store/locations.js";
import { Problem, load } from "../store/requests.js";
import { apply, forget, keyOf, memoryOf, recall, remember } from "./memory.js";
import { ImportOptions } from "./options.js";
import { Reading } from "./reading.js";

/** @typedef {import("../types.js").ImportPreview} Preview */
/** @typedef {{query: string, preview: Preview}} Answer a preview, and the choices that it was made with */

export const MAX_FILE_MIB = 32;
/** A preview can change the query, by adding or removing a column. This bounds the previews that follow from that. */
const MAX_ROUNDS = 4;

/** @type {(detail: string) => Problem} */
const refusal = (detail) => new Problem({ status: 400, data: { detail } });

export class Upload {
  /** @type {File} */
  file;
  /** @type {ImportOptions} */
  options;
  /**
   * Set if the reading began as a remembered one: what the user should know about it.
   * @type {string[] | undefined}
   */
  recalled;
  /** The key of the file's header in the memory, or "" until the file could be opened as a table. */
  #key = "";
  #hasHeader = false;
  /** @type {{key: string, memory?: import("./memory.js").Memory, wasRecalled: boolean} | undefined} */
  #earlier;

  /**
   * @param {File} file
   * @param {Upload | undefined} previous the file that was chosen before, and was not imported
   * @param {() => void} onChange
   */
  constructor(file, previous, onChange) {
    this.file = file;
    this.options = new ImportOptions(onChange);
    // A file with the same name is probably a corrected version, so it keeps the choices if it has the same header too.
    if (!previous || previous.file.name !== file.name) return;
    this.options.values = { ...previous.options.values };
    if (previous.#key) this.#earlier = { key: previous.#key, memory: memoryOf(previous.#key, previous.options), wasRecalled: Boolean(previous.recalled) };
  }

  /** @type {(signal: AbortSignal) => Promise<Answer>} */
  async preview(signal) {
    const { file, options } = this;
    if (file.size > MAX_FILE_MIB * 2 ** 20) throw refusal(`the file has more than ${MAX_FILE_MIB} MiB. Split it, or use “catalogctl import”`);
    const body = await file.arrayBuffer().catch(() => Promise.reject(refusal("the file was changed or moved: choose it again")));
    const locations = locationChoices(await loadLocations(may("browse"), signal));
    /** @type {(query: string) => Promise<Answer>} */
    const ask = async (query) => {
      const preview = await load(`/v1/items:preview?${query}`, { method: "POST", file: body, signal });
      return { query, preview };
    };
    signal.throwIfAborted();
    if (!this.#key) options.reading = new Reading();
    let answer = await ask(options.query);
    const read = async () => {
      for (let round = 0; round < MAX_ROUNDS; round += 1) {
        if (answer.query !== options.query) answer = await ask(options.query);
        options.learn(answer.preview, locations);
        if (answer.query === options.query) break;
      }
      return answer.preview;
    };
    await read();
    if (!this.#key) await this.#begin(read);
    await read();
    return answer;
  }

  /**
   * Applies the reading of the file's earlier version, or else the one that is remembered for its header.
   * @param {() => Promise<Preview>} read
   */
  async #begin(read) {
    let first = await read();
    if (first.reading && this.#earlier && this.#earlier.key !== keyOf(first)) {
      this.#earlier = undefined;
      this.options.clearValues();
      first = await read();
    }
    if (!first.reading) return;
    const key = keyOf(first);
    // Without a header, nothing shows that two files have the same columns.
    this.#hasHeader = first.reading.header_row !== undefined;
    const memory = this.#earlier ? this.#earlier.memory : recall(key);
    const remarks = memory && await apply(memory, this.options, read);
    if (!remarks) this.options.reading = new Reading();
    if (this.options.reading.isChosen && (this.#earlier?.wasRecalled ?? true)) this.recalled = remarks;
    this.#key = key;
  }

  /** Drops the user's reading, and the remembered one. */
  reset() {
    if (this.recalled) forget(this.#key);
    this.recalled = undefined;
    this.options.reading = new Reading();
    this.options.values.headers = "";
  }

  /** @returns {string[]} what to tell the user, after remembering the reading that the user has confirmed */
  confirm() {
    const memory = memoryOf(this.#key, this.options);
    if (!memory) return [];
    if (!this.#hasHeader || !memory.header) return ["The reading is not remembered, because no header was recognised in the file."];
    return [remember(memory) ? "This browser remembers the reading for files with this header."
      : "The reading is not remembered, because this browser’s storage is full or blocked."];
  }
}
