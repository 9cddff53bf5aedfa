//! Each field of a JSON request reaches its command, and each field of a command can be set over HTTP.

use std::collections::{BTreeMap, BTreeSet};

use catalog_model::v2::Action;
use fuzzing::assert_exempt;
use reqwest::Method;
use serde_json::{Value, json};

use crate::described::{Described, value};

/// What the document's examples cannot show, because some fields exclude each other.
const MORE_REQUESTS: &str = r#"
    POST /v1/orders?ahead=true {"lines": [{"sku": "A", "quantity": 1, "max_unit_cost": 9}]}
    POST /v1/holds {"lines": [{"item_number": 1, "quantity": 1}], "customer": "ada", "wait": true, "claim_seconds": 60, "wait_seconds": 60}
    POST /v1/holds/other/order?ahead=true {"shipped": true}
    POST /v1/holds/0198c5e0-0000-7000-8000-000000000002/order {"shipped": true}
    POST /v1/holds/other/order
    POST /v1/webhooks {"url": "https://erp.example/hook", "types": ["order.placed", "order.shipped"], "after": "start"}
    PATCH /v1/holds/other {"seconds": 9}
    DELETE /v1/holds/other
    POST /v1/orders/other/cancel
    POST /v1/orders {"lines": [{"sku": "A", "quantity": 1, "total": 9}, {"item_number": 1, "quantity": 1}]}
    POST /v1/orders/other/refunds {"amount": 1}
    POST /v1/orders/other/returns {"lines": [{"line": "a", "sku": "A", "quantity": 1}, {"line": "b", "item_number": 1, "quantity": 1}]}
    PATCH /v1/items/1 {"parts": [{"sku": "A", "quantity": 1}, {"item_number": 3, "quantity": 1}]}
    POST /v1/orders/other/returns {"lines": [{"sku": "A", "quantity": 1}]}
    POST /v1/orders/0198c5e0-0000-7000-8000-000000000001/returns {"restock": false, "missing": true}
    POST /v1/orders/0198c5e0-0000-7000-8000-000000000001/reallocations {"to": "north", "restock": false, "missing": true}
    POST /v1/orders/other/shipments {"lines": [{"sku": "A", "quantity": 1}]}
    POST /v1/orders/other/shipments/2/cancel
    POST /v1/orders/0198c5e0-0000-7000-8000-000000000001/shipments/1/cancel {"restock": true}
    POST /v1/orders/other/reallocations {"to": "north", "lines": [{"sku": "A", "quantity": 1}]}
    POST /v1/transfers {"from": "main", "to": "north", "lines": [{"sku": "A", "quantity": 1}]}
    POST /v1/stock:batch {"counts": [{"sku": "A", "on_shelf": 1}]}
    POST /v1/stock:batch {"counts": [{"sku": "A", "on_shelf": 1}], "overwrite": true}
    POST /v1/stock:batch {"counts": [{"sku": "A", "on_shelf": 1, "overwrite": true}]}
    PUT /v1/items/1/stock {"on_shelf": 1, "overwrite": true}
    PATCH /v1/items/sku:A {"cost": 1, "attributes": null, "if_unchanged": {"title": "a", "topic": "b", "cost": 1, "per_customer": 1, "sku": "A"}}
    POST /v1/items:batch {"items": [{"sku": "A", "if_unchanged": {"cost": 1}}], "existing": "update"}
    POST /v1/stock:batch {"counts": [{"sku": "A", "add_quantity": 1, "promised": true}]}
    PATCH /v1/items/1 {"add_quantity": -1, "promised": true, "accept_shortage": true}
    PATCH /v1/items/1 {"add_quantity": 1, "arrived": true}
    PUT /v1/channels/ebay/orders/7 {"version": 1, "lines": [{"quantity": 1}]}
    PUT /v1/channels/till/orders/7 {"version": 1, "lines": [{"quantity": -2, "total": -9}]}
    PUT /v1/channels/till/orders/8 {"version": 1, "lines": [{"quantity": 1, "shipped": 0}]}
    DELETE /v1/items/sku:A?end_holds=true
    POST /v1/items/sku:A/open
    DELETE /v1/locations/north
    PATCH /v1/shop {"erase_after_days": 30, "confirm_erasure": true}
    POST /v1/holds:release {"by": "till", "after": "0198c5e0-0000-7000-8000-000000000002"}
"#;

