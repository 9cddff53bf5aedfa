//! What commands say about the state of orders and holds, and the options that depend on it.

use catalogctl::key::order_id;

use crate::{fake_store::FakeStore, run};

fn run_all(store: &FakeStore, lines: &[&str]) {
    for line in lines {
        run(store, line).expect(0);
    }
}

#[test]
fn orders_are_listed_with_their_state() {
    let store = FakeStore::open(1);
    run_all(&store, &["buy 1x2 --key a", "buy 1x2 --key b", "buy 1x2 --key c", "buy 1x2 --key d"]);
    run_all(&store, &["return b 1", "return c", "cancel d"]);
    let table = run(&store, "orders").expect(0).out;
    let states: Vec<_> = table.lines().filter_map(|line| line.split(' ').next_back()).collect();
    assert_eq!(states, ["STATE", "placed", "partly-returned", "returned", "cancelled"]);
    assert_eq!(run(&store, "orders d -o json").expect(0).json()[0]["state"], "cancelled");
    run(&store, "buy 1x2 --key d").expect(0).prints("state: cancelled");
}

#[test]
fn cancel_refuses_a_near_miss_of_an_id_and_repeats_a_key() {
    let store = FakeStore::open(1);
    run(&store, "buy 1 --key a").expect(0);
    let cut = &order_id("a")[..35];
    run(&store, &format!("cancel {cut}")).expect(1).says("nothing was cancelled");
    run(&store, "cancel b").expect(0).prints("no order was found for b; this key is now blocked");
    run(&store, "orders b").expect(1).says("cancelled before it was placed");
    // The refusal blocked nothing, and the text works as a key.
    run(&store, &format!("buy 1 --key {cut}")).expect(0);
    run(&store, &format!("cancel {cut}")).expect(0).prints("is cancelled");
    assert_eq!(store.state().item(1).quantity, 99);
}

#[test]
fn unless_bought_leaves_an_order_alone() {
    let store = FakeStore::open(1);
    run_all(&store, &["hold 1 --key paid", "buy --hold paid", "hold 1x5 --key open", "cancel open --unless-bought"]);
    run(&store, "cancel paid --unless-bought").expect(1).says(&format!("catalogctl orders {}", order_id("paid")));
    assert_eq!(store.state().stock(1), (99, 0, None));
}

#[test]
fn refusals_tell_what_became_of_a_hold() {
    let store = FakeStore::open(1);
    run_all(&store, &["hold 1 --key a", "hold 1 --key b", "hold 1 --key c", "release a", "cancel b", "buy --hold c"]);
    for (key, words) in [("a", "was released"), ("b", "was cancelled"), ("c", "was bought"), ("d", "no such hold")] {
        for command in ["holds", "extend", "release"] {
            run(&store, &format!("{command} {key}")).expect(1).says(words);
        }
    }
}

#[test]
fn a_hold_replaces_another_only_if_it_succeeds() {
    let store = FakeStore::open(1);
    run(&store, "hold 1x100 --key first").expect(0);
    run(&store, "hold 1x101 --replaces first").expect(1);
    assert_eq!(store.state().stock(1), (0, 100, None));
    run(&store, "hold 1 --replaces first").expect(0);
    assert_eq!(store.state().stock(1), (99, 1, None));
}

#[test]
fn withdraw_reports_or_ends_holds() {
    let store = FakeStore::open(2);
    run_all(&store, &["hold 1 --key a", "hold 2 --key b"]);
    run(&store, "withdraw 1").expect(0).prints("holds that can still be bought: 1");
    assert_eq!(run(&store, "withdraw 2 --end-holds -o json").expect(0).json()[0]["ended_holds"], 1);
    run(&store, "buy --hold a").expect(0);
    run(&store, "buy --hold b").expect(1).says("withdrawal");
}

#[test]
fn an_item_is_added_with_its_limit_and_its_exact_cost() {
    let store = FakeStore::open(0);
    run(&store, "add --title a --topic t --cost 9007199254740991 --quantity 5 --per-customer 2").expect(0);
    run(&store, "show 1").expect(0).prints("cost      9007199254740991\n").prints("limit     2 for each customer");
}

#[test]
fn keys_that_a_proxy_would_rewrite_stay_out_of_paths() {
    let store = FakeStore::open(1);
    for key in ["drop-17/customer-42", ".."] {
        for command in ["hold 1 --key", "holds", "extend", "buy --hold", "orders", "return", "cancel"] {
            run(&store, &format!("{command} {key}")).expect(0).prints(&order_id(key));
        }
    }
    assert!(store.state().received.iter().all(|request| !request.path.contains('%')));
}
