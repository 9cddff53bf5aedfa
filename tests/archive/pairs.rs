//! One shop that uses every feature, through an erasure, a wrong import and a recovery to before both. `tests/pairs.md` has the pairs.

use std::sync::{Arc, Mutex};

use reqwest::Method;
use serde_json::{Value, json};
use tests::{
    Client, Options, Request, TestCluster,
    archive::TestArchive,
    eventually,
    receiver::{Reaction, Receiver},
    shop::Shop,
};

use crate::support;

const FILE: &str = "sku,title,price,on_hand:main,on_hand:north\nPRINT,Signed print,100.00,1,1\nMUG,Mug,9.00,5,5\n";

async fn write(cluster: &TestCluster, method: Method, path: &str, key: &str, body: Value) -> Value {
    let request = Request::new(method, cluster.front() + path).header("content-type", "application/json");
    let request = request.header("idempotency-key", key).body(body.to_string());
    let answer = eventually("a definite response", || async {
        let answer = Client::new().send(request.clone()).await;
        if answer.status == 503 { Err(answer.text()) } else { Ok(answer) }
    })
    .await;
    assert!(answer.status < 300, "{path}: {answer:?}");
    answer.json()
}

async fn post(cluster: &TestCluster, path: &str, key: &str, body: Value) -> Value {
    write(cluster, Method::POST, path, key, body).await
}

async fn preview(cluster: &TestCluster, query: &str, file: &str) -> Value {
    let request =
        Request::new(Method::POST, format!("{}/v1/items:preview?{query}", cluster.front())).body(file.to_owned());
    Client::new().send(request).await.expect(200).json()
}

/// As the page does it.
async fn import(cluster: &TestCluster, key: &str, query: &str, file: &str) {
    let preview = preview(cluster, query, file).await;
    assert_eq!(preview["errors"], json!([]));
    for (n, step) in preview["requests"].as_array().unwrap().iter().enumerate() {
        let [method, path] = ["method", "path"].map(|member| step[member].as_str().unwrap());
        write(cluster, method.parse().unwrap(), path, &format!("{key}-{n}"), step["body"].clone()).await;
    }
}

async fn read(cluster: &TestCluster, path: &str) -> Value {
    eventually(path, || async {
        let answer = Shop::new(cluster).get(path).await;
        if answer.status == 200 { Ok(answer.json()) } else { Err(answer.text()) }
    })
    .await
}

