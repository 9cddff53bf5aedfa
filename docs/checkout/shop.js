// A shop's server: it holds units while a customer pays, and moves money only on a definite answer.

import { createServer } from "node:http";
import { json } from "node:stream/consumers";

import { CancellationUnclear, CountedSince, NoSuchHold, NoSuchOrder, NotOwner, OutOfStock, Refused, Store, StoreClosed } from "catalog-store";

const store = new Store(process.env.STORE ?? "http://127.0.0.1:35303", {
  token: process.env.CATALOG_STORE_TOKEN,
  allowHttp: process.env.CATALOG_STORE_ALLOW_HTTP === "yes",
});
const PROVIDER = process.env.PROVIDER ?? "http://127.0.0.1:8001";
const HOLD_SECONDS = Number(process.env.HOLD_SECONDS ?? 2100); // A Stripe checkout lasts at least 30 minutes.
// What each code takes off, in minor units.
const VOUCHERS = new Map(Object.entries(JSON.parse(process.env.VOUCHERS ?? "{}")));
// How many more decimals Stripe has than ISO 4217 and the store, or how many fewer.
const EXTRA_DECIMALS = new Map([["ISK", 2], ["UGX", 2], ["MGA", -2]]);
const IN_TENS = ["BHD", "JOD", "KWD", "OMR", "TND"]; // Of their three decimals, the last must be 0.

/** @typedef {Record<string, any>} Json */
/** @typedef {[status: number, body: object]} Reply */

/** The store and the provider disagree: a person must decide. */
class ReviewError extends Error {}

// The customer presses "Buy". Without a response, the page sends the same again, with the same key.
/** @param {Json} request @returns {Promise<Reply>} */
async function checkout({ key, customer, lines, replaces, voucher }) {
  if (voucher && !VOUCHERS.has(voucher)) {
    return [404, { type: "/problems/no-such-voucher", detail: "this voucher is unknown: check its code" }];
  }
  const discount = VOUCHERS.get(voucher);
  // Not `unit_cost`, `total` or `discount`: the customer must not choose the price.
  const wanted = Array.from(lines, ({ item_number, sku, quantity, max_unit_cost }) => ({ item_number, sku, quantity, max_unit_cost }));
  const hold = await store.holds.create(wanted, { key, customer, replaces, discount, seconds: HOLD_SECONDS });
  const { id, total, seconds_left } = hold;
  if (seconds_left === 0) return [409, { type: "/problems/hold-ended", detail: "the time is over: check out with a new key" }];
  // Everything comes from the hold, because a retry must have the same parameters. Metadata has 500 characters.
  const kept = JSON.stringify(listedLines(hold));
  const metadata = { order: id, customer: hold.customer ?? "", lines: kept.length <= 500 ? kept : "[]" };
  if (hold.discount) Object.assign(metadata, { discount: String(hold.discount) });
  const expires_at = Math.floor(Date.parse(hold.time) / 1000) + HOLD_SECONDS;
  const terms = { amount: providerAmount(hold), currency: hold.currency ?? null, expires_at, metadata };
  const payment = terms.amount !== null && (await provider("", terms, id));
  if (payment) return [201, { order: id, payment: payment.id, total, seconds_left, pay_at: payment.pay_at }];
  await store.holds.release(id);
  return [402, { detail: "the payment provider refuses this payment" }];
}

// Each line's item, quantity and list price. With a basket, `lines` has discounted units and the parts of kits.
/** @param {import("catalog-store").Types.Hold} hold */
function listedLines({ basket, lines }) {
  if (!basket) return lines.map((line) => [line.item_number, line.quantity, line.unit_cost]);
  return basket.map((line) => [line.item_number, line.quantity, (line.total + (line.discount ?? 0)) / line.quantity]);
}

// The customer gives up. If the money has come or still comes, its callback refunds it.
/** @param {Json} request @returns {Promise<Reply>} */
async function cancel({ order, payment }) {
  const { id } = await store.orders.cancel(order, { unless_bought: true });
  if (payment) await provider(`/${encodeURIComponent(payment)}/expire`, {}); // Refused unless it is open.
  return [200, { order: id, cancelled: true }];
}

