//! The requests of customers as HTTP. Each try sends the same bytes.

use std::fmt::Write;

use crate::history::{
    Item,
    selling::{Ask, Asked, Count, Wanted},
};

/// A request to the front end `server`.
pub(super) fn request(server: &str, asked: &Asked) -> Vec<u8> {
    let Asked { key, id, customer, ask, replaces, .. } = asked;
    let who = customer.as_ref().map_or_else(String::new, |name| format!(", \"customer\": \"{name}\""));
    let change = |item: &Item, what: &str| ("PATCH", format!("/v1/items/{item}"), format!("{{{what}}}"));
    let (method, path, body) = match ask {
        Ask::Hold(lines, seconds) => {
            let replaces = replaces.map_or_else(String::new, |old| format!(", \"replaces\": \"{old}\""));
            let body = format!("{{\"lines\": [{}], \"seconds\": {seconds}{who}{replaces}}}", wanted(lines));
            ("POST", "/v1/holds".to_owned(), body)
        }
        Ask::Order(lines) => ("POST", "/v1/orders".to_owned(), format!("{{\"lines\": [{}]{who}}}", wanted(lines))),
        Ask::Extend(seconds) => ("PATCH", format!("/v1/holds/{id}"), format!("{{\"seconds\": {seconds}}}")),
        Ask::BuyHold => ("POST", format!("/v1/holds/{id}/order"), String::new()),
        Ask::Release => ("DELETE", format!("/v1/holds/{id}"), String::new()),
        Ask::Return(lines, restock) => {
            let lines = lines.iter().map(|(item, units)| Wanted { item: *item, units: *units, max_cost: None });
            let lines = wanted(&lines.collect::<Vec<_>>());
            let body = format!("{{\"lines\": [{lines}], \"restock\": {restock}}}");
            ("POST", format!("/v1/orders/{id}/returns"), body)
        }
        // These customers bring everything back, and no count has seen it.
        Ask::Cancel => ("POST", format!("/v1/orders/{id}/cancel"), "{\"restock_shipped\": true}".to_owned()),
        Ask::SetCost(item, cost) => change(item, &format!("\"cost\": {cost}")),
        Ask::AddStock(item, delta) => change(item, &format!("\"add_quantity\": {delta}")),
        Ask::SetLimit(item, limit) => change(item, &format!("\"per_customer\": {limit}")),
        Ask::Count(Count { item, on_hand, if_on_hand, overwrite, end_holds }) => {
            let guard = if_on_hand.map_or_else(String::new, |units| format!(", \"if_on_hand\": {units}"));
            let row = format!("\"on_hand\": {on_hand}, \"without_committed\": true{guard}");
            let overwrite = if *overwrite { ", \"overwrite\": true" } else { "" };
            let options = format!("\"end_holds\": {end_holds}{overwrite}");
            // The key selects one of the two forms, so that a retry uses the same.
            if key.as_u128() & 1 == 0 {
                ("PUT", format!("/v1/items/{item}/stock"), format!("{{{row}, {options}}}"))
            } else {
                let body = format!("{{\"counts\": [{{\"item_number\": {item}, {row}}}], {options}}}");
                ("POST", "/v1/stock:batch".to_owned(), body)
            }
        }
    };
    let mut head = format!("{method} {path} HTTP/1.1\r\nhost: {server}\r\nidempotency-key: {key}\r\n");
    if !body.is_empty() {
        head.push_str("content-type: application/json\r\n");
    }
    format!("{head}content-length: {}\r\n\r\n{body}", body.len()).into_bytes()
}

fn wanted(lines: &[Wanted]) -> String {
    let mut text = String::new();
    for Wanted { item, units, max_cost } in lines {
        let comma = if text.is_empty() { "" } else { ", " };
        write!(text, "{comma}{{\"item_number\": {item}, \"quantity\": {units}").expect("text takes everything");
        if let Some(most) = max_cost {
            write!(text, ", \"max_unit_cost\": {most}").expect("text takes everything");
        }
        text.push('}');
    }
    text
}
