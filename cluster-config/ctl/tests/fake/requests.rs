//! Retries of requests and their keys, and the messages when retries do not help.

use std::time::Duration;

use catalogctl::{
    find::Cluster,
    http::{RequestError, Store, StoreRequest},
};
use serde_json::json;

use crate::{
    ctl, ctl_alone,
    fake_store::{FakeStore, Reply},
};

/// However many answers are lost, there is one order.
#[test]
fn a_write_is_repeated_with_the_same_key_until_it_is_answered() {
    let store = FakeStore::open(3);
    store.reply_with([
        Reply::LoseAnswer,
        Reply::Refuse(503, "outcome-unknown", None),
        Reply::Refuse(429, "overloaded", None),
        Reply::Refuse(503, "unavailable", None),
        Reply::Answer(502, "a proxy"),
    ]);
    let run = ctl(&store, &["-o", "json", "buy", "1"]).expect(0);
    let keys = store.keys();
    assert_eq!(keys.len(), 6, "{keys:?}");
    assert!(keys.iter().all(|key| *key == keys[0]), "{keys:?}");
    assert_eq!(uuid_version(&keys[0]), Some(7));
    assert_eq!(run.json()[0]["id"], keys[0]);
    assert_eq!(store.state().order_count(), 1);
}

fn uuid_version(key: &str) -> Option<u32> {
    (key.len() == 36).then(|| key.as_bytes()[14] as char)?.to_digit(16)
}

#[test]
fn a_given_key_is_sent_and_repeats_the_answer() {
    let store = FakeStore::open(3);
    for _ in 0..2 {
        let run = ctl(&store, &["-o", "json", "add-stock", "2", "-30", "--key", "monday"]).expect(0);
        assert_eq!(run.json()[0]["quantity"], 70);
    }
    assert_eq!(store.keys(), ["monday", "monday"]);
}

#[test]
fn retry_after_is_respected() {
    let store = FakeStore::open(3);
    store.reply_with([Reply::Refuse(429, "overloaded", Some("1"))]);
    let began = std::time::Instant::now();
    ctl(&store, &["show", "1"]).expect(0);
    assert!(began.elapsed().as_millis() >= 1000, "{:?}", began.elapsed());
    // If it is longer than the time that is left, there is no retry.
    store.reply_with([Reply::Refuse(503, "unavailable", Some("3000"))]);
    ctl(&store, &["show", "1", "--timeout", "5"]).expect(3).says("detail of unavailable");
}

