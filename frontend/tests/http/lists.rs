//! Every list and map in every request body of `/openapi.json` is bounded before it is in memory.

use reqwest::Method;
use serde_json::Value;

use crate::{
    described::{Described, value},
    schema::Document,
};

/// A list or map in a request body: the JSON before and after its entries, and its declared limit.
#[derive(Debug)]
struct List {
    before: String,
    after: String,
    most: Option<u64>,
}

impl List {
    /// A body in which the list has `count` entries. No list accepts such an entry, so deserializing one gives 400.
    fn body(&self, count: u64) -> String {
        let entry = if self.before.ends_with('{') { r#""a":[]"# } else { "[]" };
        format!("{}{}{}", self.before, vec![entry; count as usize].join(","), self.after)
    }
}

fn lists_in(document: &Document, schema: &Value, before: &str, after: &str) -> Vec<List> {
    let schema = document.resolved(schema);
    let choices = ["oneOf", "anyOf", "allOf"].into_iter().filter_map(|keyword| schema[keyword].as_array()).flatten();
    let mut lists = Vec::from_iter(choices.flat_map(|choice| lists_in(document, choice, before, after)));
    let inside = |open: &str, close: &str, limit: &str| List {
        before: format!("{before}{open}"),
        after: format!("{close}{after}"),
        most: schema[limit].as_u64(),
    };
    if schema["items"].is_object() {
        let list = inside("[", "]", "maxItems");
        lists.extend(lists_in(document, &schema["items"], &list.before, &list.after));
        lists.push(list);
    }
    if schema["additionalProperties"].is_object() {
        lists.push(inside("{", "}", "maxProperties"));
    }
    for (name, field) in schema["properties"].as_object().into_iter().flatten() {
        lists.extend(lists_in(document, field, &format!("{before}{{{name:?}:"), &format!("}}{after}")));
    }
    lists
}

/// The code with which validation refuses a list that is a little too long.
fn code_of(path: &str, list: &List) -> &'static str {
    match path {
        "/v1/items" | "/v1/items/{n}" if !list.before.contains("locations") => "invalid-item",
        _ if path.contains("/orders") || path == "/v1/holds" => "invalid-order",
        _ => "invalid",
    }
}

#[tokio::test]
async fn every_list_may_reach_its_limit_and_is_not_deserialized_far_beyond() {
    let described = Described::open("").await;
    described.subscribe_example().await;
    let mut tried = 0;
    for (path, method, operation) in described.operations() {
        let send = async |method: &Method, body: String| {
            described.frontend.json(method.clone(), &described.example(path), &body).await
        };
        let schema = &operation["requestBody"]["content"]["application/json"]["schema"];
        for list in lists_in(&described.document, schema, "", "") {
            let full = send(&method, list.body(list.most.unwrap_or(200))).await;
            assert_eq!(full.status, 400, "{path} {list:?}: {}", full.body);
            let beyond = send(&method, list.body(5_000)).await;
            assert_eq!(beyond.status, 422, "{path} {list:?}: {}", beyond.body);
            assert_eq!(value(&beyond.body)["type"], format!("/problems/{}", code_of(path, &list)), "{path} {list:?}");
            tried += 1;
        }
    }
    assert!(tried >= 35, "only {tried} lists were found");
}

#[tokio::test]
async fn a_long_batch_is_refused_for_its_bytes_or_its_rows_and_names_a_wrong_order() {
    let frontend = Described::open("").await.frontend;
    for (row, status) in [(r#"{"item_number":1,"cost":1}"#, 413), (r#"{"sku":"a","cost":1}"#, 422)] {
        let body = format!(r#"{{"items":[{}]}}"#, vec![row; 100_000].join(","));
        assert_eq!(frontend.json(Method::POST, "/v1/items:batch", &body).await.status, status, "{row}");
    }
    let body = format!(r#"{{"orders":[{{"lines":[]}},{{"lines":[{}]}}]}}"#, vec!["{}"; 5_000].join(","));
    assert_eq!(value(&frontend.json(Method::POST, "/v1/orders:batch", &body).await.body)["order"], 1);
}

#[tokio::test]
async fn a_query_is_not_parsed_far_beyond_its_limits() {
    let frontend = Described::open("").await.frontend;
    let refused = frontend.get(&format!("/v1/items?{}unknown=1", "sku=a&".repeat(10_000))).await;
    assert!(refused.status == 400 && refused.body.contains("more than 1000 parameters"), "{}", refused.body);
}
