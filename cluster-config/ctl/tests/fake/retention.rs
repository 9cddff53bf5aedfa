//! Erasure by age, and holds by token.

use catalog_model::{
    Buyer, GuardedLine,
    v2::{Action, NewHold, Purchase},
};
use jiff::Timestamp;

use crate::{
    at_terminal,
    baskets::{columns, play},
    fake_store::{FakeStore, Reply},
    run,
};

fn set_clock(store: &FakeStore, days_from_now: i64) {
    let mut state = store.state();
    state.time_ms = (Timestamp::now().as_millisecond() + days_from_now * 86_400_000).unsigned_abs();
    state.skip_revisions(1);
}

fn one_unit() -> Purchase {
    let line = GuardedLine { item_number: 1, quantity: 1, max_unit_cost: None };
    Purchase::new(vec![line], Buyer { customer: Some("ada".into()), note: None })
}

#[test]
fn erasure_by_age_needs_consent_and_a_plausible_clock() {
    let store = FakeStore::open(1);
    set_clock(&store, -40);
    for line in ["buy 1 --customer ada", "shop --shipments yes", "buy 1 --customer bob"] {
        run(&store, line).expect(0);
    }
    set_clock(&store, 0);
    at_terminal(&store, "shop --erase-after-days 30").expect(1).prints("of 1 order from").prints("[y/N]");
    play(
        &store,
        &[
            ("retention --preview 30", 0, "and of 1 more once shipped"),
            ("shop --erase-after-days 0", 2, "or none to turn it off"),
            ("shop --erase-after-days 30", 1, "add --yes"),
            ("retention", 0, "does not expire"),
            ("shop --erase-after-days 36500 --yes", 0, "of 0 orders"),
            ("shop --erase-after-days 30 --yes", 0, "erasure after 30 days"),
        ],
    );
    store.state().erase_aged();
    run(&store, "retention").expect(0).prints("erased    1 order and").prints("waiting   1 order");
    assert_eq!(columns(&store, "orders", "customer"), ["", "bob"]);
    set_clock(&store, 400);
    store.state().erase_aged();
    play(
        &store,
        &[
            ("retention", 0, "the clock has jumped ahead"),
            ("shop --erase-after-days 30 --yes", 1, "more than a day ahead of this machine's"),
            ("shop --erase-after-days none", 0, "name"),
            ("retention", 0, "does not expire"),
        ],
    );
}

#[test]
fn a_preview_continues_until_all_orders_are_counted() {
    let store = FakeStore::open(1);
    set_clock(&store, -40);
    run(&store, "add-stock 1 20000").expect(0);
    // One read ends after a number of bytes.
    let mut purchase = one_unit();
    purchase.buyer.note = Some("n".repeat(250).into());
    store.state().apply_many(20_000, "shop", &Action::Buy(purchase));
    set_clock(&store, 0);
    store.state().is_out_of_time = true;
    assert_eq!(run(&store, "retention --preview 30 -o json").expect(0).json()[0]["orders"], 20_000);
    assert!(store.state().received.iter().any(|request| request.query.contains("after=")));
}

#[test]
fn a_release_by_token_takes_all_its_steps_and_says_if_it_stops() {
    let store = FakeStore::open(1);
    let hold = Action::Hold(NewHold::new(one_unit(), 600));
    run(&store, "add-stock 1 5000").expect(0);
    store.state().apply_many(1, "shop", &hold);
    store.state().apply_many(2500, "partner", &hold);
    at_terminal(&store, "release --by partner").expect(1).prints("[y/N]");
    play(
        &store,
        &[
            ("holds --summary", 0, "BY UNITS HOLDS WAITING partner 2500 2500 0 shop 1 1 0"),
            ("holds --by shop", 0, "ada held shop"),
            ("release", 2, "required"),
            ("release cart-1 --by partner", 2, "cannot be used"),
            ("release --by partnr", 0, "partnr holds nothing"),
        ],
    );
    store.reply_with([Reply::Serve, Reply::LoseAnswer]);
    run(&store, "release --by partner").expect(0).prints("released 2500 holds");
    assert_eq!(columns(&store, "holds", "by"), ["shop"]);

    store.state().apply_many(2500, "partner", &hold);
    store.reply_with([Reply::Serve, Reply::Refuse(403, "not-permitted", None)]);
    run(&store, "release --by partner").expect(4).says("run it again to finish");
}
