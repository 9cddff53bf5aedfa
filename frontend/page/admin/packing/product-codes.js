//! Distinguishes a product barcode from a tracking number, by its length and its check digit.

/** @type {(digits: string) => boolean} */
const hasCheckDigit = (digits) => [...digits].reverse().reduce((sum, digit, index) => sum + Number(digit) * (index % 2 ? 3 : 1), 0) % 10 === 0;

/**
 * Expands an 8-digit UPC-E barcode to its 12-digit UPC-A form. The seventh digit encodes where zeros were omitted.
 * @type {(code: string) => string}
 */
function expanded(code) {
  const kind = Number(code[6]);
  const kept = kind <= 2 ? 3 : Math.min(kind + 1, 6);
  const start = code.slice(0, kept) + (kind <= 2 ? code[6] : "");
  const end = code.slice(kept, 6) + (kind >= 5 ? code[6] : "") + code[7];
  return start + end.padStart(12 - start.length, "0");
}

/**
 * Whether `code` is a valid EAN-8, EAN-13, UPC-A or UPC-E. One in ten other numbers of these lengths also passes.
 * @type {(code: string) => boolean}
 */
export const isProductCode = (code) =>
  /^(\d{8}|\d{12,13})$/.test(code) && (hasCheckDigit(code) || (/^[01]\d{7}$/.test(code) && hasCheckDigit(expanded(code))));
