//! Compares filters, sales and stock with a full scan of the ledger and the journal.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use tests::{eventually, shop::Shop};

/// Places more orders than a query scans, so that answers come from the indexes. Then takes some back, and the store's
/// oldest order.
pub async fn sell_beyond_the_tail(shop: &Shop<'_>) {
    let item = json!({"title": "t".repeat(1000), "topic": "long", "cost": 7, "quantity": 2000});
    let item = shop.post("/v1/items", item).await.expect(201).json();
    let lines = |quantity: u64| json!([{"item_number": item["item_number"], "quantity": quantity}]);
    let orders: Vec<_> = (0..30).map(|n| json!({"lines": lines(2), "customer": format!("c{n}")})).collect();
    let mut placed = Value::Null;
    for _ in 0..20 {
        placed = shop.post("/v1/orders:batch", json!({"orders": orders})).await.expect(200).json();
    }
    let oldest = when_ready(shop, "/v1/orders?limit=1").await;
    for (order, action, body) in [
        (&placed["orders"][1]["order"], "returns", json!({"lines": lines(1)})),
        (&placed["orders"][2]["order"], "returns", json!({"restock": false})),
        (&oldest["orders"][0], "cancel", json!({"restock_shipped": true})),
    ] {
        shop.post(&format!("/v1/orders/{}/{action}", text(&order["id"])), body).await.expect(200);
    }
}

/// Nobody may write meanwhile.
pub async fn assert_reports_agree(shop: &Shop<'_>) {
    let entries = journal_that_sums_to_stock(shop).await;
    let orders = pages(shop, "/v1/orders?limit=100", "orders").await;
    let (mut of_orders, mut of_entries) = (Matches::new(), Matches::new());
    for order in &orders {
        let customer = order["customer"].as_str().map(|customer| ("customer", customer.to_owned()));
        let others = [("state", text(&order["state"]).to_owned()), ("from", format!("{0}&to={0}", day(order)))];
        let ready = list(&order["to_ship"]).next().map(|_| ("ready", order["waiting_for"].is_null().to_string()));
        // The filter `fulfilment=unshipped` also lists partly shipped orders, so it differs from the field.
        let shipped = order["fulfilment"].as_str().filter(|state| *state != "unshipped");
        let shipped = shipped.map(|state| ("fulfilment", state.to_owned()));
        add_matches(&mut of_orders, order, customer.into_iter().chain(ready).chain(shipped).chain(others));
    }
    for entry in &entries {
        add_matches(&mut of_entries, entry, [("kind", text(&entry["kind"]).to_owned())].into_iter());
    }
    for (filter, expected) in sample(of_orders) {
        assert_eq!(pages(shop, &format!("/v1/orders?limit=100{filter}"), "orders").await, expected, "{filter}");
    }
    for (filter, mut expected) in sample(of_entries) {
        expected.reverse();
        assert_eq!(journal(shop, &format!("{filter}&order=newest")).await, expected, "{filter}");
    }
    for (day, expected) in sales(&orders, &entries) {
        let sums = |row: &Value| {
            let sums = ["/sold/units", "/sold/amount", "/returned/units", "/returned/amount", "/net/amount"];
            let [sold_units, sold, returned_units, returned, net] = sums.map(|at| number(row.pointer(at).expect(at)));
            let refunded = row.pointer("/refunded/amount").map_or(0, number);
            let corrected = row.pointer("/corrected/amount").map_or(0, number);
            assert_eq!(net, sold - returned - refunded + corrected, "{row}");
            [sold_units, sold, returned_units, returned, refunded, corrected]
        };
        let path = format!("/v1/sales?from={day}&to={day}");
        let report = when_ready(shop, &format!("{path}&by=item&limit=1000")).await;
        let found: BTreeMap<_, _> = list(&report["rows"]).map(|row| (number(&row["item_number"]), sums(row))).collect();
        assert_eq!(found, expected, "{day}");
        let total = [0, 1, 2, 3, 4, 5].map(|at| expected.values().map(|sums| sums[at]).sum::<i64>());
        assert_eq!(sums(&when_ready(shop, &path).await["rows"][0]), total, "{day}");
    }
}

pub async fn journal(shop: &Shop<'_>, filter: &str) -> Vec<Value> {
    pages(shop, &format!("/v1/journal?limit=100{filter}"), "entries").await
}

/// Waits for the last opening.
async fn journal_that_sums_to_stock(shop: &Shop<'_>) -> Vec<Value> {
    let mut on_hand = BTreeMap::new();
    for item in pages(shop, "/v1/items?limit=1000&on_sale=any", "items").await {
        let item_number = number(&item["item_number"]);
        // The units of a kit are those of its parts.
        if !item["parts"].is_array() {
            on_hand.insert(item_number, number(&item["quantity"]));
        }
    }
    for line in pages(shop, "/v1/holds?limit=1000", "holds").await.iter().flat_map(|hold| list(&hold["lines"])) {
        on_hand.entry(number(&line["item_number"])).and_modify(|units| *units += number(&line["quantity"]));
    }
    // Units that a location sets aside are on hand, but not in the quantity.
    let entries = journal(shop, "").await;
    for line in entries.iter().flat_map(|entry| list(&entry["lines"])).filter(|line| line["locations"].is_array()) {
        let item = number(&line["item_number"]);
        // The entries of a withdrawn item must sum to 0.
        if let Some(units) = on_hand.get_mut(&item) {
            *units = number(&shop.get(&format!("/v1/items/{item}/stock")).await.json()["on_hand"]);
        }
    }
    eventually("the journal sums to the units on hand", || async {
        let (entries, mut rest) = (journal(shop, "").await, on_hand.clone());
        for line in entries.iter().flat_map(|entry| list(&entry["lines"])) {
            *rest.entry(number(&line["item_number"])).or_default() -= number(&line["on_hand_change"]);
        }
        rest.retain(|_, units| *units != 0);
        if rest.is_empty() { Ok(entries) } else { Err(format!("{rest:?}")) }
    })
    .await
}

