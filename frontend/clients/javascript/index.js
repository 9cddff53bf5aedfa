// The client library for catalog-store. The API is documented in index.d.ts.

import { refuseCleartext } from "./cleartext.js";
import { resources } from "./resources.js";
import { FrontEnds } from "./retries.js";
import { fetchWith, Transport } from "./transport.js";

export { InvalidWebhook, OutcomeUnknown, Refused, StoreError, Unavailable } from "./errors.js";
export * from "./refusals.js";
export { sellableUnits } from "./sellable.js";
export { signWebhook, verifyWebhook } from "./webhooks.js";

export const VERSION = "2.0.0";

export class Store {
  /** @param {string | string[]} urls @param {import("./index.js").StoreOptions} [options] */
  constructor(urls, options = {}) {
    const { token, allowHttp, fetch, timeout = 20, attemptTimeout = 6, hedgeAfter = 0.25, ...unknown } = options;
    for (const name in unknown) throw new TypeError(`there is no option ${name}: known are token, allowHttp, fetch, timeout, attemptTimeout and hedgeAfter`);
    const frontEnds = new FrontEnds(urls, hedgeAfter);
    // Only true permits it, because the text "false" from an environment variable is truthy.
    if (token && allowHttp !== true) refuseCleartext(frontEnds.urls);
    const http = new Transport(frontEnds, fetchWith(token, fetch), { timeout, attemptTimeout });
    Object.assign(this, withCallOptions(http));

    /** @type {import("./index.js").Store["request"]} */
    this.request = async (method, path, body, { key, ...limits } = {}) => {
      if (!path.startsWith("/v1/")) throw new TypeError(`the path must begin with /v1/, and is ${path}`);
      [method, path] = [method.toUpperCase(), path.slice("/v1".length)];
      return method === "GET" ? http.with(limits).read(path) : http.with(limits).write(method, path, body, key);
    };
  }
}

/**
 * Lets every method take `timeout` and `signal` in its last argument.
 * @param {Transport} http
 */
function withCallOptions(http) {
  /** @type {(http: Transport) => Record<string, Record<string, Function>>} */
  const methodsOf = resources;
  const all = methodsOf(http);
  for (const [subject, methods] of Object.entries(all)) {
    for (const [name, method] of Object.entries(methods)) {
      methods[name] = (/** @type {any[]} */ ...given) => {
        const last = Object(given.at(-1));
        if (!("timeout" in last || "signal" in last)) return method(...given);
        const { timeout, signal, ...rest } = last;
        return methodsOf(http.with({ timeout, signal }))[subject][name](...given.slice(0, -1), rest);
      };
    }
  }
  return all;
}
