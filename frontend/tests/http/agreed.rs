//! Checks values at the limits of the schemas in `/openapi.json`: the front end must accept exactly what they allow.

use reqwest::Method;
use serde_json::{Value, json};

use crate::{described::Described, test_frontend::Reply};

const ITEM: &str = "/v1/items/{n}";

impl Described {
    /// The answer must be 400 if and only if `value` violates its schema.
    #[track_caller]
    fn agrees(&self, schema: &Value, value: &Value, reply: &Reply) {
        let errors = self.document.errors(schema, value);
        assert_eq!(reply.status == 400, !errors.is_empty(), "{value}: {errors:?}, and {reply:?}");
    }

    fn operation(&self, method: &str, path: &str) -> &Value {
        let operation = &self.document.0["paths"][path][method];
        assert!(operation.is_object(), "{method} {path}");
        operation
    }

    /// The schema of a parameter.
    fn parameter(&self, method: &str, path: &str, name: &str) -> &Value {
        let mut all = self.operation(method, path)["parameters"].as_array().unwrap().iter();
        let one = all.find_map(|one| Some(self.document.resolved(one)).filter(|one| one["name"] == name));
        &one.unwrap_or_else(|| panic!("{method} {path} has no {name}"))["schema"]
    }
}

#[tokio::test]
async fn keys_are_accepted_as_described_in_headers_and_in_batches() {
    let described = Described::open("").await;
    let schema = described.parameter("post", "/v1/orders", "Idempotency-Key");
    let (long, longer) = ("k".repeat(255), "k".repeat(256));
    for key in ["k", "\"k\"", "\"", "!~", "", "\"\"", "a b", "\u{7f}", &long, &longer] {
        let lines = json!([{"item_number": 1, "quantity": 1}]);
        if key != "\u{7f}" {
            let request =
                described.frontend.request(Method::POST, "/v1/orders").header("content-type", "application/json");
            let request = request.header("idempotency-key", key).body(json!({ "lines": lines }).to_string());
            described.agrees(schema, &key.into(), &described.frontend.send(request).await);
        }
        let batch = json!({"orders": [{"lines": lines, "idempotency_key": key}]});
        let reply = described.frontend.json(Method::POST, "/v1/orders:batch", &batch.to_string()).await;
        described.agrees(described.document.schema("OrderBatch"), &batch, &reply);
    }
}

#[tokio::test]
async fn tags_and_cursors_are_accepted_as_described() {
    let described = Described::open("").await;
    for (method, name) in [("get", "If-Match"), ("delete", "If-Match"), ("delete", "If-None-Match")] {
        let schema = described.parameter(method, ITEM, name);
        for tags in
            ["*", "\"1.0\"", "\"1.0\",\"2.0\"", "W/\"1.0\" , \"\"", "", "1.0", "\"1.0", "*, \"1.0\"", "\"1.0\" \"2.0\""]
        {
            let method: Method = method.to_uppercase().parse().unwrap();
            let request = described.frontend.request(method, "/v1/items/99").header(name, tags);
            described.agrees(schema, &tags.into(), &described.frontend.send(request).await);
        }
    }
    let schema = described.parameter("get", "/v1/orders", "after");
    for after in ["17.0", "0.0", "", "17", "17.", "a.b", "-1.0"] {
        described.agrees(schema, &after.into(), &described.frontend.get(&format!("/v1/orders?after={after}")).await);
    }
    let schema = described.parameter("get", "/v1/items", "after");
    for (after, value) in [("0", json!(0)), ("7", json!(7)), ("", json!("")), ("-1", json!(-1)), ("x", json!("x"))] {
        described.agrees(schema, &value, &described.frontend.get(&format!("/v1/items?after={after}")).await);
    }
}

#[tokio::test]
async fn nulls_are_accepted_where_described() {
    let described = Described::open("").await;
    for (method, path) in [
        ("post", "/v1/items"),
        ("patch", ITEM),
        ("post", "/v1/items:batch"),
        ("post", "/v1/orders"),
        ("post", "/v1/orders:batch"),
        ("post", "/v1/orders/{id}/returns"),
        ("post", "/v1/orders/{id}/cancel"),
        ("put", "/v1/items/{n}/stock"),
        ("post", "/v1/stock:batch"),
        ("patch", "/v1/shop"),
        ("post", "/v1/holds"),
        ("patch", "/v1/holds/{id}"),
    ] {
        let media = &described.operation(method, path)["requestBody"]["content"]["application/json"];
        let mut places = Vec::new();
        members("", &media["example"], &mut places);
        assert!(!places.is_empty());
        // Only its description says that a count needs `on_hand`, `on_shelf` or `add_quantity`.
        for place in
            places.into_iter().filter(|place| !place.ends_with("/on_hand") && !place.ends_with("/1/add_quantity"))
        {
            let mut body = media["example"].clone();
            *body.pointer_mut(&place).unwrap() = Value::Null;
            let (method, text) = (method.to_uppercase().parse().unwrap(), body.to_string());
            let reply = described.frontend.json(method, &described.example(path), &text).await;
            if path.ends_with("/returns") && place == "/lines" {
                // The schema forbids null here, and the store refuses it like an empty list.
                assert!(!described.document.errors(&media["schema"], &body).is_empty());
                assert_eq!(reply.status, 422, "{reply:?}");
            } else {
                described.agrees(&media["schema"], &body, &reply);
            }
        }
    }
    for body in
        [json!({}), json!({"cost": 5, "title": null}), json!({"per_customer": null}), json!({"per_customer": 1})]
    {
        let reply = described.frontend.json(Method::PATCH, "/v1/items/1", &body.to_string()).await;
        described.agrees(described.document.schema("ItemChange"), &body, &reply);
    }
    // Only the description says this: as a schema it would make generators split the model.
    for body in [r#"{"cost": null}"#, r#"{"title": null, "topic": null}"#] {
        assert_eq!(described.frontend.json(Method::PATCH, "/v1/items/1", body).await.status, 400);
    }
}

/// Collects the JSON pointers of all members in a value.
fn members(at: &str, value: &Value, found: &mut Vec<String>) {
    let inner: Vec<(String, &Value)> = match value {
        Value::Object(members) => members.iter().map(|(name, member)| (format!("{at}/{name}"), member)).collect(),
        Value::Array(values) => values.iter().enumerate().map(|(n, value)| (format!("{at}/{n}"), value)).collect(),
        _ => return,
    };
    for (at, value) in inner {
        members(&at, value, found);
        found.push(at);
    }
}
