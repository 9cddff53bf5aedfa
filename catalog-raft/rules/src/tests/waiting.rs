//! The rules of waiting lists, by example.

use std::collections::BTreeMap;

use catalog_model::{
    CommandId, KeyOrigin,
    v2::{
        Absence, Action, Cancellation, Command, Data, HoldFilter, HoldQuery,
        HoldState::{self, *},
        Opening, Outcome, Wait, Withdrawal,
    },
};

use super::{
    change,
    selling::limit,
    shop::{Shop, buy, edit, edit_profile, hold, hold_with, join, open},
};

pub(super) const LATER_MS: u64 = 1_800_000_000_000;

pub(super) fn wait(customer: &str, quantity: u64) -> Action {
    join(customer, (1, quantity), Wait::new(10, None))
}

pub(super) fn schedule(at_ms: Option<u64>) -> Action {
    edit_profile(1, |profile| profile.opens_at_ms = Some(at_ms))
}

pub(super) fn states<const N: usize>(shop: &Shop, ids: [CommandId; N]) -> [HoldState; N] {
    ids.map(|id| shop.hold(id).unwrap().state())
}

#[test]
fn the_head_waits_for_all_its_units_and_nothing_takes_the_free_ones() {
    let mut shop = Shop::new(&[3, 9]);
    let ended = shop.ok(hold(&[(1, 1)]));
    shop.pass(40);
    let [first, large, small] = [("a", 1), ("b", 3), ("c", 1)].map(|(name, units)| shop.ok(wait(name, units)));
    assert_eq!(states(&shop, [first, large, small]), [Held, Waiting, Waiting]);
    assert_eq!(shop.hold(small).unwrap().position, Some(2));
    let grow = hold_with(&[(1, 2)], |hold| hold.replaces = Some(first));
    assert_eq!(shop.act(grow), Outcome::OutOfStock { item_number: 1, wanted: 2, left: 1, held: 1, waiting: 2 });
    for action in [buy(&[(2, 1), (1, 1)]), hold(&[(1, 1)]), Action::BuyHold { hold: ended }] {
        assert_eq!(shop.act(action), Outcome::OutOfStock { item_number: 1, wanted: 1, left: 0, held: 1, waiting: 2 });
    }
    assert_eq!(shop.act(wait("c", 1)), Outcome::AlreadyWaiting { item_number: 1 });
    assert!(matches!(shop.act(wait("d", 4)), Outcome::OutOfStock { .. }));
    assert_eq!(shop.act(Action::BuyHold { hold: small }), Outcome::NoSuchHold(Absence::Waiting));

    shop.ok(edit(1, |patch| patch.cost = Some(99)));
    shop.ok(Action::BuyHold { hold: first });
    assert_eq!(states(&shop, [large, small]), [SoldOut, Held]);
    assert!(matches!(shop.send(large, wait("b", 3)), Outcome::Held(place) if place.state() == SoldOut));
    assert!(matches!(shop.act(Action::BuyHold { hold: small }), Outcome::Placed(sold) if sold.order.total() == 10));
}

#[test]
fn a_hold_from_the_list_is_short_until_it_is_claimed_and_counts_towards_the_limit() {
    let mut shop = Shop::new(&[1]);
    shop.ok(limit(1, Some(1)));
    let [first, absent, present] = ["a", "b", "c"].map(|name| shop.ok(wait(name, 1)));
    shop.ok(Action::ReleaseHold { hold: first });
    assert_eq!(shop.hold(absent).unwrap().left_ms, 10_000);
    shop.pass(12);
    assert_eq!(states(&shop, [absent, present]), [Ended, Held]);
    for left_ms in [30_000, 29_000] {
        shop.ok(Action::ExtendHold { hold: present, seconds: 600 });
        assert_eq!(shop.hold(present).unwrap().left_ms, left_ms);
    }
    assert_eq!(shop.act(wait("c", 1)), Outcome::LimitReached { item_number: 1, limit: 1, has: 1 });
    shop.ok(wait("b", 1));
}

