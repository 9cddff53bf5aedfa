//! Orders stay right when their items change, and when a report or a write-off is ambiguous.

use catalog_model::{
    KeyOrigin, OrderId,
    v2::{
        Action, Cancellation, Command, Data, EntryKind, Fulfilment, JournalQuery, NewPart, Notes, OrderQuery,
        ReadScope, Reallocation, Return, Sells, Shipping, WarehouseFault, WarningKind, Withdrawal,
    },
};

use super::{
    Level,
    absent_units::{arrive, count_short, figures, promise, with_shipments},
    answers::track_with_count,
    channels::{line, report, report_with, reported},
    corrections::read,
    reconcile::assert_reconciles,
    shop::{Shop, buy, edit_profile, hold, set_currency},
    warehouse::{fault, lines, location, ship, shipments},
};

fn track(is_on: bool) -> Action {
    edit_profile(1, |profile| profile.tracked = Some(is_on))
}

fn require_shipping(item: u64, is_on: bool) -> Action {
    edit_profile(item, |profile| profile.requires_shipping = Some(is_on))
}

fn take_back(order: OrderId, units: u64) -> Action {
    Action::Return(Return::new(order, lines(&[(1, units)]), true))
}

fn withdraw(item: u64) -> Action {
    Action::WithdrawItem(Withdrawal::new(item, None))
}

#[track_caller]
fn notes(shop: &mut Shop, action: Action) -> Notes {
    let command = Command::new(shop.next_id(), KeyOrigin::Client, shop.replica.catalogue.applied(), action);
    let mut applied = shop.replica.apply(shop.now_ms, &[command]);
    assert!(applied.answers[0].outcome.took_effect(), "{:?}", applied.answers);
    applied.notes.pop().unwrap_or_default().1
}

fn shipping(shop: &Shop, order: OrderId) -> Shipping {
    *shop.replica.catalogue.order(order, &shop.replica.store).unwrap().unwrap().shipping.unwrap()
}

fn waiting_orders(shop: &Shop) -> Vec<OrderId> {
    let mut query = OrderQuery::new(None, 100, false);
    query.ready = Some(false);
    let Data::Orders { orders, .. } = read(&shop.replica, &ReadScope::Orders(query)) else { panic!() };
    orders.iter().map(|details| details.order.id).collect()
}

fn tickets(units: u64) -> Shop {
    let mut shop = with_shipments(&[units, 5]);
    shop.ok(require_shipping(1, false));
    shop
}

#[test]
fn tickets_that_are_sold_or_returned_while_untracked_count_when_tracking_starts() {
    let mut shop = tickets(10);
    shop.ok(track(false));
    let order = shop.ok(buy(&[(1, 4), (2, 1)]));
    let stock = shop.replica.catalogue.with_stock(shop.replica.catalogue.items().details(1).unwrap());
    assert_eq!(stock.warehouse.unwrap().unsold[0].quantity, 6);
    assert_eq!(notes(&mut shop, track(true)).unfollowed, []);
    assert_eq!(figures(&shop, 1), (6, 6, 0));
    shop.ok(take_back(order, 1));
    assert_eq!(figures(&shop, 1), (7, 7, 0));
    shop.ok(track(false));
    shop.ok(take_back(order, 3));
    shop.ok(track(true));
    assert_eq!(figures(&shop, 1), (10, 10, 0));
}

#[test]
fn postage_is_never_owed_and_only_deducted_units_are_restocked_at_level_eleven() {
    for tracks_before_return in [false, true] {
        let mut shop = tickets(1);
        shop.set_level(Level::Eleven);
        shop.ok(track(false));
        let order = shop.ok(buy(&[(1, 3)]));
        shop.ok(report("7", 1, &[line(1, 2, 0, 0)]));
        if tracks_before_return {
            assert_eq!(notes(&mut shop, track(true)).unfollowed, lines(&[(1, 0)]));
            assert_eq!(figures(&shop, 1), (0, 0, 0));
        }
        shop.ok(take_back(order, 3));
        shop.ok(report_with("7", 2, &[line(1, 2, 0, 0)], |report| report.cancelled = true));
        shop.ok(track(true));
        assert_eq!(figures(&shop, 1), (1, 1, 0));
    }
}

