//! The bodies of orders, to the byte, and what is refused.

use catalog_model::{
    Action, Buyer, CommandId, FullOrder, GuardedLine, InvalidKey, KeyOrigin, Line, MAX_NUMBER, Order, OrderLine,
    Outcome, Purchase, Version, protocol::ReadScope,
};
use http_api::body::MAX_BODY;
use proptest::prelude::*;
use serde_json::{Value, json};

use super::*;
use crate::NotPlaced;

fn order() -> Order {
    let line =
        |item_number, quantity, unit_cost| OrderLine { item_number, title: "A \"b\"".into(), quantity, unit_cost };
    Order {
        id: CommandId(0x0123_4567_89ab_7def_8123_4567_89ab_cdef),
        version: Version { revision: 41, n: 3 },
        time_ms: 1_709_210_096_007,
        lines: vec![line(1, 2, 50), line(4, 1, 2)],
    }
}

#[test]
fn an_order_as_json() {
    let expected = r#"{"id":"01234567-89ab-7def-8123-456789abcdef","lines":[{"item_number":1,"title":"A \"b\"","quantity":2,"unit_cost":50},{"item_number":4,"title":"A \"b\"","quantity":1,"unit_cost":2}],"total":102,"revision":41,"time":"2024-02-29T12:34:56.007Z"}"#;
    assert_eq!(std::str::from_utf8(&order_json(&order())).unwrap(), expected);
    let never = Order { time_ms: u64::MAX, ..order() };
    assert!(order_json(&never).ends_with(b"\"9999-12-31T23:59:59.999Z\"}"));
}

#[test]
fn an_order_has_what_is_known_of_it_beside_its_lines() {
    let full = |buyer, returned| FullOrder { order: order(), buyer, returned };
    assert_eq!(full_order_json(&full(Buyer::default(), vec![])), order_json(&order()));
    let buyer = Buyer { customer: Some("ada".into()), note: Some("a \"gift\"".into()) };
    let order = full(buyer, vec![Line { item_number: 1, quantity: 1 }]);
    let text = String::from_utf8(full_order_json(&order)).unwrap();
    let end = r#""customer":"ada","note":"a \"gift\"","returned":[{"item_number":1,"quantity":1}]}"#;
    assert!(text.ends_with(end), "{text}");
    let page: Value = serde_json::from_slice(&full_orders_json(&[order], true, 44)).unwrap();
    assert_eq!((&page["next"], &page["orders"][0]["customer"]), (&json!("41.3"), &json!("ada")));
}

