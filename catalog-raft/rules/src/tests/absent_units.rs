//! Examples of owed and promised units, and of the other rules of stock that level 9 begins.

use catalog_model::v2::{
    Action, HoldState, NewHold, NewItem, Outcome, Return, Sells, Shipment, WarehouseFault::*, Withdrawal,
};

use super::{
    Level,
    channels::{line, report},
    shop::{Shop, buy, edit, edit_profile, hold, hold_with},
    sold_units::{cancel, strict},
    waiting::{states, wait},
    warehouse::{count_shelf, fault, lines, location, purchase_from, shelves, ship, shipments, transfer},
};

pub(super) fn count_short(item: u64, code: Option<&str>, units: u64) -> Action {
    let Action::CountStock(mut count) = count_shelf(item, code, units, false) else { unreachable!() };
    count.accept_shortage = true;
    Action::CountStock(count)
}

pub(super) fn promise(item: u64, code: Option<&str>, units: i64, accept_shortage: bool) -> Action {
    edit(item, |patch| {
        (patch.add_quantity, patch.location) = (Some(units), code.map(Into::into));
        (patch.promised, patch.accept_shortage) = (true, accept_shortage);
    })
}

pub(super) fn arrive(item: u64, code: Option<&str>, units: u64, arrived: Option<bool>) -> Action {
    edit(item, |patch| {
        (patch.add_quantity, patch.location, patch.arrived) =
            (Some(units.cast_signed()), code.map(Into::into), arrived);
    })
}

pub(super) fn with_shipments(quantities: &[u64]) -> Shop {
    let mut shop = Shop::new(quantities);
    shop.ok(shipments(true));
    shop
}

/// What a stranger can buy of an item, what is on its shelves, and what is owed.
pub(super) fn figures(shop: &Shop, item: u64) -> (u64, u64, u64) {
    let (selling, view) = (&shop.replica.catalogue.selling, &shop.replica.catalogue.view);
    let on_shelf = selling.stock_everywhere(view, item).map(|stock| stock.on_shelf()).sum();
    (view.offer(view.item(item).unwrap()).unwrap(), on_shelf, view.shelves.owed(item))
}

fn track(is_on: bool) -> Action {
    edit_profile(1, |profile| profile.tracked = Some(is_on))
}

fn at_till(units: u64) -> Action {
    let mut purchase = purchase_from(&[(1, units)], &[], true);
    purchase.shipped = true;
    Action::Buy(purchase)
}

#[test]
fn a_confirmed_shortage_ends_the_sale_and_cancelling_frees_nothing_that_never_existed() {
    let mut shop = with_shipments(&[10]);
    let order = shop.ok(buy(&[(1, 2)]));
    assert_eq!(fault(shop.act(count_shelf(1, None, 1, false))), BelowCommitted);
    shop.ok(count_short(1, None, 1));
    assert_eq!(figures(&shop, 1), (0, 1, 1));
    assert_eq!(fault(shop.act(ship(order, &[], None))), NotOnShelf);
    shop.ok(count_shelf(1, None, 3, false));
    assert_eq!(figures(&shop, 1), (1, 3, 0), "a count of the shelf recomputes the debt");
    shop.ok(count_short(1, None, 1));
    shop.ok(cancel(order, None));
    assert_eq!(figures(&shop, 1), (1, 1, 0));
}

#[test]
fn tracking_finds_the_true_shelf() {
    let sold_untracked = |units| {
        let mut shop = with_shipments(&[units]);
        shop.ok(track(false));
        let order = shop.ok(buy(&[(1, 3)]));
        (shop, order)
    };
    let (mut shop, _) = sold_untracked(0);
    shop.ok(track(true));
    assert_eq!(figures(&shop, 1), (0, 0, 3));
    shop.ok(arrive(1, None, 10, None));
    assert_eq!(figures(&shop, 1), (7, 10, 0));

    let (mut shop, order) = sold_untracked(0);
    shop.ok(track(true));
    shop.ok(cancel(order, None));
    assert_eq!(figures(&shop, 1), (0, 0, 0));

    let (mut shop, order) = sold_untracked(10);
    shop.ok(ship(order, &[], None));
    shop.ok(track(true));
    assert_eq!(figures(&shop, 1), (7, 7, 0));

    let mut shop = with_shipments(&[10]);
    let order = shop.ok(buy(&[(1, 3)]));
    shop.ok(track(false));
    shop.ok(cancel(order, None));
    shop.ok(track(true));
    assert_eq!(figures(&shop, 1), (10, 10, 0));
}

#[test]
fn promised_units_sell_up_to_their_cap_and_never_leave_the_shelf() {
    assert_eq!(fault(Shop::new(&[5]).act(promise(1, None, 3, false))), CannotPromise);
    let mut shop = with_shipments(&[5]);
    shop.ok(strict(true));
    shop.ok(location("north", Some(Sells::Always), 2));
    shop.ok(promise(1, None, 3, false));
    assert_eq!(figures(&shop, 1), (8, 5, 0));
    assert!(matches!(shop.act(at_till(6)), Outcome::OutOfStock { left: 5, .. }));
    let order = shop.ok(buy(&[(1, 6)]));
    assert!(matches!(shop.act(buy(&[(1, 3)])), Outcome::OutOfStock { left: 2, .. }));
    assert!(matches!(shop.act(at_till(1)), Outcome::OutOfStock { left: 0, .. }));
    assert_eq!(fault(shop.act(transfer("main", "north", &[(1, 1)]))), BelowZero);
    assert_eq!(fault(shop.act(ship(order, &[], None))), NotOnShelf);
    assert_eq!(fault(shop.act(track(false))), UnitsPromised);
    assert_eq!(fault(shop.act(arrive(1, None, 1, None))), DeliveryUnclear);

    assert_eq!(fault(shop.act(promise(1, None, -3, false))), PromiseSold);
    shop.ok(promise(1, None, -3, true));
    assert_eq!(figures(&shop, 1), (0, 5, 1));
    shop.ok(promise(1, None, 3, false));
    assert_eq!(figures(&shop, 1), (2, 5, 0), "a new promise covers the debt");
    shop.ok(arrive(1, None, 4, Some(true)));
    assert_eq!(figures(&shop, 1), (3, 9, 0));
    shop.ok(ship(order, &[], None));
}