#[test]
fn postage_is_never_owed_and_needs_a_count_once_more_was_sold_than_there_was() {
    let mut shop = tickets(1);
    shop.ok(track(false));
    shop.ok(buy(&[(1, 3)]));
    assert_eq!(fault(shop.act(track(true))), WarehouseFault::CountNeeded);
    shop.ok(track_with_count(1, &["main"], 2));
    assert_eq!(figures(&shop, 1), (2, 2, 0));
}

#[test]
fn tracking_warns_or_needs_a_count_after_any_time_without_shipments_or_at_an_earlier_level() {
    let check = |shop: &mut Shop| {
        if shop.replica.newest == Level::Eleven {
            assert_eq!(notes(shop, track(true)).unfollowed, lines(&[(1, 10)]));
        } else {
            assert_eq!(fault(shop.act(track(true))), WarehouseFault::CountNeeded);
        }
    };
    for level in [Level::Eleven, Level::NEWEST] {
        let mut shop = tickets(10);
        shop.set_level(level);
        shop.ok(track(false));
        shop.ok(shipments(false));
        shop.ok(buy(&[(1, 4)]));
        shop.ok(shipments(true));
        check(&mut shop);

        let mut shop = tickets(10);
        shop.set_level(Level::Ten);
        shop.ok(track(false));
        let order = shop.ok(buy(&[(1, 4)]));
        shop.set_level(level);
        shop.ok(take_back(order, 4));
        check(&mut shop);
    }
}

#[test]
fn a_location_with_returned_units_of_an_untracked_item_stays_until_it_is_counted() {
    let mut shop = tickets(10);
    shop.ok(location("north", Some(Sells::Always), 2));
    let order = shop.ok(buy(&[(1, 4)]));
    shop.ok(track(false));
    let mut units = Return::new(order, Vec::new(), true);
    units.location = Some("north".into());
    shop.ok(Action::Return(units));
    assert_eq!(fault(shop.act(location("north", None, 2))), WarehouseFault::LocationInUse);
    shop.ok(count_short(1, Some("north"), 0));
    shop.ok(location("north", None, 2));
}

#[test]
fn a_withdrawal_names_the_kits_of_its_item() {
    let mut shop = with_shipments(&[6, 0]);
    shop.ok(edit_profile(2, |profile| profile.parts = Some(vec![NewPart::new(1, 3)])));
    assert_eq!(notes(&mut shop, withdraw(1)).broken_kits, [2]);
}

#[test]
fn orders_keep_waiting_for_promised_units_of_a_withdrawn_item() {
    let mut shop = with_shipments(&[2]);
    shop.ok(promise(1, None, 5, false));
    let [first, second] = [(); 2].map(|()| shop.ok(buy(&[(1, 2)])));
    let held = shop.ok(hold(&[(1, 1)]));
    assert_eq!(notes(&mut shop, withdraw(1)).absent, lines(&[(1, 3)]));
    shop.ok(Action::BuyHold { hold: held });
    assert_eq!(waiting_orders(&shop), [second, held]);
    assert_eq!(shop.replica.catalogue.absent_units(), (0, 0));

    shop.ok(Action::Cancel(Cancellation::new(first)));
    assert_eq!(waiting_orders(&shop), [held], "the next order gets the real units");
    shop.ok(ship(second, &[], None));
    shop.ok(location("north", Some(Sells::Always), 2));
    assert_eq!(fault(shop.act(ship(held, &[], Some("north")))), WarehouseFault::NotOnShelf);
    shop.ok(Action::Reallocate(Reallocation::new(held, "north".into(), Vec::new(), true)));
    assert_eq!(fault(shop.act(ship(held, &[], None))), WarehouseFault::NotOnShelf);
}

