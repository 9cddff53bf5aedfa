//! Nothing irreversible happens to a sale by itself during a pause or after a restore.

use std::collections::BTreeSet;

use catalog_model::{
    CommandId,
    v2::{Action, Erasure, HoldState::*, Opening, Outcome, SaleState},
};

use super::{
    Level, change,
    selling::limit,
    shop::{Shop, buy, buy_ahead, buy_place, edit_profile, hold, join, open},
    waiting::{LATER_MS, schedule, states, wait},
};

fn set_on_sale(on_sale: bool) -> Action {
    edit_profile(1, |profile| profile.on_sale = Some(on_sale))
}

/// What the leader proposes when the time has come.
fn open_if_due() -> Action {
    let mut opening = Opening::new(1);
    opening.if_due = true;
    Action::Open(opening)
}

/// Makes a new group of the shop's rows, at a level that has no closed stores.
fn restore(shop: &mut Shop) {
    let store = &mut shop.replica.store;
    store.meta = store.meta.restored(Level::Seven, 7 << 120);
    shop.replica.catalogue = shop.replica.store.restore(shop.replica.limits).unwrap();
}

fn paused(shop: &Shop) -> BTreeSet<u64> {
    (1..9).filter(|item| shop.replica.catalogue.waiting_list(*item).is_some_and(|list| list.paused)).collect()
}

#[test]
fn a_pause_keeps_the_list_and_the_opening() {
    let mut shop = Shop::new(&[1]);
    shop.ok(schedule(Some(shop.now_ms + 10_000)));
    let place = shop.ok(wait("a", 1));
    shop.ok(set_on_sale(false));
    shop.ok(change(1, -1));
    shop.pass(20);
    assert_eq!(shop.replica.catalogue.due_to_open(shop.now_ms).count(), 0);
    let Outcome::Opened(list) = shop.act(open_if_due()) else { panic!() };
    assert_eq!((list.state, list.paused, shop.hold(place).unwrap().ticket), (SaleState::Scheduled, true, None));
    shop.ok(schedule(Some(shop.now_ms + 5_000)));
    shop.pass(5);

    shop.ok(open(1, 1));
    assert_eq!(states(&shop, [place]), [Waiting], "without stock, and drawn by hand");
    shop.ok(change(1, 1));
    assert_eq!(states(&shop, [place]), [Waiting]);
    shop.ok(set_on_sale(true));
    assert_eq!(states(&shop, [place]), [Held]);
}

#[test]
fn the_end_of_a_pause_sells_out_and_opens() {
    let mut shop = Shop::new(&[1]);
    shop.ok(schedule(Some(shop.now_ms + 3_000)));
    let place = shop.ok(wait("a", 1));
    shop.ok(set_on_sale(false));
    shop.ok(change(1, -1));
    shop.ok(set_on_sale(true));
    assert_eq!(shop.replica.catalogue.due_to_open(shop.now_ms).count(), 1);
    shop.ok(open_if_due());
    assert_eq!(states(&shop, [place]), [SoldOut]);
}

#[test]
fn below_level_seven_a_pause_sells_out_as_it_did() {
    let mut shop = Shop::new(&[0]);
    shop.set_level(Level::Six);
    shop.ok(schedule(Some(1)));
    let place = shop.ok(wait("a", 1));
    shop.ok(set_on_sale(false));
    shop.ok(open_if_due());
    assert_eq!(states(&shop, [place]), [SoldOut]);
}

#[test]
fn a_restore_pauses_the_sales_that_may_have_gone_on() {
    let mut shop = Shop::new(&[1; 7]);
    let opens = |item, at_ms| edit_profile(item, |profile| profile.opens_at_ms = Some(Some(at_ms)));
    let place = |item| join("a", (item, 1), catalog_model::v2::Wait::new(600, None));
    // 1 has early places, 2 a list, 3 a hold from its list, and 4 is due. The others have no sale, or one that nobody
    // has joined.
    for action in [opens(1, LATER_MS), place(1), hold(&[(2, 1), (5, 1)]), place(2), opens(3, LATER_MS), place(3)] {
        shop.ok(action);
    }
    for action in [open(3, 1), opens(6, LATER_MS), opens(4, shop.now_ms + 9_000)] {
        shop.ok(action);
    }
    shop.now_ms += 9_000;
    restore(&mut shop);
    assert!(shop.replica.catalogue.has_backlog());
    let Outcome::Opened(list) = shop.act({
        let mut opening = Opening::new(4);
        opening.if_due = true;
        Action::Open(opening)
    }) else {
        panic!()
    };
    assert_eq!((list.state, paused(&shop)), (SaleState::Scheduled, [1, 2, 3, 4].into()), "before the first command");
    shop.ok(set_on_sale(true));
    assert_eq!(paused(&shop), [2, 3, 4].into(), "only once");
}

