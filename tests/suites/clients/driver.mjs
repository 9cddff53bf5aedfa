// Makes the calls that arrive on standard input with the JavaScript library.

import { createInterface } from "node:readline";
import { inspect } from "node:util";

import { sellableUnits, signWebhook, Store, verifyWebhook } from "../../../frontend/clients/javascript/index.js";

/** @type {any} */
let store;
/** @type {AsyncGenerator<unknown>} */
let entries;

/** @param {string} name */
const camelCase = (name) => name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());

/** @param {string} _ @param {any} value */
function plain(_, value) {
  if (value instanceof Map) return Object.fromEntries(value);
  if (!(value instanceof Error)) return value ?? null;
  const classes = [];
  for (let kind = value.constructor; kind.name; kind = Object.getPrototypeOf(kind)) classes.push(kind.name);
  const { message, key, code, problem, lines, requestId, headers } = /** @type {any} */ (value);
  return { classes, message, key, code, problem, lines, headers, request_id: requestId };
}

/** @param {[string, any[], Record<string, any>]} call */
async function make([name, parameters, options]) {
  if (name === "Store") {
    store = new Store(parameters[0], Object.fromEntries(Object.entries(options).map(([option, value]) => [camelCase(option), value])));
    return inspect(store, { depth: null, showHidden: true });
  }
  if (name === "next") {
    const { done, value } = await entries.next();
    return done ? [] : [value];
  }
  if (name === "sellable_units") return sellableUnits(parameters[0], { unlimited: options.unlimited });
  if (name === "sign_webhook") return signWebhook(parameters[0], parameters[1], options);
  if (name === "verify_webhook") return verifyWebhook(parameters[0], parameters[1], parameters[2], options);
  const method = camelCase(name).split(".").reduce((owner, member) => owner[member], store);
  const result = await method(...parameters, ...(Object.keys(options).length > 0 ? [options] : []));
  if (!result?.[Symbol.asyncIterator]) return result;
  await entries?.return(undefined);
  entries = result;
}

for await (const line of createInterface({ input: process.stdin })) {
  console.log(JSON.stringify(await make(JSON.parse(line)).then((result) => ({ result }), (error) => ({ error })), plain));
}
