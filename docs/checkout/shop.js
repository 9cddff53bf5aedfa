// A shop's server: it holds units while a customer pays, and moves money only on a definite answer.

const { createServer } = require("node:http");
const { json } = require("node:stream/consumers");
const { setTimeout: sleep } = require("node:timers/promises");

const STORE = process.env.STORE ?? "http://127.0.0.1:35303";
const TOKEN = process.env.CATALOG_STORE_TOKEN;
const PROVIDER = process.env.PROVIDER ?? "http://127.0.0.1:8001";
const PORT = Number(process.env.PORT ?? 8000);
const HOLD_SECONDS = Number(process.env.HOLD_SECONDS ?? 2100); // A Stripe checkout lasts at least 30 minutes.
const MAX_METADATA = 500; // Stripe's limit for one value.
const [TIMEOUT, PAUSES] = [6000, [0, 100, 300, 900]]; // The store responds within 5 s.

/** @typedef {Record<string, any>} Json */
/** @typedef {[status: number, body: Json]} Reply */
/** @typedef {(request: Json) => Promise<Reply>} Route */
/** @typedef {(method: string, path: string, body?: Json, key?: string) => Promise<Reply>} Api */

/** There is no definite answer yet: the caller must send the same request again. */
class RetryError extends Error {}

/** The store and the provider disagree: a person must decide. */
class ReviewError extends Error {}

/** The customer presses "Buy". Without a response, the page sends the same again, with the same key. @type {Route} */
async function checkout({ key, customer, lines, replaces }) {
  const [status, hold] = await store("POST", "/holds", { lines, customer, replaces, seconds: HOLD_SECONDS }, given(key));
  if (hold.type === "/problems/out-of-stock" && (hold.waiting > 0 || hold.left + hold.held >= hold.wanted)) {
    return [409, { ...hold, type: "/problems/in-other-baskets", title: "In other baskets" }]; // They may come back.
  }
  if (status !== 201) return [status, hold]; // Sold out, another price, a limit: the page tells the customer.
  const { id, total, seconds_left } = hold;
  if (seconds_left === 0) return [409, { type: "/problems/hold-ended", detail: "the time is over: check out with a new key" }];
  // Everything comes from the hold, because a retry must have the same parameters.
  const expires_at = Math.floor(Date.parse(hold.time) / 1000) + HOLD_SECONDS;
  const kept = JSON.stringify(Array.from(hold.lines, (line) => [line.item_number, line.quantity, line.unit_cost]));
  const metadata = { order: id, customer: hold.customer ?? "", lines: kept.length <= MAX_METADATA ? kept : "[]" };
  const [created, payment] = await provider("POST", "/payments", { amount: total, expires_at, metadata }, id);
  if (created >= 300) {
    await store("DELETE", `/holds/${id}`);
    return [402, { detail: "the payment provider refuses this payment" }];
  }
  return [201, { order: id, payment: payment.id, total, seconds_left, pay_at: payment.pay_at }];
}

/** The customer gives up. If the money has come or still comes, its callback refunds it. @type {Route} */
async function cancel({ order, payment }) {
  const [status, cancelled] = await store("POST", `/orders/${encodeURIComponent(given(order))}/cancel`, { unless_bought: true });
  if (status !== 200) return [status, cancelled];
  if (payment) await provider("POST", `/payments/${encodeURIComponent(payment)}/expire`, {}); // Refused unless it is open.
  return [200, { order: cancelled.id, cancelled: true }];
}

/** The provider's callback: late, repeated or forged, so only the payment's present state counts. @type {Route} */
async function paid(request) {
  const reply = await provider("GET", `/payments/${encodeURIComponent(given(request.payment))}`);
  const payment = reply[0] === 404 ? {} : must(reply);
  const { order, reviewed } = payment.metadata ?? {};
  if (!order || reviewed) return [200, { outcome: "ignored" }];
  try {
    return [200, { outcome: await settle(payment), order }];
  } catch (error) {
    if (!(error instanceof ReviewError)) throw error;
    console.error(`REVIEW payment ${payment.id}, order ${order}: ${error.message}`);
    return [200, { outcome: "review", order, detail: error.message }];
  }
}

/** Gives a payment its goods or its refund. Does only what is still to do. @param {Json} payment */
async function settle(payment) {
  const { id, status, amount, refunded, metadata } = payment;
  const path = `/orders/${metadata.order}`;
  if (status === "failed") must(await store("POST", `${path}/cancel`, {})); // It may have been bought while it was pending.
  if (status !== "pending" && status !== "paid") return "unpaid";
  const reply = await store("GET", `${path}?read=linearizable`);
  const order = reply[0] === 404 ? await buy(payment) : must(reply);
  if (status === "pending") return "pending";
  if (!order || order.state === "cancelled") return refund(payment);
  const costs = new Map(Array.from(order.lines, (line) => [line.item_number, line.unit_cost]));
  let returned = 0;
  for (const line of order.returned ?? []) returned += costs.get(line.item_number) * line.quantity;
  if (amount !== order.total || refunded > returned) throw new ReviewError("the order stands, but the money does not match it");
  if (order.returned) return "returned"; // Perhaps for an exchange: whoever took the units back decides about the money.
  // The provider still knows this after the store is restored.
  if (!metadata.sold) must(await provider("POST", `/payments/${id}`, { metadata: { sold: "yes" } }));
  return "sold"; // Ship it, once for each order id.
}