/// Each field of `value` by its path, with a copy of `value` in which that field is changed or left out.
fn variations(value: &Value) -> Vec<(String, Value)> {
    let mut all = Vec::new();
    match value {
        Value::Object(fields) => {
            for (name, field) in fields {
                let mut copy = fields.clone();
                copy.remove(name);
                all.push((format!(".{name}"), copy.clone().into()));
                for (path, changed) in variations(field) {
                    copy.insert(name.clone(), changed);
                    all.push((format!(".{name}{path}"), copy.clone().into()));
                }
            }
        }
        Value::Array(elements) => {
            for (at, element) in elements.iter().enumerate() {
                all.push((String::new(), [&elements[..at], &elements[at + 1..]].concat().into()));
                for (path, changed) in variations(element) {
                    let mut copy = value.clone();
                    copy[at] = changed;
                    all.push((path, copy));
                }
            }
        }
        Value::Bool(flag) => all.push((String::new(), json!(!flag))),
        Value::Number(number) => all.push((String::new(), json!(number.as_i64().unwrap() + 1))),
        Value::String(text) if text == "start" => all.push((String::new(), json!("now"))),
        Value::String(text) => all.push((String::new(), json!(format!("{text}x")))),
        Value::Null => {}
    }
    all
}

/// Notes the value of each `Record.field`. The derived `Debug` lists them all, one on a line.
fn note_values(action: &Action, values: &mut BTreeMap<String, BTreeSet<String>>) {
    let text = format!("{action:#?}");
    let lines = Vec::from_iter(text.lines().map(|line| (line.len() - line.trim_start().len(), line.trim())));
    for (at, (indent, line)) in lines.iter().enumerate() {
        let Some((field, start)) = line.split_once(": ").filter(|_| !line.starts_with('"')) else { continue };
        let (_, parent) = lines[..at].iter().rfind(|(outer, _)| outer < indent).unwrap();
        let record = parent.rsplit(' ').nth(1).unwrap_or_default();
        let rest = lines[at + 1..].iter().take_while(|(inner, _)| inner > indent).map(|(_, line)| *line);
        values.entry(format!("{record}.{field}")).or_default().insert([start].into_iter().chain(rest).collect());
    }
}

#[tokio::test]
async fn requests_and_commands_have_the_same_fields() {
    let described = Described::open("").await;
    described.subscribe_example().await;
    let writes = described.operations().into_iter().filter(|(_, method, _)| method != Method::GET);
    let mut requests = Vec::from_iter(writes.map(|(path, method, operation)| {
        (method, described.example(path), operation["requestBody"]["content"]["application/json"]["example"].clone())
    }));
    requests.extend(MORE_REQUESTS.trim().lines().map(|line| {
        let mut words = line.trim().splitn(3, ' ');
        (
            words.next().unwrap().parse().unwrap(),
            words.next().unwrap().to_owned(),
            words.next().map_or(Value::Null, value),
        )
    }));
    // The other requests need what these remove.
    requests.sort_by_key(|(method, ..)| method == Method::DELETE);

    let (mut values, mut is_used) = (BTreeMap::new(), BTreeMap::<_, bool>::new());
    for (method, path, body) in requests {
        let mut action_of = async |body: &Value| {
            let text = if body.is_null() { String::new() } else { body.to_string() };
            described.frontend.json(method.clone(), &path, &text).await;
            let mut action = described.frontend.catalog.with(|state| state.last_action.take())?;
            note_values(&action, &mut values);
            // It is new in each request.
            if let Action::ChangeWebhook(change) = &mut action {
                change.secret = None;
            }
            Some(action)
        };
        let original = action_of(&body).await;
        for (field, changed) in variations(&body) {
            let differs = action_of(&changed).await.is_some_and(|action| Some(action) != original);
            *is_used.entry(format!("{path}{field}")).or_default() |= differs;
        }
    }
    let is_dropped = |field: &&String| {
        !is_used.iter().any(|(other, used)| *used && (other == *field || other.starts_with(&format!("{field}."))))
    };
    let constant = values.iter().filter(|(_, values)| values.len() < 2).map(|(field, _)| field);
    let unused = Vec::from_iter(is_used.keys().filter(is_dropped).chain(constant).cloned());
    let exempt = [
        // An erasure sends the ids of the customer's orders in place of the name.
        "/v1/customers:erase.customer",
        "Erasure.ids",
        // It decides whether there is a command.
        "/v1/shop.confirm_erasure",
        // It becomes the id of the command.
        "idempotency_key",
        // These come from a header, and from the text of a cursor.
        "if_match",
        "Version.n",
        "Cursor.step",
        // Only the compatible routes set it.
        "ItemPatch.may_presume",
        // The leader sets these.
        "Opening.if_due",
        "Opening.seed",
        "ShopPatch.close",
    ];
    assert_exempt(&unused, &exempt);
}