/// What a recovery must bring back.
async fn facts(cluster: &TestCluster) -> Value {
    json!([
        read(cluster, "/v1/items/sku:MUG/stock").await["locations"],
        read(cluster, "/v1/items/sku:MUG").await["cost"],
        read(cluster, "/v1/items?q=mugs&match=fuzzy&sort=-cost").await["items"][0]["sku"],
        read(cluster, "/v1/orders?fulfilment=unshipped&location=north").await["orders"][0]["to_ship"],
        read(cluster, "/v1/orders/ada").await["references"],
        read(cluster, "/v1/orders?shipment_reference=2Z").await["orders"][0]["shipments"].as_array().unwrap(),
        read(cluster, "/v1/holds/cy").await["lines"],
        read(cluster, "/v1/sales").await["total"],
        read(cluster, "/v1/shop").await,
    ])
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shop_with_all_features_is_recovered_to_before_a_wrong_import() {
    let events = Arc::new(Mutex::new(Vec::new()));
    let received = events.clone();
    let receiver = Receiver::start(move |delivery| {
        received.lock().unwrap().extend(delivery.events());
        Reaction::Status(204)
    })
    .await;
    let arrives = async |kind: &str| {
        let find = || events.lock().unwrap().iter().find(|event: &&Value| event["type"] == kind).cloned();
        eventually(kind, || async { find().ok_or("it has not come") }).await
    };
    let archive = TestArchive::new();
    let options = Options::single().items_csv("item_number,title,topic,cost,quantity\n").webhooks_to(&receiver.address);
    let cluster = &support::start("archive-pairs", &archive, options).await;
    write(cluster, Method::PATCH, "/v1/shop", "shop", json!({"currency": "EUR", "shipments": true, "low_stock": 1}))
        .await;
    post(cluster, "/v1/webhooks", "erp", json!({"url": receiver.url("/"), "types": ["*"]})).await;
    import(cluster, "first", "locations=all", FILE).await;

    // An order at its own price from a second location, partly shipped.
    let lines = json!([{"sku": "MUG", "quantity": 3, "unit_cost": 700}]);
    let order = json!({"lines": lines, "customer": "erased-ada", "locations": ["north"]});
    post(cluster, "/v1/orders", "ada", order.clone()).await;
    post(
        cluster,
        "/v1/orders/ada/shipments",
        "parcel",
        json!({"lines": [{"sku": "MUG", "quantity": 1}], "reference": "1Z"}),
    )
    .await;
    assert_eq!(arrives("order.placed").await["data"]["lines"][0]["unit_cost"], 700);
    arrives("order.shipped").await;

    // Each correction has its event.
    post(cluster, "/v1/orders/ada/shipments", "wrong-parcel", json!({})).await;
    for (method, path, body, event) in [
        (Method::POST, "orders/ada/shipments/2/cancel", json!({}), "order.shipment_cancelled"),
        (Method::PATCH, "orders/ada/shipments/1", json!({"reference": "2Z"}), "order.shipment_changed"),
        (Method::PUT, "locations/north", json!({"sells": "never"}), "stock.set_aside"),
        (Method::POST, "orders/ada/reallocations", json!({"to": "main"}), "order.reallocated"),
        (Method::PUT, "locations/north", json!({"sells": "always"}), "stock.put_on_sale"),
        (Method::PATCH, "items/sku:MUG", json!({"requires_shipping": false}), "item.shipping_changed"),
    ] {
        write(cluster, method, &format!("/v1/{path}"), event, body).await;
        arrives(event).await;
    }
    post(cluster, "/v1/orders/ada/reallocations", "back", json!({"to": "north"})).await;

    // A place keeps its own price until an import brings its unit, at a second location and at another list price.
    post(cluster, "/v1/holds", "bob", json!({"lines": [{"sku": "PRINT", "quantity": 2}], "seconds": 3600})).await;
    for customer in ["cy", "di"] {
        let place =
            json!({"lines": [{"sku": "PRINT", "quantity": 1, "unit_cost": 8000}], "customer": customer, "wait": true});
        assert_eq!(post(cluster, "/v1/holds", customer, place).await["state"], "waiting");
    }
    let before = facts(cluster).await;
    let (cursor, point) =
        (read(cluster, "/v1/items:changes").await["next"].take(), cluster.wait_archived().await.unwrap());

    import(
        cluster,
        "wrong",
        "locations=all&existing=update&stock=set",
        &FILE.replace("Mug,9.00,5,5", "Cup,0.09,50,50").replace("100.00,1,1", "120.00,1,2"),
    )
    .await;
    eventually("the place is served", || async {
        let hold = read(cluster, "/v1/holds/cy").await;
        if hold["state"] == "held" { Ok(()) } else { Err(hold) }
    })
    .await;
    let bought = post(cluster, "/v1/holds/cy/order", "cy-pays", json!({})).await;
    assert_eq!((&bought["total"], &bought["to_ship"][0]["location"]), (&json!(8000), &json!("north")));
    let changed = read(cluster, &format!("/v1/items:changes?after={}", cursor.as_str().unwrap())).await;
    assert_eq!(changed["items"].as_array().unwrap().len(), 2);
    write(cluster, Method::PATCH, "/v1/orders/ada/shipments/1", "lost", json!({"reference": null})).await;
    cluster.ctl(&["erase-customer", "erased-ada"]).await;
    let erased = read(cluster, "/v1/orders?fulfilment=unshipped").await["orders"][0].take();
    assert_eq!(
        (&erased["erased"], &erased["to_ship"][0]["quantity"], &erased["total"]),
        (&json!(true), &json!(2), &json!(2100))
    );
    arrives("stock.counted").await;
    cluster.wait_archived().await.unwrap();

    let (backup, _) = archive.recover(&["--until", &point.to_string()]).await.unwrap();
    support::restore(cluster, &backup).await;
    assert!(!json!(*events.lock().unwrap()).to_string().contains("erased-ada"));
    events.lock().unwrap().clear();
    assert_eq!(facts(cluster).await, before);
    Shop::new(cluster).get(&format!("/v1/items:changes?after={}", cursor.as_str().unwrap())).await.expect(410);
    let retried = post(cluster, "/v1/orders", "ada", order).await;
    assert_eq!(
        (&retried["erased"], &retried["customer"], &retried["total"]),
        (&json!(true), &Value::Null, &json!(2100))
    );
    assert_eq!(read(cluster, "/v1/webhooks/erp").await["paused_by"], "restore");
    assert_eq!(read(cluster, "/v1/items/sku:PRINT").await["on_sale"], false, "its sale is paused");

    // An import must not resume that sale in silence: the shop has yet to enter what was paid after the recovery point.
    let published = "sku,title,price,published\nPRINT,Signed print,100.00,true\n";
    let warnings = preview(cluster, "existing=update", published).await["warnings"].to_string();
    assert!(warnings.contains("resumes a paused sale"), "{warnings}");
    import(cluster, "again", "existing=update&column=on_sale%3D", published).await;
    assert_eq!(read(cluster, "/v1/items/sku:PRINT").await["on_sale"], false);
    assert_eq!(*events.lock().unwrap(), [Value::Null; 0]);
    write(cluster, Method::PATCH, "/v1/webhooks/erp", "resume", json!({"paused": false})).await;
    arrives("store.restored").await;
    assert_eq!(post(cluster, "/v1/orders/ada/shipments", "rest", json!({})).await["fulfilment"], "shipped");
}
