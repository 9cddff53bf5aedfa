//! Where sold units are after tracking starts, a cancellation, a count or a return.

use catalog_model::{
    OrderId,
    v2::{Action, Cancellation, CountRow, HoldPurchase, Outcome, Return, ShopPatch, StockCount, WarehouseFault::*},
};

use super::{
    Level,
    shop::{Shop, buy, count, edit_profile, hold},
    warehouse::{count_shelf, fault, lines, shelves, ship, shipments, three_locations},
};

pub(super) fn strict(is_on: bool) -> Action {
    let mut patch = ShopPatch::default();
    patch.strict_stock = Some(is_on);
    Action::ChangeShop(patch)
}

pub(super) fn cancel(order: OrderId, restock_shipped: Option<bool>) -> Action {
    let mut cancellation = Cancellation::new(order);
    cancellation.restock_shipped = restock_shipped;
    Action::Cancel(cancellation)
}

pub(super) fn buy_at_till(hold: OrderId) -> Action {
    let mut purchase = HoldPurchase::new(hold);
    purchase.shipped = true;
    Action::BuyHoldWith(purchase)
}

fn track(is_on: bool) -> Action {
    edit_profile(1, |profile| profile.tracked = Some(is_on))
}

fn with_shipments(units: u64) -> Shop {
    let mut shop = Shop::new(&[units, units]);
    shop.ok(shipments(true));
    shop
}

#[test]
fn committed_units_are_ordinary_once_tracking_starts() {
    let sold_untracked = |units| {
        let mut shop = three_locations();
        shop.ok(track(false));
        let order = shop.ok(buy(&[(1, units)]));
        shop.ok(track(true));
        shop.ok(count_shelf(1, Some("main"), 10, false));
        (shop, order)
    };
    let (mut shop, order) = sold_untracked(4);
    assert_eq!(fault(shop.act(ship(order, &[], Some("north")))), BelowZero);
    shop.ok(cancel(order, None));
    assert_eq!(shelves(&shop), [(10, 0), (3, 0), (4, 0)]);

    let (mut shop, order) = sold_untracked(3);
    shop.ok(ship(order, &[], Some("north")));
    assert_eq!(shelves(&shop), [(10, 0), (0, 0), (4, 0)]);
    shop.ok(Action::Return(Return::new(order, Vec::new(), true)));
    assert_eq!(shelves(&shop), [(10, 0), (3, 0), (4, 0)]);
}

#[test]
fn starting_to_track_deducts_each_sold_unit_once() {
    for is_counted in [false, true] {
        let mut shop = with_shipments(10);
        shop.ok(buy(&[(1, 1)]));
        shop.ok(track(false));
        shop.ok(buy(&[(1, 2)]));
        if is_counted {
            shop.ok(count_shelf(1, None, 10, false));
        }
        shop.ok(buy(&[(1, 3)]));
        for is_on in [true, false, true] {
            shop.ok(track(is_on));
        }
        assert_eq!(shelves(&shop), [(4, 6)]);
    }
}

#[test]
fn a_cancellation_may_say_whether_shipped_units_are_back_at_level_eleven() {
    for (is_strict, says, free, presumed) in [(false, None, 5, 3), (false, Some(false), 2, 0), (true, Some(true), 5, 0)]
    {
        let mut shop = with_shipments(5);
        shop.set_level(Level::Eleven);
        shop.ok(strict(is_strict));
        let order = shop.ok(buy(&[(1, 5)]));
        shop.ok(ship(order, &[(1, 3)], None));
        if is_strict {
            assert_eq!(fault(shop.act(cancel(order, None))), CancellationUnclear);
        }
        for says in [says, None] {
            let Outcome::Returned(details) = shop.act(cancel(order, says)) else { panic!() };
            assert_eq!((shelves(&shop), details.shipping.unwrap().presumed_back), (vec![(free, 0)], presumed));
        }
        assert!(matches!(shop.act(ship(order, &[], None)), Outcome::WarehouseRefused(why) if why.is_cancelled));
    }
}

#[test]
fn a_strict_shop_refuses_only_the_counts_that_are_unclear() {
    for level in [Level::Eleven, Level::NEWEST] {
        let mut shop = with_shipments(2);
        shop.set_level(level);
        shop.ok(strict(true));
        shop.ok(buy(&[(1, 2)]));
        assert_eq!(fault(shop.act(count(&[(2, 9), (1, 2)], false))), CountUnclear);
        assert_eq!([shop.stock(1), shop.stock(2)], [(0, 0), (2, 0)]);
        shop.ok(count(&[(2, 9)], false));
        let mut row = CountRow::new(1, 1);
        row.without_committed = true;
        row.if_on_hand = Some(0);
        shop.ok(Action::CountStock(StockCount::new(vec![row])));
        assert_eq!(shelves(&shop), [(1, 2)]);
    }
}

#[test]
fn the_location_of_a_return_is_for_shipped_units_from_level_8_on() {
    for (level, expected) in [(Level::Eight, [(1, 0), (4, 0)]), (Level::Seven, [(0, 0), (5, 0)])] {
        let mut shop = three_locations();
        shop.set_level(level);
        let order = shop.ok(buy(&[(1, 2)]));
        shop.ok(ship(order, &[(1, 1)], None));
        let mut back = Return::new(order, lines(&[(1, 2)]), true);
        back.location = Some("north".into());
        shop.ok(Action::Return(back));
        assert_eq!(shelves(&shop)[..2], expected);
    }
}

#[test]
fn gift_cards_and_holds_at_a_till_are_not_left_to_ship() {
    let mut shop = with_shipments(5);
    shop.ok(strict(true));
    shop.ok(edit_profile(2, |profile| profile.requires_shipping = Some(false)));
    let Outcome::Placed(details) = shop.act(buy(&[(1, 1), (2, 1)])) else { panic!() };
    let shipping = details.shipping.unwrap();
    assert_eq!((shipping.shipped, shipping.to_ship.len(), shipping.shipments), (lines(&[(2, 1)]), 1, Vec::new()));
    shop.ok(cancel(details.order.id, None));
    assert_eq!(shop.stock(2), (5, 0));

    let held = shop.ok(hold(&[(1, 2)]));
    let id = shop.ok(buy_at_till(held));
    assert!(shop.send(id, buy_at_till(held)).took_effect());
    assert_eq!(shelves(&shop), [(3, 0)]);
}
