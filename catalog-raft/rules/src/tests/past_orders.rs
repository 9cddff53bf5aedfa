//! An order stays what it was, whatever becomes of its items and of the shop.

use catalog_model::{
    CommandId,
    v2::{Action, Cancellation, OrderDetails, Outcome, Return},
};

use super::{
    Level,
    shop::{Shop, buy, buy_place, edit_profile, hold, open, set_currency},
    waiting::{LATER_MS, schedule, wait},
};

fn order(shop: &Shop, id: CommandId) -> OrderDetails {
    shop.replica.catalogue.order(id, &shop.replica.store).unwrap().unwrap()
}

/// An order, and a hold and two places that are bought after `change`.
fn orders_across(shop: &mut Shop, change: Action) -> [CommandId; 4] {
    let (bought, held) = (shop.ok(buy(&[(1, 1)])), shop.ok(hold(&[(1, 1)])));
    shop.ok(schedule(Some(LATER_MS)));
    let (promoted, ahead) = (shop.ok(wait("a", 1)), shop.ok(wait("b", 1)));
    for action in [change, buy_place(ahead), open(1, 1), Action::BuyHold { hold: promoted }] {
        shop.ok(action);
    }
    shop.ok(Action::BuyHold { hold: held });
    [bought, held, promoted, ahead]
}

#[test]
fn units_that_an_order_did_not_take_do_not_come_back() {
    let cancel: fn(CommandId) -> Action = |id| Action::Cancel(Cancellation::new(id));
    let give_back: fn(CommandId) -> Action = |id| Action::Return(Return::new(id, Vec::new(), true));
    for (level, undo, stock) in [(Level::Seven, cancel, 100), (Level::Seven, give_back, 100), (Level::Six, cancel, 103)]
    {
        let mut shop = Shop::new(&[100, 5]);
        shop.set_level(level);
        shop.ok(edit_profile(1, |profile| profile.tracked = Some(false)));
        let id = shop.ok(buy(&[(1, 3), (2, 2)]));
        shop.ok(edit_profile(1, |profile| profile.tracked = Some(true)));
        shop.ok(undo(id));
        assert_eq!((shop.stock(1).0, shop.stock(2).0), (stock, 5));
    }
}

#[test]
fn an_order_keeps_the_currency_of_its_prices() {
    let mut shop = Shop::new(&[9]);
    let first = shop.ok(buy(&[(1, 1)]));
    assert_eq!(order(&shop, first).currency, None);
    shop.ok(set_currency("EUR"));
    let in_euros = orders_across(&mut shop, set_currency("JPY"));
    let in_yen = shop.ok(buy(&[(1, 1)]));
    shop.ok(set_currency("USD"));
    for id in [first].into_iter().chain(in_euros) {
        assert_eq!(order(&shop, id).currency.as_deref(), Some("EUR"));
    }
    let Outcome::Returned(back) = shop.act(Action::Cancel(Cancellation::new(in_yen))) else { panic!() };
    assert_eq!(back.currency.as_deref(), Some("JPY"));
}

#[test]
fn a_line_keeps_its_options() {
    let size = |size: &str| vec![("Size".into(), size.into())];
    let set_size = |value| edit_profile(1, |profile| profile.options = Some(size(value)));
    let mut shop = Shop::new(&[9]);
    shop.ok(set_size("M"));
    for id in orders_across(&mut shop, set_size("L")) {
        assert_eq!(order(&shop, id).options, [(1, size("M"))]);
    }
}