#[test]
fn a_page_of_orders() {
    let page: Value = serde_json::from_slice(&orders_json(&[order()], true, 44)).unwrap();
    assert_eq!((&page["next"], &page["revision"]), (&json!("41.3"), &json!(44)));
    assert_eq!(page["orders"][0]["total"], 102);
    let last: Value = serde_json::from_slice(&orders_json(&[order()], false, 44)).unwrap();
    assert_eq!(last["next"], Value::Null);
    assert_eq!(orders_json(&[], true, 0), br#"{"orders":[],"next":null,"revision":0}"#);
}

#[test]
fn pages_are_asked_for_within_bounds() {
    let page = |limit, after| parse_page(limit, after).map_err(|problem| problem.status);
    assert_eq!(page(None, None), Ok(PageOf { after: None, limit: 100 }));
    let after = Some(Version { revision: 41, n: 3 });
    assert_eq!(page(Some("1000"), Some("41.3")), Ok(PageOf { after, limit: 1000 }));
    for limit in ["0", "1001", "-1", "+1", "", "x", "99999999999999999999"] {
        assert_eq!(page(Some(limit), None), Err(400), "{limit}");
    }
    for after in ["", "1", ".", "1.", ".1", "+1.1", "1.1.1", "1.4294967296", "a.b"] {
        assert_eq!(page(None, Some(after)), Err(400), "{after}");
    }
}

#[test]
fn orders_are_read_in_either_direction() {
    let page = PageOf { after: Some(Version { revision: 41, n: 3 }), limit: 7 };
    let oldest = ReadScope::Orders { after: page.after, limit: 7 };
    assert_eq!((page.view(None), page.view(Some("oldest"))), (Ok(oldest.clone()), Ok(oldest)));
    assert_eq!(page.view(Some("newest")), Ok(ReadScope::NewestOrders { before: page.after, limit: 7 }));
    assert_eq!(page.full_view(None), Ok(ReadScope::FullOrders { after: page.after, limit: 7 }));
    assert_eq!(page.full_view(Some("newest")), Ok(ReadScope::NewestFullOrders { before: page.after, limit: 7 }));
    for order in ["", "Newest", "desc"] {
        assert_eq!(page.view(Some(order)).map_err(|problem| problem.status), Err(400), "{order}");
        assert_eq!(page.full_view(Some(order)).map_err(|problem| problem.status), Err(400), "{order}");
    }
}

#[test]
fn bodies_of_orders() {
    let parse = |body: &str| parse_order(Some("application/json"), body.as_bytes());
    let line = |item_number, quantity| Line { item_number, quantity };
    assert_eq!(
        parse(r#" {"lines": [{"item_number": 1, "quantity": 2}, {"quantity": 9007199254740992, "item_number": 4}]}"#),
        Ok(vec![line(1, 2), line(4, MAX_NUMBER)])
    );
    for (body, status) in [
        ("", 400),
        ("[]", 400),
        ("{}", 400),
        (r#"[[{"item_number": 1, "quantity": 1}]]"#, 400),
        (r#"{"lines": {}}"#, 400),
        (r#"{"lines": [[1, 1]]}"#, 400),
        (r#"{"lines": [{"item_number": 1}]}"#, 400),
        (r#"{"lines": [{"item_number": "1", "quantity": 1}]}"#, 400),
        (r#"{"lines": [{"item_number": 1, "quantity": 1, "x": 1}]}"#, 400),
        (r#"{"lines": [{"item_number": 1, "quantity": 1}], "x": 1}"#, 400),
        (r#"{"lines": [{"item_number": 1, "quantity": 1}], "lines": []}"#, 400),
        (r#"{"lines": []}"#, 422),
        (r#"{"lines": [{"item_number": 0, "quantity": 1}]}"#, 422),
        (r#"{"lines": [{"item_number": 1, "quantity": 0}]}"#, 422),
        (r#"{"lines": [{"item_number": 1, "quantity": -1}]}"#, 422),
        (r#"{"lines": [{"item_number": 1, "quantity": 1.5}]}"#, 422),
        (r#"{"lines": [{"item_number": 1, "quantity": 9007199254740993}]}"#, 422),
        (r#"{"lines": [{"item_number": 1, "quantity": 9007199254740992}, {"item_number": 1, "quantity": 1}]}"#, 422),
    ] {
        assert_eq!(parse(body).map_err(|problem| problem.status), Err(status), "{body}");
    }
    let many = |n: usize| format!("{{\"lines\": [{}]}}", vec![r#"{"item_number": 1, "quantity": 1}"#; n].join(","));
    assert_eq!(parse(&many(100)).map(|lines| lines.len()), Ok(100));
    assert_eq!(parse(&many(101)).map_err(|problem| problem.status), Err(422));
    let status = |content_type, body: &[u8]| parse_order(content_type, body).map_err(|problem| problem.status);
    assert_eq!(status(None, b"{}"), Err(415));
    assert_eq!(status(Some("text/plain"), b"{}"), Err(415));
    assert_eq!(status(Some("application/json"), &[b' '; MAX_BODY + 1]), Err(413));
}

#[test]
fn an_order_may_have_a_buyer_and_guards_against_higher_prices() {
    let parse = |body: &str| parse_purchase(Some("application/json"), body.as_bytes());
    let plain =
        r#"{"lines": [{"item_number": 1, "quantity": 2, "max_unit_cost": null}], "customer": null, "note": null}"#;
    assert_eq!(parse(plain), Ok(Action::PlaceOrder { lines: vec![Line { item_number: 1, quantity: 2 }] }));
    let buy = |max_unit_cost, customer: Option<&str>, note: Option<&str>| {
        let lines = vec![GuardedLine { item_number: 1, quantity: 2, max_unit_cost }];
        Action::Buy(Purchase { lines, buyer: Buyer { customer: customer.map(Into::into), note: note.map(Into::into) } })
    };
    for (body, expected) in [
        (r#"{"lines": [{"item_number": 1, "quantity": 2, "max_unit_cost": 0}]}"#, buy(Some(0), None, None)),
        (r#"{"lines": [{"item_number": 1, "quantity": 2}], "customer": "ada"}"#, buy(None, Some("ada"), None)),
        (r#"{"lines": [{"item_number": 1, "quantity": 2}], "note": "\n"}"#, buy(None, None, Some("\n"))),
    ] {
        assert_eq!(parse(body), Ok(expected), "{body}");
        let refused = parse_order(Some("application/json"), body.as_bytes()).unwrap_err();
        assert!(refused.status == 400 && refused.detail.ends_with("leave them out"), "{refused:?}");
    }
    let named = |name: &str, text: &str| {
        let body = json!({"lines": [{"item_number": 1, "quantity": 2}], name: text}).to_string();
        parse(&body).map(drop).map_err(|problem| (problem.status, problem.detail))
    };
    for name in ["customer", "note"] {
        assert_eq!(named(name, &"ä".repeat(255)), Ok(()));
        for wrong in ["", &"ä".repeat(256)] {
            let (status, detail) = named(name, wrong).unwrap_err();
            assert!(status == 422 && detail.starts_with(name), "{detail}");
        }
    }
    for cost in ["-1", "1.5", "9007199254740993"] {
        let body = format!("{{\"lines\": [{{\"item_number\": 1, \"quantity\": 2, \"max_unit_cost\": {cost}}}]}}");
        let refused = parse(&body).unwrap_err();
        assert!(refused.status == 422 && refused.detail.starts_with("max_unit_cost"), "{refused:?}");
    }
}

#[test]
fn a_path_names_an_id_or_the_key_that_it_was_made_of() {
    let id = CommandId::from_key("drop-17/ada").unwrap();
    assert_eq!((parse_id("drop-17%2Fada"), parse_id(&id.to_string())), (Ok(id), Ok(id)));
    for wrong in ["", "a%20b", "%", "%ff", "%C3%A4", &"k".repeat(256)] {
        assert_eq!(parse_id(wrong).map_err(|problem| problem.status), Err(400), "{wrong}");
    }
}

#[test]
fn a_request_without_a_body_may_have_an_empty_one() {
    for body in ["", "\n", "{}", " { } "] {
        assert_eq!(check_no_body(body.as_bytes()), Ok(()), "{body}");
    }
    for body in ["[]", "null", "{", r#"{"restock": true}"#] {
        assert_eq!(check_no_body(body.as_bytes()).map_err(|problem| problem.status), Err(400), "{body}");
    }
}

#[test]
fn keys_of_clients_are_echoed_and_others_made() {
    let own = Key::of_header(Some(b"order-7")).unwrap();
    assert_eq!((own.text.as_str(), own.origin), ("order-7", KeyOrigin::Client));
    assert_eq!(own.id, CommandId::from_key("order-7").unwrap());
    let quoted = Key::of_header(Some(b"\"order-7\"")).unwrap();
    assert_eq!((quoted.text.as_str(), quoted.id), ("\"order-7\"", own.id));
    let made = Key::of_header(None).unwrap();
    assert_eq!((made.text, made.origin), (made.id.to_string(), KeyOrigin::Made));
    for header in [&b""[..], b"a b", b"\xff"] {
        assert_eq!(Key::of_header(Some(header)), Err(InvalidKey));
    }
}

#[test]
fn refusals_say_what_and_what_to_do() {
    let out_of_stock = Outcome::OutOfStock { item_number: 4, wanted: 3, left: 2 };
    let body: Value = serde_json::from_slice(&order_of(&out_of_stock).unwrap_err().body()).unwrap();
    let expected = json!({
        "type": "/problems/out-of-stock", "title": "Out of stock", "status": 409,
        "detail": "item 4: 3 wanted, 2 left", "item_number": 4, "wanted": 3, "left": 2, "held": 0, "waiting": 0,
    });
    assert_eq!(body, expected);
    let status = |outcome: Outcome| order_of(&outcome).map(|_| ()).map_err(|problem| problem.status);
    assert_eq!(status(Outcome::NoSuchItem { item_number: 1 }), Err(404));
    assert_eq!(status(Outcome::KeyReused), Err(422));
    assert_eq!(status(Outcome::Expired), Err(422));
    assert_eq!(status(Outcome::TooLarge), Err(422));
    assert_eq!(status(Outcome::Cancelled), Err(409));
    let fields = |outcome: Outcome| {
        let problem = order_of(&outcome).unwrap_err();
        (problem.status, problem.code, Value::Object(problem.members))
    };
    let price = Outcome::PriceChanged { item_number: 4, cost: 7, max_unit_cost: 5 };
    let expected = json!({"item_number": 4, "cost": 7, "max_unit_cost": 5});
    assert_eq!(fields(price), (409, "price-changed", expected));
    let limit = Outcome::LimitReached { item_number: 4, limit: 2, has: 1 };
    assert_eq!(fields(limit), (409, "limit-reached", json!({"item_number": 4, "limit": 2, "has": 1})));
    let nobody = Outcome::CustomerNeeded { item_number: 4 };
    assert_eq!(fields(nobody), (422, "customer-needed", json!({"item_number": 4})));
}

#[test]
fn what_can_be_sent_again_as_it_is_needs_no_key() {
    for (why, status) in
        [(NotPlaced::Overloaded, 429), (NotPlaced::Unavailable("no leader".into()), 503), (NotPlaced::Unknown, 503)]
    {
        let problem = not_settled(&why);
        assert!(problem.status == status && problem.detail.contains("send the same request again"), "{problem:?}");
        assert!(problem.members.is_empty());
    }
}

#[test]
fn what_settles_nothing_speaks_of_its_attempt_alone() {
    let (own, made) = (Key::of_header(Some(b"k")).unwrap(), Key::made());
    let said = |why: &NotPlaced, key: &Key| {
        let problem = not_placed(why, key);
        (problem.status, problem.to_string())
    };
    let unknown = "outcome-unknown: timed out waiting for a response; ask again with Idempotency-Key k".to_owned();
    assert_eq!(said(&NotPlaced::Unknown, &own), (503, unknown));
    for (why, status) in [(NotPlaced::Overloaded, 429), (NotPlaced::Unavailable("no leader".into()), 503)] {
        let (of_own, of_made) = (said(&why, &own), said(&why, &made));
        assert_eq!((of_own.0, of_made.0), (status, status));
        assert!(
            of_own.1.ends_with("; this attempt did nothing, but an earlier one may have: ask again under the same key")
        );
        assert!(of_made.1.ends_with("; nothing was done: try again later"), "nobody had this key before: {of_made:?}");
    }
}

proptest! {
    #[test]
    fn no_body_panics_and_every_order_read_is_within_bounds(body in prop::collection::vec(any::<u8>(), 0..200), lines in prop::collection::vec((any::<i64>(), any::<u64>()), 0..5)) {
        let _ = parse_order(Some("application/json"), &body);
        let lines: Vec<Value> = lines.iter().map(|(n, q)| json!({"item_number": n, "quantity": q})).collect();
        if let Ok(lines) = parse_order(Some("application/json"), json!({"lines": lines}).to_string().as_bytes()) {
            prop_assert!(lines.iter().all(|line| (1..=MAX_NUMBER).contains(&line.item_number)));
            prop_assert!(lines.iter().map(|line| line.quantity).max() <= Some(MAX_NUMBER));
        }
    }
}
