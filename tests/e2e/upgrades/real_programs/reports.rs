//! Filters, reports and requests of level 11 while both releases run, after a rollback, and after a second upgrade.

use std::{collections::BTreeMap, fs, path::Path};

use serde_json::{Value, json};
use tests::{
    Options, TestCluster, eventually,
    net::Cut,
    release::binaries_of_1_4_0,
    shop::{Shop, unix_ms},
};

use super::{finish, make_leader, start_from, start_old};
use crate::{
    reports::full_scan::sell_beyond_the_tail,
    trade::{self, DISCOUNTS_PER_ROUND, FIRST_DISCOUNTS, read},
};

/// 1.4.0 scans for these, and moves the indexer's watermark without writing their indexes.
const FILTERS: [&str; 9] = [
    "orders?fulfilment=shipped",
    "orders?fulfilment=partly-shipped",
    "orders?location=north",
    "orders?location=north&fulfilment=unshipped&ready=true",
    "orders?channel=etsy&fulfilment=shipped&order=newest",
    "journal?location=north",
    "journal?channel=etsy",
    "journal?channel=etsy&order=newest",
    "journal?from=2020-01-01&kind=shipment,transfer,refund",
];
/// The first is upgraded at once, and the second never.
const FRONT_ENDS: [&str; 2] = ["frontend-1", "frontend-2"];
const BLOCKED: &str = "01a21f4a-9bba-76ac-8640-77cc8092a738";
const WRITE_OFF: &str =
    r#"write-off POST /v1/orders/mugs-1/returns {"unshipped": true, "restock": false, "missing": false}"#;

