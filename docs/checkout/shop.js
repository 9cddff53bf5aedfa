// A shop's server: it holds units while a customer pays, and sells them when the payment is there.

const { createServer } = require("node:http");
const { setTimeout: sleep } = require("node:timers/promises");

const STORE = process.env.STORE ?? "http://127.0.0.1:35303";
const TOKEN = process.env.CATALOG_STORE_TOKEN;
const PROVIDER = process.env.PROVIDER ?? "http://127.0.0.1:8001";
const PORT = Number(process.env.PORT ?? 8000);
const HOLD_SECONDS = Number(process.env.HOLD_SECONDS ?? 600);
// The store answers within 5 s. After PATIENCE, whoever asked this server has to ask again.
const [TIMEOUT, PATIENCE, PAUSE] = [6000, 10000, 500];

// The customer presses "Buy". Without an answer, the page sends the same again, with the same key.
async function checkout({ key, customer, lines }) {
  const wanted = { lines, customer, seconds: HOLD_SECONDS };
  const [status, hold] = await ask("POST", `${STORE}/v1/holds`, wanted, given(key));
  if (status !== 201) return [status, hold]; // Sold out, another price, a limit: the page tells the customer.
  const { id, total, seconds_left } = hold;
  const [begun, payment] = await ask("PUT", `${PROVIDER}/payments/${id}`, { amount: total });
  if (begun !== 200) {
    await ask("DELETE", `${STORE}/v1/holds/${id}`);
    return [402, { detail: "the payment provider refuses this payment" }];
  }
  return [201, { order: id, total, seconds_left, pay_at: payment.pay_at }];
}

// The provider calls this after a payment: late, three times, or twice at once.
async function paid({ payment }) {
  const order = encodeURIComponent(given(payment));
  // Anybody can send a callback, so only the provider's own word counts.
  const [known, { status }] = await ask("GET", `${PROVIDER}/payments/${order}`);
  if (known !== 200 || status !== "paid") return [200, { detail: "there is nothing to do" }];
  const [answer, bought] = await ask("POST", `${STORE}/v1/holds/${order}/order`, {});
  return answer !== 201 || isTakenBack(bought) ? cancel({ order: payment }) : [200, bought];
}

// The customer gives up, or nobody knows whether it was bought. `order` is the id, or the key of the checkout.
async function cancel({ order }) {
  const [status, cancelled] = await ask("POST", `${STORE}/v1/orders/${encodeURIComponent(given(order))}/cancel`, {});
  if (status !== 200) return [status, cancelled];
  // Only now: after this no request that is still on its way can make an order of it.
  const [refunded] = await ask("POST", `${PROVIDER}/payments/${cancelled.id}/refund`, {});
  if (refunded !== 200 && refunded !== 404) return [502, { detail: "the payment provider refuses the refund" }];
  return [200, { order: cancelled.id, cancelled: true }];
}

// Whether nothing is left of an order.
function isTakenBack({ lines, returned = [] }) {
  const units = (all) => all.reduce((sum, { quantity }) => sum + quantity, 0);
  return units(lines) === units(returned);
}

// A missing id must not become the text "undefined".
function given(id) {
  if (!id) throw new TypeError("an id or key is missing");
  return id;
}

// It may have happened, or may still happen: the same request must be sent again.
class NoAnswer extends Error {}

// Sends a request until the answer is final. Each of them has the same effect if it is sent twice.
async function ask(method, url, body, key) {
  const headers = { "Content-Type": "application/json", ...(key && { "Idempotency-Key": key }) };
  if (TOKEN && url.startsWith(`${STORE}/`)) headers.Authorization = `Bearer ${TOKEN}`;
  const giveUp = Date.now() + PATIENCE;
  for (;;) {
    let [status, text] = [503, ""];
    try {
      const signal = AbortSignal.timeout(TIMEOUT);
      const answer = await fetch(url, { method, headers, signal, body: body && JSON.stringify(body) });
      [status, text] = [answer.status, await answer.text()];
    } catch {
      // No connection, or the answer was lost.
    }
    if (status < 500 && ![401, 403, 408, 429].includes(status)) return [status, JSON.parse(text || "null")];
    if (Date.now() > giveUp) throw new NoAnswer();
    await sleep(PAUSE);
  }
}

// Answers the page and the provider.
const routes = { "/checkout": checkout, "/paid": paid, "/cancel": cancel };
const server = createServer(async (request, response) => {
  let [status, answer] = [404, { detail: "there is nothing at this path" }];
  try {
    const parts = [];
    for await (const part of request) parts.push(part);
    const route = routes[request.url];
    if (route) [status, answer] = await route(JSON.parse(Buffer.concat(parts)));
  } catch (error) {
    const isUnclear = error instanceof NoAnswer;
    status = isUnclear ? 503 : 400;
    answer = { detail: isUnclear ? "there is no answer yet: send the same again" : `the request is malformed: ${error}` };
  }
  response.writeHead(status, { "Content-Type": "application/json" }).end(JSON.stringify(answer));
});
server.listen(PORT, "127.0.0.1", () => {
  console.log(`the shop listens at http://127.0.0.1:${server.address().port}`);
});