#[test]
fn a_held_ticket_needs_no_shipping_after_its_withdrawal() {
    for is_tracked in [true, false] {
        let mut shop = tickets(10);
        shop.ok(track(is_tracked));
        let held = shop.ok(hold(&[(1, 2), (2, 1)]));
        shop.ok(withdraw(1));
        shop.ok(Action::BuyHold { hold: held });
        let shipping = shipping(&shop, held);
        assert_eq!(Vec::from_iter(shipping.to_ship.iter().map(|units| units.item_number)), [2]);
        assert_eq!(shipping.without_shipping, lines(&[(1, 2)]));
        shop.ok(take_back(held, 2));
        assert_reconciles(&shop.replica.store);
    }
}

#[test]
fn a_withdrawn_ticket_needs_no_shipping_in_a_kit_that_a_channel_sells() {
    let mut shop = with_shipments(&[5, 5, 0]);
    shop.ok(require_shipping(1, false));
    shop.ok(edit_profile(3, |profile| profile.parts = Some(vec![NewPart::new(1, 1), NewPart::new(2, 1)])));
    shop.ok(withdraw(1));
    let order = reported(shop.act(report("7", 1, &[line(3, 1, 0, 0)])));
    assert_eq!(Vec::from_iter(order.shipping.unwrap().to_ship.iter().map(|units| units.item_number)), [2]);
}

#[test]
fn a_write_off_says_whether_its_unit_is_missing_or_broken() {
    let guess = (Level::Eleven, None, false);
    let answers = [Level::Eleven, Level::NEWEST].map(|level| [(level, Some(true), false), (level, Some(false), true)]);
    for is_withdrawn in [false, true] {
        for &(level, missing, waits) in answers.as_flattened().iter().chain([&guess]) {
            let mut shop = with_shipments(&[2]);
            shop.set_level(level);
            let [first, second] = [(); 2].map(|()| shop.ok(buy(&[(1, 1)])));
            shop.ok(count_short(1, None, 1));
            if is_withdrawn {
                shop.ok(withdraw(1));
            }
            let mut units = Return::new(first, Vec::new(), false);
            units.unshipped = true;
            if level == Level::NEWEST {
                assert_eq!(fault(shop.act(Action::Return(units.clone()))), WarehouseFault::LossUnclear);
            }
            units.missing = missing;
            assert_eq!(notes(&mut shop, Action::Return(units)).presumed_missing.is_empty(), missing.is_some());
            assert_eq!(waiting_orders(&shop).contains(&second), waits, "{missing:?}");
        }
    }
}

#[test]
fn a_reallocation_can_write_off_a_broken_unit() {
    let mut shop = with_shipments(&[2]);
    let [first, second] = [(); 2].map(|()| shop.ok(buy(&[(1, 1)])));
    shop.ok(count_short(1, None, 1));
    shop.ok(location("north", Some(Sells::Always), 2));
    shop.ok(arrive(1, Some("north"), 1, None));
    let mut reallocation = Reallocation::new(first, "north".into(), Vec::new(), false);
    reallocation.missing = Some(false);
    shop.ok(Action::Reallocate(reallocation));
    assert_eq!(waiting_orders(&shop), [second]);
}

#[test]
fn a_reported_item_keeps_its_first_shipping_setting() {
    for first_level in [Level::Ten, Level::NEWEST] {
        for needed_shipping in [false, true] {
            let mut shop = with_shipments(&[5]);
            shop.set_level(first_level);
            shop.ok(require_shipping(1, needed_shipping));
            shop.ok(report("7", 1, &[line(1, 2, 0, 0)]));
            shop.set_level(Level::NEWEST);
            shop.ok(require_shipping(1, !needed_shipping));
            for version in [2, 3] {
                let order = reported(shop.act(report("7", version, &[line(1, 2, 0, 0)])));
                assert_eq!(order.shipping.unwrap().to_ship.is_empty(), !needed_shipping);
                assert_eq!(figures(&shop, 1), (3, if needed_shipping { 5 } else { 3 }, 0));
            }
        }
    }
}

