//! A shop that uses many features at once, for tests that then rescue or upgrade it.

use serde_json::Value;
use tests::{Answer, Request, eventually, shop::Shop};

/// The discounts of [`open`], and of each [`trade`].
pub const FIRST_DISCOUNTS: u64 = 10;
pub const DISCOUNTS_PER_ROUND: u64 = 110;

/// Each line has an idempotency key, a method, a path and a body.
const OPENING: &str = r#"
shop PATCH /v1/shop {"shipments": true}
north PUT /v1/locations/north {}
can POST /v1/items {"item_number": 901, "sku": "CAN", "title": "Can", "topic": "t", "cost": 100, "quantity": 200}
mug POST /v1/items {"item_number": 902, "sku": "MUG", "title": "Mug", "topic": "t", "cost": 900, "quantity": 50}
six POST /v1/items {"item_number": 903, "title": "Six", "topic": "t", "cost": 500, "parts": [{"sku": "CAN", "quantity": 6}]}
oldest POST /v1/orders {"lines": [{"sku": "CAN", "quantity": 1}]}
mugs-0 POST /v1/orders {"lines": [{"sku": "MUG", "quantity": 2}], "customer": "ada-0"}
etsy-0 PUT /v1/channels/etsy/orders/0 {"version": 1, "lines": [{"sku": "CAN", "quantity": 3}], "discount": 10}
"#;

/// `#` stands for the round's number, and `@` for that of the round before, whose orders this one changes.
const ROUND: &str = r#"
transfer-# POST /v1/transfers {"from": "main", "to": "north", "lines": [{"sku": "CAN", "quantity": 5}, {"sku": "MUG", "quantity": 2}]}
kit-# POST /v1/orders {"lines": [{"item_number": 903, "quantity": 1}], "discount": 100}
refund-# POST /v1/orders/kit-#/refunds {"amount": 50}
till-# POST /v1/orders {"lines": [{"sku": "CAN", "quantity": 2}], "locations": ["north"], "shipped": true}
hold-# POST /v1/holds {"lines": [{"item_number": 903, "quantity": 1}], "discount": 7, "seconds": 3600}
mugs-# POST /v1/orders {"lines": [{"sku": "MUG", "quantity": 2}], "customer": "ada-#"}
move-# POST /v1/orders/mugs-@/reallocations {"to": "north"}
parcel-# POST /v1/orders/mugs-@/shipments {"lines": [{"sku": "MUG", "quantity": 1}]}
erasure-# POST /v1/customers:erase {"customer": "ada-@"}
etsy-# PUT /v1/channels/etsy/orders/# {"version": 1, "lines": [{"sku": "CAN", "quantity": 3}], "discount": 10}
etsy-parcel-# PUT /v1/channels/etsy/orders/@ {"version": 2, "lines": [{"sku": "CAN", "quantity": 3, "shipped": 3}], "discount": 10}
"#;

pub async fn open(shop: &Shop<'_>) {
    run(shop, OPENING).await;
}

/// Rounds count from 1.
pub async fn trade(shop: &Shop<'_>, round: u64) {
    run(shop, &ROUND.replace('#', &round.to_string()).replace('@', &(round - 1).to_string())).await;
}

/// Sends lines like those of [`OPENING`], all of which must succeed.
pub async fn run(shop: &Shop<'_>, script: &str) {
    for line in script.trim().lines() {
        let answer = send(shop, "frontend-1", line).await;
        assert!(answer.status < 300, "{line}: {}", answer.text());
    }
}

/// Sends one such line until its response is definite.
pub async fn send(shop: &Shop<'_>, node: &str, line: &str) -> Answer {
    let [key, method, path, body] = Vec::from_iter(line.splitn(4, ' '))[..] else { panic!("no request: {line}") };
    let request = Request::new(method.parse().expect("a method"), shop.cluster.url(node) + path).body(body.to_owned());
    let request = request.header("content-type", "application/json").header("idempotency-key", key);
    eventually(line, || async {
        let answer = shop.client.send(request.clone()).await;
        if answer.status == 503 { Err(answer.text()) } else { Ok(answer) }
    })
    .await
}

/// Reads the latest state, and waits for the indexes. `path` follows `/v1/`, and has a query.
pub async fn read(shop: &Shop<'_>, node: &str, path: &str) -> Value {
    eventually(&format!("{node} responds to {path}"), || async {
        let answer = shop.get_at(node, &format!("/v1/{path}&read=linearizable")).await;
        if [429, 503].contains(&answer.status) { Err(answer.text()) } else { Ok(answer.expect(200).json()) }
    })
    .await
}
