//! Examples of requests that could mean two things because of an earlier change of their item or of the level.

use catalog_model::{
    OrderId,
    v2::{Action, NewItem, Outcome, Return, WarehouseFault::*, Withdrawal},
};

use super::{
    Level,
    absent_units::{count_short, figures, with_shipments},
    answers::track_with_count,
    corrections::correct,
    shop::{Shop, buy, edit_profile, hold},
    sold_units::strict,
    warehouse::{count_shelf, fault, lines, ship},
};

fn track(is_on: bool) -> Action {
    edit_profile(1, |profile| profile.tracked = Some(is_on))
}

fn take_back(order: OrderId, restock: Option<bool>) -> Action {
    let mut units = Return::new(order, lines(&[(1, 1)]), restock.unwrap_or(true));
    units.states_restock = restock.is_some();
    Action::Return(units)
}

/// Withdraws item 1, and adds item 2 with its SKU and without stock.
fn replace_item(shop: &mut Shop) {
    shop.ok(Action::WithdrawItem(Withdrawal::new(1, None)));
    let mut again = NewItem::new(Some(2), "Mug".into(), "t".into(), 1, 0);
    again.profile.get_or_insert_default().sku = Some(Some("MUG".into()));
    shop.ok(Action::AddItem(again));
}

#[test]
fn the_count_that_starts_tracking_may_include_any_unit_that_has_come_back() {
    for is_sold_untracked in [false, true] {
        for (restock, free) in [(false, 5), (true, 6)] {
            let mut shop = Shop::new(&[10]);
            shop.ok(track(!is_sold_untracked));
            let order = shop.ok(buy(&[(1, 1)]));
            shop.ok(track(false));
            shop.ok(buy(&[(1, 4)]));
            shop.ok(track_with_count(1, &["main"], 5));
            assert_eq!(fault(shop.act(take_back(order, None))), CountedSince);
            shop.ok(take_back(order, Some(restock)));
            assert_eq!(shop.stock(1), (free, 0));
        }
    }
}

#[test]
fn a_write_off_of_an_untracked_item_says_whether_its_unit_is_missing() {
    for (missing, expected) in [(true, (0, 1, 0)), (false, (0, 0, 1))] {
        let mut shop = with_shipments(&[2]);
        let order = shop.ok(buy(&[(1, 2)]));
        shop.ok(count_short(1, None, 1));
        shop.ok(track(false));
        let mut units = Return::new(order, lines(&[(1, 1)]), false);
        assert_eq!(fault(shop.act(Action::Return(units.clone()))), LossUnclear);
        units.missing = Some(missing);
        shop.ok(Action::Return(units));
        shop.ok(track(true));
        assert_eq!(figures(&shop, 1), expected);
    }
}

#[test]
fn a_count_asks_about_units_that_a_withdrawn_item_has_committed_since() {
    for is_held in [false, true] {
        let mut shop = with_shipments(&[3]);
        shop.ok(edit_profile(1, |profile| profile.sku = Some(Some("MUG".into()))));
        let sale = shop.ok(if is_held { hold(&[(1, 3)]) } else { buy(&[(1, 3)]) });
        if !is_held {
            shop.ok(ship(sale, &[], None));
        }
        replace_item(&mut shop);
        shop.ok(if is_held { Action::BuyHold { hold: sale } } else { correct(sale, 1, None) });
        for is_tracked in [true, false] {
            shop.ok(edit_profile(2, |profile| profile.tracked = Some(is_tracked)));
            assert_eq!(fault(shop.act(count_shelf(2, None, 3, false))), WithdrawnCommitted);
        }
    }
}

#[test]
fn a_write_that_level_eleven_took_by_a_guess_keeps_its_answer() {
    let mut shop = with_shipments(&[2]);
    shop.set_level(Level::Eleven);
    let order = shop.ok(buy(&[(1, 2)]));
    shop.ok(ship(order, &[(1, 1)], None));
    let key = shop.ok(take_back(order, None));
    shop.set_level(Level::NEWEST);
    for restock in [None, Some(true)] {
        assert!(matches!(shop.send(key, take_back(order, restock)), Outcome::Returned(_)));
    }
    assert_eq!(figures(&shop, 1), (1, 2, 0));
}

#[test]
fn no_setting_brings_the_guesses_back() {
    let mut shop = Shop::new(&[1]);
    shop.ok(strict(true));
    assert_eq!(fault(shop.act(strict(false))), AlwaysStrict);
}
