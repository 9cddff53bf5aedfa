//! SKUs, untracked items, items that are not on sale, imports by key, and the shop's settings.

use catalog_model::{
    Buyer, Existing,
    v2::{
        Action, CountRow, ItemPatch, ItemQuery, NewItem, Outcome, ProfilePatch, Purchase, Return, RowFault, SaleFilter,
        ShopPatch, SkuLine, StockCount,
    },
};

use super::{
    Level,
    shop::{Shop, buy, hold},
    withdraw,
};

fn patch(adjust: impl FnOnce(&mut ProfilePatch)) -> Option<Box<ProfilePatch>> {
    let mut patch = ProfilePatch::new();
    adjust(&mut patch);
    Some(Box::new(patch))
}

pub(super) fn edit(item_number: u64, adjust: impl FnOnce(&mut ProfilePatch)) -> Action {
    let mut change = ItemPatch::new(item_number);
    change.profile = patch(adjust);
    Action::ChangeItem(change)
}

fn row(item_number: Option<u64>, sku: &str, cost: u64) -> NewItem {
    let mut row = NewItem::new(item_number, "Shirt".into(), "t".into(), cost, 5);
    row.profile = patch(|patch| patch.sku = Some(Some(sku.into())));
    row
}

fn import(rows: &[NewItem]) -> Action {
    Action::ImportItems { items: rows.to_vec(), existing: Existing::Update }
}

fn buy_sku(sku: &str) -> Action {
    let mut purchase = Purchase::new(vec![], Buyer::default());
    purchase.sku_lines = vec![SkuLine::new(sku.into(), 2, None)];
    Action::Buy(purchase)
}

fn found(shop: &Shop, adjust: impl FnOnce(&mut ItemQuery)) -> Vec<(u64, u64)> {
    let mut query = ItemQuery::default();
    adjust(&mut query);
    let (items, _) = shop.replica.catalogue.items().query(&query, 9).unwrap();
    items.iter().map(|details| (details.item.item_number, details.item.cost)).collect()
}

#[test]
fn a_sku_is_unique_until_its_item_is_withdrawn() {
    let mut shop = Shop::new(&[5]);
    shop.ok(import(&[row(Some(1), "A", 1)]));
    assert_eq!(
        shop.act(Action::AddItem(row(None, "A", 2))),
        Outcome::RowRefused { index: 0, fault: RowFault::SkuTaken(1) }
    );
    for sku in ["A", "B"] {
        assert_eq!(
            shop.act(import(&[row(None, sku, 3), row(None, sku, 4)])),
            Outcome::RowRefused { index: 1, fault: RowFault::Repeats(0) }
        );
    }
    shop.ok(withdraw(1));
    assert_eq!(shop.act(buy_sku("A")), Outcome::NoSuchSku { sku: "A".into() });
    shop.ok(Action::AddItem(row(None, "A", 2)));
    assert_eq!(found(&shop, |query| query.sku = Some("A".into())), [(2, 2)]);
    assert_eq!(found(&shop, |query| query.sku = Some("a".into())), []);
}

#[test]
fn an_order_by_sku_stays_the_same_after_the_sku_has_moved() {
    let mut shop = Shop::new(&[5, 5]);
    shop.ok(import(&[row(Some(1), "A", 1), row(Some(2), "B", 1)]));
    let order = shop.ok(buy_sku("A"));
    shop.ok(import(&[row(Some(1), "B", 1), row(Some(2), "A", 1)]));
    // Within the dedup window, and beyond it.
    for _ in 0..9 {
        assert!(
            matches!(shop.send(order, buy_sku("A")), Outcome::Placed(details) if details.skus == [(1, "A".into())])
        );
        assert_eq!(shop.send(order, buy_sku("B")), Outcome::KeyReused);
    }
    let mut units = Return::new(order, vec![], true);
    units.sku_lines = vec![SkuLine::new("A".into(), 1, None)];
    shop.ok(Action::Return(units));
    let mut counted = CountRow::new(0, 9);
    counted.sku = Some("A".into());
    counted.if_on_hand = Some(5);
    shop.ok(Action::CountStock(StockCount::new(vec![counted])));
    assert_eq!([shop.stock(1), shop.stock(2)], [(4, 0), (9, 0)]);
}

