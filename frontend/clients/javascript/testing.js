// Starts a temporary store for your tests. The API is documented in testing.d.ts.

import { fileURLToPath } from "node:url";

import { runDev } from "./dev-process.js";
import { Store } from "./index.js";

export { DevStoreError } from "./dev-process.js";

const ADMIN = "admin";
const ALL_RIGHTS = "read,buy,edit,operate";

/** @type {typeof import("./testing.js").devStore} */
export async function devStore(test, options) {
  const whenFinished = test?.onTestFinished ?? test?.after ?? test?.teardown;
  if (typeof whenFinished !== "function") {
    throw new TypeError("pass the test's context first, or use startDevStore and close the store yourself");
  }
  const store = await startDevStore(options);
  whenFinished.call(test, store.close);
  return store;
}

/** @type {typeof import("./testing.js").startDevStore} */
export async function startDevStore(options = {}) {
  const { items, currency, tokens = {}, allowWebhooks = [], allowOrigins = [], programs, timeout = 60, ...unknown } = options;
  for (const name in unknown) {
    throw new TypeError(`there is no option ${name}: known are items, currency, tokens, allowWebhooks, allowOrigins, programs and timeout`);
  }
  if (ADMIN in tokens) throw new TypeError(`the token name ${ADMIN} is reserved for the dev store's client: choose another name`);
  const rights = Object.entries(tokens);
  if (rights.length > 0) rights.push([ADMIN, ALL_RIGHTS]);
  const flags = [
    ...rights.map(([name, can]) => `--token=${name}=${can}`),
    ...allowWebhooks.map((receiver) => `--allow-webhook=${receiver}`),
    ...allowOrigins.map((origin) => `--allow-origin=${origin}`),
  ];
  if (items != null) flags.push(`--items=${typeof items === "string" ? items : fileURLToPath(items)}`);
  if (currency != null) flags.push(`--currency=${currency}`);
  const { lines, close } = await runDev(programs, flags, 1 + rights.length, timeout);
  const url = lines[0];
  const secrets = Object.fromEntries(lines.slice(1).map((line) => line.split("=")));
  const client = new Store(url, { token: secrets[ADMIN] });
  return {
    url,
    tokens: secrets,
    client,
    clock: clockOf(client),
    async loseNextResponse(count = 1) {
      await client.request("POST", "/v1/test/lose-response", { count });
    },
    async lostResponses() {
      const { lost } = await client.request("GET", "/v1/test/lose-response");
      return Number(lost);
    },
    close,
  };
}

/**
 * @param {Store} client
 * @returns {import("./testing.js").Clock}
 */
function clockOf(client) {
  /** @type {import("./testing.js").Clock["advance"]} */
  async function advance(span) {
    if (typeof span !== "number" && Object(span).constructor?.name !== "Object") {
      throw new TypeError("pass seconds, or a span such as { minutes: 35 }");
    }
    /** @type {import("./testing.js").Span} */
    const parts = typeof span === "number" ? { seconds: span } : span;
    const { seconds = 0, minutes = 0, hours = 0, days = 0, ...unknown } = parts;
    for (const name in unknown) throw new TypeError(`there is no unit ${name}: known are seconds, minutes, hours and days`);
    const advance_seconds = seconds + 60 * (minutes + 60 * (hours + 24 * days));
    const { time } = await client.request("POST", "/v1/test/clock", { advance_seconds });
    return new Date(String(time));
  }
  return { advance, now: () => advance(0) };
}
