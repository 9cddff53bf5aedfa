//! The amount that the return form shows is what the store then records, whatever the order.

use serde_json::json;
use tests::Options;

use crate::admin::Admin;

/// Places random orders with kits, totals and discounts, and takes them back bit by bit between refunds. Returns how
/// many returns it made, and those whose worth the page got wrong.
const COMPARE: &str = "return (async () => {
  const { returnWorth } = await import('/page/admin/counter/return-worth.js');
  const { keptOfPart, partsOf, soldLines } = await import('/page/shared/sold.js');
  let seed = 1;
  const below = (limit) => (seed = (seed * 48271) % 2147483647) % limit;
  const send = async (path, body, method = 'POST') => {
    const response = await fetch(path, { method, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) });
    if (!response.ok) throw new Error(await response.text());
    return response.json();
  };
  const add = async (item) => (await send('/v1/items', { title: 'Thing', topic: 'Things', ...item })).item_number;
  const items = [];
  for (const cost of [0, 0, 1, 7, 349, 1000, 99999999999]) items.push(await add({ cost, quantity: 1000000 }));
  const kits = [await add({ cost: 100, parts: [0, 1].map((at) => ({ item_number: items[at], quantity: at + 1 })) })];
  while (kits.length < 8) {
    const parts = items.filter((_, at) => at === 4 || below(2)).map((item_number) => ({ item_number, quantity: 1 + below(6) }));
    kits.push(await add({ cost: below(3000), parts }));
  }
  const wrong = [];
  let returns = 0;
  for (let round = 0; round < 60; round += 1) {
    const isPlain = round % 5 === 0;
    const sold = isPlain ? items : [...items, ...kits, ...kits];
    const lines = Array.from({ length: 1 + below(4) }, () =>
      ({ item_number: sold[below(sold.length)], quantity: 1 + below(5), total: isPlain || below(2) ? undefined : below(5000) }));
    const discount = isPlain ? 0 : below(1 + lines.reduce((sum, { total = 0 }) => sum + total, 0));
    let order = await send('/v1/orders', { lines, discount: discount || undefined });
    await send(`/v1/items/${items[3]}`, { cost: 1 + below(500) }, 'PATCH');
    for (let step = 0; step < 5; step += 1) {
      const named = below(2) ? order.basket?.[below(order.basket.length)] : undefined;
      const left = Math.min(...[order, named ?? order].map((one) => one.total - (one.returned_total ?? 0) - (one.refunded ?? 0)));
      if (left > 0 && below(4) === 0) order = await send(`/v1/orders/${order.id}/refunds`, { amount: 1 + below(left), line: named?.id });
      const units = soldLines(order).map((line) => partsOf(line).map((part) => below(2) * below(1 + keptOfPart(line, part))));
      const back = soldLines(order).flatMap((line, at) => partsOf(line).map(({ item_number }, part) =>
        ({ line: line.id, item_number, quantity: units[at][part] }))).filter(({ quantity }) => quantity);
      if (back.length === 0) continue;
      const shown = returnWorth(order, units);
      const after = await send(`/v1/orders/${order.id}/returns`, { lines: back });
      if (after.returned_total - (order.returned_total ?? 0) !== shown) wrong.push({ order, back, shown });
      returns += 1;
      order = after;
    }
  }
  return [returns, wrong.slice(0, 1)];
})()";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_page_and_the_store_agree_on_what_a_return_is_worth() {
    let Some(admin) = Admin::start("admin-return-worth", Options::single()).await else { return };
    admin.visit("settings", "Currency").await;
    // A script has a time limit, and a wait does not depend on one.
    admin.script(&format!("(() => {{ {COMPARE} }})().catch(String).then((result) => (window.result = result))")).await;
    admin.until("window.result").await;
    let result = admin.value("result").await;
    assert_eq!(result[1], json!([]), "{result}");
    assert!(result[0].as_u64().unwrap() > 150, "{result}");
}