#[test]
fn a_place_ends_on_request_by_its_time_or_with_its_item_and_then_makes_room() {
    let mut shop = Shop::new(&[1]);
    shop.replica.limits.places = 4;
    shop.ok(schedule(Some(LATER_MS)));
    let [released, cancelled, last] = ["a", "b", "c"].map(|name| shop.ok(wait(name, 1)));
    let hurried = shop.ok(join("d", (1, 1), Wait::new(10, Some(3_600))));
    let refused = shop.next_id();
    assert_eq!(shop.act(wait("e", 1)), Outcome::TooManyPlaces);
    shop.ok(Action::ReleaseHold { hold: released });
    assert_eq!(shop.hold(released), Err(Absence::Released));
    assert!(shop.send(refused, wait("e", 1)).took_effect());
    shop.ok(Action::Cancel(Cancellation::new(cancelled)));
    assert_eq!(shop.send(cancelled, wait("b", 1)), Outcome::Cancelled);
    shop.pass(3_590);
    assert_eq!(states(&shop, [hurried]), [Waiting]);
    shop.pass(10);
    shop.ok(Action::WithdrawItem(Withdrawal::new(1, None)));
    assert_eq!(states(&shop, [hurried, last]), [TimedOut, Withdrawn]);
    shop.pass(4 * 86_400);
    assert_eq!(shop.hold(last), Err(Absence::Unknown));
}

#[test]
fn a_sale_opens_once_and_not_before_its_time() {
    let mut shop = Shop::new(&[1]);
    shop.ok(schedule(Some(LATER_MS)));
    let ids = ["a", "b", "c"].map(|name| shop.ok(wait(name, 1)));
    let tickets = |shop: &Shop| ids.map(|id| shop.hold(id).unwrap().ticket);
    let mut timed = Opening::new(1);
    timed.if_due = true;
    shop.ok(Action::Open(timed.clone()));
    assert_eq!(shop.act(buy(&[(1, 1)])), Outcome::NotOpen { item_number: 1, wanted: 1, opens_at_ms: LATER_MS });
    shop.ok(schedule(None));
    assert_eq!((tickets(&shop), shop.replica.catalogue.due_to_open(LATER_MS - 1).count()), ([None; 3], 1));
    shop.ok(Action::Open(timed));
    let drawn = tickets(&shop);
    assert_eq!(drawn.iter().flatten().sum::<u64>(), 1 + 2 + 3);
    shop.ok(open(1, 5));
    assert_eq!(shop.act(schedule(Some(LATER_MS))), Outcome::SaleRunning { item_number: 1 });
    assert_eq!((tickets(&shop), shop.replica.catalogue.due_to_open(u64::MAX).count()), (drawn, 0));
}

#[test]
fn the_draw_gives_each_order_the_same_chance() {
    let mut shop = Shop::new(&[1]);
    shop.ok(schedule(Some(LATER_MS)));
    let ids = ["a", "b", "c"].map(|name| shop.ok(wait(name, 1)));
    let (before, mut orders) = (shop.replica.store.clone(), BTreeMap::<_, u32>::new());
    for seed in 0..1_200 {
        (shop.replica.catalogue, shop.replica.store) = (before.restore(shop.replica.limits).unwrap(), before.clone());
        shop.ok(open(1, seed));
        *orders.entry(ids.map(|id| shop.hold(id).unwrap().ticket)).or_default() += 1;
    }
    assert!(orders.len() == 6 && orders.values().all(|times| (160..240).contains(times)), "{orders:?}");
}

#[test]
fn a_long_list_is_searched_and_ends_in_steps_and_late_stock_goes_to_its_head() {
    let mut shop = Shop::new(&[1]);
    let held = shop.ok(hold(&[(1, 1)]));
    let place = |n: u128| Command::new(CommandId(n), KeyOrigin::Made, 1, wait(&n.to_string(), 1));
    shop.replica.apply(1, &(1_000..7_000).map(place).collect::<Vec<_>>());
    let mut query = HoldQuery::new(None, 9);
    (query.customer, query.state) = (Some("6000".into()), HoldFilter::Waiting);
    let resume = Some(CommandId(5_999));
    assert_eq!(shop.replica.catalogue.hold_page(&query), Data::Holds { holds: vec![], more: true, resume });
    query.after = resume;
    let holds = vec![shop.hold(CommandId(6_000)).unwrap()];
    assert_eq!(holds[0].position, Some(5_001));
    assert_eq!(shop.replica.catalogue.hold_page(&query), Data::Holds { holds, more: false, resume: None });

    shop.ok(Action::BuyHold { hold: held });
    assert_eq!((shop.replica.catalogue.waiting_places(), shop.replica.catalogue.has_backlog()), (5_500, true));
    shop.ok(change(1, 1));
    assert_eq!(states(&shop, [1_000, 1_001, 6_999].map(CommandId)), [Held, Waiting, SoldOut]);
}