/** Returns the payment's order, or null once it is certain that there will be none. @param {Json} payment */
async function buy({ amount, refunded, metadata }) {
  const path = `/holds/${metadata.order}`;
  if (!refunded) {
    let [status, hold] = await store("GET", `${path}?read=linearizable`);
    if (status === 404 && isUnknown(hold)) {
      // After a restore: hold it again, under the same id.
      const lines = Array.from(JSON.parse(metadata.lines), ([n, q, c]) => ({ item_number: n, quantity: q, max_unit_cost: c }));
      [status, hold] = await store("POST", "/holds", { lines, customer: metadata.customer || undefined }, metadata.order);
    }
    if (status < 300 && hold.total !== amount) throw new ReviewError("the amount is not the total of the hold");
    const [bought, order] = await store("POST", `${path}/order`, {});
    if (bought === 201) return order;
    if (isUnknown(order)) throw new ReviewError(`the store has no record of it, and cannot sell it again: ${hold.detail}`);
  }
  if (metadata.sold) throw new ReviewError("it may have been shipped, but the store has no order");
  // After this, no request that is still on its way can buy it.
  must(await store("POST", `/orders/${metadata.order}/cancel`, { unless_bought: true }));
  return null;
}

/** Whether a refusal leaves open what became of a hold. @param {Json} problem */
const isUnknown = (problem) => !(problem.order || problem.cancelled || problem.released || problem.item_number);

/** Gives back what is left. A second refund is refused, so the payment tells whether it has worked. @param {Json} payment */
async function refund({ id, amount, refunded }) {
  const [path, rest] = [`/payments/${id}`, amount - refunded];
  if (rest > 0) {
    await provider("POST", `${path}/refunds`, { amount: rest }, `refund-${id}-${rest}`);
    if (must(await provider("GET", path)).refunded < amount) throw new ReviewError("the provider refuses the refund");
  }
  return "refunded";
}

const store = api(`${STORE}/v1`, [401, 403, 408, 429], TOKEN);
const provider = api(PROVIDER, [401, 403, 408, 409, 429]); // Here 409 means that a request with this key is still in progress.

/**
 * Retries until the response is final. Every request here has the same effect if it is sent twice.
 * @type {(base: string, retried: number[], token?: string) => Api}
 */
function api(base, retried, token) {
  return async (method, path, body, key) => {
    const headers = new Headers({ "Content-Type": "application/json" });
    if (key) headers.set("Idempotency-Key", key);
    if (token) headers.set("Authorization", `Bearer ${token}`);
    let why;
    for (const pause of PAUSES) {
      await sleep(pause);
      try {
        const response = await fetch(base + path, { method, headers, body: JSON.stringify(body), signal: AbortSignal.timeout(TIMEOUT) });
        const [status, text] = [response.status, await response.text()];
        if (status < 500 && !retried.includes(status)) return [status, JSON.parse(text || "{}")];
        why = `status ${status}`;
      } catch (error) {
        why = (error instanceof Error && error.cause) || error;
      }
    }
    throw new RetryError(`${method} ${base}${path}: ${why}`);
  };
}

/** @param {Reply} reply */
function must([status, body]) {
  if (status >= 300) throw new RetryError(JSON.stringify(body));
  return body;
}

/** @param {unknown} text */
function given(text) {
  if (typeof text !== "string" || !text) throw new TypeError("an id or key is missing");
  return text;
}

// Serves the page and the provider.
const routes = new Map([["/checkout", checkout], ["/paid", paid], ["/cancel", cancel]]);
const server = createServer(async (request, response) => {
  /** @type {Reply} */
  let reply = [404, { detail: "there is nothing at this path" }];
  try {
    const route = routes.get(request.url ?? "");
    if (route) reply = await route(/** @type {Json} */ (await json(request)));
  } catch (error) {
    console.error(String(error));
    if (error instanceof RetryError) reply = [503, { detail: "there is no answer yet: send the same again" }];
    else reply = [400, { detail: `the request is malformed: ${error}` }];
  }
  response.writeHead(reply[0], { "Content-Type": "application/json" }).end(JSON.stringify(reply[1]));
});
server.listen(PORT, "127.0.0.1", () => {
  const { port } = /** @type {import("node:net").AddressInfo} */ (server.address());
  console.log(`the shop listens at http://127.0.0.1:${port}`);
});
