//! The store says what became of an order or a hold.

use catalog_model::{
    CommandId, Line, OrderId,
    v2::{Absence, Action, Cancellation, MAX_GRACE_SECONDS, OrderState, Outcome, Return},
};

use super::{
    Level, order,
    selling::limit,
    shop::{Shop, hold, hold_with},
};

fn cancel(order: OrderId, unless_bought: bool) -> Action {
    let mut cancellation = Cancellation::new(order);
    cancellation.unless_bought = unless_bought;
    Action::Cancel(cancellation)
}

fn replace(old: OrderId, units: u64) -> Action {
    hold_with(&[(1, units)], |hold| hold.replaces = Some(old))
}

#[test]
fn a_repeated_order_shows_its_present_state() {
    let mut shop = Shop::new(&[9]);
    let state = |shop: &mut Shop, id| match shop.send(id, order(&[(1, 2)])) {
        Outcome::Placed(details) => details.state(),
        other => panic!("{other:?}"),
    };
    shop.set_level(Level::Five);
    let [early, returned, cancelled] = [(); 3].map(|()| shop.ok(order(&[(1, 2)])));
    shop.ok(cancel(early, false));
    shop.set_level(Level::Six);
    shop.ok(cancel(cancelled, false));
    for expected in [OrderState::Placed, OrderState::PartlyReturned] {
        assert_eq!(state(&mut shop, returned), expected);
        shop.ok(Action::Return(Return::new(returned, vec![Line { item_number: 1, quantity: 1 }], true)));
    }
    let states = [early, returned, cancelled].map(|id| state(&mut shop, id));
    assert_eq!(states, [OrderState::Returned, OrderState::Returned, OrderState::Cancelled]);
}

#[test]
fn a_missing_hold_says_why() {
    let mut shop = Shop::new(&[9]);
    let [released, replaced, cancelled, bought, ended] = [(); 5].map(|()| shop.ok(hold(&[(1, 1)])));
    shop.ok(Action::ReleaseHold { hold: released });
    shop.ok(replace(replaced, 1));
    shop.ok(cancel(cancelled, true));
    shop.ok(Action::BuyHold { hold: bought });
    shop.pass(86_400);
    for (hold, why) in [
        (released, Absence::Released),
        (replaced, Absence::Released),
        (cancelled, Absence::Cancelled),
        (CommandId(0), Absence::Unknown),
    ] {
        assert_eq!(shop.hold(hold), Err(why));
        for action in [Action::BuyHold { hold }, Action::ReleaseHold { hold }, Action::ExtendHold { hold, seconds: 9 }]
        {
            assert_eq!(shop.act(action), Outcome::NoSuchHold(why));
        }
    }
    assert_eq!(shop.send(released, hold(&[(1, 1)])), Outcome::NoSuchHold(Absence::Released));
    assert_eq!(shop.hold(bought), Err(Absence::Bought));
    assert_eq!(shop.act(Action::ExtendHold { hold: ended, seconds: 9 }), Outcome::NoSuchHold(Absence::Ended));
    assert_eq!(shop.stock(1), (8, 0));
}

#[test]
fn a_hold_is_replaced_in_one_step_or_stays() {
    let mut shop = Shop::new(&[2]);
    shop.replica.limits.holds = 1;
    shop.ok(limit(1, Some(2)));
    let first = shop.ok(hold(&[(1, 2)]));
    assert_eq!(
        shop.act(replace(first, 3)),
        Outcome::OutOfStock { item_number: 1, wanted: 3, left: 2, held: 2, waiting: 0 }
    );
    assert!(shop.hold(first).is_ok());
    let second = shop.ok(replace(first, 1));
    assert!(shop.send(second, replace(first, 1)).took_effect());
    assert_eq!(shop.send(second, hold(&[(1, 1)])), Outcome::KeyReused);
    assert_eq!(shop.stock(1), (1, 1));
}

#[test]
fn giving_up_or_replacing_leaves_a_bought_hold_alone() {
    let mut shop = Shop::new(&[5]);
    let order = shop.ok(hold(&[(1, 2)]));
    shop.ok(Action::BuyHold { hold: order });
    assert_eq!(shop.act(cancel(order, true)), Outcome::OrderStands { order });
    assert_eq!(shop.act(replace(order, 1)), Outcome::OrderStands { order });
    assert_eq!(shop.stock(1), (3, 0));
    shop.ok(cancel(order, false));
    shop.ok(cancel(order, true));
    shop.ok(replace(order, 1));
}

#[test]
fn an_ended_hold_is_kept_for_its_grace_period_in_a_quiet_shop() {
    for grace in [None, Some(600)] {
        let mut shop = Shop::new(&[5]);
        let [paid, unpaid] = [(); 2].map(|()| shop.ok(hold_with(&[(1, 1)], |hold| hold.grace_seconds = grace)));
        shop.pass(25 + grace.unwrap_or(MAX_GRACE_SECONDS));
        shop.ok(Action::BuyHold { hold: paid });
        shop.pass(10);
        assert_eq!(shop.hold(unpaid), Err(Absence::Unknown));
    }
}

#[test]
fn reported_idle_time_ends_no_live_hold() {
    let mut shop = Shop::new(&[5]);
    shop.ok(hold(&[(1, 1)]));
    shop.replica.catalogue.idle(3_600_000);
    shop.pass(1);
    assert_eq!(shop.stock(1), (4, 1));
}
