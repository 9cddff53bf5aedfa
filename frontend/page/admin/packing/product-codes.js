//! Tells a product's barcode from a tracking number, by its length and its check digit.

/** @type {(digits: string) => boolean} */
const hasCheckDigit = (digits) => [...digits].reverse().reduce((sum, digit, index) => sum + Number(digit) * (index % 2 ? 3 : 1), 0) % 10 === 0;

/** @type {(code: string) => string} The UPC-A that a UPC-E abbreviates. Its seventh digit says where zeros were left out. */
function expanded(code) {
  const kind = Number(code[6]);
  const kept = kind <= 2 ? 3 : Math.min(kind + 1, 6);
  const start = code.slice(0, kept) + (kind <= 2 ? code[6] : "");
  const end = code.slice(kept, 6) + (kind >= 5 ? code[6] : "") + code[7];
  return start + end.padStart(12 - start.length, "0");
}

/** @type {(code: string) => boolean} Whether it is a valid EAN-8, EAN-13, UPC-A or UPC-E. One in ten other numbers of such a length is too. */
export const isProductCode = (code) =>
  /^(\d{8}|\d{12,13})$/.test(code) && (hasCheckDigit(code) || (/^[01]\d{7}$/.test(code) && hasCheckDigit(expanded(code))));
