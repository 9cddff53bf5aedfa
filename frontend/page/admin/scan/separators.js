//! Recognises the keys that scanners send for the separator between the fields of a GS1 code. The separator is ASCII
//! 29, which no keyboard has, so a scanner sends Ctrl+], F8, or Alt with 029 on the keypad.

const GROUP_SEPARATOR = "\x1d";

/** The digits that have been pressed since Alt went down. */
let altDigits = "";

/** How many scans are remembered. A scan is needed only until its lookup, and far fewer are ever waiting for that. */
const MAX_SEPARATED = 1000;
/**
 * The latest scans that had separators, by their text without those.
 * @type {Map<string, string>}
 */
const separated = new Map();

/**
 * Joins the keys of a scan, in which "" is a separator. The code lacks the separators, because a field for a tracking
 * number or a barcode could not show them. `withSeparators` restores them.
 * @type {(keys: string[]) => string}
 */
export function codeOf(keys) {
  const code = keys.join("").trim();
  if (keys.includes("")) {
    separated.delete(code);
    separated.set(code, keys.map((key) => key || GROUP_SEPARATOR).join("").trim());
    if (separated.size > MAX_SEPARATED) separated.delete([...separated.keys()][0]);
  }
  return code;
}

/**
 * The code as it was scanned, or undefined if it had no separators.
 * @type {(code: string) => string | undefined}
 */
export const withSeparators = (code) => separated.get(code);

/**
 * Whether a key is the separator, or a part of it. Call it once for every key, including modifiers.
 * @type {(event: KeyboardEvent) => boolean}
 */
export function isSeparator({ key, code, altKey, ctrlKey }) {
  // Without Num Lock, only `code` has the digit.
  const digit = altKey && !ctrlKey ? (/^Numpad(\d)$/.exec(code) ?? /^(\d)$/.exec(key))?.[1] : undefined;
  altDigits = digit ? altDigits + digit : "";
  if (digit) return /^0*(29?)?$/.test(altDigits);
  return key === "F8" || key === GROUP_SEPARATOR || (ctrlKey && key === "]");
}
