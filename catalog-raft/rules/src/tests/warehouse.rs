//! Examples of the rules of shipments and locations, and the helpers of their tests.

use catalog_model::{
    Line, OrderId,
    v2::{
        Action, Allocation, Cancellation, HoldState, LocationChange, NewHold, Outcome, Purchase, Return, Sells,
        Shipment, ShopPatch, Sourcing, StockCount, Transfer, WarehouseFault, WarehouseFault::*, Withdrawal,
    },
};

use super::{
    selling::{limit, purchase},
    shop::{Shop, buy, count, count_row, edit},
    waiting::{states, wait},
};

pub(super) fn shipments(are_on: bool) -> Action {
    let mut patch = ShopPatch::default();
    patch.shipments = Some(are_on);
    Action::ChangeShop(patch)
}

/// Without `sells`, it removes the location.
pub(super) fn location(code: &str, sells: Option<Sells>, priority: u32) -> Action {
    let mut change = LocationChange::new(code.into());
    (change.sells, change.priority, change.remove) = (sells, Some(priority), sells.is_none());
    Action::ChangeLocation(change)
}

pub(super) fn lines(lines: &[(u64, u64)]) -> Vec<Line> {
    lines.iter().map(|&(item_number, quantity)| Line { item_number, quantity }).collect()
}

pub(super) fn transfer(from: &str, to: &str, units: &[(u64, u64)]) -> Action {
    Action::Transfer(Transfer::new(from.into(), to.into(), lines(units)))
}

pub(super) fn purchase_from(units: &[(u64, u64)], codes: &[&str], split: bool) -> Purchase {
    let (mut purchase, mut sourcing) = (Purchase::from(purchase(units, Some("ada"))), Sourcing::default());
    (sourcing.locations, sourcing.no_split) = (codes.iter().map(|code| (*code).into()).collect(), !split);
    purchase.sourcing = (sourcing != Sourcing::default()).then(|| Box::new(sourcing));
    purchase
}

pub(super) fn ship(order: OrderId, units: &[(u64, u64)], from: Option<&str>) -> Action {
    let mut shipment = Shipment::new(order, lines(units));
    shipment.location = from.map(Into::into);
    Action::Ship(shipment)
}

pub(super) fn count_shelf(item_number: u64, code: Option<&str>, units: u64, end_holds: bool) -> Action {
    let mut row = count_row(item_number, units);
    (row.location, row.is_shelf) = (code.map(Into::into), true);
    let mut count = StockCount::new(vec![row]);
    count.end_holds = end_holds;
    Action::CountStock(count)
}

#[track_caller]
pub(super) fn fault(outcome: Outcome) -> WarehouseFault {
    let Outcome::WarehouseRefused(refusal) = outcome else { panic!("{outcome:?}") };
    refusal.fault
}

/// The free and the committed units of item 1 at each location.
pub(super) fn shelves(shop: &Shop) -> Vec<(u64, u64)> {
    let catalogue = &shop.replica.catalogue;
    catalogue.selling.stock_everywhere(&catalogue.view, 1).map(|stock| (stock.available, stock.committed)).collect()
}

/// Main, north and till have 2, 3 and 4 units of item 1. Main has 5 of item 2.
pub(super) fn three_locations() -> Shop {
    let mut shop = Shop::new(&[9, 5]);
    shop.ok(shipments(true));
    for (code, sells, units) in [("north", Sells::Always, 3), ("till", Sells::WhenNamed, 4)] {
        shop.ok(location(code, Some(sells), 2));
        shop.ok(transfer("main", code, &[(1, units)]));
    }
    shop
}

#[test]
fn a_count_before_the_parcel_leaves_sells_nothing_twice() {
    let mut shop = Shop::new(&[3]);
    let earlier = shop.ok(buy(&[(1, 1)]));
    assert_eq!(fault(shop.act(ship(earlier, &[], None))), ShipmentsOff);
    shop.ok(shipments(true));
    assert_eq!(fault(shop.act(ship(earlier, &[], None))), NotLeftToShip);
    let order = shop.ok(buy(&[(1, 2)]));
    shop.ok(count_shelf(1, None, 2, false));
    assert!(matches!(shop.act(buy(&[(1, 1)])), Outcome::OutOfStock { left: 0, .. }));
    assert_eq!(fault(shop.act(count_shelf(1, None, 1, true))), BelowCommitted);
    assert_eq!(fault(shop.act(shipments(false))), UnitsCommitted);

    let shipment = shop.ok(ship(order, &[(1, 1)], None));
    assert!(matches!(shop.send(shipment, ship(order, &[(1, 1)], None)), Outcome::Shipped(_)));
    assert_eq!(fault(shop.act(ship(order, &[(1, 2)], None))), NotLeftToShip);
    assert_eq!(shelves(&shop), [(0, 1)]);
    let mut units = Return::new(order, lines(&[(1, 1)]), true);
    assert_eq!(fault(shop.act(Action::Return(units.clone()))), ReturnUnclear);
    units.shipped = true;
    shop.ok(Action::Return(units));
    assert_eq!(shelves(&shop), [(1, 1)], "the shipped unit came back");
    shop.ok(Action::Cancel(Cancellation::new(order)));
    assert_eq!(shelves(&shop), [(2, 0)]);
    shop.ok(shipments(false));
}

