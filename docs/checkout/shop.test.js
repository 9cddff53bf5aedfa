// The hard cases of a checkout.

import { equal } from "node:assert/strict";
import { test } from "node:test";

import { startShop } from "./start-shop.js";

test("a voucher", async (t) => {
  const { store, payments, checkOut, pay } = await startShop(t);
  const checkout = await checkOut("MUG", 1, { voucher: "WELCOME" });
  equal(await pay(checkout), "sold");
  equal(payments[checkout.payment].amount, 1050);
  equal((await store.client.orders.get(checkout.order)).total, 1050);
});

test("a sold-out pack", async (t) => {
  const { store, payments, checkOut, pay } = await startShop(t);
  equal(await pay(await checkOut("CAN", 3)), "sold");
  equal((await checkOut("SIX")).type, "/problems/out-of-stock");
  equal((await store.client.stock.get("CAN")).available, 5);
  equal(Object.keys(payments).length, 1);
});

test("an expired hold", async (t) => {
  const { store, checkOut } = await startShop(t);
  const first = await checkOut("MUG");
  await store.clock.advance({ minutes: 34 });
  equal((await checkOut("MUG")).type, "/problems/in-other-baskets");
  await store.clock.advance({ minutes: 1 });
  equal((await store.client.holds.get(first.order)).state, "ended");
  equal((await checkOut("MUG")).total, 1250);
});

test("a late payment", async (t) => {
  const { store, payments, checkOut, pay } = await startShop(t);
  const cans = await checkOut("SIX");
  const mug = await checkOut("MUG");
  await store.clock.advance({ days: 1 });
  equal(await pay(await checkOut("MUG")), "sold");
  equal(await pay(cans), "sold"); // They are still in stock.
  equal(await pay(mug), "refunded");
  equal(payments[mug.payment].refunded, 1250);
});

test("a lost response", async (t) => {
  const { store, checkOut, pay } = await startShop(t);
  const checkout = await checkOut("CAN", 2);
  await store.loseNextResponse();
  equal(await pay(checkout), "sold");
  equal(await store.lostResponses(), 1);
  equal((await store.client.orders.page()).data.length, 1);
  equal((await store.client.stock.get("CAN")).on_hand, 6);
});