/// A last attempt with a few milliseconds left would turn "nothing was done" into "unknown".
#[test]
fn there_is_no_retry_without_time_for_an_answer() {
    let store = FakeStore::open(3);
    store.reply_with([Reply::Refuse(503, "unavailable", Some("1"))]);
    let cluster = Cluster {
        fronts: vec![format!("http://{}", store.address)],
        layout: None,
        access: Default::default(),
        timeout: Duration::from_secs(6),
        name: store.address.clone(),
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    let error = runtime.block_on(async {
        let store = Store::new(cluster, Duration::from_millis(1_150)).expect("a way to it");
        store.send(&StoreRequest::delete("/v1/items/1", "a key")).await.expect_err("the shop is busy")
    });
    assert!(matches!(error, RequestError::Unavailable(_)), "{error:?}");
    assert_eq!(store.state().received.len(), 1);
}

#[test]
fn an_unknown_outcome_is_reported_with_the_command_to_repeat() {
    let store = FakeStore::open(3);
    store.reply_with(vec![Reply::Refuse(503, "outcome-unknown", None); 100]);
    let run = ctl(&store, &["buy", "1", "2x3", "--timeout", "1"]).expect(4).says("the outcome is unknown");
    let key = store.keys()[0].clone();
    let again = format!("buy 1 2x3 --timeout 1 --key {key}");
    assert!(run.err.contains(&again) && run.err.contains(&format!("orders {key}")), "{run:#?}");
    store.state().replies.clear();
    ctl(&store, &["buy", "1", "2x3", "--key", &key]).expect(0);
    // The outcome stays unknown although later attempts certainly did nothing.
    store.reply_with(vec![Reply::LoseAnswer]);
    store.reply_with([Reply::Refuse(503, "unavailable", Some("3000"))]);
    ctl(&store, &["set-cost", "1", "9", "--timeout", "30"]).expect(4);
    assert_eq!(store.state().item(1).cost, 9);
}

#[test]
fn an_erasure_whose_response_was_lost_does_not_claim_that_the_customer_is_unknown() {
    let store = FakeStore::open(1);
    let nothing = Reply::Answer(200, r#"{"orders": 0, "holds": 0, "more": false, "revision": 11}"#);
    store.reply_with([Reply::Refuse(503, "outcome-unknown", None), nothing.clone()]);
    let run = ctl(&store, &["erase-customer", "ada"]).expect(0).says("the counts may be too low");
    assert!(!run.out.contains("no order or hold"), "{run:?}");
    store.reply_with([Reply::Refuse(503, "unavailable", None), nothing]);
    let run = ctl(&store, &["erase-customer", "ada"]).expect(0).prints("no order or hold has this customer");
    assert!(!run.err.contains("too low"), "{run:?}");
}

/// This run did nothing, but the earlier one did.
#[test]
fn a_run_with_a_given_key_does_not_claim_that_nothing_was_done() {
    let store = FakeStore::open(3);
    let busy = r#"{"type": "/problems/unavailable", "title": "Unavailable", "status": 503, "reason": "no leader",
        "detail": "no leader; this attempt did nothing, but an earlier one may have: ask again under the same key"}"#;
    let buy = ["buy", "1", "--timeout", "1"];
    store.reply_with(vec![Reply::Answer(503, busy); 100]);
    let run = ctl(&store, &buy).expect(3).says("no leader; nothing was done in 1 s");
    assert!(!run.err.contains("earlier"), "it knows that there was none: {run:?}");
    store.state().replies.clear();
    store.reply_with([Reply::LoseAnswer]);
    store.reply_with(vec![Reply::Refuse(503, "outcome-unknown", None); 100]);
    ctl(&store, &buy).expect(4);
    let key = store.keys().last().expect("a key").clone();
    store.state().replies.clear();
    store.reply_with(vec![Reply::Answer(503, busy); 100]);
    let again = [&buy[..], &["--key", &key]].concat();
    let run = ctl(&store, &again)
        .expect(4)
        .says("no leader; this run did nothing, but an earlier one with this key may have");
    assert!(!run.err.contains("nothing was done") && run.err.contains(&format!("--key {key}")), "{run:?}");
    store.state().replies.clear();
    ctl(&store, &again).expect(0);
    assert_eq!(store.state().order_count(), 1);
}

/// The outcome of a read cannot be unknown.
#[test]
fn a_read_without_an_answer_is_unavailable() {
    let store = FakeStore::open(3);
    store.reply_with(vec![Reply::LoseAnswer; 100]);
    ctl(&store, &["show", "1", "--timeout", "1"]).expect(3);
}

#[test]
fn refusals_are_not_retried() {
    let store = FakeStore::open(3);
    store.reply_with([Reply::Refuse(409, "out-of-stock", None)]);
    ctl(&store, &["buy", "1"]).expect(1).says("detail of out-of-stock");
    ctl(&store, &["show", "77"]).expect(1).says("item 77");
    assert_eq!(store.state().received.len(), 2);
    store.reply_with([Reply::LoseAnswer, Reply::Refuse(422, "expired", None)]);
    ctl(&store, &["set-cost", "1", "9"]).expect(4);
}

#[test]
fn a_blocked_request_is_not_retried_and_denies_no_earlier_attempt() {
    let store = FakeStore::open(3);
    store.reply_with([Reply::Refuse(422, "request-blocked", None)]);
    ctl(&store, &["buy", "1"]).expect(1).says("catalogctl status lists the blocked requests");
    assert_eq!(store.state().received.len(), 1);
    store.reply_with([Reply::LoseAnswer, Reply::Refuse(422, "request-blocked", None)]);
    ctl(&store, &["set-cost", "1", "9"]).expect(4).says("catalogctl status lists the blocked requests");
}

#[test]
fn no_retry_is_advised_where_none_can_succeed() {
    let store = FakeStore::open(3);
    let file = "item_number,title,topic,cost,quantity\n9,a,t,1,1\n";
    let refuse = |code| store.reply_with([Reply::ServeReads, Reply::Refuse(422, code, None)]);
    let mut runs = Vec::new();
    for code in ["request-blocked", "expired"] {
        for line in ["buy 1 --key k", "hold 1 --key k", "set-cost 1 9 --key k"] {
            refuse(code);
            runs.push(crate::run(&store, line).expect(4).says("show what took effect"));
        }
    }
    refuse("request-blocked");
    runs.push(crate::ctl_with_input(&store, &["import", "-"], file).expect(1).says("0 of 1 rows are in"));
    for run in runs {
        assert!(!run.err.contains("again") && !run.err.contains("correct the file"), "{run:?}");
    }
}

#[test]
fn a_proxy_in_the_environment_gets_no_request() {
    let store = FakeStore::open(1);
    let proxy = FakeStore::open(1);
    let mut command = crate::program();
    command.envs(["http_proxy", "HTTP_PROXY", "ALL_PROXY"].map(|name| (name, format!("http://{}", proxy.address))));
    command.env_remove("NO_PROXY").env_remove("no_proxy");
    let output = command.args(["-a", &store.address, "--token", "t", "buy", "1"]).output().expect("it runs");
    assert!(output.status.success() && proxy.state().received.is_empty(), "{output:?}");
}

#[test]
fn if_a_front_end_is_down_the_next_is_asked() {
    let (store, gone) = (FakeStore::open(3), FakeStore::open(0).address.clone());
    let both = format!("{gone},http://{}", store.address);
    // A client that spent this timeout on the first address would never finish the test.
    ctl_alone(&["--address", &both, "buy", "1", "--timeout", "3600"]).expect(0);
    ctl_alone(&["-a", &gone, "show", "1", "--timeout", "1"]).expect(3).says("catalogctl status");
}

#[test]
fn other_servers_are_recognized() {
    let store = FakeStore::open(3);
    store.reply_with([Reply::Answer(404, "<html>")]);
    ctl(&store, &["show", "1"]).expect(3).says("not as a front end does");
    store.reply_with([Reply::Answer(200, "<html>")]);
    ctl(&store, &["show", "1"]).expect(3).says("not that of a front end");
    store.reply_with([Reply::Answer(301, "")]);
    ctl(&store, &["buy", "1"]).expect(3);
}

#[test]
fn no_page_is_read_from_an_older_state_than_the_first() {
    let store = FakeStore::open(2500);
    let run = ctl(&store, &["list", "-o", "json"]).expect(0);
    let numbers: Vec<u64> = run.json().iter().filter_map(|item| item["item_number"].as_u64()).collect();
    assert_eq!(numbers, (1..=2500).collect::<Vec<_>>());
    let asked = store.state().received.clone();
    let revisions: Vec<Option<&str>> = asked.iter().map(|request| request.min_revision.as_deref()).collect();
    assert_eq!(revisions, [None, Some("10"), Some("10")]);
    let part = ctl(&store, &["list", "--limit", "1001", "--after", "7", "-o", "json"]).expect(0).json();
    assert_eq!((part.len(), &part[0]["item_number"], &part[1000]["item_number"]), (1001, &json!(8), &json!(1008)));
}

/// Statuses 1 and 3 would tell a script that nothing was bought.
#[test]
fn a_write_whose_result_cannot_be_printed_is_not_reported_as_refused() {
    let store = FakeStore::open(1);
    let full = std::fs::File::options().write(true).open("/dev/full").expect("/dev/full");
    let output = crate::program().args(["-a", &store.address, "buy", "1"]).stdout(full).output().expect("it runs");
    crate::Run::of(&output).expect(4).says("the request was accepted");
    assert_eq!(store.state().order_count(), 1);
}
