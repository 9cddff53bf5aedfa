//! Calculates what a return will be worth, by the store's rules in `catalog-raft/rules/src/baskets`. A test compares
//! the two on random orders. The arithmetic is in BigInt, because the products can exceed what a number holds exactly.

import { partsOf, soldLines } from "../../shared/sold.js";
import { netOf } from "../orders/purchases.js";

/** @typedef {import("../types.js").Order} Order */
/** @typedef {import("../../shared/sold.js").SoldLine} SoldLine */

/** @type {(numbers: bigint[]) => bigint} */
const sum = (numbers) => numbers.reduce((all, one) => all + one, 0n);

/** @type {(one: bigint, other: bigint) => bigint} */
const min = (one, other) => (one < other ? one : other);

/**
 * Divides `amount` in proportion to `weights`. Odd cents go to the largest remainders, and ties to the lowest index.
 * @type {(amount: bigint, weights: bigint[]) => bigint[]}
 */
function spread(amount, weights) {
  const all = sum(weights) || 1n;
  const shares = weights.map((weight) => (amount * weight) / all);
  const remainders = weights.map((weight) => (amount * weight) % all);
  const ranked = weights.map((_, index) => index).sort((a, b) => Number(remainders[b] - remainders[a]));
  for (const index of ranked.slice(0, Number(amount - sum(shares)))) shares[index] += 1n;
  return shares;
}

/**
 * Returns the weights by which a kit's price was divided among its parts: their prices at the sale, or their units if
 * all were free.
 * @type {(order: Order, line: SoldLine) => bigint[]}
 */
function weightsOf(order, line) {
  if (!line.parts) return [1n];
  const prices = line.parts.map((part) => {
    const row = order.lines.find((one) => one.line === line.id && one.item_number === part.item_number);
    return BigInt(row?.list_cost ?? row?.unit_cost ?? 0);
  });
  return line.parts.map((part, index) => BigInt(part.quantity) * (sum(prices) === 0n ? 1n : prices[index]));
}

/**
 * Returns what the first `units` of a line's part cost. The dearer kits come first, and in each kit the dearer units.
 * @type {(line: SoldLine, weights: bigint[], part: number, units: bigint) => bigint}
 */
function worthOfFirst(line, weights, part, units) {
  const perKit = BigInt(partsOf(line)[part].quantity);
  const price = BigInt(line.total) / BigInt(line.quantity);
  const dearerUnits = min(units, (BigInt(line.total) % BigInt(line.quantity)) * perKit);
  /** @type {(kitPrice: bigint, taken: bigint) => bigint} */
  const worthAt = (kitPrice, taken) => {
    const share = spread(kitPrice, weights)[part];
    const loose = taken % perKit;
    return (taken / perKit) * share + loose * (share / perKit) + min(loose, share % perKit);
  };
  return worthAt(price + 1n, dearerUnits) + worthAt(price, units - dearerUnits);
}

/**
 * @param {Order} order
 * @param {number[][]} units the units that come back, for each of `soldLines` and each of its `partsOf`
 * @returns {number}
 */
export function returnWorth(order, units) {
  const claims = soldLines(order).map((line, at) => {
    const weights = weightsOf(order, line);
    const worths = partsOf(line).map(({ returned = 0 }, part) =>
      worthOfFirst(line, weights, part, BigInt(returned + units[at][part])) - worthOfFirst(line, weights, part, BigInt(returned)));
    return min(sum(worths), BigInt(line.total - (line.returned_total ?? 0) - (line.refunded ?? 0)));
  });
  return Number(min(sum(claims), BigInt(netOf(order))));
}
