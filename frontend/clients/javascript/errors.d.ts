import type { Problem } from "./types.js";

/** The base of this library's errors. */
export class StoreError extends Error {
  /** The `X-Request-Id` of the call, which servers log. */
  requestId?: string;
  /** The headers of the call's last response, with names in lower case. */
  headers?: Record<string, string>;
}

/**
 * The store refused the request, and nothing was done. The fields of the error response, `problem`, are also available
 * directly on the error.
 */
export class Refused extends StoreError {
  constructor(problem: Problem);
  /** The problem's `type` without `/problems/`. */
  code: string;
  problem: Problem;
}
export interface Refused extends Problem {}

/** The call got no final response before its timeout, and none of its attempts took effect. */
export class Unavailable extends StoreError {}

/**
 * The write may have taken effect, or may still take effect. Retry the call with the idempotency key `key`, or use the
 * key to cancel the order.
 */
export class OutcomeUnknown extends StoreError {
  constructor(why: string, key: string, options?: { cause?: Error });
  key: string;
}

/** A webhook delivery has no valid signature, or is too old. Respond with 400, and ignore the delivery. */
export class InvalidWebhook extends StoreError {}

/** Creates and registers the subclass of `Refused` for a problem code. */
export function refusalClass(name: string, code: string): typeof Refused;

/** Returns the error for an error response: the subclass for its type, or `Refused` if the type is unknown. */
export function refusalOf(problem: Problem): Refused;
