//! One till cannot read, cancel or repeat the orders and holds of another, by any route.

use catalog_model::{
    CommandId, KeyOrigin,
    levels::NEWEST_LEVEL,
    v2::{Action, Cancellation, Command},
};
use order_link::{
    BATCH_PATH, PlaceBatch,
    v2::{LEVEL_HEADER, encode_batch},
};
use reqwest::RequestBuilder;
use serde_json::{Value, json};
use tests::{Options, TestCluster};

use crate::stranger::{client, status, token};

async fn document(request: RequestBuilder) -> Value {
    request.send().await.unwrap().json().await.unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_till_reaches_only_its_own_orders_and_holds() {
    let cluster = TestCluster::start("owners", Options::single().secure()).await;
    let http = client(&cluster);
    let owner = token(&cluster, "till1", &["--can", "buy"]).await;
    let other = token(&cluster, "till2", &["--can", "buy,price"]).await;
    let reader = token(&cluster, "office", &["--can", "read"]).await;
    let front = cluster.front();
    let basket = json!({"lines": [{"item_number": 1, "quantity": 1}], "customer": "ada"});
    let make = |server: &str, kind: &str, key: &str| {
        http.post(format!("{server}/v1/{kind}")).header("idempotency-key", key).json(&basket)
    };
    let placed = document(make(&front, "orders", "receipt-42").bearer_auth(&owner)).await;
    for key in ["held", "bought"] {
        assert_eq!(status(make(&front, "holds", key).bearer_auth(&owner)).await, 201);
    }
    assert_eq!(status(http.post(format!("{front}/v1/holds/bought/order")).bearer_auth(&owner)).await, 201);

    for server in [&front, &cluster.url("order-1")] {
        let url = |path: &str| format!("{server}/v1/{path}");
        let replacement = json!({"lines": basket["lines"], "replaces": "held"});
        for request in [
            http.get(url("orders/receipt-42")),
            http.get(url("holds/held")),
            http.get(url("holds/bought")),
            http.post(url("orders/receipt-42/cancel")),
            http.post(url("orders/receipt-42/returns")),
            http.post(url("orders/receipt-42/refunds")).json(&json!({"amount": 1})),
            http.post(url("holds/held/order")),
            http.post(url("holds/bought/order")),
            http.patch(url("holds/held")).json(&json!({"seconds": 1})),
            http.delete(url("holds/held")),
            http.post(url("holds")).json(&replacement),
            make(server, "orders", "receipt-42"),
            make(server, "orders", "held"),
            make(server, "holds", "held"),
        ] {
            let shown = format!("{request:?}");
            let problem = document(request.bearer_auth(&other)).await;
            assert_eq!((&problem["status"], &problem["type"]), (&json!(403), &json!("/problems/not-owner")), "{shown}");
        }
        assert_eq!(
            status(http.get(format!("{server}/buy/1")).header("idempotency-key", "receipt-42").bearer_auth(&other))
                .await,
            403
        );
        for permitted in [&owner, &reader] {
            assert_eq!(document(http.get(url("orders/receipt-42")).bearer_auth(permitted)).await["customer"], "ada");
        }
    }
    assert_eq!(status(http.get(format!("{front}/v1/orders/receipt-42/shipments")).bearer_auth(&other)).await, 403);
    let batch = json!({"orders": [{"lines": basket["lines"], "customer": "ada", "idempotency_key": "receipt-42"}]});
    let results = document(http.post(format!("{front}/v1/orders:batch")).json(&batch).bearer_auth(&other)).await;
    assert_eq!(results["orders"][0]["status"], 403);

    // The order server replaces what a client claims about itself in a binary batch.
    let cancellation = Action::Cancel(Cancellation::new(CommandId::from_key("receipt-42").unwrap()));
    let mut command =
        Command::new(CommandId::new(), KeyOrigin::Made, placed["revision"].as_u64().unwrap(), cancellation);
    command.by = Some("till1".into());
    let body = encode_batch(&PlaceBatch { commands: vec![&command], wait_ms: 60_000 });
    let binary =
        http.post(cluster.url("order-1") + BATCH_PATH).header(LEVEL_HEADER, NEWEST_LEVEL.to_string()).body(body);
    assert_eq!(status(binary.bearer_auth(&other)).await, 200);
    assert_eq!(document(make(&front, "orders", "receipt-42").bearer_auth(&owner)).await["state"], "placed");
}
