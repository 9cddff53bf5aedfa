//! Requests with the answers that the newest level asks for have the same result at each stage of an upgrade.

use serde_json::{Value, json};
use tests::{Answer, Options, TestCluster, release::EARLIER_LEVEL, shop::Shop};

use super::wait_for_level;
use crate::trade;

const OPENING: &str = r#"
shop PATCH /v1/shop {"shipments": true, "currency": "EUR"}
north PUT /v1/locations/north {}
"#;

/// Lines for [`trade::run`]. `#` stands for the stage's number, and `@` for its currency.
const ANSWERS: &str = r#"
a-# POST /v1/items {"item_number": #01, "title": "Counted", "topic": "t", "cost": 1, "quantity": 10}
a-count-# PUT /v1/items/#01/stock {"on_hand": 8, "overwrite": true}
a-batch-# POST /v1/stock:batch {"counts": [{"item_number": #01, "on_hand": 7}], "overwrite": true}
b-# POST /v1/items {"item_number": #02, "title": "Half shipped", "topic": "t", "cost": 1, "quantity": 10}
b-order-# POST /v1/orders {"lines": [{"item_number": #02, "quantity": 2}]}
b-parcel-# POST /v1/orders/b-order-#/shipments {"lines": [{"item_number": #02, "quantity": 1}]}
b-return-# POST /v1/orders/b-order-#/returns {"lines": [{"item_number": #02, "quantity": 1}], "unshipped": false}
c-# POST /v1/items {"item_number": #03, "title": "Returned after a count", "topic": "t", "cost": 1, "quantity": 5}
c-order-# POST /v1/orders {"lines": [{"item_number": #03, "quantity": 2}], "shipped": true}
c-count-# PUT /v1/items/#03/stock {"on_shelf": 5, "if_on_shelf": 3}
c-return-# POST /v1/orders/c-order-#/returns {"restock": true}
d-# POST /v1/items {"item_number": #04, "title": "Not in the count", "topic": "t", "cost": 1, "quantity": 5}
d-order-# POST /v1/orders {"lines": [{"item_number": #04, "quantity": 2}]}
d-parcel-# POST /v1/orders/d-order-#/shipments {}
d-count-# PUT /v1/items/#04/stock {"on_shelf": 5, "if_on_shelf": 3}
d-cancel-# POST /v1/orders/d-order-#/shipments/1/cancel {"restock": true}
d-again-# POST /v1/orders/d-order-#/shipments/1/cancel {"restock": false}
e-# POST /v1/items {"item_number": #05, "title": "In the count", "topic": "t", "cost": 1, "quantity": 5}
e-order-# POST /v1/orders {"lines": [{"item_number": #05, "quantity": 2}]}
e-parcel-# POST /v1/orders/e-order-#/shipments {}
e-count-# PUT /v1/items/#05/stock {"on_shelf": 5, "if_on_shelf": 3}
e-cancel-# POST /v1/orders/e-order-#/shipments/1/cancel {"restock": false}
e-again-# POST /v1/orders/e-order-#/shipments/1/cancel {"restock": false}
f-# POST /v1/items {"item_number": #06, "title": "Untracked", "topic": "t", "cost": 1, "quantity": 10, "tracked": false}
f-order-# POST /v1/orders {"lines": [{"item_number": #06, "quantity": 8}], "shipped": true}
f-count-# PUT /v1/items/#06/stock {"on_shelf": 3, "tracked": true, "overwrite": true}
f-sale-# POST /v1/orders {"lines": [{"item_number": #06, "quantity": 1}]}
g-# POST /v1/items {"item_number": #07, "title": "On two shelves", "topic": "t", "cost": 1, "quantity": 10}
g-transfer-# POST /v1/transfers {"from": "main", "to": "north", "lines": [{"item_number": #07, "quantity": 5}]}
g-hold-# POST /v1/holds {"lines": [{"item_number": #07, "quantity": 2}], "seconds": 3600}
g-buy-# POST /v1/holds/g-hold-#/order {"shipped": true, "locations": ["north"]}
h-# POST /v1/items {"item_number": #08, "sku": "H-#", "title": "Withdrawn", "topic": "t", "cost": 1, "quantity": 3}
h-order-# POST /v1/orders {"lines": [{"item_number": #08, "quantity": 3}]}
h-withdraw-# DELETE /v1/items/#08 {}
h-again-# POST /v1/items {"item_number": #09, "sku": "H-#", "title": "Back", "topic": "t", "cost": 1, "quantity": 1, "without_withdrawn": true}
currency-# PATCH /v1/shop {"currency": "@", "keep_prices": true}
"#;