#[test]
fn paid_orders_are_entered_again_and_nobody_else_gets_their_units() {
    let mut shop = Shop::new(&[2]);
    shop.ok(limit(1, Some(1)));
    shop.ok(schedule(Some(shop.now_ms + 6_000)));
    let places = ["a", "b", "c", "d"].map(|name| shop.ok(wait(name, 1)));
    shop.now_ms += 60_000;
    restore(&mut shop);
    assert!(matches!(shop.act(buy(&[(1, 1)])), Outcome::NotOnSale { .. }));

    for _ in 0..2 {
        assert!(matches!(shop.act(buy_place(places[2])), Outcome::Placed(sold) if sold.order.id == places[2]));
    }
    assert_eq!(shop.act(buy_ahead("c", &[(1, 1)])), Outcome::LimitReached { item_number: 1, limit: 1, has: 1 });
    shop.ok(buy_ahead("b", &[(1, 1)]));
    assert!(shop.hold(places[1]).is_err(), "its customer has reached the limit");
    assert!(matches!(shop.act(buy_place(places[0])), Outcome::OutOfStock { left: 0, .. }));
    assert_eq!(shop.stock(1), (0, 0));

    shop.ok(set_on_sale(true));
    shop.ok(open_if_due());
    assert_eq!(states(&shop, [places[0], places[3]]), [SoldOut, SoldOut]);
}

#[test]
fn an_order_ahead_of_the_list_takes_no_held_unit() {
    let mut shop = Shop::new(&[2]);
    shop.ok(hold(&[(1, 1)]));
    let place = shop.ok(wait("a", 2));
    assert!(matches!(shop.act(buy_ahead("b", &[(1, 2)])), Outcome::OutOfStock { .. }));
    shop.ok(buy_ahead("b", &[(1, 1)]));
    assert_eq!((shop.stock(1), states(&shop, [place])), ((0, 1), [SoldOut]));
    assert!(matches!(shop.act(buy_place(CommandId(999))), Outcome::NoSuchHold(_)));
}

#[test]
fn a_past_time_changes_nothing_on_an_open_item() {
    let mut shop = Shop::new(&[1]);
    let past = schedule(Some(shop.now_ms));
    shop.ok(past.clone());
    shop.ok(hold(&[(1, 1)]));
    let place = shop.ok(wait("a", 1));
    shop.ok(past);
    assert_eq!(shop.hold(place).unwrap().position, Some(1));
    assert_eq!(shop.replica.catalogue.waiting_list(1).unwrap().state, SaleState::Open);
}

#[test]
fn erasure_ends_a_waiting_place_so_that_its_customer_has_one_chance() {
    let mut shop = Shop::new(&[2]);
    shop.ok(limit(1, Some(1)));
    shop.ok(schedule(Some(LATER_MS)));
    let first = shop.ok(wait("a", 1));
    shop.ok(Action::Erase(Erasure::new(vec![first])));
    let second = shop.ok(wait("a", 1));
    shop.ok(open(1, 1));
    assert!(shop.hold(first).is_err() && !shop.send(first, wait("a", 1)).took_effect());
    assert_eq!((states(&shop, [second]), shop.stock(1)), ([Held], (1, 1)));
}

#[test]
fn a_restore_pauses_the_kits_of_a_paused_sale() {
    let mut shop = Shop::new(&[5, 0]);
    shop.ok(edit_profile(2, |profile| profile.parts = Some(vec![catalog_model::v2::NewPart::new(1, 2)])));
    shop.ok(schedule(Some(LATER_MS)));
    shop.ok(wait("a", 1));
    shop.ok(open(1, 1));
    restore(&mut shop);
    assert_eq!(shop.act(hold(&[(2, 1)])), Outcome::NotOnSale { item_number: 2, wanted: 1 });
}
