//! The stock count, and limits and withdrawals that meet live holds.

use catalog_model::{
    Existing, MAX_NUMBER,
    v2::{Absence, Action, CountRow, NewItem, Outcome, RowFault, StockCount, Withdrawal},
};

use super::{
    Level,
    selling::limit,
    shop::{Shop, buy, count, hold},
};

#[test]
fn a_count_includes_held_units_and_its_retry_restores_nothing() {
    let mut shop = Shop::new(&[9]);
    let held = shop.ok(hold(&[(1, 3)]));
    let counted = shop.ok(count(&[(1, 5)], false));
    assert_eq!(shop.stock(1), (2, 3));
    shop.ok(Action::BuyHold { hold: held });
    shop.ok(buy(&[(1, 2)]));
    for _ in 0..15 {
        assert!(matches!(shop.send(counted, count(&[(1, 5)], false)), Outcome::Counted { changed: 1, .. }));
    }
    assert_eq!(shop.stock(1), (0, 0));
    assert_eq!(shop.send(counted, count(&[(1, 6)], false)), Outcome::KeyReused);
}

#[test]
fn a_count_below_the_held_units_is_refused_or_ends_the_newest_holds() {
    let mut shop = Shop::new(&[5, 5]);
    let holds = [&[(1, 2)][..], &[(1, 2), (2, 4)], &[(1, 1)], &[(2, 1)]].map(|lines| shop.ok(hold(lines)));
    let refusal = Outcome::BelowHeld { item_number: 1, on_hand: 3, held: 5 };
    assert_eq!(shop.act(count(&[(2, 9), (1, 3)], false)), refusal);
    assert_eq!([shop.stock(1), shop.stock(2)], [(0, 5), (0, 5)]);
    assert!(matches!(
        shop.act(count(&[(1, 3), (2, 5)], true)),
        Outcome::Counted { counted: 2, changed: 1, ended_holds: 2, .. }
    ));
    assert_eq!(holds.map(|id| shop.hold(id).is_ok()), [true, false, false, true]);
    assert_eq!([shop.stock(1), shop.stock(2)], [(1, 2), (4, 1)]);
    assert_eq!(shop.act(Action::BuyHold { hold: holds[2] }), Outcome::NoSuchHold(Absence::Released));
}

#[test]
fn a_conditional_count_notices_a_bought_hold() {
    let mut shop = Shop::new(&[5]);
    let mut row = CountRow::new(1, 5);
    row.if_on_hand = Some(5);
    let conditional = Action::CountStock(StockCount::new(vec![row]));
    let held = shop.ok(hold(&[(1, 3)]));
    shop.ok(conditional.clone());
    shop.ok(Action::BuyHold { hold: held });
    assert_eq!(shop.act(conditional), Outcome::StockChanged { item_number: 1, on_hand: 2 });
}

#[test]
fn an_invalid_count_changes_nothing() {
    let mut shop = Shop::new(&[5]);
    assert_eq!(shop.act(count(&[], false)), Outcome::Invalid);
    assert_eq!(
        shop.act(count(&[(1, 1), (1, 2)], false)),
        Outcome::RowRefused { index: 1, fault: RowFault::Repeats(0) }
    );
    assert_eq!(shop.act(count(&[(1, MAX_NUMBER + 1)], false)), Outcome::TooLarge);
    assert_eq!(shop.act(count(&[(1, 1), (2, 1)], false)), Outcome::NoSuchItem { item_number: 2 });
    assert_eq!(shop.stock(1), (5, 0));
}

#[test]
fn a_hold_from_before_the_first_limit_counts_once_it_is_bought() {
    for level in [Level::Five, Level::Six] {
        let mut shop = Shop::new(&[9]);
        shop.set_level(level);
        let held = shop.ok(hold(&[(1, 2)]));
        shop.ok(limit(1, Some(2)));
        shop.set_level(Level::Six);
        shop.ok(Action::BuyHold { hold: held });
        assert_eq!(shop.act(buy(&[(1, 2)])), Outcome::LimitReached { item_number: 1, limit: 2, has: 2 });
    }
}

#[test]
fn items_are_added_and_imported_with_their_limits() {
    let mut shop = Shop::new(&[9]);
    let row = |per_customer| {
        let mut row = NewItem::new(Some(2), "T".into(), "t".into(), 1, 9);
        row.per_customer = per_customer;
        row
    };
    shop.ok(Action::AddItem(row(Some(Some(1)))));
    assert_eq!(shop.act(buy(&[(2, 2)])), Outcome::LimitReached { item_number: 2, limit: 1, has: 0 });
    for (sent, updated, limit) in
        [(None, 0, Some(1)), (Some(Some(1)), 0, Some(1)), (Some(Some(3)), 1, Some(3)), (Some(None), 1, None)]
    {
        let outcome = shop.act(Action::ImportItems { items: vec![row(sent)], existing: Existing::Update });
        assert_eq!(outcome, Outcome::Imported { added: 0, updated, kept: 1 - updated });
        assert_eq!(shop.replica.catalogue.stock(2).unwrap().per_customer, limit);
    }
}

#[test]
fn a_withdrawal_reports_or_ends_the_holds_of_its_item() {
    for (end_holds, live_holds, ended_holds) in [(false, 1, 0), (true, 0, 1)] {
        let mut shop = Shop::new(&[5, 5]);
        let held = shop.ok(hold(&[(1, 1), (2, 1)]));
        shop.ok(hold(&[(2, 1)]));
        let mut withdrawal = Withdrawal::new(1, None);
        withdrawal.end_holds = end_holds;
        assert_eq!(shop.act(Action::WithdrawItem(withdrawal)), Outcome::Withdrawn { live_holds, ended_holds });
        assert_eq!(shop.stock(2), (3 + ended_holds, 1 + live_holds));
        assert_eq!(shop.act(Action::BuyHold { hold: held }).took_effect(), !end_holds);
    }
}