// The provider's callback: late, repeated or forged, so only the payment's present state counts.
/** @param {Json} request @returns {Promise<Reply>} */
async function paid(request) {
  const payment = await provider(`/${encodeURIComponent(request.payment)}`);
  const { order, reviewed } = payment?.metadata ?? {};
  if (!payment || !order || reviewed) return [200, { outcome: "ignored" }];
  try {
    return [200, { outcome: await settle(payment, order), order }];
  } catch (error) {
    if (error instanceof Refused) {
      console.error(`payment ${payment.id} is not settled yet: ${error.message}`);
      return [503, error.problem]; // The provider calls again.
    }
    if (!(error instanceof ReviewError)) throw new Error(String(error));
    console.error(`REVIEW payment ${payment.id}, order ${order}: ${error.message}`);
    return [200, { outcome: "review", order, detail: error.message }];
  }
}

// Gives a payment its goods or its refund. Does only what is still to do.
/** @param {Json} payment @param {string} id */
async function settle(payment, id) {
  const { status, amount, subtotal, refunded, metadata } = payment;
  if (status === "failed") { // It may have been bought while it was pending.
    await store.orders.cancel(id).catch((error) => {
      if (!(error instanceof CancellationUnclear || error instanceof CountedSince)) throw error;
      // Only the staff know where the goods are.
      throw new ReviewError(`the payment has failed, so cancel the order by hand: ${error.message}`);
    });
  }
  if (status !== "pending" && status !== "paid") return "unpaid";
  if (payment.disputed) throw new ReviewError("the customer disputes the payment");
  const order = await store.orders.get(id, { read: "linearizable" }).catch((error) => {
    if (!(error instanceof NoSuchOrder)) throw error;
    return refunded ? null : buy(payment, id);
  });
  if (!order && metadata.sold) throw new ReviewError("it may have been shipped, but the store has no order");
  // Somebody has paid money back, so the checkout is given up.
  if (!order && refunded) await store.orders.cancel(id, { unless_bought: true });
  if (status === "pending" && order) await mark(payment, "placed");
  if (status === "pending") return "pending";
  if (!order || order.state === "cancelled") return refund(payment.id, amount, amount - refunded);
  const credited = (order.returned_total ?? 0) + (order.refunded ?? 0);
  const extras = credited ? Math.max(amount - subtotal, 0) : 0; // Tax and shipping.
  if (!paysFor(payment, order) || (refunded - extras) * order.total > credited * subtotal) {
    throw new ReviewError("the order stands, but the money does not match it");
  }
  // Perhaps for an exchange: whoever took the units back decides about the money.
  if (order.returned) return "returned";
  await mark(payment, "sold");
  return "sold"; // Ship it, once for each order id.
}

// Notes at the provider what the store has done, because the provider still knows it after a restore.
/** @param {Json} payment @param {string} name */
async function mark({ id, metadata }, name) {
  if (!metadata[name] && !(await provider(`/${id}`, { metadata: { [name]: "yes" } }))) throw new Error(`it is not marked as ${name}`);
}

// Returns the payment's order, or null if the store says that there will be none.
/** @param {Json} payment @param {string} id */
async function buy(payment, id) {
  // Only an order that the store once had may pass while it is closed. A new one could take a lost order's units.
  const lost = payment.metadata.sold || payment.metadata.placed ? true : undefined;
  try {
    const hold = await openHold(payment, id, lost);
    if (hold && !paysFor(payment, hold)) throw new ReviewError("the amount is not the total of the hold");
    return await store.holds.settle(id, { lost });
  } catch (error) {
    if (!isFinal(error)) throw error;
    throw new ReviewError(`its sale is paused, or the store has lost it and cannot sell it again: ${error.message}`);
  }
}

