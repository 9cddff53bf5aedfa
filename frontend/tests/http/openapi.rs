//! Compares `/openapi.json` with the front end: it must accept exactly the described methods, arguments and bodies.

use std::collections::BTreeSet;

use reqwest::Method;
use serde_json::{Map, Value, json};

use crate::{
    described::{Described, value},
    schema::Document,
    test_frontend::TestFrontend,
};

#[tokio::test]
async fn it_is_served_and_not_sent_again() {
    let frontend = TestFrontend::open().await;
    let document = frontend.get("/openapi.json").await;
    assert_eq!((document.status, document.header("content-type")), (200, "application/json"));
    assert_eq!(value(&document.body)["openapi"], "3.1.0");
    for known in [document.header("etag"), &format!("\"0\", {}", document.header("etag"))] {
        let again = frontend.send(frontend.request(Method::GET, "/openapi.json").header("if-none-match", known)).await;
        assert_eq!((again.status, again.body.as_str()), (304, ""), "{known}");
    }
    let other = frontend.send(frontend.request(Method::GET, "/openapi.json").header("if-none-match", "\"0\"")).await;
    assert_eq!(other, document);
    let head = frontend.send(frontend.request(Method::HEAD, "/openapi.json")).await;
    assert_eq!((head.status, head.header("etag")), (200, document.header("etag")));
}

#[tokio::test]
async fn the_described_methods_and_arguments_are_accepted() {
    let described = Described::open("").await;
    let operations = described.operations();
    assert!(operations.len() > 10);
    for (path, method, operation) in &operations {
        let place = described.example(path);
        let refused = described.frontend.send(described.frontend.request(Method::TRACE, &place)).await;
        assert_eq!(refused.status, 405, "TRACE {place}");
        let allowed: BTreeSet<&str> = refused.header("allow").split(", ").collect();
        let of_path = operations.iter().filter(|(other, ..)| other == path);
        let mut methods: BTreeSet<&str> = of_path.map(|(_, method, _)| method.as_str()).collect();
        if methods.contains("GET") && *path != "/v1/watch" {
            methods.insert("HEAD");
        }
        assert_eq!(allowed, methods, "{path}");
        // Other paths ignore arguments.
        if path.starts_with("/v1/") && !["/v1/cluster", "/v1/access"].contains(&path.as_str()) {
            let foreign = described.frontend.request(method.clone(), &format!("{place}?foreign=1"));
            let reply = described.frontend.send(foreign).await;
            let known = reply.body.split_once("known are: ").map(|(_, rest)| rest.split('"').next().unwrap());
            let known: BTreeSet<String> =
                known.unwrap_or_else(|| panic!("{reply:?}")).split(", ").map(Into::into).collect();
            let mut arguments = described.parameters(operation, "query");
            if arguments.is_empty() {
                arguments.insert("none".to_owned());
            }
            assert_eq!(known, arguments, "{method} {path}");
        } else {
            assert_eq!(described.parameters(operation, "query"), BTreeSet::new(), "{method} {path}");
        }
    }
}

/// An unreadable header is refused if the front end reads it, and ignored otherwise.
#[tokio::test]
async fn the_described_headers_are_read() {
    let described = Described::open("").await;
    for (path, method, operation) in described.operations() {
        let names = described.parameters(operation, "header");
        for (name, wrong) in
            [("If-Match", "x"), ("Idempotency-Key", "a b"), ("X-Min-Revision", "x"), ("Last-Event-ID", "x")]
        {
            let mut request = described.frontend.request(method.clone(), &described.example(path)).header(name, wrong);
            if path == "/v1/journal" {
                request = request.header("accept", "text/event-stream");
            }
            if let Some(body) = operation.get("requestBody") {
                let example = &body["content"]["application/json"]["example"];
                request = request.header("content-type", "application/json").body(example.to_string());
            }
            let status = request.send().await.unwrap().status();
            assert_eq!(status == 400, names.contains(name), "{method} {path} with {name}: {status}");
        }
        let other =
            |name: &String| !["If-Match", "Idempotency-Key", "X-Min-Revision", "Last-Event-ID"].contains(&&**name);
        let others: Vec<_> = names.iter().filter(|name| other(name)).collect();
        assert!(others.is_empty() || others == ["If-None-Match"], "{method} {path}: {others:?}");
    }
}

/// All objects with fixed members in a value: their pointers and schemas.
fn objects<'a>(document: &'a Document, at: &str, schema: &'a Value, value: &Value) -> Vec<(String, &'a Value)> {
    let schema = document.resolved(schema);
    match value {
        Value::Object(members) if schema["properties"].is_object() => {
            let inner =
                |(name, member)| objects(document, &format!("{at}/{name}"), &schema["properties"][name], member);
            [(at.to_owned(), schema)].into_iter().chain(members.iter().flat_map(inner)).collect()
        }
        Value::Array(values) => objects(document, &format!("{at}/0"), &schema["items"], &values[0]),
        _ => vec![],
    }
}