#[test]
fn postage_counts_towards_fulfilment_only_in_an_order_without_goods() {
    let mut shop = tickets(10);
    let postage = shop.ok(buy(&[(1, 1)]));
    assert_eq!(shipping(&shop, postage).fulfilment(), Fulfilment::Shipped);
    let [shipped, cancelled] = [(); 2].map(|()| shop.ok(buy(&[(1, 1), (2, 2)])));
    assert_eq!(shipping(&shop, shipped).without_shipping, lines(&[(1, 1)]));
    for expected in [Fulfilment::Unshipped, Fulfilment::PartlyShipped] {
        assert_eq!(shipping(&shop, shipped).fulfilment(), expected);
        shop.ok(ship(shipped, &[(2, 1)], None));
    }
    assert_eq!(shipping(&shop, shipped).fulfilment(), Fulfilment::Shipped);
    shop.ok(require_shipping(1, true));
    shop.ok(Action::Cancel(Cancellation::new(cancelled)));
    let shipping = shipping(&shop, cancelled);
    assert_eq!((shipping.fulfilment(), shipping.presumed_back), (Fulfilment::Unshipped, 0));
}

#[test]
fn a_first_version_books_its_returned_and_cancelled_units() {
    let mut shop = with_shipments(&[9]);
    shop.ok(report("1", 1, &[line(1, 3, 3, 1)]));
    shop.ok(report_with("2", 1, &[line(1, 2, 0, 0)], |report| report.cancelled = true));
    let Data::Journal(page) = read(&shop.replica, &ReadScope::Journal(JournalQuery::new(None, 100, false))) else {
        panic!()
    };
    let sales = page.entries.iter().filter(|entry| entry.order.is_some() && entry.kind != EntryKind::ChannelOrder);
    let sales = Vec::from_iter(sales.map(|entry| (entry.kind, entry.lines[0].quantity)));
    assert_eq!(sales, [(EntryKind::Order, 3), (EntryKind::Return, 1), (EntryKind::Order, 2), (EntryKind::Cancel, 2)]);
    assert_eq!(figures(&shop, 1), (7, 7, 0));
}

#[test]
fn a_kit_that_a_till_takes_back_warns_only_if_its_parts_have_changed() {
    let mut shop = with_shipments(&[4, 4, 0]);
    let mut negative = line(3, 0, 0, 0);
    negative.taken_back = 1;
    for (part, expected) in [(1, vec![]), (2, vec![(WarningKind::PartsChanged, 2, 2)])] {
        shop.ok(edit_profile(3, |profile| profile.parts = Some(vec![NewPart::new(part, 2)])));
        let order = reported(shop.act(report(&part.to_string(), 1, std::slice::from_ref(&negative))));
        assert_eq!(Vec::from_iter(order.warnings.iter().map(|it| (it.kind, it.item_number, it.quantity))), expected);
    }
}

#[test]
fn a_cancellation_is_recorded_whatever_its_discount_and_prices() {
    let mut shop = with_shipments(&[5]);
    shop.ok(set_currency("EUR"));
    shop.ok(report_with("1", 1, &[line(1, 2, 0, 0)], |report| report.discount = Some(5)));
    shop.ok(report("2", 1, &[line(1, 2, 0, 0)]));
    let emptied = |cancelled| {
        report_with("1", 2, &[line(1, 0, 0, 0)], |report| {
            report.discount = Some(5);
            report.cancelled = cancelled;
        })
    };
    assert!(!shop.act(emptied(false)).took_effect());
    shop.ok(emptied(true));
    shop.ok(emptied(true));
    shop.ok(set_currency("USD"));
    assert_eq!(fault(shop.act(report("2", 2, &[line(1, 2, 0, 0)]))), WarehouseFault::OtherCurrency);
    shop.ok(report_with("2", 2, &[line(1, 2, 0, 0)], |report| report.cancelled = true));
    assert_eq!(figures(&shop, 1), (5, 5, 0));
}
