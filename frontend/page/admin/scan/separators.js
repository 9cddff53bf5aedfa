//! Recognises the keys that scanners send for the separator between the fields of a GS1 code. The separator is ASCII
//! 29, which no keyboard has, so a scanner sends Ctrl+], F8, or Alt with 029 on the keypad.

const GROUP_SEPARATOR = "\x1d";

/** The digits that have been pressed since Alt went down. */
let altDigits = "";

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
