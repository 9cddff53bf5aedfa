//! Corrections of shipments, reallocations, and locations that stop selling.

use catalog_model::{
    OrderId,
    v2::{
        Action, Data, EntryKind, Erasure, HoldState, ItemQuery, JournalEntry, JournalQuery, MAX_SHIPMENTS, NewHold,
        OrderQuery, Outcome, ReadScope, Reallocation, Return, Sells, Shipment, ShipmentChange, Shipping,
        WarehouseFault::*,
    },
};

use super::{
    Level, Replica,
    selling::limit,
    shop::{Shop, buy},
    sold_units::cancel,
    waiting::{states, wait},
    warehouse::{
        count_shelf, fault, lines, location, purchase_from, shelves, ship, shipments, three_locations, transfer,
    },
};
use crate::{reports::Reports, rows::Table};

/// Without a reference, it cancels the shipment.
pub(super) fn correct(order: OrderId, shipment: u64, reference: Option<&str>) -> Action {
    let mut change = ShipmentChange::new(order, shipment);
    (change.cancel, change.reference) = (reference.is_none(), reference.map(|text| Some(text.into())));
    Action::ChangeShipment(change)
}

pub(super) fn reallocate(order: OrderId, units: &[(u64, u64)], to: &str, restock: bool) -> Action {
    Action::Reallocate(Reallocation::new(order, to.into(), lines(units), restock))
}

fn ship_one(order: OrderId, reference: &str) -> Action {
    let mut shipment = Shipment::new(order, lines(&[(1, 1)]));
    shipment.reference = Some(reference.into());
    Action::Ship(shipment)
}

fn reports(replica: &Replica) -> Reports<'_> {
    Reports::new(&replica.store, replica.catalogue.applied(), replica.catalogue.meta())
        .with_shortages(replica.catalogue.shortages())
}

pub(super) fn read(replica: &Replica, scope: &ReadScope) -> Data {
    reports(replica).read(scope, replica.catalogue.applied(), None).unwrap().1
}

fn shipping(shop: &Shop, order: OrderId) -> Shipping {
    *shop.replica.catalogue.order(order, &shop.replica.store).unwrap().unwrap().shipping.unwrap()
}

fn last_entry(shop: &Shop) -> JournalEntry {
    let Data::Journal(mut page) = read(&shop.replica, &ReadScope::Journal(JournalQuery::new(None, 1, true))) else {
        panic!()
    };
    page.entries.remove(0)
}

fn by_reference(reference: &str) -> ReadScope {
    let mut query = OrderQuery::new(None, 10, false);
    query.shipment_reference = Some(reference.into());
    ReadScope::Orders(query)
}

fn search(shop: &Shop, reference: &str) -> Vec<OrderId> {
    let Data::Orders { orders, .. } = read(&shop.replica, &by_reference(reference)) else { panic!() };
    orders.iter().map(|details| details.order.id).collect()
}

pub(super) fn index(shop: &mut Shop) {
    while let Some(batch) = reports(&shop.replica).next_batch().unwrap() {
        for row in batch.rows.into_iter().chain(batch.customers) {
            shop.replica
                .store
                .tables
                .entry(row.table())
                .or_default()
                .insert(row.key().to_vec(), row.value().unwrap().to_vec());
        }
    }
}

#[test]
fn a_cancelled_shipment_is_left_to_ship_again() {
    let mut shop = three_locations();
    shop.ok(limit(1, Some(4)));
    let order = shop.ok(buy(&[(1, 4)]));
    shop.ok(ship(order, &[], None));
    assert_eq!(last_entry(&shop).lines[0].quantities, [("main".into(), 2), ("north".into(), 2)]);
    assert_eq!(fault(shop.act(correct(order, 2, None))), NoSuchShipment);
    let key = shop.ok(correct(order, 1, None));
    assert_eq!((last_entry(&shop).kind, last_entry(&shop).shipment), (EntryKind::ShipmentCancel, Some(1)));
    assert_eq!(shelves(&shop), [(0, 2), (1, 2), (4, 0)]);
    assert!(matches!(shop.act(buy(&[(1, 1)])), Outcome::LimitReached { .. }));

    shop.ok(Action::Erase(Erasure::new(vec![order])));
    shop.ok(ship(order, &[], None));
    shop.ok(correct(order, 1, None));
    assert!(
        matches!(shop.send(key, correct(order, 1, None)), Outcome::Shipped(order) if order.buyer.customer.is_none())
    );
    assert_eq!(shelves(&shop), [(0, 0), (1, 0), (4, 0)]);
    shop.ok(shipments(false));
    assert_eq!(Vec::from_iter(shipping(&shop, order).shipments.iter().map(|one| one.cancelled)), [true, false]);
    assert_eq!(fault(shop.act(correct(order, 2, None))), ShipmentsOff);
}

