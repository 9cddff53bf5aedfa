//! The reconciliation finds bugs that all replicas share, and says what it cannot check.

use std::io::Cursor;

use catalog_model::{
    Line, OrderId,
    v2::{Action, EntryKind, Refund, Return, Withdrawal},
};
use serde::{Serialize, de::DeserializeOwned};

use super::{
    Level, Limits, Replica, Row, Store,
    absent_units::with_shipments,
    add,
    channels::{line, report},
    rows::{self, OrderExtras, RowWrite, StoredShelves, Table},
    shop::{Shop, buy, edit_profile, hold},
    warehouse::{purchase_from, ship, three_locations},
};
use crate::reconcile::{Difference, MAX_DIFFERENCES, NotChecked, Reconciler, Reconciliation, Spill};

fn reconcile_with(store: &Store, spill: impl Spill + 'static) -> Reconciliation {
    let mut reconciler = Reconciler::new(&store.meta, Box::new(spill));
    for table in Table::in_snapshots() {
        for (key, value) in store.rows(table) {
            reconciler.row(table, key, value);
        }
    }
    reconciler.finish()
}

fn reconcile(store: &Store) -> Reconciliation {
    reconcile_with(store, Cursor::new(Vec::new()))
}

#[track_caller]
pub(super) fn assert_reconciles(store: &Store) {
    let books = reconcile(store);
    assert_eq!(books.differences, [], "the books");
    assert_eq!(books.not_checked.everything.is_some(), store.meta.journal.since == 0, "{books:?}");
}

/// The differences after a bug has written other values into a table. It did so on all replicas, so the hashes fit the
/// rows.
fn planted<T: Serialize + DeserializeOwned>(shop: &Shop, table: Table, bug: impl Fn(&mut T)) -> Reconciliation {
    let mut store = shop.replica.store.clone();
    assert_reconciles(&store);
    for (key, value) in store.tables.get_mut(&table).unwrap() {
        let mut row = rows::read_value(value).unwrap();
        bug(&mut row);
        *value = RowWrite::put(table, key, &row, 0).value().unwrap().to_vec();
    }
    store.meta.hashes = store.hashes();
    store.restore_verified(shop.replica.limits).expect("the hashes show nothing");
    reconcile(&store)
}

fn said(books: &Reconciliation) -> Vec<String> {
    books.differences.iter().map(Difference::to_string).collect()
}

fn one_more(row: &mut Row) {
    if let Row::Live(item) = row {
        item.quantity += 1;
    }
}

fn take_back(order: OrderId, item_number: u64, quantity: u64) -> Action {
    Action::Return(Return::new(order, vec![Line { item_number, quantity }], true))
}

#[test]
fn a_unit_from_nowhere_differs_from_the_journal() {
    let mut shop = Shop::new(&[9]);
    let held = shop.ok(hold(&[(1, 1)]));
    shop.ok(hold(&[(1, 2)]));
    // Neither of these writes the item's row, but only the second takes units out of it.
    shop.ok(Action::BuyHold { hold: held });
    shop.ok(buy(&[(1, 3)]));
    let books = planted(&shop, Table::Items, one_more);
    assert_eq!(said(&books), ["item 1 at main: 6 on hand, but the journal adds up to 5"]);
}

#[test]
fn a_unit_at_the_wrong_location_differs_at_both() {
    let mut shop = three_locations();
    shop.ok(Action::Buy(purchase_from(&[(1, 1)], &["north"], true)));
    let books = planted(&shop, Table::Shelves, |row: &mut StoredShelves| row.shelves[0].available -= 1);
    let expected = [
        "item 1 at main: 3 on hand, but the journal adds up to 2",
        "item 1 at north: 1 on hand, but the journal adds up to 2",
    ];
    assert_eq!(said(&books), expected);
}

#[test]
fn a_withdrawal_without_its_entry_leaves_units_in_the_journal() {
    let mut shop = Shop::new(&[9]);
    shop.ok(Action::WithdrawItem(Withdrawal::new(1, None)));
    let books = planted(&shop, Table::Journal, |row: &mut rows::JournalRow| {
        row.entries.retain(|entry| entry.lines[0].on_hand_change > 0);
    });
    assert_eq!(said(&books), ["item 1 at main: 0 on hand, but the journal adds up to 9"]);
}

#[test]
fn committed_units_differ_from_what_orders_have_left_to_ship() {
    let mut shop = three_locations();
    shop.ok(Action::Buy(purchase_from(&[(1, 2)], &["north"], true)));
    let books = planted(&shop, Table::Shelves, |row: &mut StoredShelves| row.shelves[0].committed -= 1);
    assert_eq!(said(&books), ["item 1 at north: 1 committed, but orders have 2 left to ship"]);
}

