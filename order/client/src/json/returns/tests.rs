//! The bodies of returns and cancellations, and what is refused.

use std::sync::Arc;

use catalog_model::{Buyer, CommandId, FullOrder, Line, Order, OrderLine, Version};
use serde_json::{Value, json};

use super::*;

const ID: OrderId = CommandId(7);

fn order() -> FullOrder {
    let lines = vec![OrderLine { item_number: 1, title: "A".into(), quantity: 2, unit_cost: 5 }];
    let order = Order { id: ID, version: Version { revision: 41, n: 0 }, time_ms: 0, lines };
    FullOrder { order, buyer: Buyer::default(), returned: vec![Line { item_number: 1, quantity: 2 }] }
}

#[test]
fn bodies_of_returns() {
    let parse = |body: &str| parse_return(ID, Some("application/json"), body.as_bytes());
    let expected = |lines: &[(u64, u64)], restock| {
        let line = |&(item_number, quantity): &(u64, u64)| Line { item_number, quantity };
        Ok(Action::Return { order: ID, lines: lines.iter().map(line).collect(), restock })
    };
    assert_eq!(parse_return(ID, None, b""), expected(&[], true));
    assert_eq!(parse("{}"), expected(&[], true));
    assert_eq!(parse(r#"{"restock": false}"#), expected(&[], false));
    assert_eq!(parse(r#"{"lines": [{"item_number": 1, "quantity": 2}]}"#), expected(&[(1, 2)], true));
    for (body, status) in [
        (r#"{"lines": []}"#, 422),
        (r#"{"lines": [{"item_number": 1, "quantity": 0}]}"#, 422),
        (r#"{"lines": [{"item_number": 1}]}"#, 400),
        (r#"{"lines": [{"item_number": 1, "quantity": 1, "max_unit_cost": 1}]}"#, 400),
        (r#"{"restock": 1}"#, 400),
        ("[]", 400),
    ] {
        assert_eq!(parse(body).map_err(|problem| problem.status), Err(status), "{body}");
    }
    assert_eq!(parse_return(ID, None, b"{}").map_err(|problem| problem.status), Err(415));
}

#[test]
fn answers_to_returns_and_cancellations() {
    let value = |success: Success| serde_json::from_slice::<Value>(&success.body).unwrap();
    let outcome = Outcome::Returned(Arc::new(order()));
    let left = value(returned(&outcome).unwrap());
    assert_eq!(left["returned"], json!([{"item_number": 1, "quantity": 2}]));
    let id = ID.to_string();
    assert_eq!(value(cancelled(ID, &outcome).unwrap()), json!({"id": id, "cancelled": true, "order": left}));
    assert_eq!(value(cancelled(ID, &Outcome::Voided).unwrap()), json!({"id": id, "cancelled": true, "order": null}));
    let refused = returned(&Outcome::NotBought { item_number: 1, left: 0 }).unwrap_err();
    assert_eq!((refused.status, refused.code), (409, "not-bought"));
    assert_eq!((&refused.members["item_number"], &refused.members["left"]), (&json!(1), &json!(0)));
    assert_eq!(returned(&Outcome::NoSuchOrder).map_err(|problem| problem.code), Err("no-such-order"));
    assert!(returned(&Outcome::TooLarge).unwrap_err().detail.contains("stock"));
}