// Null if it was bought, cancelled or released. A hold that a restore has lost is made again, under its old id.
/** @param {Json} payment @param {string} id @param {boolean} [lost] */
async function openHold({ metadata }, id, lost) {
  try {
    return await store.holds.get(id, { read: "linearizable" });
  } catch (gone) {
    if (!(gone instanceof NoSuchHold)) throw gone;
    if (gone.order || gone.cancelled || gone.released) return null;
  }
  const lines = Array.from(JSON.parse(metadata.lines), ([n, q, c]) => ({ item_number: n, quantity: q, max_unit_cost: c }));
  const options = { key: id, lost, discount: Number(metadata.discount ?? 0) || null, customer: metadata.customer || null };
  return store.holds.create(lines, options).catch((error) => {
    if (!["already-bought", "cancelled", "no-such-hold"].includes(error.code)) throw error;
    return null; // Another request was faster.
  });
}

// Gives back the rest of all that was paid. A second refund is refused, so the payment tells the result.
/** @param {string} id @param {number} amount @param {number} rest */
async function refund(id, amount, rest) {
  if (rest > 0) await provider(`/${id}/refunds`, { amount: rest }, `refund-${id}-${rest}`);
  if (rest > 0 && (await provider(`/${id}`))?.refunded !== amount) throw new ReviewError("the provider refuses the refund");
  return "refunded";
}

// The total in the provider's unit, or null if the provider cannot charge it exactly.
/** @param {Json} purchase */
function providerAmount({ total, currency }) {
  const extra = EXTRA_DECIMALS.get(currency) ?? 0;
  const amount = extra < 0 ? total / 10 ** -extra : total * 10 ** extra;
  return amount % (IN_TENS.includes(currency) ? 10 : 1) === 0 ? amount : null;
}

// Compares the subtotal, because the provider may add tax and shipping, or take off a discount.
/** @type {(payment: Json, purchase: Json) => boolean} */
const paysFor = ({ currency, subtotal }, purchase) => [null, purchase.currency].includes(currency) && subtotal === providerAmount(purchase);

/** @param {unknown} error @returns {error is Refused} */
// A wrong token or a closed store settles nothing.
const isFinal = (error) => error instanceof Refused && ![401, 403, 503].includes(error.status);

// Null if the provider refuses. Throws without a definite answer: 409 means that the key is in progress.
/** @param {string} path @param {Json} [body] @param {string} [key] @returns {Promise<Json | null>} */
async function provider(path, body, key) {
  const headers = { "Content-Type": "application/json", ...(key && { "Idempotency-Key": key }) };
  const request = { method: body ? "POST" : "GET", headers, body: JSON.stringify(body), signal: /** @type {any} */ (AbortSignal).timeout(5000) };
  return fetch(`${PROVIDER}/payments${path}`, request)
    .then((reply) => (reply.ok ? reply.json() : [400, 402, 404, 422].includes(reply.status) ? null : Promise.reject(reply.status)))
    .catch((why) => Promise.reject(new Error(`the provider has not answered: ${why}`)));
}

/** @param {any} error @returns {Reply} */
function failure(error) {
  console.error(String(error));
  const mayComeBack = (error.waiting || error.left + error.held >= error.wanted) && error instanceof OutOfStock;
  if (mayComeBack) return [409, { ...error.problem, type: "/problems/in-other-baskets", title: "In other baskets" }];
  // Sold out, another price, closed: the page tells the customer.
  if (isFinal(error) || error instanceof StoreClosed || error instanceof NotOwner) return [error.status, error.problem];
  if (error instanceof TypeError || error instanceof SyntaxError) return [400, { detail: `the request is malformed: ${error}` }];
  return [503, { detail: "there is no answer yet: send the same again" }];
}

const routes = new Map([["/checkout", checkout], ["/paid", paid], ["/cancel", cancel]]);
const server = createServer(async (request, response) => {
  const route = routes.get(request.url);
  const [status, body] = route ? await json(request).then(route).catch(failure) : [404, { detail: "there is nothing at this path" }];
  response.writeHead(status, { "Content-Type": "application/json" }).end(JSON.stringify(body));
});
server.listen(Number(process.env.PORT ?? 8000), "127.0.0.1", () => console.log(`the shop listens at http://127.0.0.1:${server.address().port}`));
