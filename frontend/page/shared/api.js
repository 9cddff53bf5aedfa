//! Requests to the front end. Each answer says where it came from.

import { authorization, otherToken, wantsToken } from "./token.js";

/** Time limit for an answer. The deadline of the servers is shorter. */
const PATIENCE_MS = 15_000;

/**
 * Sends a request. Returns `{status, data, headers, source, revision}`. `source` says briefly where the answer came from.
 * A request that needs a token waits until the user has given one, unless it `isOptional`.
 */
export async function ask(path, options = {}) {
  for (;;) {
    const sent = authorization();
    const answer = await askOnce(path, sent, options);
    if (!wantsToken(answer.data) || options.isOptional) return answer;
    await otherToken(sent, answer.data);
  }
}

/** An attempt was refused for lack of rights. `sent`: its authorization header. `problem`: the response. */
export class TokenNeeded extends Error {
  constructor(sent, problem) {
    super("a token is needed");
    this.sent = sent;
    this.problem = problem;
  }
}

/** As `ask`, but throws `TokenNeeded` instead of waiting. Writes use this: a token that comes later must not send them. */
export async function tryOnce(path, options = {}) {
  const sent = authorization();
  const answer = await askOnce(path, sent, options);
  if (wantsToken(answer.data)) throw new TokenNeeded(sent, answer.data);
  return answer;
}

async function askOnce(path, sent, { method = "GET", body, key, signal, minRevision }) {
  const headers = { accept: "application/json", ...sent };
  if (body) headers["content-type"] = "application/json";
  if (key) headers["idempotency-key"] = key;
  if (minRevision) headers["x-min-revision"] = minRevision;
  const late = AbortSignal.timeout(PATIENCE_MS);
  const response = await fetch(path, {
    method,
    headers,
    body: body && JSON.stringify(body),
    cache: "no-store",
    signal: signal ? AbortSignal.any([signal, late]) : late,
  });
  const text = await response.text();
  const data = text ? JSON.parse(text) : null;
  return { status: response.status, data, headers: response.headers, ...origin(response.headers, method) };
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