#[test]
fn an_order_is_split_as_little_as_the_rules_say() {
    let from = |units: &[(u64, u64)], codes: &[&str], split| match three_locations()
        .act(Action::Buy(purchase_from(units, codes, split)))
    {
        Outcome::Placed(order) => {
            let part = |Allocation { location, quantity, .. }| format!("{quantity} {location}");
            order.from.into_iter().map(part).collect::<Vec<_>>().join(", ")
        }
        Outcome::OutOfStock { left, .. } => format!("{left} left"),
        refused => format!("{:?}", fault(refused)),
    };
    assert_eq!(from(&[(1, 2), (2, 1)], &[], true), "2 main, 1 main");
    assert_eq!(from(&[(1, 3)], &[], false), "3 north");
    assert_eq!(from(&[(1, 3), (2, 1)], &[], true), "3 north, 1 main");
    assert_eq!(from(&[(1, 3), (2, 1)], &[], false), "CannotFill");
    assert_eq!(from(&[(1, 4)], &[], true), "2 main, 2 north");
    assert_eq!(from(&[(1, 6)], &[], true), "5 left");
    assert_eq!(from(&[(1, 6)], &["till", "main"], true), "4 till, 2 main");
    assert_eq!(from(&[(1, 5)], &["till"], true), "4 left");
    assert_eq!(from(&[(1, 1)], &["south"], true), "NoSuchLocation");
}

#[test]
fn a_shipment_from_elsewhere_moves_the_commitment_or_is_refused() {
    let mut shop = three_locations();
    let order = shop.ok(buy(&[(1, 2), (2, 1)]));
    assert_eq!(fault(shop.act(ship(order, &[], Some("till")))), BelowZero);
    assert_eq!(shelves(&shop), [(0, 2), (3, 0), (4, 0)]);
    shop.ok(ship(order, &[(1, 2)], Some("till")));
    assert_eq!(shelves(&shop), [(2, 0), (3, 0), (2, 0)]);
    shop.ok(Action::Return(Return::new(order, lines(&[(1, 1)]), true)));
    assert_eq!(shelves(&shop), [(2, 0), (3, 0), (3, 0)]);

    shop.ok(transfer("till", "north", &[(1, 3)]));
    shop.ok(location("till", None, 0));
    shop.ok(Action::Return(Return::new(order, lines(&[(1, 1)]), true)));
    assert_eq!(shelves(&shop), [(3, 0), (6, 0)], "its origin is gone");
    assert_eq!(fault(shop.act(location("till", Some(Sells::Always), 2))), CodeUsed);
}

#[test]
fn nothing_is_guessed_about_a_location() {
    let mut shop = three_locations();
    assert_eq!(fault(shop.act(count(&[(1, 7)], false))), LocationNeeded);
    assert!(matches!(shop.act(count(&[(2, 7)], false)), Outcome::Counted { changed: 1, .. }));
    assert_eq!(fault(shop.act(transfer("main", "north", &[(1, 3), (2, 1)]))), BelowZero);
    assert_eq!(shop.stock(2), (7, 0));
    for change in [location("north", None, 0), location("main", None, 0)] {
        assert_eq!(fault(shop.act(change)), LocationInUse);
    }
    assert_eq!(fault(shop.act(edit(1, |patch| patch.add_quantity = Some(-4)))), LocationNeeded);
    shop.ok(edit(1, |patch| {
        patch.add_quantity = Some(-4);
        patch.may_presume = true;
    }));
    assert_eq!(shelves(&shop), [(0, 0), (1, 0), (4, 0)]);

    let order = shop.ok(buy(&[(1, 1)]));
    shop.ok(Action::WithdrawItem(Withdrawal::new(1, None)));
    assert_eq!(fault(shop.act(location("north", None, 0))), LocationInUse, "a sold unit is still there");
    shop.ok(ship(order, &[], None));
    shop.ok(location("north", None, 0));
}

#[test]
fn holds_lists_and_limits_span_locations() {
    let mut shop = three_locations();
    let hold = shop.ok(Action::Hold(NewHold::new(purchase_from(&[(1, 4)], &["till", "north"], true), 30)));
    shop.pass(40);
    shop.ok(transfer("till", "main", &[(1, 2)]));
    shop.ok(Action::BuyHold { hold });
    assert_eq!(shelves(&shop), [(4, 0), (1, 2), (0, 2)], "it is allocated again among its own candidates");

    let mut shop = three_locations();
    shop.ok(limit(1, Some(6)));
    shop.ok(Action::Hold(NewHold::new(purchase_from(&[(1, 5)], &[], true), 600)));
    let refused = shop.act(Action::Buy(purchase_from(&[(1, 2)], &["till"], true)));
    assert!(matches!(refused, Outcome::LimitReached { .. }), "{refused:?}");
    let place = shop.ok(wait("bob", 2));
    assert_eq!(states(&shop, [place]), [HoldState::Waiting]);
    shop.ok(transfer("till", "north", &[(1, 2)]));
    assert_eq!(&*shop.hold(place).unwrap().from[0].location, "north");
}
