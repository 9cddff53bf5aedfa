//! Scenarios as lists of requests and their responses, on the real rules. Each response must match the OpenAPI
//! document.

use std::time::{SystemTime, UNIX_EPOCH};

use serde_json::Value;

use crate::{
    described::{Described, value},
    shop::NONE,
};

/// Plays `script` in a shop with shipments, whose item 1 is A, with no units, and whose item 3 is B, with 5. Both cost
/// 50.
pub async fn play(script: &str) -> Described {
    play_with("", script).await
}

/// Like [`play`], with `settings` as lines of the layout.
pub async fn play_with(settings: &str, script: &str) -> Described {
    let shop = Described::open(settings).await;
    let now_ms = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis();
    shop.frontend.catalog.with(|state| state.time_ms = now_ms.try_into().unwrap());
    shop.play(
        r#"
        PATCH /v1/shop {"shipments": true, "currency": "EUR"} => 200
        PATCH /v1/items/1 {"sku": "A", "add_quantity": -100} => 200
        PATCH /v1/items/3 {"sku": "B"} => 200
        "#,
    )
    .await;
    shop.play(script).await;
    shop
}

impl Described {
    /// Each line is `METHOD /path [key] [body] => status [part of the response]`, or a comment after `#`. The path
    /// `$ORDER` is that of the last order that a response was. `WAIT 5 seconds` and `WAIT 3 days` move the clock.
    /// `NAMES words` checks that the last response's `detail` has them. Returns the last response.
    pub async fn play(&self, script: &str) -> Value {
        let (mut response, mut order) = (NONE, String::new());
        for line in script.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#')) {
            if let Some(seconds) = line.strip_prefix("WAIT ").and_then(|rest| rest.strip_suffix(" seconds")) {
                self.frontend.catalog.with(|state| state.pass_seconds(seconds.parse().unwrap()));
                self.frontend.caught_up().await;
                continue;
            }
            if let Some(days) = line.strip_prefix("WAIT ").and_then(|rest| rest.strip_suffix(" days")) {
                self.frontend.catalog.with(|state| state.pass_days(days.parse().unwrap()));
                self.frontend.caught_up().await;
                continue;
            }
            if let Some(words) = line.strip_prefix("NAMES ") {
                assert!(response["detail"].as_str().unwrap().contains(words), "{line}\n{response}");
                continue;
            }
            let (request, expected) = line.split_once(" => ").unwrap();
            let ((request, body), (status, part)) = (split_json(request), split_json(expected));
            self.frontend.catalog.with(|state| state.time_ms += 1);
            // A failure shows the steps that led to it.
            println!("{line}");
            let reply = self.expect(&request.replace("$ORDER", &order), body, status.parse().unwrap(), NONE).await;
            response = if reply.body.is_empty() { NONE } else { value(&reply.body) };
            assert!(part.is_null() || has(&response, &part), "{line}\n{response}");
            if let (Some(id), true) = (response["id"].as_str(), response["total"].is_number()) {
                order = format!("/v1/orders/{id}");
            }
        }
        response
    }
}

fn split_json(text: &str) -> (&str, Value) {
    text.find(" {").map_or((text, NONE), |at| (&text[..at], value(&text[at..])))
}

/// Objects may have further members, and null stands for an absent one too. Arrays must have the same length.
fn has(whole: &Value, part: &Value) -> bool {
    match (whole, part) {
        (Value::Object(_), Value::Object(members)) => members.iter().all(|(name, member)| has(&whole[name], member)),
        (Value::Array(all), Value::Array(parts)) => {
            all.len() == parts.len() && all.iter().zip(parts).all(|(whole, part)| has(whole, part))
        }
        _ => whole == part,
    }
}
