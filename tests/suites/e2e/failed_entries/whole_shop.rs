//! A rescue of a shop that uses every feature, after a panic in the middle of a batch of several log entries.

use std::fs;

use cluster_layout::{Right, layout::edit::save};
use serde_json::{Value, json};
use server_kit::security::{removed_tokens, token_file, transport};
use tests::{Client, Options, Request, eventually, receiver::Receiver, shop::Shop};

use super::{
    FIXED,
    scene::{BUG, Scene},
};
use crate::{
    reports::full_scan::journal,
    trade::{self, DISCOUNTS_PER_ROUND, FIRST_DISCOUNTS},
};

const WAITING_LIST: &str = r#"
print POST /v1/items {"item_number": 904, "title": "Print", "topic": "t", "cost": 5000, "quantity": 1}
bob POST /v1/holds {"lines": [{"item_number": 904, "quantity": 1}], "seconds": 3600}
cy POST /v1/holds {"lines": [{"item_number": 904, "quantity": 1}], "customer": "cy", "wait": true}
"#;
/// A kit of 30 parts. About 130 orders of it fill a log entry.
const HEAVY_KIT: u64 = 2000;
const BATCH: usize = 160;
const VICTIMS_POSITION: usize = 150;

/// Returns a batch of orders of a new heavy kit, with the victim's order among them.
async fn heavy_batch(scene: &Scene) -> Value {
    let numbers = 1000..1030;
    let part = |number| json!({"item_number": number, "title": "Part", "topic": "t", "cost": 1, "quantity": BATCH});
    let parts = Value::from_iter(numbers.clone().map(|number| json!({"item_number": number, "quantity": 1})));
    let kit = json!({"item_number": HEAVY_KIT, "title": "Heavy", "topic": "t", "cost": 30, "parts": parts});
    scene.shop().post("/v1/items:batch", json!({"items": Value::from_iter(numbers.map(part))})).await.expect(200);
    scene.shop().post("/v1/items", kit).await.expect(201);
    let mut orders = vec![json!({"lines": [{"item_number": HEAVY_KIT, "quantity": 1}]}); BATCH];
    orders[VICTIMS_POSITION] = scene.victims_order();
    json!({"orders": orders})
}

/// Adds a token that can buy, and one that is removed. Puts back the file that still has both, and returns the two.
async fn add_and_remove_tokens(shop: &Shop<'_>) -> [String; 2] {
    let file = shop.cluster.data("tokens.toml");
    let tokens = ["till", "former"].map(|name| token_file::add(&file, name, &[Right::Buy], None, None).unwrap());
    let older_file = fs::read_to_string(&file).unwrap();
    token_file::remove(&file, "former").unwrap();
    let layout = &shop.cluster.cluster.layout;
    let catalog = transport::catalog_client(layout, "test", &transport::of_tool(layout).unwrap());
    eventually("the data has the removal", || async {
        let removals = removed_tokens::read(&catalog).await.map(|it| it.removals);
        removals.filter(|all| all.len() == 1).ok_or("it has none")
    })
    .await;
    save(&file, &older_file).unwrap();
    tokens
}