/// After [`ANSWERS`]: the end of an item's number, a location, and the available and the committed units there.
const STOCK: [(&str, &str, u64, u64); 9] = [
    ("01", "main", 7, 0),
    ("02", "main", 9, 1),
    ("03", "main", 7, 0),
    ("04", "main", 5, 2),
    ("05", "main", 3, 2),
    ("06", "main", 2, 1),
    ("07", "main", 5, 0),
    ("07", "north", 3, 0),
    ("09", "main", 1, 0),
];

pub(super) async fn open(shop: &Shop<'_>) {
    trade::run(shop, OPENING).await;
}

/// Sends each line of [`ANSWERS`] twice, and checks the stock. Stages count from 1 to 6.
pub(super) async fn answer_all(shop: &Shop<'_>, stage: usize) {
    let currency = ["HUF", "USD", "GBP", "CHF", "SEK", "PLN"][stage - 1];
    let number = (900 + stage).to_string();
    for line in ANSWERS.replace('#', &number).replace('@', currency).lines().skip(1) {
        for _ in 0..2 {
            let answer = send(shop, line).await;
            // The retry of a hold that has been bought since names the order instead.
            let is_bought = line.starts_with("g-hold") && answer.json()["type"] == "/problems/already-bought";
            assert!(answer.status < 300 || is_bought, "{line}: {}", answer.text());
        }
    }
    for (end, location, available, committed) in STOCK {
        let stock = shop.get(&format!("/v1/items/{number}{end}/stock?read=linearizable")).await.expect(200).json();
        let shelves = stock["locations"].as_array().expect("locations");
        let shelf = shelves.iter().find(|shelf| shelf["location"] == location).expect("the location");
        assert_eq!([&shelf["available"], &shelf["committed"]], [available, committed], "stage {stage}: {stock}");
    }
}

async fn send(shop: &Shop<'_>, line: &str) -> Answer {
    trade::send(shop, "frontend-1", line).await
}

async fn start_earlier(name: &str) -> TestCluster {
    let earlier = |cluster: &TestCluster| cluster.set_earlier("catalog-1", true);
    let (cluster, ()) = TestCluster::start_after(name, Options::single(), earlier).await;
    open(&Shop::new(&cluster)).await;
    cluster
}

