//! The admin of a large store.

use std::{collections::HashSet, time::Instant};

use serde_json::json;
use tests::Options;

use super::{Admin, HISTORY, VIEW, basket};

const COUNT: u64 = 100_000;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_hundred_thousand_items_and_orders() {
    let items: String = (1..=COUNT).map(|n| format!("{n},Volume {n},Maps,100,50\n")).collect();
    let options = Options::single()
        .set("deadline_ms", 30_000)
        .items_csv(format!("item_number,title,topic,cost,quantity\n{items}"));
    let Some(admin) = Admin::start("admin-large", options).await else { return };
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

    for (address, text) in [
        ("items", "50 items on this page"),
        ("items?q=volume+99999", "1 item"),
        ("items?show=low", "Volume 100000"),
        ("orders?q=c77", "20 orders"),
        ("orders?state=partly-returned", "ada"),
        ("", "Net sales €100,048.00"),
    ] {
        let start = Instant::now();
        admin.visit(address, text).await;
        println!("#admin/{address} is shown after {:.1?}", start.elapsed());
    }
    admin.sees(VIEW, "Volume 100000 49 €49.00").await;
    admin.picture("admin-large.png", false).await;
    admin.search("4006381333931").await;
    admin.sees(HISTORY, "Sold 50").await;

    admin.visit("orders", "50 orders on this page").await;
    let rows = admin.download().await;
    let ids: HashSet<_> = rows.iter().map(|row| &row["order"]).collect();
    assert_eq!([rows.len(), ids.len()], [COUNT as usize; 2]);
    admin.has_no_errors().await;
}
