// What only the JavaScript library has to get right.

import { Hedging } from "../../../frontend/clients/javascript/hedging.js";
import { Store } from "../../../frontend/clients/javascript/index.js";
import { startDevStore } from "../../../frontend/clients/javascript/testing.js";

/** @param {unknown} found @param {unknown} expected */
function equal(found, expected) {
  if (found !== expected) throw new Error(`${found} instead of ${expected}`);
}
/** @param {Promise<unknown>} call */
const errorOf = (call) => call.then(() => "no error", (error) => error.name);

const { url } = await startDevStore({ items: new URL("../../../catalog-raft/src/seed/seven_books.csv", import.meta.url) });
const lines = [{ item_number: 7, quantity: 1 }];
const store = new Store(url, { timeout: 60 });
equal(await errorOf(store.orders.page({ customer: undefined })), "TypeError");
equal((await store.journal.page({ from: new Date(0), limit: 1, signal: new AbortController().signal })).data.length, 1);
equal((await store.journal.page({ to: new Date(1e12) })).data.length, 0);
equal(await errorOf(store.items.update(7, { opens_at: new Date("soon") })), "TypeError");

const stop = new AbortController();
const own = new Store(url, {
  timeout: 60,
  async fetch(to, request) {
    equal(request.cache, "no-store");
    await fetch(to, request);
    stop.abort();
    throw request.signal?.reason;
  },
});
equal(await errorOf(own.orders.create(lines, { key: "aborted-late", signal: stop.signal })), "OutcomeUnknown");
equal((await store.orders.get("aborted-late")).state, "placed");
equal(await errorOf(store.orders.create(lines, { key: "aborted-early", signal: stop.signal })), "AbortError");
equal(await errorOf(store.orders.get("aborted-early")), "NoSuchOrder");

// An attempt that times out counts as unknown, so the call is ended after its first failure instead.
const once = new AbortController();
const secure = new Store(url.replace("http:", "https:"), { fetch: (to, request) => fetch(to, request).finally(() => once.abort()) });
equal(await errorOf(secure.orders.create(lines, { key: "never-sent", signal: once.signal })), "AbortError");

// An abort ends both attempts of a hedged write, and either may have taken effect.
const both = new AbortController();
/** @type {RequestInit[]} */
const sent = [];
const silent = new Store([url, url], {
  timeout: 60,
  attemptTimeout: 600,
  fetch: (_, request) => new Promise((_, reject) => {
    request.signal?.addEventListener("abort", () => reject(request.signal?.reason));
    if (sent.push(request) === 2) both.abort();
  }),
});
equal(await errorOf(silent.orders.create(lines, { key: "hedged", signal: both.signal })), "OutcomeUnknown");
equal(sent.map((request) => request.signal?.aborted).join(), "true,true");

// Next.js leaves prerendering by an error of `fetch`.
const [bailout, reset] = [Object.assign(new Error("dynamic"), { digest: "DYNAMIC_SERVER_USAGE" }), new Error("reset")];
/** @param {Error[]} errors of the attempts; the last one repeats */
const failing = (errors, timeout = 60) => new Store(url, { timeout, fetch: () => Promise.reject(errors.length > 1 ? errors.shift() : errors[0]) });
/** @param {Promise<unknown>} call @returns {Promise<any>} */
const thrown = (call) => call.catch((error) => error);
equal(await thrown(failing([bailout, reset], 1).items.get(7)), bailout);
equal(await thrown(failing([bailout, reset], 1).items.watch().next()), bailout);
equal(await thrown(failing([bailout, reset], 1).orders.create(lines, { key: "prerendered" })), bailout);
const doubt = await thrown(failing([reset, bailout]).orders.create(lines, { key: "prerendered" }));
equal(doubt.name, "OutcomeUnknown");
equal(doubt.cause, bailout);
equal((await thrown(failing([reset], 0.01).items.get(7))).cause, reset);
equal((await thrown(failing([reset], 0.01).orders.cancel("reset"))).cause, reset);
equal(await errorOf(store.channels.get("etsy", 2 ** 53)), "TypeError");

// Node.js sends plain HTTP to the environment's proxy only if it is told to. Creating a client sends nothing.
const environment = process.env;
/** @param {Record<string, string>} variables */
async function createWith(variables) {
  process.env = { HTTP_PROXY: url, ...variables };
  return new Store(url, { token: "secret" });
}
equal(await errorOf(createWith({})), "no error");
equal(await errorOf(createWith({ NODE_USE_ENV_PROXY: "1" })), "TypeError");
equal(await errorOf(createWith({ NODE_OPTIONS: "--use-env-proxy" })), "TypeError");
equal(await errorOf(createWith({ NODE_USE_ENV_PROXY: "1", NO_PROXY: "localhost, 127.0.0.1" })), "no error");
process.env = environment;

// The policy of hedges, on the test's clock.
const waiting = { index: 0, began: 0, halfway: 10 };
/**
 * @type {(hedging: Hedging, times: number[], facts?: object) => string} How many of 100 waiting calls may hedge at each
 * time.
 */
const granted = (hedging, times, facts) => times.map((at) => Array(100).fill(waiting).filter((one) => hedging.grants(one, at, facts)).length).join();
equal(granted(new Hedging(0.25), [0.2, 0.25, 0.5, 1, 1.5, 10]), "0,5,1,0,1,100");
equal(granted(new Hedging(0.25), [0.2, 0.25], { hasLeft: true }), "0,100");
const [busy, throttled, slow] = [new Hedging(0.25), new Hedging(0.25), new Hedging(0.25)];
busy.served(waiting, 9.9);
equal(granted(busy, [10], { isHeavy: true }), "0");
equal(granted(busy, [10], { hasLeft: true }), "5");
throttled.throttled(0);
equal(granted(throttled, [4, 5]), "0,6");
let hedges = 0;
for (let began = 0; began <= 200; began += 2) {
  const attempt = { index: 0, began, halfway: began + 10 };
  hedges += Number(slow.grants(attempt, began + 2));
  slow.served(attempt, began + 2);
}
equal(hedges, 5 + 10);
