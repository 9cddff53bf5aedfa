//! The erasure of a customer.

use catalog_model::{
    CommandId,
    v2::{Action, Data, Erasure, HoldFilter, HoldQuery, Outcome, Return, SkuLine, Wait},
};

use super::{
    Level,
    selling::limit,
    shop::{Shop, buy, edit_profile, hold, join},
};

pub(super) fn has_name(shop: &Shop) -> bool {
    let mut values = shop.replica.store.tables.values().flat_map(|rows| rows.values());
    values.any(|value| value.windows(3).any(|text| text == b"ada"))
}

#[test]
fn no_row_keeps_the_name_and_everything_still_works() {
    [Level::Six, Level::Seven].into_iter().for_each(erase_at);
}

fn erase_at(level: Level) {
    let mut shop = Shop::new(&[9, 1]);
    shop.set_level(level);
    shop.ok(limit(1, Some(3)));
    let (order, ended) = (shop.ok(buy(&[(1, 1)])), shop.ok(hold(&[(1, 1)])));
    shop.pass(40);
    let (live, place) = (shop.ok(hold(&[(1, 2), (2, 1)])), shop.ok(join("ada", (2, 1), Wait::new(9, None))));
    let mut query = HoldQuery::new(None, 9);
    (query.customer, query.state) = (Some("ada".into()), HoldFilter::Any);
    let Data::Holds { holds, more: false, .. } = shop.replica.catalogue.hold_page(&query) else { panic!("one page") };
    assert_eq!(holds.iter().map(|hold| hold.id).collect::<Vec<_>>(), [ended, live, place]);

    let erase = Action::Erase(Erasure::new(vec![order, order, ended, live, place, CommandId(999)]));
    assert!(has_name(&shop));
    assert_eq!(shop.act(erase.clone()), Outcome::Erased { orders: 1, holds: 3 });
    assert_eq!(shop.act(erase), Outcome::Erased { orders: 0, holds: 0 });
    shop.ok(Action::Return(Return::new(order, Vec::new(), true)));
    shop.ok(Action::ReleaseHold { hold: live });
    for (hold, is_kept) in [(ended, true), (place, level == Level::Six)] {
        assert_eq!(matches!(shop.act(Action::BuyHold { hold }), Outcome::Placed(order) if order.erased), is_kept);
    }
    assert!(!has_name(&shop));
    shop.ok(buy(&[(1, 2)]));
}

#[test]
fn a_retry_of_an_erased_order_gets_it_within_the_window_and_after() {
    let mut shop = Shop::new(&[9, 9]);
    shop.ok(edit_profile(2, |profile| profile.sku = Some(Some("B".into()))));
    let Action::Buy(mut purchase) = buy(&[(1, 1)]) else { unreachable!() };
    purchase.sku_lines.push(SkuLine::new("B".into(), 2, None));
    let order = shop.ok(Action::Buy(purchase.clone()));
    shop.ok(Action::Erase(Erasure::new(vec![order])));
    for _ in 0..10 {
        assert!(matches!(shop.send(order, Action::Buy(purchase.clone())), Outcome::Placed(order) if order.erased));
        assert_eq!(shop.replica.store.meta.erased_at, shop.replica.store.applied, "the name is in the log again");
        assert_eq!(shop.send(order, buy(&[(1, 1)])), Outcome::KeyReused);
    }
    assert_eq!((shop.stock(1), shop.stock(2), has_name(&shop)), ((8, 0), (7, 0), false));
}
