// Runs shop.js for one test, with a new store and a payment provider in memory.

import { spawn } from "node:child_process";
import { createServer } from "node:http";
import { createInterface } from "node:readline";
import { json } from "node:stream/consumers";
import { fileURLToPath } from "node:url";

import { devStore } from "catalog-store/testing";

/** @typedef {Record<string, any>} Json */

/** @param {import("node:test").TestContext} t */
export async function startShop(t) {
  const items = new URL("products.csv", import.meta.url);
  const store = await devStore(t, { items, currency: "EUR", tokens: { shop: "buy,price" } });
  const { payments, providerUrl } = await startProvider(t);
  const env = { STORE: store.url, CATALOG_STORE_TOKEN: store.tokens.shop, PROVIDER: providerUrl, PORT: "0", VOUCHERS: '{"WELCOME": 200}' };
  const program = fileURLToPath(new URL("shop.js", import.meta.url));
  const shop = spawn(process.execPath, [program], { env, stdio: ["ignore", "pipe", "inherit"] });
  t.after(() => shop.kill());
  const { value: greeting } = await createInterface({ input: shop.stdout })[Symbol.asyncIterator]().next();
  const url = greeting.split(" ").at(-1);

  /** @type {(path: string, body: Json) => Promise<Json>} */
  const post = (path, body) => fetch(url + path, { method: "POST", body: JSON.stringify(body) }).then((reply) => reply.json());
  let presses = 0;
  return {
    store,
    payments,
    /** @param {string} sku @param {number} [quantity] @param {Json} [more] */
    checkOut: (sku, quantity = 1, more = {}) => post("/checkout", { key: `press-${++presses}`, lines: [{ sku, quantity }], ...more }),
    /**
     * The customer pays, and the provider calls the shop. Returns the outcome.
     * @param {Json} checkout
     */
    async pay(checkout) {
      payments[checkout.payment].status = "paid";
      return (await post("/paid", { payment: checkout.payment })).outcome;
    },
  };
}

/** @param {import("node:test").TestContext} t */
async function startProvider(t) {
  /** @type {Record<string, Json>} */
  const payments = {};
  const server = createServer(async (request, response) => {
    const [id = `payment-${request.headers["idempotency-key"]}`, action] = request.url.split("/").slice(2);
    const body = request.method === "POST" ? await json(request) : {};
    payments[id] ??= { ...body, id, pay_at: `/pay/${id}`, status: "open", subtotal: body.amount, refunded: 0, disputed: false };
    Object.assign(payments[id].metadata, body.metadata);
    if (action === "refunds") payments[id].refunded += body.amount;
    response.writeHead(200, { "Content-Type": "application/json", Connection: "close" }).end(JSON.stringify(payments[id]));
  });
  await new Promise((resolve) => server.listen(0, "127.0.0.1", () => resolve(null)));
  t.after(() => server.close());
  return { payments, providerUrl: `http://127.0.0.1:${server.address().port}` };
}
