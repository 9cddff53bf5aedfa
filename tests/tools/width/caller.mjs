// Makes the calls that arrive on standard input with the JavaScript library, and times them. See library.py.

import { createInterface } from "node:readline";

const [library, ...urls] = process.argv.slice(2);
const { Store } = await import(library);
const store = new Store(urls);

/** @param {string} name */
const camelCase = (name) => name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());

/** @param {AsyncIterator<unknown>} entries */
async function count(entries) {
  let total = 0;
  while (!(await entries.next()).done) total += 1;
  return total;
}

for await (const line of createInterface({ input: process.stdin })) {
  const call = JSON.parse(line);
  const [group, method] = camelCase(call.method).split(".");
  const began = performance.now();
  let result = await store[group][method](...call.arguments, call.options);
  if (result?.[Symbol.asyncIterator]) result = await count(result);
  const seconds = (performance.now() - began) / 1000;
  if (call.counted) result = result[call.counted].length;
  console.log(JSON.stringify({ seconds, result }));
}
