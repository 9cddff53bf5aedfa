//! Remembered queues never answer for another history, and a forgotten one is counted again.

use catalog_model::v2::{Action, Data, MAIN, NewItem, OrderDetails, OrderQuery, ReadScope};

use super::{
    full_scan::all_orders,
    stores::{Builder, Shape},
};
use crate::{
    MemoryStore,
    reports::{Reports, WaitingQueues},
    rows::Meta,
    tests::{
        absent_units::{arrive, promise},
        warehouse::purchase_from,
    },
};

/// A store in which each of `items` has five preorders of `units`, and three units have arrived.
fn preorders(items: u64, units: u64) -> MemoryStore {
    let mut builder = Builder::new(Shape::Backlog);
    for item in 1_000..1_000 + items {
        builder.act(Action::AddItem(NewItem::new(Some(item), "Title".into(), "t".into(), 10, 0)));
        builder.act(promise(item, Some(MAIN), 100, false));
        (0..5).for_each(|_| _ = builder.act(Action::Buy(purchase_from(&[(item, units)], &[MAIN], true))));
        builder.act(arrive(item, Some(MAIN), 3, Some(true)));
    }
    builder.index();
    builder.store
}

fn read(store: &MemoryStore, group: u128, queues: &WaitingQueues) -> Vec<OrderDetails> {
    let catalogue = store.catalogue();
    let reports = Reports::new(store.tables(), catalogue.applied(), Meta { group, ..catalogue.meta() });
    let reports = reports.with_shortages(catalogue.shortages()).with_queues(queues);
    let scope = ReadScope::Orders(OrderQuery::new(None, 1_000, false));
    let (_, Data::Orders { orders, more: false, .. }) = reports.read(&scope, 0, None).unwrap() else { panic!() };
    orders
}

#[test]
fn more_shelves_than_are_remembered_are_all_right() {
    let store = preorders(70, 1);
    let queues = WaitingQueues::of_at_least(0);
    for _ in 0..2 {
        assert!(read(&store, 1, &queues) == all_orders(&store));
    }
}

#[test]
fn a_restored_store_does_not_use_the_queues_of_its_former_history() {
    let queues = WaitingQueues::of_at_least(0);
    // Both histories have the same revisions and versions.
    for (group, store) in [(1, preorders(1, 1)), (2, preorders(1, 2))] {
        assert_eq!(read(&store, group, &queues), all_orders(&store));
    }
}