/// All that concerns the items 901 to 904, which the scene's customers and the batch leave alone.
async fn facts(shop: &Shop<'_>) -> Value {
    let read = async |path: &str| trade::read(shop, "frontend-1", path).await;
    let own_rows = |report: Value| {
        let is_own = |row: &&Value| (901..=904).contains(&row["item_number"].as_u64().unwrap());
        Value::from_iter(report["rows"].as_array().unwrap().iter().filter(is_own).cloned())
    };
    let mut holds = read("holds?limit=100").await["holds"].take();
    for hold in holds.as_array_mut().unwrap() {
        hold["seconds_left"].take();
    }
    json!({
        "stock": own_rows(read("stock?limit=1000").await),
        "sales": own_rows(read("sales?by=item&kits=whole").await),
        "discounted": read("sales?by=month").await["total"]["discounted"]["amount"],
        "holds": holds,
        "north": read("orders?location=north").await["orders"],
        "partly shipped": read("orders?fulfilment=partly-shipped").await["orders"],
        "etsy": read("orders?channel=etsy").await["orders"],
    })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rescue_within_a_heavy_batch_keeps_the_books_of_a_shop_with_all_features() {
    let (receiver, mut deliveries) = Receiver::accepting().await;
    let options = Options::single().secure().webhooks_to(&receiver.address);
    let mut scene = Scene::start("rescue-whole-shop", options, BUG).await;
    let shop = scene.shop();
    trade::open(&shop).await;
    trade::trade(&shop, 1).await;
    trade::run(&shop, WAITING_LIST).await;
    let webhook = json!({"url": receiver.url("/"), "types": ["item.withdrawn"]});
    shop.post_under("erp", "frontend-1", "/v1/webhooks", webhook).await.expect(201);
    let [till, former] = add_and_remove_tokens(&shop).await;
    let batch = heavy_batch(&scene).await;
    let facts_before = facts(&shop).await;
    assert_eq!(facts_before["discounted"], FIRST_DISCOUNTS + DISCOUNTS_PER_ROUND);
    assert_eq!(facts_before["partly shipped"][0]["erased"], true);
    let journal_before = journal(&shop, "").await;

    let request = Request::post(scene.cluster.front() + "/v1/orders:batch", batch.to_string());
    let request = request.header("idempotency-key", "batch");
    let first_attempt = tokio::spawn(async move { Client::new().try_send(request).await });
    scene.wait_for_advice("fix-or-rescue", "rescue").await;
    first_attempt.abort();
    scene.tool(BUG, "rescue", 0, "the store is rescued").await;
    scene.wait_for_sales().await;
    assert_eq!(facts(&shop).await, facts_before);
    let left = shop.stock(HEAVY_KIT).await as usize;
    assert!((BATCH - VICTIMS_POSITION..BATCH).contains(&left), "the batch's first entry stands: {left} kits are left");

    // The retry repeats the first entry's orders, and places all others but the victim's.
    let retry = trade::send(&shop, "frontend-1", &format!("batch POST /v1/orders:batch {batch}")).await;
    let mut results = retry.expect(200).json()["orders"].as_array().unwrap().clone();
    assert_eq!(results.remove(VICTIMS_POSITION)["problem"]["type"], "/problems/request-blocked");
    assert!(results.iter().all(|result| result["status"] == 201), "{results:?}");
    assert_eq!(shop.stock(HEAVY_KIT).await, 1);

    for (token, status) in [(till, 422), (former, 401)] {
        let order = shop.client.http().post(scene.cluster.front() + "/v1/orders").json(&scene.victims_order());
        assert_eq!(order.bearer_auth(token).send().await.unwrap().status(), status);
    }
    assert_eq!(shop.get("/v1/webhooks/erp").await.expect(200).json()["paused_by"], "restore");
    shop.patch("/v1/webhooks/erp", json!({"paused": false})).await.expect(200);
    let delivery = tokio::time::timeout(tests::TIMEOUT, deliveries.recv()).await.expect("an event").unwrap();
    assert_eq!(delivery.events()[0]["type"], "store.restored");

    assert_ne!(shop.get("/v1/items/904/waiting-list").await.expect(200).json()["paused"], true);
    shop.patch("/v1/items/904", json!({"add_quantity": 1})).await.expect(200);
    eventually("the waiting customer is served", || async {
        let hold = shop.get("/v1/holds/cy").await.json();
        if hold["state"] == "held" { Ok(()) } else { Err(hold) }
    })
    .await;
    assert_eq!(shop.post("/v1/holds/hold-1/order", json!({})).await.expect(201).json()["total"], 493);
    trade::trade(&shop, 2).await;
    assert_eq!(facts(&shop).await["discounted"], FIRST_DISCOUNTS + 2 * DISCOUNTS_PER_ROUND + 7);

    // The scene's customers are still buying.
    let journal_after = journal(&shop, "").await;
    assert_eq!(journal_after[..journal_before.len()], journal_before);
    shop.assert_past_stock_follows(&journal_after).await;

    scene.stop_customers().await;
    let shop = scene.shop();
    assert_eq!(shop.units_ordered(scene.item).await, scene.sold.lock().unwrap().len() as u64);
    let check = "catalogctl backup after >/dev/null; catalogctl -o json backup --check after";
    let checked = scene.sh(FIXED, check, 0, r#""difference_count":0"#).await;
    assert!(checked.contains(r#""everything":null"#), "{checked}");
}
