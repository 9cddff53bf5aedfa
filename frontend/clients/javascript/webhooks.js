// Signs and verifies webhook deliveries in the Standard Webhooks format.

import { InvalidWebhook } from "./errors.js";
import { noteDelivery } from "./retries.js";
import { itemOf, webCrypto } from "./wire.js";

const TOLERANCE_SECONDS = 300;

/** @param {string} base64 */
const decode = (base64) => Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));

/** @param {string | Uint8Array | ArrayBuffer} body @param {string} secret */
async function prepare(body, secret) {
  if (typeof body !== "string" && !ArrayBuffer.isView(body) && !(body instanceof ArrayBuffer)) {
    throw new TypeError("pass the body as it arrived, not its parsed JSON");
  }
  if (!/^whsec_[A-Za-z0-9+/]+=*$/.test(secret)) throw new TypeError("the secret must be the subscription's, which begins with whsec_");
  const text = typeof body === "string" ? body : new TextDecoder().decode(body);
  const { subtle } = await webCrypto();
  const key = await subtle.importKey("raw", decode(secret.slice("whsec_".length)), { name: "HMAC", hash: "SHA-256" }, false, ["sign", "verify"]);
  return { subtle, key, text };
}

/** @type {typeof import("./index.js").signWebhook} */
export async function signWebhook(body, secret, { id = "evt_test", now = Date.now() / 1000 } = {}) {
  const [{ subtle, key, text }, timestamp] = [await prepare(body, secret), String(Math.floor(now))];
  const signature = new Uint8Array(await subtle.sign("HMAC", key, new TextEncoder().encode(`${id}.${timestamp}.${text}`)));
  return { "webhook-id": id, "webhook-timestamp": timestamp, "webhook-signature": `v1,${btoa(String.fromCharCode(...signature))}` };
}

/** @type {typeof import("./index.js").verifyWebhook} */
export async function verifyWebhook(body, headers, secret, { now = Date.now() / 1000 } = {}) {
  const { subtle, key, text } = await prepare(body, secret);
  const entries = Symbol.iterator in headers ? Array.from(/** @type {Headers} */ (headers)) : Object.entries(headers);
  const named = new Map(entries.map(([name, value]) => [name.toLowerCase(), String(value ?? "")]));
  const [id, timestamp, signatures] = ["id", "timestamp", "signature"].map((name) => named.get(`webhook-${name}`) ?? "");
  if (!id || !signatures || !/^\d{1,15}$/.test(timestamp)) {
    throw new InvalidWebhook("webhook-id, webhook-timestamp or webhook-signature is missing or malformed");
  }
  const signed = new TextEncoder().encode(`${id}.${timestamp}.${text}`);
  // For a day after the secret is rotated, the header has two signatures. One match is enough.
  const candidates = signatures.split(" ").filter((signature) => /^v1,[A-Za-z0-9+/]{43}=$/.test(signature));
  const matches = await Promise.all(candidates.map((signature) => subtle.verify("HMAC", key, decode(signature.slice(3)), signed)));
  if (!matches.includes(true)) throw new InvalidWebhook("the signature does not match: check the secret, and pass the body as it arrived");
  if (!(Math.abs(now - Number(timestamp)) <= TOLERANCE_SECONDS)) {
    throw new InvalidWebhook("the timestamp is more than five minutes off: it is a replay, or a clock is wrong");
  }
  noteDelivery();
  const delivery = JSON.parse(text);
  /** @type {import("./index.js").WebhookEvent[]} */
  const events = delivery.type === "batch" ? delivery.data.events : [{ id, ...delivery }];
  return events.map((event) => (event.type === "item.changed" && !event.data.withdrawn ? { ...event, data: itemOf(event.data) } : event));
}
