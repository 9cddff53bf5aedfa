//! Owed and promised units and channels' orders during an upgrade, and at a front end that was forgotten.

use serde_json::{Value, json};
use tests::{Options, Request, release::binaries_of_1_2_0, shop::Shop};

use super::{finish, send, start_from, start_old};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn facts_wait_for_the_end_of_an_upgrade_from_1_2_0() {
    let options = Options::single().frontends(2);
    let Some((cluster, _, new, _)) = start_old(binaries_of_1_2_0(), "upgrade-channels", options).await else { return };
    let write = async |node: &str, key: &str, route: &str, body: &Value| {
        let (method, path) = route.split_once(' ').expect("a method");
        let request = Request::new(method.parse().expect("a method"), cluster.url(node) + path);
        send(&request.header("content-type", "application/json").header("idempotency-key", key).body(body.to_string()))
            .await
    };
    let line = |quantity: u64| json!([{"item_number": 101, "quantity": quantity}]);
    write("frontend-1", "shop", "PATCH /v1/shop", &json!({"shipments": true})).await.expect(200);
    write("frontend-1", "count", "PUT /v1/items/101/stock", &json!({"on_shelf": 3})).await.expect(200);
    write("frontend-1", "ada", "POST /v1/orders", &json!({"lines": line(2)})).await.expect(201);
    let facts = [
        ("PUT /v1/items/101/stock", json!({"on_shelf": 1, "accept_shortage": true})),
        ("PATCH /v1/items/101", json!({"add_quantity": 2, "promised": true})),
        ("PUT /v1/channels/etsy/orders/1042", json!({"version": 1, "lines": line(4)})),
        ("PUT /v1/channels/etsy/orders/1043", json!({"version": 1, "lines": [{"sku": "UNKNOWN", "quantity": 1}]})),
    ];
    let shop = Shop::new(&cluster);
    let read = async |node, path: &str| shop.get_at(node, path).await.expect(200).json();
    let stock = async |node| read(node, "/v1/items/101/stock").await;
    for node in ["frontend-1", "order-1", "catalog-1"] {
        cluster.stop(node).await;
        start_from(&cluster, node, &new).await;
        for (at, (route, body)) in facts.iter().enumerate() {
            let refusal = write("frontend-1", &format!("fact-{at}"), route, body).await.expect(409).json();
            assert_eq!(refusal["type"], "/problems/upgrade-required", "{node}: {route}");
        }
        if node == "frontend-1" {
            shop.get_at(node, "/v1/items?product=a&product=b").await.expect(409);
        }
        let now = stock("frontend-1").await;
        assert_eq!((&now["available"], &now["on_shelf"]), (&json!(1), &json!(3)), "{node}");
        assert!(now.get("sellable").is_none_or(|units| *units == 1), "{node}: {now}");
    }
    // A delivery from a file needs no new level.
    let note = cluster.cluster.run_dir.join("note.csv");
    std::fs::write(&note, "item_number,qty\n2,5\n").expect("a file");
    let before = read("frontend-1", "/v1/items/2/stock").await["available"].as_u64().expect("a number");
    let import = ["import", note.to_str().expect("a path that is text"), "--stock", "add"];
    cluster.ctl(&import).await;
    finish(&cluster).await;
    let (is_added_again, said) = cluster.runs("catalogctl", &import).await;
    assert!(!is_added_again && said.contains("was added already"), "{said}");
    assert_eq!(read("frontend-1", "/v1/items/2/stock").await["available"], before + 5);
    for (at, (route, body)) in facts.iter().enumerate() {
        let answer = write("frontend-1", &format!("fact-{at}"), route, body).await;
        assert!(answer.status < 300, "{route}: {answer:?}");
    }
    let now = stock("frontend-1").await;
    assert_eq!([&now["owed"], &now["promised"], &now["on_shelf"], &now["sellable"]], [3, 2, 1, 0]);

    // The front end of 1.2.0 sells nothing that is owed, and still reads orders and the journal.
    assert_eq!(stock("frontend-2").await["available"], 0);
    write("frontend-2", "bob", "POST /v1/orders", &json!({"lines": line(1)})).await.expect(409);
    assert_eq!(read("frontend-2", "/v1/orders?read=linearizable").await["orders"].as_array().map(Vec::len), Some(2));
    read("frontend-2", "/v1/journal").await;
}