#[test]
fn a_unit_that_was_returned_does_not_come_back_again() {
    let mut shop = three_locations();
    let order = shop.ok(buy(&[(1, 2)]));
    shop.ok(ship(order, &[(1, 1)], None));
    shop.ok(ship(order, &[(1, 1)], Some("north")));
    shop.ok(Action::Return(Return::new(order, lines(&[(1, 1)]), true)));
    shop.ok(correct(order, 1, None));
    assert_eq!(fault(shop.act(correct(order, 2, None))), ShipmentReturned);
    shop.ok(Action::Return(Return::new(order, Vec::new(), true)));
    assert_eq!(shelves(&shop), [(3, 0), (2, 0), (4, 0)]);
    shop.ok(cancel(order, None));
    let entry = last_entry(&shop);
    assert_eq!((entry.kind, entry.lines[0].item_number, entry.lines[0].quantity), (EntryKind::Cancel, 1, 0));
}

#[test]
fn references_are_added_corrected_and_found() {
    for is_indexed in [false, true] {
        let mut shop = three_locations();
        let orders = [(); 3].map(|()| shop.ok(buy(&[(1, 1)])));
        shop.ok(ship(orders[0], &[], None));
        shop.ok(ship_one(orders[1], "typo"));
        shop.ok(ship_one(orders[2], "1Z"));
        index(&mut shop);
        for (order, reference) in orders.into_iter().zip([Some("1Z"), Some("1Z"), None]) {
            shop.ok(correct(order, 1, reference));
        }
        if is_indexed {
            index(&mut shop);
        }
        assert_eq!((search(&shop, "1Z"), search(&shop, "typo")), (orders[..2].to_vec(), Vec::new()));
        assert_eq!(shipping(&shop, orders[1]).references, ["1Z".into()]);
    }
}

#[test]
fn shipments_of_level_7_are_shown_found_and_cancelled() {
    let mut shop = three_locations();
    shop.set_level(Level::Seven);
    let order = shop.ok(buy(&[(1, 3)]));
    shop.ok(ship_one(order, "a"));
    shop.ok(ship_one(order, "b"));
    // What release 1.1.0 leaves: its indexes are complete, and lack this one.
    index(&mut shop);
    shop.replica.store.tables.remove(&Table::CustomerOrders);
    shop.replica.store.tables.entry(Table::Postings).or_default().retain(|key, _| key[..2] != [0, 1]);
    let is_ready = |shop: &Shop| {
        let mut reports = reports(&shop.replica);
        reports.bounds.tail = 1;
        matches!(
            reports.read(&by_reference("a"), shop.replica.catalogue.applied(), None).unwrap().1,
            Data::Orders { .. }
        )
    };
    assert!(!is_ready(&shop));
    index(&mut shop);
    assert!(is_ready(&shop) && search(&shop, "a") == [order]);

    shop.set_level(Level::Eight);
    shop.ok(ship_one(order, "c"));
    let records = shipping(&shop, order).shipments;
    assert_eq!(
        Vec::from_iter(records.iter().map(|one| (one.id, one.lines[0].quantity, one.time_ms.is_some()))),
        [(1, 2, false), (2, 1, true)]
    );
    shop.ok(correct(order, 1, None));
    assert_eq!((shelves(&shop)[1], shipping(&shop, order).references), ((0, 2), vec!["c".into()]));
}