async fn available(shop: &Shop<'_>, item: u64) -> Value {
    shop.get(&format!("/v1/items/{item}/stock?read=linearizable")).await.expect(200).json()["available"].take()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_answer_gives_the_same_stock_before_and_after_the_level_rises() {
    let cluster = start_earlier("upgrade-answers").await;
    let shop = Shop::new(&cluster);
    answer_all(&shop, 1).await;

    cluster.set_earlier("catalog-1", false);
    cluster.stop("catalog-1").await;
    cluster.restart("catalog-1").await;
    answer_all(&shop, 2).await;
    wait_for_level(&cluster, &shop, EARLIER_LEVEL).await;
    // An order whose hint is dropped takes one log entry. The leader may write an entry of its own between any two.
    let mut revisions = Vec::new();
    for number in 0..5 {
        let order =
            format!(r#"hint-{number} POST /v1/orders?lost=true {{"lines": [{{"item_number": 3, "quantity": 1}}]}}"#);
        revisions.push(send(&shop, &order).await.expect(201).json()["revision"].as_u64().expect("a revision"));
    }
    assert!(revisions.windows(2).any(|pair| pair[1] == pair[0] + 1), "{revisions:?}");

    cluster.raise_level().await.expect("the replica is new");
    answer_all(&shop, 3).await;
    // These are retries now, and must repeat nothing.
    answer_all(&shop, 1).await;
    answer_all(&shop, 2).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_refused_correction_is_not_reported_as_success() {
    let cluster = start_earlier("upgrade-correction").await;
    let shop = Shop::new(&cluster);
    let script = r#"
        item POST /v1/items {"item_number": 901, "title": "Only at main", "topic": "t", "cost": 1, "quantity": 5}
        hold POST /v1/holds {"lines": [{"item_number": 901, "quantity": 2}], "seconds": 3600}
    "#;
    for line in script.trim().lines() {
        trade::run(&shop, line).await;
    }
    let buy =
        async |location| shop.post("/v1/holds/hold/order", json!({"shipped": true, "locations": [location]})).await;
    assert_eq!(buy("south").await.json()["type"], "/problems/no-such-location");
    shop.get("/v1/holds/hold?read=linearizable").await.expect(200);
    for _ in 0..2 {
        let problem = buy("north").await.expect(503).json();
        assert!(problem["detail"].as_str().is_some_and(|text| text.contains("count both shelves")), "{problem}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_retry_of_a_write_that_was_accepted_by_a_guess_gets_its_first_answer() {
    const SALES: &str = r#"
item POST /v1/items {"item_number": 901, "title": "Mug", "topic": "t", "cost": 1, "quantity": 10}
order POST /v1/orders {"lines": [{"item_number": 901, "quantity": 4}]}
parcel POST /v1/orders/order/shipments {"lines": [{"item_number": 901, "quantity": 2}]}
"#;
    // A request without its closing brace, the hint that it lacks, and its refusal at the newest level.
    const GUESSES: [(&str, &str, &str); 3] = [
        (
            r#"return POST /v1/orders/order/returns {"lines": [{"item_number": 901, "quantity": 1}]"#,
            r#""unshipped": false, "restock": true"#,
            "return-unclear",
        ),
        (
            r#"count PUT /v1/items/901/stock {"on_hand": 7, "without_committed": true"#,
            r#""overwrite": true"#,
            "condition-needed",
        ),
        (r#"currency PATCH /v1/shop {"currency": "HUF""#, r#""keep_prices": true"#, "currency-unclear"),
    ];
    let cluster = start_earlier("upgrade-retries").await;
    let shop = Shop::new(&cluster);
    trade::run(&shop, SALES).await;
    let mut statuses = Vec::new();
    for (request, _, _) in GUESSES {
        statuses.push(send(&shop, &format!("{request}}}")).await.status);
    }
    assert!(statuses.iter().all(|status| *status < 300), "{statuses:?}");

    cluster.finish_upgrade().await.expect("the replica is new");
    trade::run(&shop, r#"sale POST /v1/orders {"lines": [{"item_number": 901, "quantity": 1}]}"#).await;
    trade::run(&shop, r#"dollars PATCH /v1/shop {"currency": "USD", "keep_prices": true}"#).await;
    for ((request, hint, code), status) in GUESSES.into_iter().zip(statuses) {
        for retry in [format!("{request}}}"), format!("{request}, {hint}}}")] {
            let answer = send(&shop, &retry).await.expect(status);
            assert_eq!(answer.header("idempotent-replayed"), Some("true"), "{retry}");
        }
        assert_eq!(
            send(&shop, &format!("new-{request}}}")).await.expect(409).json()["type"],
            format!("/problems/{code}")
        );
    }
    assert_eq!(available(&shop, 901).await, 6);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn strict_stock_is_a_setting_only_until_the_level_rises() {
    let cluster = start_earlier("upgrade-strict").await;
    let shop = Shop::new(&cluster);
    let mug = r#"item POST /v1/items {"item_number": 901, "title": "Mug", "topic": "t", "cost": 1, "quantity": 10}"#;
    trade::run(&shop, mug).await;
    trade::run(&shop, r#"order POST /v1/orders {"lines": [{"item_number": 901, "quantity": 4}]}"#).await;
    let set = async |is_strict| shop.patch("/v1/shop", json!({"strict_stock": is_strict})).await;
    let count = async || shop.put("/v1/items/901/stock", json!({"on_hand": 6, "overwrite": true})).await;
    set(true).await.expect(200);
    assert_eq!(count().await.expect(409).json()["type"], "/problems/count-unclear");
    set(false).await.expect(200);
    count().await.expect(200);

    cluster.finish_upgrade().await.expect("the replica is new");
    assert_eq!(count().await.expect(409).json()["type"], "/problems/count-unclear");
    set(false).await.expect(422);
    set(true).await.expect(200);
}
