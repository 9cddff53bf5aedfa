//! Every operation of the OpenAPI document, with each of its parameters and fields, against each right, at each kind of
//! server.
//!
//! The requests come from the document, so new ones are tried by themselves. The expected rights are copied from
//! `docs/operator/security.md`, and not from the document, which is derived from the code under test.

use serde_json::{Value, json};
use tests::{Options, TestCluster};

use crate::stranger::{client, edit_layout, status, token};

/// Each single right, and the pairs that some requests need.
const TOKENS: [&str; 11] = [
    "browse",
    "read",
    "buy",
    "price",
    "stock",
    "edit",
    "operate",
    "buy,price",
    "buy,edit",
    "buy,stock",
    "operate,read",
];
/// A space in the rights means "or", and a comma "and".
const OPERATIONS: [(&str, &str); 11] = [
    ("", "describeProblem getAccess isAlive isReady getDescription"),
    ("browse read", "listItems countItems getItem getStock getShop getWaitingList listLocations watchItems"),
    (
        "read",
        "listChangedItems exportItems listOrders listHolds countHolds getRetention readJournal getSales getPastStock \
         exportOrders exportSales exportStock",
    ),
    ("read buy", "getOrder getHold listShipments getChannelOrder"),
    ("buy,stock buy,edit", "reportOrder"),
    ("buy,price buy,edit", "refundOrder"),
    ("buy", "placeOrder placeOrders returnUnits cancelOrder holdUnits releaseHold extendHold buyHold"),
    (
        "stock edit",
        "changeItem previewImport countStock countStocks transferUnits shipUnits changeShipment cancelShipment reallocateUnits",
    ),
    (
        "edit",
        "addItem importItems withdrawItem changeShop eraseCustomer eraseOrder previewErasure releaseHolds openSale putLocation removeLocation",
    ),
    ("operate", "getCluster getMetrics"),
    (
        "operate,read",
        "listWebhooks addWebhook getWebhook removeWebhook changeWebhook seekWebhook testWebhook rotateWebhookSecret",
    ),
];

/// The rights that the operation and its query need. Every server checks them, even one that lacks the route.
fn rights_for_query(operation: &str, query: &str) -> &'static str {
    let query = Vec::from_iter(url::form_urlencoded::parse(query.as_bytes()));
    let has = |name: &str, value: &str| query.contains(&(name.into(), value.into()));
    match operation {
        "placeOrder" | "buyHold" if has("ahead", "true") => "buy,edit",
        "listItems" | "countItems" if has("on_sale", "false") || has("on_sale", "any") => "read",
        _ => {
            let row = OPERATIONS.iter().find(|(_, names)| names.split(' ').any(|name| name == operation));
            row.unwrap_or_else(|| panic!("add {operation} to OPERATIONS, with the rights that the manual names")).0
        }
    }
}

/// The rights that a body needs besides, at the servers that read it.
fn rights_for_body(operation: &str, body: &Value, node: &str) -> &'static str {
    let is_about_stock = |name: &String| {
        ["add_quantity", "location", "reason", "promised", "arrived", "accept_shortage"].contains(&name.as_str())
    };
    let sets_prices =
        ["unit_cost", "total", "discount"].iter().any(|name| body.to_string().contains(&format!("{name:?}")));
    match (operation, node) {
        ("placeOrder" | "holdUnits", "frontend-1" | "order-1") | ("placeOrders", "frontend-1") if sets_prices => {
            "price edit"
        }
        ("changeItem", "frontend-1") if !body.as_object().unwrap().keys().all(is_about_stock) => "edit",
        _ => "",
    }
}

fn permits(token: &str, needed: &str) -> bool {
    needed.is_empty() || needed.split(' ').any(|all| all.split(',').all(|right| token.split(',').any(|it| it == right)))
}

/// Each value of each parameter. A switch is also sent encoded and twice, because the gate and the route each parse the
/// query.
fn queries(operation: &Value) -> Vec<String> {
    // Order servers ignore a parameter that a route lacks, so every operation gets this one.
    let mut queries = vec![String::new(), "ahead=true".to_owned()];
    for parameter in operation["parameters"].as_array().into_iter().flatten().filter(|it| it["in"] == "query") {
        let (name, schema) = (parameter["name"].as_str().unwrap(), &parameter["schema"]);
        let values = match schema["enum"].as_array() {
            Some(values) => values.iter().map(|value| value.as_str().unwrap()).collect(),
            None if schema["type"] == "boolean" => vec!["true", "false"],
            None => vec!["1"],
        };
        queries.extend(values.iter().map(|value| format!("{name}={value}")));
        for (one, other) in [("true", "false"), ("false", "true")].into_iter().filter(|_| values.contains(&"true")) {
            queries.push(format!("{name}={one}&{name}={other}"));
            queries.push(format!("%{:x}{}={one}", name.as_bytes()[0], &name[1..]));
        }
    }
    queries
}

