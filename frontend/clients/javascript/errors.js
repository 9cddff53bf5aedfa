// The library's error classes. They are documented in errors.d.ts.

/** @typedef {import("./types.js").Problem} Problem */

export class StoreError extends Error {}
export class Unavailable extends StoreError {}
export class InvalidWebhook extends StoreError {}

export class OutcomeUnknown extends StoreError {
  /** @param {string} why @param {string} key @param {ErrorOptions} [options] */
  constructor(why, key, options) {
    super(`the write may have taken effect; repeat it with the key ${key}: ${why}`, options);
    this.key = key;
  }
}

export class Refused extends StoreError {
  /** @param {Problem} problem */
  constructor(problem) {
    const code = codeOf(problem);
    super(`${code}: ${problem.detail}`);
    Object.assign(this, Object.fromEntries(Object.entries(problem).filter(([name]) => !(name in this))));
    this.code = code;
    Object.defineProperty(this, "problem", { value: problem });
  }
}

// The class names are set from strings, because minifiers rename classes.
for (const [name, kind] of Object.entries({ StoreError, Unavailable, InvalidWebhook, OutcomeUnknown, Refused })) {
  kind.prototype.name = name;
}

/** @type {Map<string, typeof Refused>} */
const classes = new Map();

/** @param {Problem} problem */
const codeOf = (problem) => problem.type.replace("/problems/", "");

/** @param {string} name @param {string} code */
export function refusalClass(name, code) {
  const kind = class extends Refused {};
  kind.prototype.name = name;
  classes.set(code, Object.defineProperty(kind, "name", { value: name }));
  return kind;
}

/** @param {Problem} problem */
export const refusalOf = (problem) => new (classes.get(codeOf(problem)) ?? Refused)(problem);
