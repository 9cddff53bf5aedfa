//! Fees in the journal, across restarts and in the reconciliation. The HTTP scripts have their amounts and refusals.

use catalog_model::{
    ItemNumber,
    v2::{Action, BasketFault, Cancellation, Data, EntryKind, JournalQuery, Outcome, ReadScope, Refund, Return, Wait},
};

use super::{
    Level,
    absent_units::with_shipments,
    corrections::read,
    reconcile::assert_reconciles,
    shop::{Shop, buy, buy_place, edit, edit_profile, hold, hold_with},
    waiting::wait,
    warehouse::lines,
};

const POSTAGE: ItemNumber = 2;

fn mark(is_fee: bool) -> Action {
    edit_profile(POSTAGE, |profile| profile.fee = Some(is_fee))
}

fn wait_with_postage(customer: &str) -> Action {
    hold_with(&[(1, 1), (POSTAGE, 1)], |hold| {
        hold.purchase.buyer.customer = Some(customer.into());
        hold.wait = Some(Wait::new(10, None));
    })
}

#[test]
fn every_journal_line_of_an_order_has_the_mark_of_its_sale() {
    use EntryKind::{Cancel, Correction, Order, Refund as Refunded, Return as Returned};
    for is_fee in [true, false] {
        let mut shop = Shop::new(&[5, 5]);
        shop.ok(mark(true));
        shop.ok(mark(is_fee));
        let order = shop.ok(buy(&[(1, 2), (POSTAGE, 2)]));
        shop.ok(mark(!is_fee));
        shop.ok(Action::Refund(Refund::new(order, 10)));
        shop.ok(Action::Return(Return::new(order, lines(&[(POSTAGE, 2)]), true)));
        shop.ok(Action::Cancel(Cancellation::new(order)));

        let query = JournalQuery::new(None, 1000, false);
        let Data::Journal(page) = read(&shop.replica, &ReadScope::Journal(query)) else { panic!() };
        let entries = Vec::from_iter(page.entries.iter().filter(|entry| entry.order == Some(order)));
        let kinds = Vec::from_iter(entries.iter().map(|entry| entry.kind));
        assert_eq!(kinds, [Order, Refunded, Returned, Correction, Cancel]);
        for line in entries.iter().flat_map(|entry| &entry.lines) {
            assert_eq!(line.fee, is_fee && line.item_number == POSTAGE, "{line:?}");
        }
        assert_reconciles(&shop.replica.store);
    }
}

#[test]
fn a_fee_stays_until_the_last_place_with_it_is_served_or_has_left() {
    let mut shop = with_shipments(&[2, 0]);
    shop.ok(mark(true));
    let first = shop.ok(hold(&[(1, 2)]));
    shop.ok(wait("large", 2));
    let [served, ahead, left] = ["a", "b", "c"].map(|customer| shop.ok(wait_with_postage(customer)));
    let places = |shop: &mut Shop| match shop.act(mark(false)) {
        Outcome::BasketRefused(refusal) if refusal.fault == BasketFault::FeeInUse => refusal.left,
        other => panic!("{other:?}"),
    };
    assert_eq!(places(&mut shop), 3);
    shop.ok(Action::ReleaseHold { hold: left });
    shop.ok(edit(1, |patch| patch.add_quantity = Some(1)));
    shop.ok(buy_place(ahead));
    assert_eq!(places(&mut shop), 1);

    shop.ok(edit(1, |patch| patch.add_quantity = Some(1)));
    shop.ok(Action::ReleaseHold { hold: first });
    shop.ok(mark(false));
    let Outcome::Placed(order) = shop.act(Action::BuyHold { hold: served }) else { panic!() };
    assert_eq!(Vec::from_iter(order.basket().unwrap().lines.iter().map(|line| line.fee)), [false, true]);
    assert_reconciles(&shop.replica.store);
}

#[test]
fn a_winner_adds_an_item_to_the_hold_from_level_twelve_on() {
    let mut shop = Shop::new(&[1, 5]);
    shop.set_level(Level::Eleven);
    let [first, winner, _] = ["a", "b", "c"].map(|customer| shop.ok(wait(customer, 1)));
    shop.ok(Action::ReleaseHold { hold: first });
    let add = || {
        hold_with(&[(1, 1), (2, 1)], |hold| {
            hold.replaces = Some(winner);
            hold.seconds = 600;
        })
    };
    assert!(matches!(shop.act(add()), Outcome::OutOfStock { left: 0, .. }));
    shop.set_level(Level::Twelve);
    let larger = shop.ok(add());
    assert_eq!(shop.hold(larger).unwrap().left_ms, 30_000, "the claim's time");
}