#[test]
fn a_debt_comes_before_a_waiting_list_and_after_a_live_hold() {
    let mut shop = with_shipments(&[3]);
    shop.ok(hold(&[(1, 3)]));
    let [first, second] = [("bob", 2), ("eve", 1)].map(|(name, units)| shop.ok(wait(name, units)));
    shop.ok(report("1", 1, &[line(1, 1, 0, 0)]));
    assert_eq!((shop.stock(1), figures(&shop, 1).2), ((0, 3), 1));
    shop.ok(arrive(1, None, 1, None));
    shop.ok(report("2", 1, &[line(1, 1, 0, 0)]));
    assert_eq!(states(&shop, [first, second]), [HoldState::Waiting; 2]);
    shop.pass(28);
    assert_eq!((states(&shop, [first, second]), figures(&shop, 1).2), ([HoldState::Held, HoldState::Waiting], 0));
}

#[test]
fn a_debt_keeps_the_units_of_other_locations_off_sale() {
    let mut shop = with_shipments(&[0]);
    shop.ok(location("north", Some(Sells::Always), 2));
    shop.ok(report("1", 1, &[line(1, 2, 0, 0)]));
    shop.ok(arrive(1, Some("north"), 3, None));
    assert_eq!(figures(&shop, 1), (1, 3, 2));
    for codes in [&["north"][..], &[]] {
        let refused = shop.act(Action::Buy(purchase_from(&[(1, 2)], codes, true)));
        assert!(matches!(refused, Outcome::OutOfStock { left: 1, .. }), "{refused:?}");
    }
    shop.ok(transfer("north", "main", &[(1, 2)]));
    assert_eq!(figures(&shop, 1), (1, 3, 0));
}

#[test]
fn a_place_outlasts_the_closing_of_the_location_that_holds_its_unit() {
    for (level, state) in [(Level::Eight, HoldState::SoldOut), (Level::Nine, HoldState::Held)] {
        let mut shop = Shop::new(&[1]);
        shop.set_level(level);
        shop.ok(location("north", Some(Sells::Always), 2));
        shop.ok(transfer("main", "north", &[(1, 1)]));
        let held = shop.ok(Action::Hold(NewHold::new(purchase_from(&[(1, 1)], &[], true), 600)));
        let place = shop.ok(wait("bob", 1));
        shop.ok(location("north", Some(Sells::Never), 2));
        shop.ok(location("north", Some(Sells::Always), 2));
        shop.ok(Action::ReleaseHold { hold: held });
        assert_eq!(states(&shop, [place]), [state]);
    }
}

#[test]
fn a_hold_shrinks_while_others_wait_and_does_not_grow() {
    let mut shop = Shop::new(&[3]);
    let first = shop.ok(hold(&[(1, 2)]));
    let place = shop.ok(wait("bob", 2));
    let replace = |units| hold_with(&[(1, units)], |hold| hold.replaces = Some(first));
    assert!(matches!(shop.act(replace(3)), Outcome::OutOfStock { .. }));
    shop.ok(replace(1));
    assert_eq!(states(&shop, [place]), [HoldState::Held]);
}

#[test]
fn a_packer_ships_only_the_part_of_their_location() {
    let mut shop = with_shipments(&[7]);
    shop.ok(location("north", Some(Sells::Always), 2));
    shop.ok(transfer("main", "north", &[(1, 3)]));
    let order = shop.ok(buy(&[(1, 5)]));
    shop.ok(arrive(1, Some("north"), 9, None));
    let mut shipment = Shipment::new(order, Vec::new());
    shipment.from = Some("north".into());
    shop.ok(Action::Ship(shipment.clone()));
    assert_eq!(shelves(&shop), [(0, 4), (11, 0)]);
    assert_eq!(fault(shop.act(Action::Ship(shipment))), NotLeftToShip);
}

#[test]
fn a_stale_return_is_refused() {
    let mut shop = Shop::new(&[5]);
    let mut one = Return::new(shop.ok(buy(&[(1, 2)])), lines(&[(1, 1)]), true);
    one.if_returned = Some(0);
    shop.ok(Action::Return(one.clone()));
    assert_eq!(fault(shop.act(Action::Return(one))), ReturnsChanged);
    assert_eq!(shop.stock(1), (4, 0));
}

#[test]
fn a_withdrawn_item_is_remembered_by_its_sku_until_its_units_are_shipped() {
    let mut shop = with_shipments(&[5]);
    shop.ok(edit_profile(1, |profile| profile.sku = Some(Some("MUG".into()))));
    let order = shop.ok(buy(&[(1, 3)]));
    shop.ok(Action::WithdrawItem(Withdrawal::new(1, None)));
    let mut again = NewItem::new(Some(2), "Mug".into(), "t".into(), 1, 0);
    again.profile.get_or_insert_default().sku = Some(Some("MUG".into()));
    shop.ok(Action::AddItem(again));
    let twins = |shop: &Shop| Vec::from_iter(shop.replica.catalogue.view.shelves.withdrawn_with(&"MUG".into()));
    assert_eq!(twins(&shop), [1]);
    shop.ok(ship(order, &[], None));
    assert!(twins(&shop).is_empty());
}