#[tokio::test]
async fn the_described_bodies_are_accepted() {
    let described = Described::open("").await;
    let document = &described.document;
    let mut bodies = 0;
    for (path, method, operation) in described.operations() {
        let Some(body) = operation.get("requestBody").filter(|body| body["content"]["application/json"].is_object())
        else {
            continue;
        };
        // Each example must work on a new store.
        let described = Described::open("").await;
        described.frontend.json(Method::PUT, "/v1/locations/berlin", "{}").await;
        if path.starts_with("/v1/webhooks/") {
            described.subscribe_example().await;
        } else if path.contains("{id}") {
            described.frontend.json(Method::PATCH, "/v1/shop", r#"{"shipments": true}"#).await;
            described.sell_examples().await;
            described.frontend.json(Method::PATCH, "/v1/items/1", r#"{"add_quantity": 1, "location": "berlin"}"#).await;
            if path.contains("{shipment}") {
                described.frontend.json(Method::POST, &described.example("/v1/orders/{id}/shipments"), "{}").await;
            }
        }
        let (media, place) = (&body["content"]["application/json"], described.example(path));
        let (schema, example) = (&media["schema"], &media["example"]);
        assert_eq!(document.errors(schema, example), [""; 0], "{path}");
        let send = async |body: &Value| {
            let reply = described.frontend.json(method.clone(), &place, &body.to_string()).await;
            described.check((&method, path), reply.status, &reply.headers, &reply.body);
            reply
        };
        assert!(send(example).await.status < 300, "{path}");
        for (at, schema) in objects(document, "", schema, example) {
            let changed = |change: &dyn Fn(&mut Map<String, Value>)| {
                let mut body = example.clone();
                change(body.pointer_mut(&at).and_then(Value::as_object_mut).unwrap());
                body
            };
            let properties = schema["properties"].as_object().unwrap();
            let refused = send(&changed(&|object| drop(object.insert("foreign".to_owned(), 1.into())))).await;
            assert_eq!((refused.status, &schema["additionalProperties"]), (400, &false.into()), "{path} {at}");
            let mut named: BTreeSet<&str> = refused.body.split('`').skip(1).step_by(2).collect();
            assert!(named.remove("foreign"), "{refused:?}");
            assert_eq!(named, properties.keys().map(String::as_str).collect(), "{path} {at}: {refused:?}");
            // A line has either a number or a SKU, and a count one of two figures. A row's promise goes with
            // `add_quantity`. `total` stands in for `unit_cost`, `line` for an item, and `parts` for the `quantity` of
            // a new item.
            let is_line = properties.contains_key("sku") && !properties.contains_key("title");
            let is_either = |name: &str| {
                ["on_hand", "on_shelf", "add_quantity", "total"].contains(&name)
                    || is_line && ["sku", "item_number", "promised", "arrived", "line"].contains(&name)
                    || path == "/v1/items" && at.is_empty() && name == "quantity"
            };
            for name in properties.keys().filter(|name| !is_either(name)) {
                let without =
                    changed(&|object| drop(object.remove(name).unwrap_or_else(|| panic!("{path} lacks {name}"))));
                let is_required =
                    schema["required"].as_array().is_some_and(|names| names.contains(&name.as_str().into()));
                let reply = send(&without).await;
                assert_eq!(reply.status == 400, is_required, "{path} {at} without {name}: {reply:?}");
                assert_eq!(document.errors(&media["schema"], &without).is_empty(), !is_required);
            }
        }
        bodies += 1;
    }
    assert_eq!(bodies, 26);
}

#[tokio::test]
async fn the_schemas_of_requests_refuse_what_the_store_refuses() {
    let document = Described::open("").await.document;
    for (name, body, is_valid) in [
        ("NewLine", json!({"quantity": 1}), false),
        ("ReturnLine", json!({"quantity": 1, "sku": "A", "item_number": 1}), false),
        ("NewLine", json!({"quantity": 1, "sku": "A", "unit_cost": 1, "total": 1}), false),
        ("NewLine", json!({"quantity": 1, "sku": "A", "total": 1}), true),
        ("ReportLine", json!({"quantity": 1, "unit_cost": 1, "total": 1}), false),
        ("ReportLine", json!({"quantity": -1, "shipped": -1, "total": -1}), true),
        ("ReturnLine", json!({"quantity": 1}), false),
        ("ReturnLine", json!({"quantity": 1, "line": "a"}), true),
        ("NewItem", json!({"title": "a", "topic": "b", "cost": 1}), false),
        ("NewItem", json!({"title": "a", "topic": "b", "cost": 1, "parts": [{"sku": "A", "quantity": 1}]}), true),
        ("StockCount", json!({"on_hand": 1, "on_shelf": 1}), false),
        ("StockCount", json!({"on_hand": 1, "on_shelf": null}), true),
        ("StockRow", json!({"sku": "A", "on_hand": 1, "add_quantity": 1}), false),
    ] {
        assert_eq!(document.errors(document.schema(name), &body).is_empty(), is_valid, "{name} {body}");
    }
    let parameters = document.0["paths"]["/v1/orders"]["get"]["parameters"].as_array().unwrap();
    let state = parameters.iter().find(|parameter| parameter["name"] == "state").unwrap();
    assert!(state["schema"]["enum"].is_array() && document.schema("OrderState")["enum"].is_null());
    assert!(document.schema("LocationChange")["properties"]["sells"]["oneOf"][0]["enum"].is_array());
}

#[tokio::test]
async fn every_read_but_a_watch_can_be_linearizable() {
    let described = Described::open("").await;
    let mut refused = Vec::new();
    for (path, _, _) in described.operations().into_iter().filter(|(_, method, _)| method == Method::GET) {
        let reply = described.frontend.get(&format!("{}?read=linearizable", described.example(path))).await;
        if reply.status == 400 {
            refused.push(path);
        }
    }
    assert_eq!(refused, ["/v1/watch"], "docs/developer/http.md names the exceptions");
}
