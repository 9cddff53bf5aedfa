// What only the JavaScript library has to get right. STORE_URLS has no TLS.

import { Store } from "../../frontend/clients/javascript/index.js";

/** @param {unknown} found @param {unknown} expected */
function equal(found, expected) {
  if (found !== expected) throw new Error(`${found} instead of ${expected}`);
}
/** @param {Promise<unknown>} call */
const errorOf = (call) => call.then(() => "no error", (error) => error.name);

const [url, lines] = [String(process.env.STORE_URLS), [{ item_number: 7, quantity: 1 }]];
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
