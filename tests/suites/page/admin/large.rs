//! The admin of a large store.

use std::{
    collections::HashSet,
    time::{Duration, Instant},
};

use serde_json::json;
use tests::{Options, Request, try_eventually};

use super::{Admin, HISTORY, VIEW, basket};

const COUNT: u64 = 100_000;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_hundred_thousand_items_and_orders() {
    let Some(admin) = Admin::start("admin-large", Options::single().set("deadline_ms", 30_000)).await else { return };
    // The variants of a product lie far apart.
    let product = |n: u64| format!("series-{}", n % 20_000);
    let item = |n| json!({"item_number": n, "title": format!("Volume {n}"), "cost": 100, "quantity": 50, "product": product(n)});
    for first in (1..=COUNT).step_by(1000) {
        let items: Vec<_> = (first..first + 1000).map(item).collect();
        admin.post("/v1/items:batch", json!({"existing": "update", "items": items})).await;
    }
    admin.patch("/v1/items/100000", json!({"barcode": "4006381333931"})).await;
    // The oldest order and the last item are found only at the end of a scan.
    let oldest = admin.create("/v1/orders", basket("ada", COUNT, 50)).await;
    admin
        .post(&format!("/v1/orders/{oldest}/returns"), json!({"lines": [{"item_number": COUNT, "quantity": 1}]}))
        .await;
    for first in (1..COUNT).step_by(500) {
        let orders: Vec<_> = (first..COUNT.min(first + 500)).map(|n| basket(&format!("c{}", n % 5000), n, 1)).collect();
        admin.post("/v1/orders:batch", json!({"orders": orders})).await;
    }

    let indexed = try_eventually("the indexes are filled", Duration::from_secs(300), || async {
        let answer = admin.client.try_send(Request::get(admin.cluster.front() + "/v1/sales")).await?;
        anyhow::ensure!(answer.status == 200, "{}", answer.text());
        Ok(())
    });
    indexed.await.unwrap();

    for (address, text) in [
        ("items", "50 products · 250 of 100,000 items"),
        ("items?q=volume+99999", "1 item"),
        ("items?show=low", "Volume 100000"),
        ("orders?q=c77", "20 orders"),
        ("orders?state=partly-returned", "ada"),
        ("items/77", "Sold 1"),
    ] {
        let start = Instant::now();
        admin.visit(address, text).await;
        println!("#admin/{address} is shown after {:.1?}", start.elapsed());
    }
    admin.search("4006381333931").await;
    admin.sees(HISTORY, "Sold 50").await;

    admin.visit("orders", "50 orders on this page").await;
    let rows = admin.download("Download CSV").await;
    let ids: HashSet<_> = rows.iter().map(|row| &row["order"]).collect();
    assert_eq!([rows.len(), ids.len()], [COUNT as usize; 2]);

    admin.visit("", "Net sales €100,048.00").await;
    admin.sees(VIEW, "Volume 100000 49 €49.00").await;
    admin.picture("admin-large.png", false).await;
    admin.has_no_errors().await;
}