/// First a body that needs no further right, and then bodies with the other fields. The document's examples have all
/// fields.
fn bodies(operation: &Value) -> Vec<Value> {
    let example = &operation["requestBody"]["content"]["application/json"]["example"];
    if operation["operationId"] == "changeItem" {
        let fields = example.as_object().unwrap().iter().map(|(name, value)| json!({"add_quantity": 1, name: value}));
        return [json!({"add_quantity": 1})].into_iter().chain(fields).collect();
    }
    let Some(at) =
        ["/lines/0", "/orders/0/lines/0"].into_iter().find(|at| example.pointer(&format!("{at}/unit_cost")).is_some())
    else {
        return vec![example.clone()];
    };
    let order = at.trim_end_matches("/lines/0");
    let mut plain = example.clone();
    plain.pointer_mut(at).and_then(Value::as_object_mut).unwrap().remove("unit_cost");
    plain.pointer_mut(order).and_then(Value::as_object_mut).unwrap().remove("discount");
    let mut bodies = vec![plain; 6];
    bodies[1] = example.clone();
    bodies[2].pointer_mut(at).unwrap()["unit_cost"] = 0.into();
    *bodies[3].pointer_mut(at).unwrap() = json!({"sku": "A", "quantity": 1, "unit_cost": 0});
    bodies[4].pointer_mut(at).unwrap()["total"] = 0.into();
    bodies[5].pointer_mut(order).unwrap()["discount"] = 1.into();
    bodies
}

fn with_examples(path: &str, operation: &Value) -> String {
    operation["parameters"].as_array().into_iter().flatten().fold(path.to_owned(), |path, parameter| {
        let example = parameter["example"].to_string().replace('"', "");
        path.replace(&format!("{{{}}}", parameter["name"].as_str().unwrap()), &example)
    })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_operation_parameter_and_field_needs_its_rights_at_every_server() {
    // The layout allows no address for webhooks, so their examples send nothing.
    let mut cluster = TestCluster::prepare("operations", &Options::single().secure()).await;
    edit_layout(&mut cluster, |text| text.replace("[\"browse\"]", "[]"));
    cluster.start_all().await.unwrap();
    let mut senders = vec![("none", None)];
    for rights in TOKENS {
        senders.push((rights, Some(token(&cluster, &rights.replace(',', "-and-"), &["--can", rights]).await)));
    }
    let http = client(&cluster);
    let document: Value = http.get(cluster.front() + "/openapi.json").send().await.unwrap().json().await.unwrap();
    let (mut wrong, mut operations) = (Vec::new(), 0);
    for (path, methods) in document["paths"].as_object().unwrap() {
        for (method, operation) in methods.as_object().unwrap() {
            operations += 1;
            let (name, path) = (operation["operationId"].as_str().unwrap(), with_examples(path, operation));
            let (queries, bodies) = (queries(operation), bodies(operation));
            let by_query = queries.iter().map(|query| (query.as_str(), &bodies[0]));
            for (query, body) in by_query.chain(bodies[1..].iter().map(|body| ("", body))) {
                for node in ["frontend-1", "order-1", "catalog-1"] {
                    let needed = [rights_for_query(name, query), rights_for_body(name, body, node)];
                    for (rights, token) in &senders {
                        let url = format!("{}{path}?{query}", cluster.url(node));
                        let request = http.request(method.to_uppercase().parse().unwrap(), url);
                        let request = token.iter().fold(request, |request, token| request.bearer_auth(token));
                        let request = if body.is_null() { request } else { request.json(body) };
                        // Clients on the server's own machine need no right for monitoring.
                        let status = status(request.header("x-forwarded-for", "192.0.2.1")).await;
                        let is_permitted = needed.iter().all(|needed| permits(rights, needed));
                        let refusal = (!is_permitted).then_some(if token.is_some() { 403 } else { 401 });
                        if [401, 403].contains(&status).then_some(status) != refusal {
                            wrong.push(format!("{rights} got {status} at {node}: {name} ?{query} {body}"));
                        }
                    }
                }
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert_eq!(operations, OPERATIONS.iter().flat_map(|(_, names)| names.split(' ')).count());
}
