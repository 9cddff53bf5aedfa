//! The journal and its indexes across an installed snapshot and a restore.

pub mod full_scan;

use std::time::Duration;

use catalog_model::{
    protocol::ReadAt,
    v2::{Data, JournalQuery, OrderQuery, ReadScope, SALES_STEP_MS, SalesQuery},
};
use serde_json::json;
use server_kit::security::transport::catalog_client;
use tests::{Options, TestCluster, eventually, secure::operator, shop::Shop};
use tokio::time::Instant;

use self::full_scan::{assert_reports_agree, journal, sell_beyond_the_tail};

/// Reads one replica's own state.
async fn read_at(cluster: &TestCluster, node: &str, scope: &ReadScope) -> anyhow::Result<Data> {
    let layout = &cluster.cluster.layout;
    let id = layout.catalogs.iter().find(|replica| replica.name == node).expect("a replica").id;
    let (catalog, deadline) =
        (catalog_client(layout, "test", &operator(layout)), Instant::now() + Duration::from_secs(2));
    let data = catalog.read_v2(Some(id), scope, ReadAt::Local, deadline).await?.data;
    anyhow::ensure!(!matches!(data, Data::IndexNotReady { .. }), "{data:?}");
    Ok(data)
}

/// The results of a query of each index.
async fn reports_at(cluster: &TestCluster, node: &str) -> Vec<Data> {
    let (mut orders, mut entries) = (OrderQuery::new(None, 100, false), JournalQuery::new(None, 1000, false));
    let mut sales = SalesQuery::new(vec![0, SALES_STEP_MS << 32]);
    (orders.customer, entries.item, sales.item_limit) = (Some("c1".into()), Some(1), 10);
    let mut results = Vec::new();
    for scope in [ReadScope::Orders(orders), ReadScope::Journal(entries), ReadScope::Sales(sales)] {
        results.push(eventually("the index is ready", || read_at(cluster, node, &scope)).await);
    }
    results
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_has_the_same_reports_after_a_snapshot_and_never_guesses_that_a_cursor_is_gone() {
    let options = Options::new().raft("log_kept_entries", 4);
    let cluster = &TestCluster::start("books-snapshot", options).await;
    let shop = &Shop::new(cluster);
    sell_beyond_the_tail(shop).await;
    let away = &cluster.followers().await.pop().expect("two follow");
    cluster.wait_equal_hashes().await;
    let before = reports_at(cluster, away).await;
    cluster.kill(away).await;
    let knew = cluster.status(&cluster.leader().await).await.last_log;
    sell_beyond_the_tail(shop).await;
    shop.patch("/v1/items/1", json!({"add_quantity": 1})).await.expect(200);
    let others: Vec<_> = cluster.catalogs().into_iter().filter(|node| node != away).collect();
    for node in &others {
        cluster.ctl(&["snapshot", node]).await;
    }
    eventually("the others have purged what the absent replica needs", || async {
        let purged = cluster.statuses().await.values().map(|status| status.purged).min();
        if purged > Some(knew) { Ok(()) } else { Err(format!("{purged:?}")) }
    })
    .await;
    let newest = shop.get("/v1/journal?order=newest&limit=1").await.expect(200).json();
    cluster.restart(away).await;
    let (revision, _) = cluster.wait_equal_hashes().await;
    let after = reports_at(cluster, away).await;
    assert_ne!(after, before);
    assert_eq!(after, reports_at(cluster, &others[0]).await);

    let last: catalog_model::v2::Cursor =
        newest["entries"][0]["cursor"].as_str().and_then(|text| text.parse().ok()).expect("a cursor");
    let beyond = format!("{}-{}-0", revision + 1000, last.version.n);
    let refusal = shop.get(&format!("/v1/journal?after={beyond}")).await.expect(410).json();
    assert_eq!(refusal["resume_after"], newest["entries"][0]["cursor"]);
    cluster.kill_at_once(&others);
    assert_eq!(reports_at(cluster, away).await, after);
    let scope = ReadScope::Journal(JournalQuery::new(Some(beyond.parse().expect("a cursor")), 1, false));
    read_at(cluster, away, &scope).await.expect_err("alone, it cannot know whether it only lags");
}

/// Sells a kit and a loose can with a discount, takes one can of the kit back, refunds some money, and holds a kit.
async fn sell_baskets(shop: &Shop<'_>) {
    let can = json!({"item_number": 9001, "title": "Can", "topic": "Beer", "cost": 349, "quantity": 30});
    let parts = json!([{"item_number": 9001, "quantity": 6}]);
    let kit = json!({"item_number": 9002, "title": "Six-pack", "topic": "Beer", "cost": 1799, "parts": parts});
    let pack = json!({"id": "pack", "item_number": 9002, "quantity": 1});
    let broken = json!({"line": "pack", "item_number": 9001, "quantity": 1});
    for (key, path, body) in [
        ("can", "/v1/items", can),
        ("kit", "/v1/items", kit),
        ("basket", "/v1/orders", json!({"lines": [pack, {"item_number": 9001, "quantity": 1}], "discount": 100})),
        ("broken", "/v1/orders/basket/returns", json!({"lines": [broken], "restock": false})),
        ("late", "/v1/orders/basket/refunds", json!({"amount": 250})),
        ("held-kit", "/v1/holds", json!({"lines": [pack], "discount": 9})),
    ] {
        let answer = shop.post_under(key, "frontend-1", path, body).await;
        assert!(answer.status < 300, "{key}: {answer:?}");
    }
}

/// `order` is what [`sell_baskets`] has left.
async fn assert_baskets_go_on(shop: &Shop<'_>, order: &serde_json::Value) {
    let retry = shop.post_under("late", "frontend-1", "/v1/orders/basket/refunds", json!({"amount": 250})).await;
    assert_eq!(retry.expect(200).json()["refunded"], 250);
    assert_eq!(shop.get("/v1/orders/basket").await.expect(200).json(), *order);
    assert_eq!([shop.stock(9001).await, shop.stock(9002).await], [17, 2]);
    let bought = shop.post("/v1/holds/held-kit/order", json!({})).await.expect(201).json();
    assert_eq!(bought["basket"][0]["total"], 1790);
    let returned = shop.post("/v1/orders/basket/returns", json!({})).await.expect(200).json();
    assert_eq!(returned["returned_total"], 1799 + 349 - 100 - 250);
    shop.patch("/v1/items/9001", json!({"add_quantity": 1})).await.expect(200);
    assert_eq!([shop.stock(9001).await, shop.stock(9002).await], [24, 4]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_keeps_the_journal_of_the_backup_and_refuses_later_cursors() {
    let cluster = &TestCluster::prepare("books-restore", &Options::single()).await;
    let shop = &Shop::new(cluster);
    let start_from = async |backup: &str| {
        let (restored, output) = cluster.restore(backup).await;
        assert!(restored, "{output}");
        cluster.start_all().await.expect("it serves");
        cluster.reopen().await;
    };
    let adjust = async || {
        shop.patch("/v1/items/1", json!({"add_quantity": 1})).await.expect(200);
        journal(shop, "").await.pop().expect("an entry")
    };
    start_from(concat!(env!("CARGO_MANIFEST_DIR"), "/suites/e2e/released/8f07379/store.backup")).await;
    sell_baskets(shop).await;
    let basket = shop.get("/v1/orders/basket").await.expect(200).json();
    sell_beyond_the_tail(shop).await;
    assert_reports_agree(shop).await;
    let kept = journal(shop, "").await;
    assert_eq!(journal(shop, "&item=1").await[0]["kind"], "opening");
    for (query, reason) in [("day=2020-01-01", json!("before-level-11")), ("", json!(null))] {
        let stock = shop.get(&format!("/v1/stock?{query}")).await.expect(200).json();
        assert_eq!((&stock["rows"][0]["incomplete"], stock["incomplete"] == true), (&reason, reason.is_string()));
    }
    let backup = cluster.data("level-6.backup");
    cluster.backup(&backup, "catalog-1").await;
    let dropped = adjust().await;

    // A front end that has not noticed the restore yet would have its first write refused as expired.
    cluster.kill("frontend-1").await;
    cluster.kill("catalog-1").await;
    std::fs::remove_dir_all(cluster.data("catalog-1")).expect("its folder");
    start_from(&backup.display().to_string()).await;
    let new = adjust().await;
    let after = |cursor: &serde_json::Value| format!("/v1/journal?after={}", cursor.as_str().expect("a cursor"));
    let refusal = shop.get(&after(&dropped["cursor"])).await.expect(410).json();
    assert_eq!(shop.get(&after(&refusal["resume_after"])).await.expect(200).json()["entries"], json!([new]));
    assert_eq!(journal(shop, "").await, [kept, vec![new]].concat(), "no item is opened twice");
    assert_baskets_go_on(shop, &basket).await;
    assert_reports_agree(shop).await;
}
