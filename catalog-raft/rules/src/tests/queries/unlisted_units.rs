//! A channel order can wait for an item that is on none of its lines, so that the index of items lacks the order.

use catalog_model::{
    MAX_NUMBER,
    v2::{Action, Data, NewItem, OrderQuery, ReadScope, channel_order_id},
};

use super::stores::{Builder, Shape};
use crate::tests::{
    absent_units::{arrive, count_short},
    channels::{line, report},
    corrections::correct,
    warehouse::ship,
};

const ITEM: u64 = 50;

#[test]
fn an_order_that_waits_for_an_item_without_a_line_is_found() {
    let mut builder = Builder::new(Shape::Backlog);
    let order = channel_order_id("etsy", "7");
    builder.act(Action::AddItem(NewItem::new(Some(ITEM), "Title".into(), "t".into(), 10, 1)));
    builder.act(report("7", 1, &[line(2, 1, 0, 0)]));
    builder.act(report("7", 2, &[line(2, 1, 0, 0), line(ITEM, 1, 0, 0)]));
    builder.act(ship(order, &[(ITEM, 1)], None));
    builder.act(report("7", 3, &[line(2, 1, 0, 0)]));
    // The stock has no room for another free unit, so the unit of the cancelled shipment stays committed.
    builder.act(arrive(ITEM, None, MAX_NUMBER, None));
    builder.act(correct(order, 1, None));
    builder.act(count_short(ITEM, None, 0));
    builder.index();

    let mut query = OrderQuery::new(None, 10, false);
    query.ready = Some(false);
    let Data::Orders { orders, .. } = builder.store.read(&ReadScope::Orders(query)) else { panic!() };
    assert_eq!(Vec::from_iter(orders.iter().map(|details| details.order.id)), [order]);
}