/// What each filter finds, and the sales. The fields that level 11 adds are left out.
async fn results(shop: &Shop<'_>, node: &str) -> BTreeMap<&'static str, Value> {
    let sales = read(shop, node, "sales?by=item").await;
    let sums = sales["rows"].as_array().unwrap().iter().map(|row| json!([row["item_number"], row["sold"], row["net"]]));
    let mut results = BTreeMap::from([("sales", Value::from_iter(sums))]);
    for filter in FILTERS {
        let page = read(shop, node, filter).await;
        let (list, id) = if filter.starts_with("orders") { ("orders", "id") } else { ("entries", "cursor") };
        let found = Vec::from_iter(page[list].as_array().unwrap().iter().map(|row| row[id].clone()));
        assert!(!found.is_empty() && (page["next"].is_null() || page["more"] == false), "{node}, {filter}: {page}");
        results.insert(filter, found.into());
    }
    results
}

/// Cuts the front ends off from all other replicas, until the network is healed.
async fn read_only_from(shop: &Shop<'_>, replica: &str) {
    let others = Vec::from_iter(shop.cluster.catalogs().into_iter().filter(|other| other != replica));
    shop.cluster.net().heal();
    shop.cluster.net().part(&FRONT_ENDS.map(str::to_owned), &others, Cut::Refused);
    for front in FRONT_ENDS {
        eventually(&format!("{front} reads from {replica}"), || async {
            let answer = shop.get_at(front, "/v1/orders?limit=1").await;
            if answer.header("x-served-by") == Some(replica) { Ok(()) } else { Err(answer.text()) }
        })
        .await;
    }
}

/// The results, which must be the same for each front end with each replica.
async fn agreed_results(shop: &Shop<'_>) -> BTreeMap<&'static str, Value> {
    let mut first = BTreeMap::new();
    for replica in shop.cluster.catalogs() {
        read_only_from(shop, &replica).await;
        for front in FRONT_ENDS {
            for (filter, found) in results(shop, front).await {
                assert_eq!(*first.entry(filter).or_insert(found.clone()), found, "{filter} at {front} and {replica}");
            }
        }
    }
    shop.cluster.net().heal();
    first
}

/// Trades so much that each replica must index the round before it responds.
async fn trade_and_compare(shop: &Shop<'_>, round: u64) -> BTreeMap<&'static str, Value> {
    trade::trade(shop, round).await;
    sell_beyond_the_tail(shop).await;
    agreed_results(shop).await
}

async fn switch(cluster: &TestCluster, nodes: &[&str], programs: &Path) {
    for node in nodes {
        cluster.stop(node).await;
        start_from(cluster, node, programs).await;
    }
}

/// Below level 11, sales by month work without discounts, and `missing` is refused.
async fn assert_upgrade_is_unfinished(shop: &Shop<'_>) {
    let by_month = read(shop, "frontend-1", "sales?by=month").await;
    assert_eq!(by_month["total"], read(shop, "frontend-2", "sales?by=day").await["total"]);
    assert!(by_month["discounts_known"] != true && by_month["total"]["discounted"].is_null(), "{by_month}");
    let refusal = trade::send(shop, "frontend-1", WRITE_OFF).await.expect(409).json();
    assert_eq!(refusal["type"], "/problems/upgrade-required");
}

/// The report's units on the shelves of cans and mugs must be those that the old front end shows.
async fn assert_stock_report(shop: &Shop<'_>, is_estimate: bool) {
    let report = read(shop, "frontend-1", "stock?limit=1000").await;
    assert_eq!(report["incomplete"], is_estimate);
    let figures = |row: &Value| json!([row["location"], row["on_shelf"], row["committed"]]);
    for item in [901, 902] {
        let rows = report["rows"].as_array().unwrap().iter().filter(|row| row["item_number"] == item);
        let shown = read(shop, "frontend-2", &format!("items/{item}/stock?")).await;
        let shown = shown["locations"].as_array().unwrap().iter();
        assert_eq!(Vec::from_iter(rows.map(figures)), Vec::from_iter(shown.map(figures)), "item {item}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn filters_and_reports_agree_through_two_upgrades_from_1_4_0_and_a_rollback() {
    let options = Options::new().orders(1).frontends(2).proxied().steady();
    let Some((cluster, old, new, _)) = start_old(binaries_of_1_4_0(), "upgrade-reports", options).await else { return };
    let shop = &Shop::new(&cluster);
    trade::open(shop).await;
    switch(&cluster, &["frontend-1"], &new).await;
    trade::trade(shop, 1).await;
    agreed_results(shop).await;
    assert_upgrade_is_unfinished(shop).await;
    assert_eq!(shop.get("/v1/stock").await.expect(409).json()["type"], "/problems/upgrade-required");

    // catalog-1 stays on 1.4.0, so that its results are the measure. Only the two new replicas read the block. Servers
    // of 1.4.0 would not start with it.
    let layout = fs::read_to_string(&cluster.cluster.selector).unwrap();
    fs::write(&cluster.cluster.selector, format!("blocked_requests = ['{BLOCKED}']\n{layout}")).unwrap();
    switch(&cluster, &["catalog-2", "catalog-3"], &new).await;
    make_leader(&cluster, 2).await;
    let blocked_order = format!(r#"{BLOCKED} POST /v1/orders {{"lines": [{{"sku": "MUG", "quantity": 1}}]}}"#);
    let refusal = async |front| trade::send(shop, front, &blocked_order).await.expect(422).json()["type"].take();
    assert_eq!(refusal("frontend-1").await, "/problems/invalid", "the old order server cannot pass on the reason");
    switch(&cluster, &["order-1"], &new).await;
    assert_eq!(refusal("frontend-1").await, "/problems/request-blocked");
    assert_eq!(refusal("frontend-2").await, "/problems/invalid");
    shop.get(&format!("/v1/orders/{BLOCKED}?read=linearizable")).await.expect(404);
    fs::write(&cluster.cluster.selector, layout).unwrap();
    trade_and_compare(shop, 2).await;
    assert_upgrade_is_unfinished(shop).await;
    assert_stock_report(shop, true).await;

    switch(&cluster, &["catalog-2", "catalog-3"], &old).await;
    let stock_at_rollback = read(shop, "frontend-2", "items/902/stock?").await;
    trade::send(shop, "frontend-1", &blocked_order).await.expect(201);
    let rolled_back_ms = unix_ms(&read(shop, "frontend-2", &format!("orders/{BLOCKED}?")).await["time"]);
    let expected = trade_and_compare(shop, 3).await;

    switch(&cluster, &["catalog-1", "catalog-2", "catalog-3"], &new).await;
    assert_eq!(agreed_results(shop).await, expected);
    assert_upgrade_is_unfinished(shop).await;
    finish(&cluster).await;
    assert_eq!(agreed_results(shop).await, expected);

    trade::trade(shop, 4).await;
    trade::send(shop, "frontend-2", WRITE_OFF).await.expect(400);
    trade::run(shop, WRITE_OFF).await;
    for replica in cluster.catalogs() {
        read_only_from(shop, &replica).await;
        let sales = read(shop, "frontend-1", "sales?by=month").await;
        assert_eq!(sales["total"]["discounted"]["amount"], FIRST_DISCOUNTS + 4 * DISCOUNTS_PER_ROUND, "{replica}");
        assert_stock_report(shop, false).await;
    }
    // An estimate does not know at which location units were committed, but its sums are right.
    let past = shop.past_stock(rolled_back_ms).await;
    let mugs = past.shelves.iter().filter(|shelf| shelf.item_number == 902);
    let on_shelf: u64 = mugs.map(|shelf| shelf.on_shelf).sum();
    assert!(past.is_estimate && stock_at_rollback["on_shelf"] == on_shelf, "{stock_at_rollback}: {past:?}");
}
