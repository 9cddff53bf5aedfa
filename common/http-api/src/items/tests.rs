//! The exact bodies of items, and malformed requests.

use catalog_model::{
    Change, MAX_NUMBER, MAX_QUERY, MAX_QUERY_WORDS, Stock, Version,
    v2::{Action, ItemPatch, ItemQuery, NewItem, Outcome},
    words,
};

use super::*;
use crate::refusals::refusal_of;

fn item() -> Item {
    Item {
        item_number: 4,
        title: "A \"b\"".into(),
        topic: "x".into(),
        cost: 2,
        quantity: 10,
        version: Version { revision: 41, n: 3 },
    }
}

#[test]
fn items_and_pages_are_exact() {
    let expected = r#"{"item_number":4,"title":"A \"b\"","topic":"x","cost":2,"quantity":10,"revision":41}"#;
    assert_eq!(item_json(&ItemDetails::new(item())), expected);
    assert_eq!(etag(&item()), "\"41.3\"");
    let page = format!(r#"{{"items":[{expected}],"next":"4","revision":44}}"#);
    assert_eq!(page_json(&[ItemDetails::new(item())], &Default::default(), true, 44), page);
    assert_eq!(page_json(&[], &Default::default(), false, 44), r#"{"items":[],"next":null,"revision":44}"#);
}

#[test]
fn stock_is_exact() {
    let stock = |per_customer| {
        to_bytes(&json::Stock::new(Stock { available: 98, held: 2, per_customer }, &Default::default(), 41))
    };
    assert_eq!(stock(None), r#"{"available":98,"held":2,"on_hand":100,"revision":41}"#);
    assert_eq!(stock(Some(4)), r#"{"available":98,"held":2,"on_hand":100,"per_customer":4,"revision":41}"#);
}

#[test]
fn events_are_exact() {
    let gone = Change::Withdrawn { item_number: 5, topic: "y".into(), version: Version { revision: 41, n: 4 } };
    let event = Event { revision: 41, changes: vec![Change::Put { item: item(), old_topic: None }, gone] };
    let expected = r#"{"revision":41,"changes":[{"type":"put","item_number":4,"title":"A \"b\"","topic":"x","cost":2,"quantity":10,"revision":41,"n":3},{"type":"withdrawn","item_number":5,"topic":"y","n":4}]}"#;
    assert_eq!(event_json(&event), expected);
}

#[test]
fn page_parameters_are_checked() {
    let ask = |limit, after| parse_page(ItemPage { limit, after, ..ItemPage::default() });
    let view = |after, limit| ItemQuery::new(None, None, after, Some(limit));
    assert_eq!(ask(None, None), Ok(view(None, 100)));
    assert_eq!(ask(Some("1000"), Some("7")), Ok(view(Some(7), 1000)));
    for (limit, after) in [("0", "1"), ("1001", "1"), ("+1", "1"), ("", "1"), ("1", ""), ("1", "x"), ("1", "-1")] {
        assert_eq!(ask(Some(limit), Some(after)).map_err(|p| p.status), Err(400), "{limit} {after}");
    }
}

#[test]
fn search_limits_are_checked() {
    let ask = |q: &str| parse_page(ItemPage { q: Some(q), ..ItemPage::default() }).map_err(|p| (p.status, p.detail));
    let view = |q: &str| ItemQuery::new(None, Some(q.into()), None, Some(DEFAULT_PAGE));
    for good in
        ["", "  ", "a b", &"ä".repeat(MAX_QUERY / 2), &"a ".repeat(MAX_QUERY_WORDS), &"- ".repeat(MAX_QUERY / 2)]
    {
        assert_eq!(ask(good), Ok(view(good)), "{good}");
    }
    let (long, many) = ("a".repeat(MAX_QUERY + 1), "a,".repeat(MAX_QUERY_WORDS + 1));
    assert_eq!(ask(&long), Err((400, "q is longer than 256 bytes: search for fewer words".to_owned())));
    assert_eq!(ask(&many), Err((400, "q has more than 32 words: search for fewer".to_owned())));
}

#[test]
fn words_are_runs_of_letters_and_digits_without_accents_or_case() {
    let all = |text| words(text).collect::<Vec<_>>();
    for (text, expected) in [
        ("", vec![]),
        (" -_!… ", vec![]),
        ("How to get 677 in 20", vec!["how", "to", "get", "677", "in", "20"]),
        ("Tünnes & SCHÄL's", vec!["tunnes", "schal", "s"]),
        ("Café noir", vec!["cafe", "noir"]),
        ("Cafe\u{301} cre\u{300}me", vec!["cafe", "creme"]),
        ("two\u{a0}words\ttwo", vec!["two", "words", "two"]),
        // The final sigma equals the normal one. Otherwise, ΟΔΟΣ would not be a prefix of ΟΔΟΣΉΜΑΝΣΗ.
        ("ΟΔΟΣ οδός", vec!["οδοσ", "οδοσ"]),
        ("İstanbul ISPARTA", vec!["istanbul", "isparta"]),
        ("Straße STRASSE", vec!["strasse", "strasse"]),
        ("Łódź Ærø", vec!["łodz", "ærø"]),
        // Compatibility forms of ordinary characters.
        ("ﬁne ＣＤ Ⅳ m²", vec!["fine", "cd", "iv", "m2"]),
        // Marks that form another letter are kept and composed.
        ("日本語のガイド か\u{3099}", vec!["日本語のガイド", "が"]),
        ("हिन्दी \u{958} क\u{93c}", vec!["हिन्दी", "क\u{93c}", "क\u{93c}"]),
        ("한글 \u{1112}\u{1161}\u{11ab}", vec!["한글", "한"]),
        ("a ❤\u{fe0f} b", vec!["a", "b"]),
    ] {
        assert_eq!(all(text), expected, "{text}");
    }
}

#[test]
fn a_query_is_text() {
    for (query, is_text) in
        [("", true), ("q=%C3%A4+b&topic=ä", true), ("q=100%", true), ("q=%ff", false), ("q=%C3&topic=%A4", false)]
    {
        assert_eq!(check_encoding(query).is_ok(), is_text, "{query}");
    }
}

#[test]
fn bodies_of_new_items() {
    let status = |body: &str| parse_new_item(body.as_bytes()).map(|_| 0).map_err(|p| p.status);
    let good = r#"{"title": "t", "topic": "x", "cost": 0, "quantity": 9007199254740992}"#;
    let expected = Action::AddItem(NewItem::new(None, "t".into(), "x".into(), 0, MAX_NUMBER));
    assert_eq!(parse_new_item(good.as_bytes()), Ok(expected));
    for (body, expected) in [
        ("", 400),
        ("[]", 400),
        (r#"["t", "x", 1, 1]"#, 400),
        ("{}", 400),
        (r#"{"title": 1, "topic": "x", "cost": 1, "quantity": 1}"#, 400),
        (r#"{"title": "t", "topic": "x", "cost": "1", "quantity": 1}"#, 400),
        (r#"{"title": "t", "topic": "x", "cost": 1, "quantity": 1, "more": 1}"#, 400),
        (r#"{"title": "t", "topic": "x", "cost": 1, "quantity": 1} x"#, 400),
        (r#"{"title": "", "topic": "x", "cost": 1, "quantity": 1}"#, 422),
        (r#"{"title": "t", "topic": "", "cost": 1, "quantity": 1}"#, 422),
        (r#"{"title": "t", "topic": "x", "cost": -1, "quantity": 1}"#, 422),
        (r#"{"title": "t", "topic": "x", "cost": 1, "quantity": 1.5}"#, 422),
        (r#"{"title": "t", "topic": "x", "cost": 1, "quantity": 9007199254740993}"#, 422),
        (r#"{"title": "t", "topic": "x", "cost": 1, "quantity": 99999999999999999999999}"#, 422),
        (r#"{"item_number": 0, "title": "t", "topic": "x", "cost": 1, "quantity": 1}"#, 422),
    ] {
        assert_eq!(status(body), Err(expected), "{body}");
    }
    let long = format!(r#"{{"title": "{}", "topic": "x", "cost": 1, "quantity": 1}}"#, "t".repeat(1025));
    assert_eq!(status(&long), Err(422));
    assert_eq!(status(&" ".repeat(65_537)), Err(413));
}

#[test]
fn bodies_of_changes() {
    let parse = |body: &str| parse_change(4, None, body.as_bytes()).map_err(|p| p.status);
    let mut patch = ItemPatch::new(4);
    (patch.cost, patch.add_quantity) = (Some(1), Some(-3));
    let expected = Action::ChangeItem(patch);
    assert_eq!(parse(r#"{"cost": 1, "add_quantity": -3}"#), Ok(expected));
    assert_eq!(parse(r#"{"cost": 1.0, "add_quantity": -3.0}"#), parse(r#"{"cost": 1, "add_quantity": -3}"#));
    assert_eq!(parse("{}"), Err(400));
    assert_eq!(parse(r#"{"quantity": 1}"#), Err(400));
    assert_eq!(parse(r#"{"cost": -1}"#), Err(422));
    assert_eq!(parse(r#"{"title": ""}"#), Err(422));
    assert_eq!(parse(r#"{"add_quantity": 9007199254740993}"#), Err(422));
}

#[test]
fn a_limit_is_set_ended_or_left_alone() {
    let parse = |body: &str| parse_change(4, None, body.as_bytes()).map_err(|problem| (problem.status, problem.detail));
    let expected = |cost, per_customer| {
        let mut patch = ItemPatch::new(4);
        (patch.cost, patch.per_customer) = (cost, Some(per_customer));
        Action::ChangeItem(patch)
    };
    assert_eq!(parse(r#"{"per_customer": 4}"#), Ok(expected(None, Some(4))));
    assert_eq!(parse(r#"{"per_customer": null}"#), Ok(expected(None, None)));
    assert_eq!(parse(r#"{"per_customer": 1.0, "cost": 2}"#), Ok(expected(Some(2), Some(1))));
    assert!(matches!(parse(r#"{"cost": 2}"#), Ok(Action::ChangeItem(ItemPatch { per_customer: None, .. }))));
    for wrong in ["0", "-1", "1.5", "9007199254740993"] {
        let (status, detail) = parse(&format!("{{\"per_customer\": {wrong}}}")).unwrap_err();
        assert!(status == 422 && detail.ends_with("or null to end the limit"), "{wrong}: {detail}");
    }
    assert_eq!(parse(r#"{"per_customer": "4"}"#).map_err(|(status, _)| status), Err(400));
}

#[test]
fn conditions() {
    let version = |revision, n| Some(Version { revision, n });
    let parse = |text| parse_if_match(Some(text)).map_err(|p| p.status);
    assert_eq!(parse_if_match(None), Ok(None));
    assert_eq!(parse("*"), Ok(None));
    assert_eq!(parse("\"12.3\""), Ok(version(12, 3)));
    for never in ["W/\"12.3\"", "\"\"", "\"abc\"", "\"12\""] {
        assert_eq!(parse(never), Ok(version(0, 0)), "{never}");
    }
    for wrong in ["", "12.3", "\"", "\"12.3", "\"1.0\", \"2.0\""] {
        assert_eq!(parse(wrong), Err(400), "{wrong}");
    }
    assert!(tags_match("\"1.0\", W/\"41.3\"", &etag(&item())) && tags_match("*", "\"1.0\""));
    assert!(!tags_match("\"1.0\"", &etag(&item())));
}

#[test]
fn refusals_have_their_status() {
    let status = |outcome: Outcome| refusal_of(&outcome).map(|problem| problem.status);
    assert_eq!(status(Outcome::Released), None);
    assert_eq!(status(Outcome::NoSuchItem { item_number: 1 }), Some(404));
    assert_eq!(status(Outcome::NumberTaken { item_number: 1 }), Some(409));
    assert_eq!(status(Outcome::BelowZero { item_number: 1, left: 0 }), Some(409));
    assert_eq!(status(Outcome::ChangedSince { version: Version { revision: 1, n: 0 } }), Some(412));
    assert_eq!(status(Outcome::TooLarge), Some(422));
}

/// A return that is blindly sent again with a new key could count twice.
#[test]
fn an_expired_request_is_not_simply_to_be_sent_again() {
    let problem = crate::selling::return_of(&Outcome::Expired).unwrap_err();
    assert!(problem.detail.contains("check whether it took effect"), "{problem}");
}
