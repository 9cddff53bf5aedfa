//! What tokens without the rights `read` and `buy` can see and do.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use tests::{Options, TestCluster};

use crate::stranger::{client, edit_layout, status, token};

const SECRET: &str = "private-ada";

async fn start(name: &str) -> TestCluster {
    let mut cluster = TestCluster::prepare(name, &Options::single().secure()).await;
    edit_layout(&mut cluster, |text| text.replace("[\"browse\"]", "[]"));
    cluster.start_all().await.unwrap();
    for line in
        ["shop --shipments yes", "location add berlin", "add-stock 1 50 --location berlin", "change 2 --sku MUG"]
    {
        cluster.ctl(&line.split(' ').collect::<Vec<_>>()).await;
    }
    cluster
}

/// The table is the OpenAPI document, so it has every route, also a future one. Each gets its example.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_route_shows_a_customer_or_a_note_to_a_token_that_may_not_read_the_order() {
    let cluster = start("no-customers").await;
    let http = client(&cluster);
    let api: Value = http.get(cluster.front() + "/openapi.json").send().await.unwrap().json().await.unwrap();
    let corrections = ["cancelShipment", "changeShipment", "reallocateUnits", "shipUnits"];
    for (name, rights, shows) in [("a", "stock,read", true), ("b", "stock", false), ("c", "browse,edit,operate", false)]
    {
        let token = token(&cluster, name, &["--can", rights]).await;
        let [order, hold] = ["order", "hold"].map(|kind| format!("{kind}-{name}"));
        for (command, key) in [("buy", &order), ("hold", &hold)] {
            cluster.ctl(&[command, "1x5", "--key", key, "--customer", SECRET, "--note", SECRET]).await;
        }
        cluster.ctl(&["ship", &order, "1"]).await;
        let mut with_order = BTreeSet::new();
        // Those about orders come first, before examples change the items and the shop.
        let mut paths: Vec<_> =
            api["paths"].as_object().unwrap().iter().filter(|(path, _)| *path != "/v1/watch").collect();
        paths.sort_by_key(|(path, _)| !path.contains("{id}"));
        for (path, methods) in paths {
            let id = if path.contains("holds") { &hold } else { &order };
            let path =
                path.replace("{id}", id).replace("{n}", "7").replace("{shipment}", "1").replace("{code}", "berlin");
            let variants =
                ["frontend-1", "order-1"].into_iter().flat_map(|node| ["", "?ahead=true"].map(|query| (node, query)));
            for ((method, operation), (node, query)) in
                methods.as_object().unwrap().iter().flat_map(|one| variants.clone().map(move |at| (one, at)))
            {
                let request = http.request(method.to_uppercase().parse().unwrap(), cluster.url(node) + &path + query);
                let mut example = operation.pointer("/requestBody/content/application~1json/example").cloned();
                if let Some(Value::Object(fields)) = &mut example {
                    // The order is partly shipped, and each server must ship again to show it.
                    fields.remove("if_shipped");
                }
                let response =
                    example.iter().fold(request, |request, body| request.json(body)).bearer_auth(&token).send();
                let text = response.await.unwrap().text().await.unwrap();
                assert!(shows || !text.contains(SECRET), "{rights}: {method} {path}{query} at {node}: {text}");
                if text.contains(if shows { SECRET } else { "fulfilment" }) {
                    with_order.insert(operation["operationId"].as_str().unwrap());
                }
            }
        }
        assert!(with_order.is_superset(&corrections.into()), "{rights}: {with_order:?}");
        assert!(!with_order.contains("buyHold"), "{rights} has bought a hold");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_right_stock_changes_nothing_but_the_stock() {
    let cluster = start("right-stock").await;
    let (http, packer) = (client(&cluster), token(&cluster, "packer", &["--can", "stock"]).await);
    for (field, value, expected) in [
        ("reason", json!("delivery"), 200),
        ("cost", json!(0), 403),
        ("tracked", json!(false), 403),
        ("per_customer", Value::Null, 403),
    ] {
        let request = http.patch(cluster.front() + "/v1/items/sku:MUG").json(&json!({"add_quantity": 1, field: value}));
        assert_eq!(status(request.bearer_auth(&packer)).await, expected, "{field}");
    }
    for item in ["2", "sku:MUG"] {
        let count = ["set-stock", item, "3", "--overwrite", "--token", &packer];
        let (succeeded, output) = cluster.runs("catalogctl", &count).await;
        assert!(succeeded && output.contains("the count is saved"), "{output}");
    }
}
