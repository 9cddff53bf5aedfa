//! Chooses how many rows an import sends per request, so that orders are not delayed for long by a large request.
//! `common/import/src/batch_size.rs` explains the algorithm.

const MIN_BYTES = 100_000;
const TARGET_MS = 250;
const TOLERANCE = 1.5;
const MAX_GROWTH = 2;
const MAX_RISE = 1.125;

const bytesOf = (/** @type {unknown} */ value) => new TextEncoder().encode(JSON.stringify(value)).length;

export class BatchSize {
  #bytes = MIN_BYTES;
  #allowedMs = Infinity;

  /**
   * How many of `rows` to send next.
   * @param {unknown[]} rows
   */
  countOf(rows) {
    const sizes = rows.map((row) => bytesOf(row) + 1);
    let room = this.#bytes;
    const beyond = sizes.findIndex((size) => (room -= size) < 0);
    return beyond < 0 ? rows.length : Math.max(beyond, 1);
  }

  /** @param {unknown[]} rows @param {number} tookMs */
  record(rows, tookMs) {
    const bytes = bytesOf(rows);
    const isSmallest = bytes <= MIN_BYTES + MIN_BYTES / 8;
    const longestMs = this.#allowedMs * (isSmallest ? MAX_RISE : 1);
    this.#allowedMs = Math.max(Math.min(tookMs * TOLERANCE, longestMs), TARGET_MS);
    const growth = Math.min(this.#allowedMs / tookMs, MAX_GROWTH);
    // The last batch of a request can be small. If a small batch was fast enough, do not shrink the batch size.
    this.#bytes = Math.max(bytes * growth, growth >= 1 ? this.#bytes : MIN_BYTES);
  }
}