#[test]
fn an_order_keeps_its_last_shipments() {
    let mut shop = Shop::new(&[200]);
    shop.ok(shipments(true));
    let order = shop.ok(buy(&[(1, 200)]));
    (0..=MAX_SHIPMENTS).for_each(|_| _ = shop.ok(ship(order, &[(1, 1)], None)));
    assert_eq!(fault(shop.act(correct(order, 1, None))), NoSuchShipment);
    shop.ok(correct(order, 101, None));
    assert_eq!(shipping(&shop, order).shipments.len(), MAX_SHIPMENTS);
}

#[test]
fn missing_units_are_not_offered_to_a_waiting_list() {
    for (restock, state) in [(false, HoldState::Waiting), (true, HoldState::Held)] {
        let mut shop = three_locations();
        let order = shop.ok(buy(&[(1, 2)]));
        shop.ok(Action::Hold(NewHold::new(purchase_from(&[(1, 3)], &[], true), 600)));
        let place = shop.ok(wait("bob", 2));
        assert_eq!(fault(shop.act(reallocate(order, &[], "north", restock))), BelowZero, "they are held");
        assert_eq!(fault(shop.act(reallocate(order, &[], "main", restock))), NotLeftToShip);
        let key = shop.ok(reallocate(order, &[], "till", restock));
        assert!(shop.send(key, reallocate(order, &[], "till", restock)).took_effect());
        assert_eq!((shelves(&shop), states(&shop, [place])), (vec![(0, 0), (0, 0), (2, 2)], [state]));
        assert_eq!(shop.act(count_shelf(1, Some("main"), 0, false)).took_effect(), !restock);
    }
}

#[test]
fn a_stocked_location_stops_and_resumes_selling() {
    for (code, other, left) in [("north", "main", 2), ("main", "north", 3)] {
        let mut shop = three_locations();
        let hold = shop.ok(Action::Hold(NewHold::new(purchase_from(&[(1, 1)], &[code], true), 600)));
        shop.ok(location(code, Some(Sells::Never), 2));
        assert_eq!(last_entry(&shop).kind, EntryKind::SetAside);
        assert_eq!(fault(shop.act(location(other, Some(Sells::Never), 2))), LastLocation);
        shop.ok(Action::ReleaseHold { hold });
        assert_eq!((shop.stock(1), shelves(&shop)), ((left, 0), vec![(2, 0), (3, 0), (4, 0)]));
        assert!(!shop.act(buy(&[(1, left + 1)])).took_effect());
        shop.ok(Action::Hold(NewHold::new(purchase_from(&[(1, left)], &[], true), 600)));
        let place = shop.ok(wait("bob", 2));
        shop.ok(location(code, Some(Sells::Always), 2));
        assert_eq!(&*shop.hold(place).unwrap().from[0].location, code);
    }
}

#[test]
fn orders_follow_a_location_before_the_quantities_do() {
    let mut shop = Shop::new(&[1; 9]);
    shop.replica.limits.steps = 1;
    shop.ok(location("north", Some(Sells::Always), 2));
    shop.ok(transfer("main", "north", &[(9, 1)]));
    assert!(
        matches!(shop.act(location("north", None, 2)), Outcome::WarehouseRefused(why) if why.item_number == Some(9))
    );
    shop.ok(location("north", Some(Sells::Never), 2));
    assert!(matches!(shop.act(buy(&[(9, 1)])), Outcome::OutOfStock { left: 0, .. }));
    assert_eq!(fault(shop.act(location("north", Some(Sells::Always), 2))), LocationBusy);
    assert_eq!(shop.stock(9), (1, 0));
    while shop.replica.catalogue.has_backlog() {
        shop.pass(1);
    }
    assert_eq!(shop.stock(9), (0, 0));
}

#[test]
fn each_location_has_its_low_stock() {
    let shop = three_locations();
    let list = |code: &str, max_quantity, in_stock| {
        let mut query = ItemQuery::default();
        (query.location, query.max_quantity, query.in_stock) = (Some(code.into()), max_quantity, in_stock);
        Vec::from_iter(shop.replica.catalogue.view().query(&query, 9).unwrap().0.iter().map(|one| one.item.item_number))
    };
    assert_eq!(
        [list("main", Some(2), false), list("north", Some(2), false), list("till", None, true)],
        [[1], [2], [1]]
    );
}
