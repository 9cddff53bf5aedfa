//! What to do after a refusal, in terms of this program. The store's own sentence speaks of HTTP, or names no next step.

use serde_json::Value;

use crate::wire::Problem;

/// What is wrong, and the next step.
pub fn of(problem: &Problem) -> String {
    let member = |name: &str| problem.members.get(name).map(plain).unwrap_or_default();
    let (detail, item) = (&problem.detail, member("item_number"));
    match problem.code.as_str() {
        "price-changed" => {
            let (cost, most) = (member("cost"), member("max_unit_cost"));
            format!(
                "item {item} costs {cost}, more than {most}, and nothing was done: to accept that, run it again with \
                 {item}@{cost}, and with a new --key if you gave one"
            )
        }
        "customer-needed" => format!("item {item} has a limit for each customer: say with --customer who buys"),
        "limit-reached" => format!("{detail}; catalogctl limit {item} none ends the limit"),
        "cancelled" => "it was cancelled before it came, and nothing was done: use a new --key".to_owned(),
        "no-such-hold" => format!("{detail}: see catalogctl holds"),
        "already-bought" => format!("{detail}: see catalogctl orders {}", member("order")),
        "no-such-order" => format!("{detail}: see catalogctl orders"),
        "token-needed" => {
            format!(
                "this needs a valid token that may {}: give one in CATALOG_STORE_TOKEN, or with --token",
                member("right")
            )
        }
        "not-permitted" => format!("{detail}: the operator makes one with catalogctl token add"),
        _ => detail.clone(),
    }
}

/// A member as text, without quotes.
fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}
