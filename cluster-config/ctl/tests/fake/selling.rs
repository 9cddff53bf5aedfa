//! Holds, returns and cancellations when answers are lost, and what refusals tell to do.

use serde_json::{Value, json};

use crate::{
    ctl,
    fake_store::{FakeStore, Reply, problem},
};

const ORDER: &str = r#"{"id": "0198c5e0-0000-7000-8000-000000000001", "lines": [{"item_number": 4, "title": "Four", "quantity": 3,
    "unit_cost": 2}], "total": 6, "revision": 11, "time": "2026-01-01T00:00:00.000Z", "customer": "ada\u001b[2J", "note": "a gift",
    "state": "partly-returned", "returned": [{"item_number": 4, "quantity": 1}]}"#;

fn refusal(status: u16, code: &str, members: Value) -> Reply {
    Reply::Answer(status, problem(status, code, members).to_string().leak())
}

#[test]
fn what_is_bought_and_held_is_sent_as_http_has_it() {
    let store = FakeStore::open(4);
    ctl(&store, &["buy", "1", "4x2@50", "--customer", "ada", "--note", "a gift"]).expect(0);
    ctl(&store, &["buy", "1"]).expect(0);
    ctl(&store, &["hold", "2:3@0"]).expect(1);
    ctl(&store, &["hold", "2", "--seconds", "60", "--customer", "ada", "--grace", "0"]).expect(0);
    ctl(&store, &["return", "some/id", "4x2", "--no-restock"]).expect(1);
    ctl(&store, &["return", "some-id"]).expect(1);
    let sent: Vec<(String, Value)> =
        store.state().received.iter().map(|request| (request.path.clone(), request.body.clone())).collect();
    let line = |n: u32, quantity: u32| json!({"item_number": n, "quantity": quantity});
    let guarded =
        |n: u32, quantity: u32, most: u32| json!({"item_number": n, "quantity": quantity, "max_unit_cost": most});
    let [with_slash, plain] =
        ["some/id", "some-id"].map(|key| format!("/v1/orders/{}/returns", catalogctl::key::order_id(key)));
    let expected = [
        ("/v1/orders", json!({"lines": [line(1, 1), guarded(4, 2, 50)], "customer": "ada", "note": "a gift"})),
        ("/v1/orders", json!({"lines": [line(1, 1)]})),
        ("/v1/holds", json!({"lines": [guarded(2, 3, 0)], "seconds": 600})),
        ("/v1/holds", json!({"lines": [line(2, 1)], "customer": "ada", "seconds": 60, "grace_seconds": 0})),
        (&*with_slash, json!({"lines": [line(4, 2)], "restock": false})),
        (&*plain, json!({})),
    ];
    assert_eq!(sent, expected.map(|(path, body)| (path.to_owned(), body)));
}

#[test]
fn an_order_is_printed_with_its_customer_and_what_was_returned() {
    let store = FakeStore::open(3);
    store.reply_with([Reply::Answer(201, ORDER), Reply::Answer(201, ORDER)]);
    let table = ctl(&store, &["buy", "--hold", "some-id"]).expect(0).out;
    assert!(
        table.ends_with("\nstate: partly-returned\nreturned: 4x1\ncustomer: ada\\u{1b}[2J\nnote: a gift\n"),
        "{table}"
    );
    let printed = ctl(&store, &["buy", "--hold", "some-id", "-o", "json"]).expect(0).json();
    assert_eq!(printed, [serde_json::from_str::<Value>(ORDER).expect("JSON")]);
}

/// The first attempt has released the hold, so the second finds none.
#[test]
fn a_release_whose_answer_was_lost_is_no_error() {
    let store = FakeStore::open(3);
    ctl(&store, &["hold", "1", "--key", "some-id"]).expect(0);
    store.reply_with([Reply::LoseAnswer]);
    assert_eq!(ctl(&store, &["release", "some-id"]).expect(0).err, "");
    store.reply_with([Reply::LoseAnswer]);
    ctl(&store, &["release", "other-id"]).expect(1).says("no such hold was found");
    ctl(&store, &["release", "some-id"]).expect(1).says("see catalogctl holds");
}

#[test]
fn what_needs_no_key_is_repeated_without_one() {
    let store = FakeStore::open(3);
    for line in ["buy --hold some-id", "cancel some-id", "extend some-id", "release some-id"] {
        store.reply_with(vec![Reply::Refuse(503, "outcome-unknown", None); 100]);
        let words: Vec<&str> = line.split(' ').chain(["--timeout", "1"]).collect();
        let run = ctl(&store, &words).expect(4).says("run it again, as often as you like: ");
        assert!(run.err.trim_end().ends_with(&format!("{line} --timeout 1")), "{run:?}");
        store.state().replies.clear();
    }
}

#[test]
fn a_command_to_repeat_has_no_token() {
    let store = FakeStore::open(3);
    for line in ["buy 1", "hold 1", "add-stock 1 5", "cancel some-id"] {
        for option in ["--token s3cret", "--token=s3cret"] {
            store.reply_with(vec![Reply::Refuse(503, "outcome-unknown", None); 100]);
            let words: Vec<&str> = line.split(' ').chain(option.split(' ')).chain(["--timeout", "1"]).collect();
            let run = ctl(&store, &words).expect(4).says("--token \"$CATALOG_STORE_TOKEN\" --timeout 1");
            assert!(!run.err.contains("s3cret"), "{run:?}");
            store.state().replies.clear();
        }
    }
}

#[test]
fn refusals_name_the_next_step() {
    let store = FakeStore::open(3);
    for (line, refused, step) in [
        (
            "buy 1@5",
            refusal(409, "price-changed", json!({"item_number": 1, "cost": 7, "max_unit_cost": 5})),
            "with 1@7",
        ),
        ("buy 1", refusal(422, "customer-needed", json!({"item_number": 1})), "--customer"),
        (
            "buy 1",
            refusal(409, "limit-reached", json!({"item_number": 1, "limit": 4, "has": 4})),
            "catalogctl limit 1 none",
        ),
        ("buy 1", refusal(409, "cancelled", json!({})), "a new --key"),
        ("buy --hold x", refusal(409, "out-of-stock", json!({})), "the hold has ended, and its units are sold"),
        ("extend x", refusal(404, "no-such-hold", json!({"ended": true})), "the hold has ended"),
        ("extend x", refusal(409, "already-bought", json!({"order": "some-id"})), "catalogctl orders some-id"),
    ] {
        store.reply_with([refused]);
        ctl(&store, &line.split(' ').collect::<Vec<_>>()).expect(1).says(step);
    }
}
