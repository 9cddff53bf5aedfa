// The helper for JavaScript's tests. dev_stores.py runs the guide.

import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { test } from "node:test";

import { Store } from "../../../frontend/clients/javascript/index.js";
import { devStore, startDevStore } from "../../../frontend/clients/javascript/testing.js";

test("the clock takes all units, and only goes ahead", async (t) => {
  const { clock, client } = await devStore(t);
  const before = await clock.now();
  await clock.advance(1);
  const after = await clock.advance({ seconds: 1, minutes: 1, hours: 1, days: 1 });
  ok(Number(after) - Number(before) >= 90_062_000);
  await rejects(clock.advance(-1), { code: "invalid" });
  for (const wrong of [{ weeks: 1 }, "60", new Date(), undefined]) {
    await rejects(clock.advance(/** @type {any} */ (wrong)), { name: "TypeError" });
  }
  equal((await client.request("POST", "/v1/test/clock", { advance_seconds: 0 })).ahead_seconds, 90_062);
});

test("tokens have their rights", async (t) => {
  const { url, tokens, client } = await devStore(t, { tokens: { shop: "browse" } });
  await rejects(new Store(url, { token: tokens.shop }).orders.page(), { status: 403 });
  deepEqual((await client.orders.page()).data, []);
});

test("it ends with a test of each runner", async () => {
  for (const hook of ["after", "onTestFinished", "teardown"]) {
    /** @type {(() => Promise<void>)[]} */
    const cleanUps = [];
    const { url } = await devStore({ [hook]: (/** @type {() => Promise<void>} */ cleanUp) => cleanUps.push(cleanUp) });
    await cleanUps[0]();
    await rejects(fetch(url), { name: "TypeError" });
  }
});

test("errors say what to do", async () => {
  await rejects(startDevStore({ programs: "/nowhere" }), { name: "DevStoreError", message: /not in \/nowhere. Install/ });
  await rejects(startDevStore({ items: "absent.csv" }), { name: "DevStoreError", message: /absent.csv: there is no such file/ });
  await rejects(startDevStore(/** @type {any} */ ({ item: "a.csv" })), { message: /no option item/ });
  await rejects(devStore({}), { message: /context/ });
});