#[test]
fn the_shelves_in_the_journal_differ_from_the_stock() {
    let mut shop = three_locations();
    let order = shop.ok(Action::Buy(purchase_from(&[(1, 2)], &["north"], true)));
    shop.ok(ship(order, &[(1, 1)], None));
    let books = planted(&shop, Table::Journal, |row: &mut rows::JournalRow| {
        let shipments = row.entries.iter_mut().filter(|entry| entry.kind == EntryKind::Shipment);
        shipments.for_each(|entry| entry.lines[0].shelves.clear());
    });
    let expected = "item 1 at north: 2 on the shelf and 1 committed, but the journal's shelves add up to 3 and 2";
    assert_eq!(said(&books), [expected]);
}

#[test]
fn an_order_lacks_what_it_took_from_the_shelf_of_an_untracked_item() {
    let mut shop = with_shipments(&[9]);
    shop.ok(edit_profile(1, |profile| profile.tracked = Some(false)));
    shop.ok(buy(&[(1, 2)]));
    shop.ok(edit_profile(1, |profile| profile.tracked = Some(true)));
    let books = planted(&shop, Table::OrderExtras, |extras: &mut OrderExtras| extras.shelf_changes.clear());
    let expected = "item 1 at main: 9 on the shelf and 2 committed, but the journal's shelves add up to 9 and 0";
    assert_eq!(said(&books), [expected]);
}

#[test]
fn more_is_paid_back_than_was_paid() {
    let mut shop = Shop::new(&[9]);
    let refunded = shop.ok(buy(&[(1, 2)]));
    shop.ok(take_back(refunded, 1, 1));
    shop.ok(Action::Refund(Refund::new(refunded, 10)));
    let returned = shop.ok(buy(&[(1, 3)]));
    shop.ok(take_back(returned, 1, 3));
    shop.ok(report("1042", 1, &[line(1, 1, 1, 1)]));
    let books = planted(&shop, Table::OrderExtras, |extras: &mut OrderExtras| match &mut extras.credits {
        Some(credits) => credits.refunded += 1,
        None => extras.returned[0].quantity += 1,
    });
    let of_channel = catalog_model::v2::channel_order_id("etsy", "1042");
    let difference =
        |order: OrderId, paid, paid_back| Difference::PaidBack { order: order.to_string(), paid, paid_back };
    let expected = [difference(refunded, 20, 21), difference(returned, 30, 40), difference(of_channel, 10, 20)];
    assert_eq!(books.differences, expected);
}

#[test]
fn a_till_may_pay_out_more_in_an_exchange_than_it_takes_in() {
    let mut shop = Shop::new(&[9, 9]);
    let mut brought_back = line(2, 0, 0, 0);
    brought_back.taken_back = 5;
    shop.ok(report("1042", 1, &[line(1, 1, 1, 0), brought_back]));
    assert_eq!(shop.stock(2), (14, 0));
    assert_reconciles(&shop.replica.store);
}

#[test]
fn all_differences_are_counted_and_the_first_are_listed() {
    let shop = Shop::new(&[1; MAX_DIFFERENCES + 5]);
    let books = planted(&shop, Table::Items, one_more);
    assert_eq!(books.difference_count, MAX_DIFFERENCES as u64 + 5);
    assert_eq!(books.differences.len(), MAX_DIFFERENCES);
}

#[test]
fn what_is_older_than_the_journal_or_untracked_is_not_checked() {
    let mut shop = Shop::new(&[1]);
    shop.replica = Replica::new(Limits { steps: 1, ..Limits::default() });
    shop.set_level(Level::Five);
    for _ in 0..5 {
        shop.ok(add(None, "t"));
    }
    shop.ok(buy(&[(1, 1)]));
    assert!(reconcile(&shop.replica.store).not_checked.everything.unwrap().contains("below level 6"));

    shop.replica.newest = Level::NEWEST;
    shop.ok(edit_profile(5, |profile| profile.tracked = Some(false)));
    let books = reconcile(&shop.replica.store);
    let not_checked =
        NotChecked { everything: None, untracked_items: 1, items_without_opening: 3, orders_before_journal: 1 };
    assert_eq!(books, Reconciliation { items: 1, not_checked, ..Reconciliation::default() });
}

#[test]
fn a_full_spill_is_reported_and_raises_no_false_alarm() {
    let mut shop = three_locations();
    shop.ok(Action::Buy(purchase_from(&[(1, 1)], &["north"], true)));
    let books = reconcile_with(&shop.replica.store, Cursor::new([0; 4]));
    assert_eq!(books.differences, []);
    assert!(books.not_checked.everything.unwrap().contains("temporary file"));
}