#[test]
fn rows_are_matched_by_key_and_change_only_what_they_have() {
    let mut shop = Shop::new(&[5]);
    shop.ok(import(&[row(None, "A", 1), row(Some(2), "B", 2)]));
    assert_eq!(
        shop.act(import(&[row(None, "C", 3), row(None, "B", 2), row(None, "A", 7)])),
        Outcome::Imported { added: 1, updated: 1, kept: 1 }
    );
    let mut rows = [row(None, "A", 0), row(None, "D", 0)];
    rows.iter_mut().for_each(|row| row.keep_cost = true);
    shop.ok(import(&rows));
    assert_eq!(found(&shop, |_| {}), [(1, 10), (2, 2), (3, 7), (4, 3)]);
    assert_eq!(shop.act(buy_sku("D")), Outcome::NotOnSale { item_number: 5, wanted: 2 }, "it has no price");
    let mut price = row(None, "E", 9);
    (price.title, price.keep_title) = ("".into(), true);
    assert_eq!(shop.act(import(&[price])), Outcome::RowRefused { index: 0, fault: RowFault::UnknownKey });
}

#[test]
fn tracking_can_be_switched_under_live_holds_at_level_eleven() {
    let mut shop = Shop::new(&[6]);
    shop.set_level(Level::Eleven);
    let track = |tracked| edit(1, |patch| patch.tracked = Some(tracked));
    shop.ok(buy(&[(1, 1)]));
    let early = shop.ok(hold(&[(1, 3)]));
    shop.ok(track(false));
    let order = shop.ok(buy(&[(1, 99)]));
    shop.ok(Action::Return(Return::new(order, vec![], true)));
    let late = shop.ok(hold(&[(1, 4)]));
    assert_eq!(shop.stock(1), (5, 0));
    assert_eq!(shop.act(track(true)), Outcome::BelowHeld { item_number: 1, on_hand: 5, held: 7 });
    shop.ok(Action::BuyHold { hold: early });
    shop.ok(track(true));
    assert_eq!(shop.stock(1), (1, 4));
    shop.ok(Action::ReleaseHold { hold: late });
    assert_eq!(shop.stock(1), (5, 0));
}

#[test]
fn filters_combine_and_leave_out_what_is_not_on_sale() {
    let mut shop = Shop::new(&[5, 5, 5]);
    let held = shop.ok(hold(&[(2, 1)]));
    for number in 1..=3 {
        shop.ok(edit(number, |patch| (patch.product, patch.on_sale) = (Some(Some("p".into())), Some(number != 2))));
    }
    for (filter, expected) in [
        (SaleFilter::OnSale, &[(3, 10)][..]),
        (SaleFilter::OffSale, &[(2, 10)]),
        (SaleFilter::Any, &[(2, 10), (3, 10)]),
    ] {
        assert_eq!(
            found(&shop, |query| (query.product, query.after, query.on_sale) = (Some("p".into()), Some(1), filter)),
            expected
        );
        assert_eq!(found(&shop, |query| (query.numbers, query.on_sale) = (Some(vec![9, 3, 2, 3]), filter)), expected);
    }
    assert_eq!(found(&shop, |query| (query.product, query.words) = (Some("p".into()), Some("bo 3".into()))), [(3, 10)]);
    assert_eq!(shop.act(hold(&[(2, 1)])), Outcome::NotOnSale { item_number: 2, wanted: 1 });
    shop.ok(Action::BuyHold { hold: held });
}

#[test]
fn attributes_are_merged_within_their_limit() {
    let mut shop = Shop::new(&[5]);
    let set = |name: &str, bytes: Option<usize>| {
        edit(1, |patch| patch.attributes = vec![(name.into(), bytes.map(|bytes| "x".repeat(bytes).into()))])
    };
    shop.ok(set("a", Some(4095)));
    assert_eq!(shop.act(set("b", Some(0))), Outcome::RowRefused { index: 0, fault: RowFault::AttributesTooLong });
    assert!(matches!(shop.act(set("a", None)), Outcome::Changed(details) if details.profile.is_none()));
}

#[test]
fn the_currency_is_stored() {
    let mut shop = Shop::new(&[5]);
    for (sent, stored) in [(Some("EUR"), Some("EUR")), (Some("euro"), Some("EUR")), (None, None)] {
        let mut patch = ShopPatch::new();
        patch.currency = Some(sent.map(Into::into));
        patch.keep_prices = sent.is_none();
        assert_eq!(shop.act(Action::ChangeShop(patch)).took_effect(), sent == stored);
        assert_eq!(shop.replica.catalogue.shop().currency.as_deref(), stored);
    }
}
