//! Requests to the front end. Each answer says where it came from.
//!
//! The JavaScript library sends and retries them, and decides whether a write may have happened. This module adds the
//! token, and keeps the last response, of which the page shows more than the library returns.

import { OutcomeUnknown, Refused, StoreError } from "../library/errors.js";
import { FrontEnds } from "../library/retries.js";
import { Transport } from "../library/transport.js";
import { jsonObject } from "../library/wire.js";
import { authorization, otherToken, wantsToken } from "./token.js";

/** Time limit for an answer. The deadline of the servers is shorter. */
const PATIENCE_SECONDS = 15;
/** The same for a page of a report, which can have megabytes. The user can stop reading it. */
const LONG_PATIENCE_SECONDS = 600;

/**
 * Sends a request. Returns `{status, data, headers, source, revision, isTransient, mayHaveHappened}`, and throws if no
 * response arrives. `source` says briefly where the answer came from. After a transient failure, the request is sent
 * again if `mayRetry(answer, seconds)` says so, with the seconds since the first failure.
 * A request that needs a token waits until the user has given one, unless it `isOptional`.
 */
export async function ask(path, options = {}) {
  for (;;) {
    const sent = authorization();
    const answer = await call(path, sent, options);
    if (!wantsToken(answer.data) || options.isOptional) return answer;
    await otherToken(sent, answer.data);
  }
}

/** An attempt was refused for lack of rights. `sent`: its authorization header. `problem`: the response's body. */
export class TokenNeeded extends Error {
  constructor(sent, { data, mayHaveHappened }) {
    super("a token is needed");
    this.sent = sent;
    this.problem = data;
    this.mayHaveHappened = mayHaveHappened;
  }
}

/** As `ask`, but throws `TokenNeeded` instead of waiting. Writes use this: a token that comes later must not send them. */
export async function tryOnce(path, options = {}) {
  const sent = authorization();
  const answer = await call(path, sent, options);
  if (wantsToken(answer.data)) throw new TokenNeeded(sent, answer);
  return answer;
}

/** `file` is an upload, in place of a `body`. It may take any time. `isRepeated`: the key was sent before. */
async function call(path, sent, { method = "GET", body, file, key, ifMatch, signal, minRevision, mayRetry, isRepeated, isLong }) {
  let answer = null;
  let failedAt;
  const send = async (_url, request) => {
    answer = null;
    const headers = { accept: "application/json", ...Object.fromEntries(new Headers(request.headers)), ...sent };
    if (minRevision) headers["x-min-revision"] = minRevision;
    if (ifMatch) headers["if-match"] = ifMatch;
    if (file) headers["content-type"] = "application/octet-stream";
    const response = await fetch(path, { ...request, method, headers, body: file ?? request.body, cache: "no-store" });
    const text = await response.text();
    const { status, ok } = response;
    answer = { status, data: jsonObject(text), headers: response.headers, ...origin(response.headers, method) };
    return { status, ok, headers: response.headers, text: async () => text };
  };
  const transport = new Transport(new FrontEnds(location.origin, Infinity), send, {
    timeout: Infinity,
    attemptTimeout: file ? Infinity : isLong ? LONG_PATIENCE_SECONDS : PATIENCE_SECONDS,
    signal,
    isRepeated,
    mayRetry: () => Boolean(mayRetry?.(answer, (performance.now() - (failedAt ??= performance.now())) / 1000)),
  });
  const route = path.replace(/^\/v1/, "");
  try {
    await (method === "GET" ? transport.read(route) : transport.write(method, route, body, key ?? newKey()));
    return answer;
  } catch (error) {
    // A good status that the library rejects comes from something else than the store, such as a network's login page.
    if (!(error instanceof StoreError) || !answer || answer.status < 300) throw error;
    const isTransient = !(error instanceof Refused || error.cause instanceof Refused);
    return { ...answer, isTransient, mayHaveHappened: error instanceof OutcomeUnknown };
  }
}

/** As `ask`, but throws an error for customers if the status is not 200. */
export async function read(path, options) {
  let answer;
  try {
    answer = await ask(path, options);
  } catch (error) {
    if (options?.signal?.aborted) throw error;
    throw new Error("the shop cannot be reached");
  }
  const { status, data } = answer;
  if (status === 200) return answer;
  if (status === 429) throw new Error("the shop is too busy just now");
  throw new Error(status >= 500 ? "the shop cannot answer at the moment" : (data?.detail ?? `the shop answered ${status}`));
}

function origin(headers, method) {
  const revision = headers.get("x-revision");
  const server = headers.get("x-served-by");
  const status = headers.get("cache-status") ?? "";
  if (!revision) return { revision: null, source: "" };
  const at = Number(revision).toLocaleString("en");
  let source;
  if (method !== "GET") source = `committed by ${server} at revision ${at}`;
  else if (status.endsWith("; hit")) source = `from the cache, as of revision ${at}`;
  else source = `read from ${server} at revision ${at}`;
  return { revision: Number(revision), source, isHit: status.endsWith("; hit") };
}

/** A new idempotency key. `randomUUID` exists only on secure connections. */
export function newKey() {
  if (crypto.randomUUID) return crypto.randomUUID();
  const hex = [...crypto.getRandomValues(new Uint8Array(16))].map((byte) => byte.toString(16).padStart(2, "0"));
  return hex.join("").replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, "$1-$2-$3-$4-$5");
}
