//! Distinguishes a barcode scanner's keystrokes from a person's by their timing.

/** Keystrokes count as a scan if their average gap is at most this long. */
export const SCANNER_GAP_MS = 50;
/** A pause of at least this length separates typed text from a scan that follows it. */
export const PAUSE_MS = 300;
/** A person who rolls over a few keys can match a slow scanner, but not this gap. */
const ROLL_GAP_MS = 20;
/** Nobody keeps up a scanner's pace for this many keys. */
const LONG_CODE = 6;
/** The fewest keys whose pace says enough without the final Enter, which some scanners delay. */
const SHORT_CODE = 3;

/**
 * Returns the mean gap between keys that were pressed at `times`, in milliseconds.
 * @type {(times: number[]) => number}
 */
export const pace = (times) => (times.length > 1 ? (times[times.length - 1] - times[0]) / (times.length - 1) : Infinity);

/** @type {(times: number[], end: number) => boolean} */
function isScan(times, end) {
  if (times.length >= SHORT_CODE && pace(times) <= (times.length >= LONG_CODE ? SCANNER_GAP_MS : ROLL_GAP_MS)) return true;
  return pace([...times, end]) <= (times.length > 1 ? SCANNER_GAP_MS : ROLL_GAP_MS);
}

/**
 * Returns how many of the last keys a scanner has sent, which is 0 if a person has typed them all.
 * @param {number[]} times when each character was pressed, with no pause among them
 * @param {number} end when the Enter or Tab after them was pressed
 * @returns {number}
 */
export function scannedKeys(times, end) {
  if (times.length === 0 || end - times[times.length - 1] >= PAUSE_MS) return 0;
  if (isScan(times, end)) return times.length;
  // A person may still be typing with one hand while the other scans.
  let first = times.length - 1;
  while (first > 0 && times[first] - times[first - 1] <= SCANNER_GAP_MS) first -= 1;
  return times.length - first >= LONG_CODE ? times.length - first : 0;
}
