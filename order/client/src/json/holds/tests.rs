//! The bodies of holds, to the byte, and what is refused.

use std::sync::Arc;

use catalog_model::{Buyer, CommandId, GuardedLine, OrderLine, Purchase, Version};
use serde_json::{Value, json};

use super::*;

const ID: OrderId = CommandId(0x0123_4567_89ab_7def_8123_4567_89ab_cdef);

fn hold(left_ms: u64) -> Hold {
    Hold {
        id: ID,
        version: Version { revision: 41, n: 3 },
        time_ms: 1_709_210_096_007,
        lines: vec![OrderLine { item_number: 1, title: "A".into(), quantity: 2, unit_cost: 50 }],
        buyer: Buyer { customer: Some("ada".into()), note: None },
        left_ms,
    }
}

#[test]
fn a_hold_as_json() {
    let expected = r#"{"id":"01234567-89ab-7def-8123-456789abcdef","lines":[{"item_number":1,"title":"A","quantity":2,"unit_cost":50}],"total":100,"seconds_left":600,"revision":41,"time":"2024-02-29T12:34:56.007Z","customer":"ada","state":"held"}"#;
    assert_eq!(std::str::from_utf8(&hold_json(&hold(600_000))).unwrap(), expected);
    for (left_ms, seconds) in [(0, 0), (1, 1), (1000, 1), (1001, 2)] {
        let body: Value = serde_json::from_slice(&hold_json(&hold(left_ms))).unwrap();
        assert_eq!(body["seconds_left"], seconds, "{left_ms}");
    }
}

#[test]
fn a_page_of_holds() {
    let page: Value = serde_json::from_slice(&holds_json(&[hold(1)], true, 44)).unwrap();
    assert_eq!((&page["next"], &page["revision"]), (&json!(ID.to_string()), &json!(44)));
    assert_eq!(holds_json(&[], false, 44), br#"{"holds":[],"next":null,"revision":44}"#);
    let after = ID.to_string();
    assert_eq!(parse_hold_page(Some("7"), Some(&after)), Ok(ReadScope::Holds { after: Some(ID), limit: 7 }));
    for (limit, after) in [(Some("0"), None), (Some("1001"), None), (None, Some("")), (None, Some("41.3"))] {
        assert_eq!(parse_hold_page(limit, after).map_err(|problem| problem.status), Err(400), "{limit:?} {after:?}");
    }
}

#[test]
fn bodies_of_holds() {
    let parse = |body: &str| parse_hold(Some("application/json"), body.as_bytes());
    let expected = |seconds| {
        let lines = vec![GuardedLine { item_number: 1, quantity: 2, max_unit_cost: None }];
        Ok(Action::Hold { purchase: Purchase { lines, buyer: Buyer::default() }, seconds })
    };
    assert_eq!(parse(r#"{"lines": [{"item_number": 1, "quantity": 2}]}"#), expected(600));
    assert_eq!(parse(r#"{"lines": [{"item_number": 1, "quantity": 2}], "seconds": 86400}"#), expected(86_400));
    for seconds in ["0", "86401", "1.5", "-1", "99999999999"] {
        let body = format!("{{\"lines\": [{{\"item_number\": 1, \"quantity\": 2}}], \"seconds\": {seconds}}}");
        let refused = parse(&body).unwrap_err();
        assert_eq!((refused.status, refused.detail.as_str()), (422, "seconds must be an integer from 1 to 86400"));
        let body = format!("{{\"seconds\": {seconds}}}");
        let refused = parse_extension(ID, Some("application/json"), body.as_bytes());
        assert_eq!(refused.map_err(|problem| problem.status), Err(422));
    }
    assert_eq!(parse(r#"{"lines": []}"#).unwrap_err().detail, "a hold has 1 to 100 lines, not 0");
    assert_eq!(parse("{}").unwrap_err().status, 400);
    let extend = |body: &[u8]| parse_extension(ID, Some("application/json"), body).map_err(|problem| problem.status);
    assert_eq!(extend(br#"{"seconds": 60}"#), Ok(Action::ExtendHold { hold: ID, seconds: 60 }));
    assert_eq!((extend(b"{}"), extend(b"")), (Err(400), Err(400)));
}

#[test]
fn answers_about_holds() {
    let outcome = Outcome::Held(Arc::new(hold(1)));
    let made = held(ID, &outcome).unwrap();
    assert_eq!((made.status, made.location), (201, Some(format!("/v1/holds/{ID}"))));
    assert_eq!(extended(ID, &outcome).map(|success| (success.status, success.body)), Ok((200, made.body)));
    assert_eq!(released(ID, &Outcome::Released).map(|success| (success.status, success.body)), Ok((204, vec![])));
    let bought = held(ID, &Outcome::AlreadyBought).unwrap_err();
    assert_eq!((bought.status, bought.code, &bought.members["order"]), (409, "already-bought", &json!(ID.to_string())));
    let full = held(ID, &Outcome::TooManyHolds).unwrap_err();
    assert_eq!((full.status, full.code), (429, "too-many-holds"));
    let gone = released(ID, &Outcome::NoSuchHold).unwrap_err();
    assert_eq!((gone.status, gone.code), (404, "no-such-hold"));
}
