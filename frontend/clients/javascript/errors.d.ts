import type { Problem } from "./types.js";

/** The base of this library's errors. */
export class StoreError extends Error {
  /** The `X-Request-Id` of the call, which servers log. */
  requestId?: string;
  /** Those of the last response, with names in lower case. */
  headers?: Record<string, string>;
}

/** The store has refused the request, and nothing was done. It has the members of its problem. */
export class Refused extends StoreError {
  constructor(problem: Problem);
  /** The problem's `type` without `/problems/`. */
  code: string;
  problem: Problem;
}
export interface Refused extends Problem {}

/** There was no final response in time, and no attempt did anything. */
export class Unavailable extends StoreError {}

/** The write may have taken effect, or may still. Repeat the call with `key`, or cancel the order by it. */
export class OutcomeUnknown extends StoreError {
  constructor(why: string, key: string, options?: { cause?: Error });
  key: string;
}

/** A delivery is not signed with the secret, or is too old. Respond with 400, and do not act on it. */
export class InvalidWebhook extends StoreError {}

/** Makes the subclass for a code. */
export function refusalClass(name: string, code: string): typeof Refused;

/** The error for a problem: a plain `Refused` if its type is newer than this library. */
export function refusalOf(problem: Problem): Refused;
