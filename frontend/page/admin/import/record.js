//! The undo file of one import: its requests and their outcomes, in the format of `common/import/src/record.rs`.

import { newKey } from "../../shared/api.js";
import { Problem } from "../store/requests.js";
import { saveImport, saveLine, saveState, savedLines } from "./undo-files.js";

/** @typedef {{part: number, key: string, time_ms: number, request: import("../types.js").PreviewRequest}} Sent */

/** @type {(detail: string) => Problem} */
const refusal = (detail) => new Problem({ status: 409, data: { detail } });

export class ImportRecord {
  #nextPart = 0;

  /**
   * @param {string} id
   * @param {string} name
   * @param {string[]} lines
   * @param {boolean} isSaved whether the browser's storage has the file. Otherwise only this object has
   */
  constructor(id, name, lines, isSaved) {
    this.id = id;
    this.name = name;
    this.lines = lines;
    this.isSaved = isSaved;
  }

  /** @type {(name: string, position: import("../types.js").StorePosition | undefined) => Promise<ImportRecord>} */
  static async begin(name, position) {
    const id = newKey();
    const time = new Date().toISOString();
    const header = JSON.stringify({ catalog_store_undo: 1, id, name, time, position });
    const isSaved = await saveImport({ id, name, time, state: "open" }, header).then(() => true, () => false);
    return new ImportRecord(id, name, [header], isSaved);
  }

  /** @returns {Promise<Blob>} the whole file, with what other tabs have added */
  async file() {
    const saved = this.isSaved ? await savedLines(this.id).catch(() => []) : [];
    if (saved.length >= this.lines.length) this.lines = saved;
    return new Blob(this.lines.map((line) => `${line}\n`));
  }

  /** @returns {Sent[]} the requests that have no outcome */
  get unanswered() {
    /** @type {Map<number, Sent>} */
    const open = new Map();
    for (const line of this.lines) {
      const { sent, done, not_done } = parsed(line);
      if (sent) open.set(sent.part, sent);
      else open.delete((done ?? not_done)?.part);
    }
    return [...open.values()];
  }

  /**
   * Records a request before it is sent, and returns the number of its part. Throws a `Problem` if it must not be sent.
   * @type {(key: string, request: Sent["request"], part?: number) => Promise<number>}
   */
  async send(key, request, part = this.#nextPart++) {
    const line = JSON.stringify({ sent: { part, key, time_ms: Date.now(), request } });
    const isOpen = !this.isSaved || await saveLine(this.id, line, true).catch(() => undefined);
    if (isOpen === false) throw refusal("another tab has begun to undo this import");
    if (!isOpen) {
      this.isSaved = false;
      throw Object.assign(refusal("this browser’s storage is full. If you continue, download the undo file at the end"), { isTransient: true });
    }
    this.lines.push(line);
    return part;
  }

  /**
   * Records the outcome of a part. Without an `answer`, the store has refused it.
   * @type {(part: number, answer: Record<string, any> | null) => Promise<void>}
   */
  async settle(part, answer) {
    const { revision, added, kept, changed, ended_holds } = answer ?? {};
    await this.#add(answer ? { done: { part, revision, added, kept, changed, ended_holds } } : { not_done: { part } });
  }

  /** Keeps the import from continuing, in any tab. */
  async close() {
    await saveState(this.id, "undoing").catch(() => undefined);
  }

  async markUndone() {
    await this.#add({ undone: {} });
    await saveState(this.id, "undone").catch(() => undefined);
  }

  /** @param {object} event */
  async #add(event) {
    const line = JSON.stringify(event);
    this.lines.push(line);
    this.isSaved &&= await saveLine(this.id, line, false).catch(() => false);
  }
}

/**
 * A line that is empty, or that a crash has cut off, is no event.
 * @type {(line: string) => any}
 */
function parsed(line) {
  try {
    return JSON.parse(line);
  } catch {
    return {};
  }
}
