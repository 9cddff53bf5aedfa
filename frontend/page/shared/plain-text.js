//! Converts the HTML of imported descriptions to plain text. The result is only ever shown as text, so a missed tag is
//! ugly but harmless. The browser's own parser cannot be used, because the page's Content Security Policy forbids
//! parsing strings as HTML.

/** The entities for U+00A0 to U+00FF, in order. */
const LATIN_1 = `nbsp iexcl cent pound curren yen brvbar sect uml copy ordf laquo not shy reg macr deg plusmn sup2 sup3 acute micro para
  middot cedil sup1 ordm raquo frac14 frac12 frac34 iquest Agrave Aacute Acirc Atilde Auml Aring AElig Ccedil Egrave Eacute Ecirc Euml
  Igrave Iacute Icirc Iuml ETH Ntilde Ograve Oacute Ocirc Otilde Ouml times Oslash Ugrave Uacute Ucirc Uuml Yacute THORN szlig agrave
  aacute acirc atilde auml aring aelig ccedil egrave eacute ecirc euml igrave iacute icirc iuml eth ntilde ograve oacute ocirc otilde
  ouml divide oslash ugrave uacute ucirc uuml yacute thorn yuml`.split(/\s+/);
const ENTITIES = new Map([
  ...LATIN_1.map((name, index) => /** @type {[string, string]} */ ([name, String.fromCodePoint(0xa0 + index)])),
  ...Object.entries({
    amp: "&", lt: "<", gt: ">", quot: '"', apos: "'", ndash: "–", mdash: "—", lsquo: "‘", rsquo: "’", ldquo: "“", rdquo: "”",
    bdquo: "„", bull: "•", hellip: "…", trade: "™", euro: "€", prime: "′", Prime: "″", oelig: "œ", OElig: "Œ",
  }),
]);
const UNSEEN = /<!--[^]*?(?:-->|$)|<(script|style|head|template)\b[^]*?(?:<\/\1\s*>|$)/gi;
const TAG = /<(\/?)([a-z][a-z\d:]*)(?:[\s/](?:"[^"]*"|'[^']*'|[^<>"'])*)?>/gi;
const PARAGRAPHS = /^(?:p|div|h[1-6]|ul|ol|dl|table|blockquote|section|hr)$/;

/** @type {(whole: string, slash: string, name: string) => string} */
function tagText(_, slash, name) {
  const tag = name.toLowerCase();
  if (PARAGRAPHS.test(tag)) return "\n\n";
  if (slash) return tag === "td" || tag === "th" ? " " : "";
  return tag === "li" ? "\n• " : ["br", "tr", "dt", "dd"].includes(tag) ? "\n" : "";
}

/** @type {(whole: string, name: string) => string} */
function entityText(whole, name) {
  if (!name.startsWith("#")) return ENTITIES.get(name) ?? whole;
  const code = Number(`0${name.slice(1)}`);
  return code > 0 && code <= 0x10ffff ? String.fromCodePoint(code) : whole;
}

/**
 * Converts HTML to plain text, keeping paragraphs, line breaks and list items.
 * @type {(html: string) => string}
 */
export function plainText(html) {
  // If the HTML has tags that break lines, treat the line breaks in its source as ordinary spaces.
  const source = /<(?:p|br|div|li)\b/i.test(html) ? html.replace(/\s+/g, " ") : html;
  const text = source.replace(UNSEEN, "").replace(TAG, tagText).replace(/&(#\d+|#x[\da-f]+|[a-z\d]+);/gi, entityText);
  return text.replace(/[^\S\n]+/g, " ").replace(/ ?\n ?/g, "\n").replace(/•\n+/g, "• ").replace(/\n+•/g, "\n•").replace(/\n{3,}/g, "\n\n").trim();
}