/// The documents that match, by the name and the value of a filter.
type Matches = BTreeMap<&'static str, BTreeMap<String, Vec<Value>>>;

fn add_matches(matches: &mut Matches, document: &Value, filters: impl Iterator<Item = (&'static str, String)>) {
    let lines = list(&document["lines"]).chain(list(&document["basket"]));
    let items: BTreeSet<_> = lines.map(|line| ("item", line["item_number"].to_string())).collect();
    for (name, value) in filters.chain(items) {
        matches.entry(name).or_default().entry(value).or_default().push(document.clone());
    }
}

/// Up to 10 values of each filter.
fn sample(matches: Matches) -> impl Iterator<Item = (String, Vec<Value>)> {
    matches.into_iter().flat_map(|(name, values)| {
        let step = values.len().div_ceil(10);
        values.into_iter().step_by(step).map(move |(value, documents)| (format!("&{name}={value}"), documents))
    })
}

/// Units and amount sold, units and amount returned, and the amounts refunded and corrected, by day and item.
fn sales(orders: &[Value], entries: &[Value]) -> BTreeMap<String, BTreeMap<i64, [i64; 6]>> {
    let mut days = BTreeMap::<String, BTreeMap<_, [i64; 6]>>::new();
    let returns: Vec<_> = entries.iter().filter(|entry| ["return", "cancel"].contains(&text(&entry["kind"]))).collect();
    // A channel's order shows only its newest version, whereas sales count what each version has changed. With
    // a basket or a refund, only the journal says what each return was worth.
    let needs_journal = |order: &&Value| {
        order["reported"].is_object() || order["basket"].is_array() || order["refunded"].as_u64() > Some(0)
    };
    let (journalled, own): (Vec<_>, Vec<_>) = orders.iter().partition(needs_journal);
    for entry in entries.iter().filter(|entry| journalled.iter().any(|order| order["id"] == entry["order"])) {
        let at = match text(&entry["kind"]) {
            "order" | "correction" => 0,
            "return" | "cancel" | "refund" => 2,
            _ => continue,
        };
        for line in list(&entry["lines"]) {
            let units = number(&line["quantity"]);
            let sums = days.entry(day(entry).to_owned()).or_default().entry(number(&line["item_number"])).or_default();
            sums[at] += units;
            sums[at + 1] += units * number(&line["unit_cost"]);
            sums[4] += line["refunded"].as_i64().unwrap_or(0);
            sums[5] += line["corrected"].as_i64().unwrap_or(0);
        }
    }
    for order in own {
        for line in list(&order["lines"]) {
            let (item, cost) = (number(&line["item_number"]), number(&line["unit_cost"]));
            let units = |lines| {
                list(lines).find(|line| line["item_number"] == item).map_or(0, |line| number(&line["quantity"]))
            };
            let mut add = |when: &Value, at: usize, units: i64| {
                if units != 0 {
                    let sums = days.entry(day(when).to_owned()).or_default().entry(item).or_default();
                    sums[at] += units;
                    sums[at + 1] += units * cost;
                }
            };
            add(order, 0, units(&order["lines"]));
            // A return counts on its order's day unless the journal has it.
            add(order, 2, units(&order["returned"]));
            for entry in returns.iter().filter(|entry| entry["order"] == order["id"]) {
                add(order, 2, -units(&entry["lines"]));
                add(entry, 2, units(&entry["lines"]));
            }
        }
    }
    days
}

async fn pages(shop: &Shop<'_>, path: &str, member: &str) -> Vec<Value> {
    let (mut all, mut after) = (Vec::new(), String::new());
    loop {
        let page = when_ready(shop, &format!("{path}{after}")).await;
        all.extend(list(&page[member]).cloned());
        if page["next"].is_null() || page["more"] == false {
            return all;
        }
        after = format!("&after={}", text(&page["next"]));
    }
}

async fn when_ready(shop: &Shop<'_>, path: &str) -> Value {
    eventually("the index is ready", || async {
        let response = shop.get(path).await;
        if [429, 503].contains(&response.status) { Err(response.text()) } else { Ok(response.expect(200).json()) }
    })
    .await
}

fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

fn text(value: &Value) -> &str {
    value.as_str().expect("a text")
}

fn number(value: &Value) -> i64 {
    value.as_i64().expect("a number")
}

fn day(document: &Value) -> &str {
    &text(&document["time"])[..10]
}
