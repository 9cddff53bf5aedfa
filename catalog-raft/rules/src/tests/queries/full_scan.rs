//! What each filter means, decided for one order or journal entry at a time and without any index.

use std::collections::BTreeMap;

use catalog_model::v2::{
    Allocation, EntryKind, Fulfilment, JournalEntry, JournalLine, JournalQuery, MAIN, OrderDetails, OrderQuery,
};

use crate::{
    MemoryStore,
    rows::{Table, read_orders},
    units::{Units, kits_in},
    warehouse::locations::or_main,
};

/// All orders, oldest first, with the units that they wait for.
pub fn all_orders(store: &MemoryStore) -> Vec<OrderDetails> {
    let catalogue = store.catalogue();
    let rows = store.tables().scan(Table::Orders, &[], false).flat_map(|row| read_orders(&row.unwrap().1).unwrap());
    let mut orders = Vec::from_iter(rows.filter_map(|order| catalogue.order(order.id, store.ledger()).unwrap().ok()));
    let mut missing = BTreeMap::from_iter(catalogue.shortages().shelves.into_iter().map(|(id, it)| (id, it.missing)));
    for shipping in orders.iter_mut().rev().filter_map(|order| order.shipping.as_mut()) {
        for units in &shipping.to_ship {
            let missing = missing.entry((units.item_number, units.location.clone())).or_default();
            let quantity = units.quantity.min(*missing);
            *missing -= quantity;
            shipping.waiting_for.extend((quantity > 0).then(|| Allocation { quantity, ..units.clone() }));
        }
    }
    orders
}

fn is_in_period(time_ms: u64, from_ms: Option<u64>, to_ms: Option<u64>) -> bool {
    (from_ms.unwrap_or(0)..to_ms.unwrap_or(u64::MAX)).contains(&time_ms)
}

pub fn order_matches(details: &OrderDetails, query: &OrderQuery) -> bool {
    let order = &details.order;
    let terms = details.terms.as_deref();
    let shows_orders_without_lines =
        query.channel.is_some() || query.unmatched || query.customer.is_some() || query.reference.is_some();
    let has_item = match query.item {
        Some(item) => {
            order.lines.iter().any(|line| line.item_number == item) || kits_in(terms).any(|it| it.item_number == item)
        }
        None => !order.lines.is_empty() || shows_orders_without_lines,
    };
    has_item
        && is_in_period(order.time_ms, query.from_ms, query.to_ms)
        && query.id_suffix.is_none_or(|suffix| order.id.0 as u32 == suffix)
        && query.state.is_none_or(|state| details.state() == state)
        && (query.customer.is_none() || query.customer.as_deref() == details.buyer.customer.as_deref())
        && (query.reference.is_none() || query.reference.as_deref() == terms.and_then(|it| it.reference.as_deref()))
        && (query.channel.is_none() || query.channel.as_ref() == terms.and_then(|it| it.channel.as_ref()))
        && (!query.unmatched || details.reported.as_ref().is_some_and(|it| it.awaits_item(details.cancelled)))
        && shipping_matches(details, query)
}

fn shipping_matches(details: &OrderDetails, query: &OrderQuery) -> bool {
    let kit = kits_in(details.terms.as_deref()).find(|kit| Some(kit.item_number) == query.item);
    let is_part = |item| kit.is_some_and(|kit| kit.parts.iter().any(|part| part.item_number == item));
    let is_there = |units: &Allocation| query.location.as_ref().is_none_or(|code| units.location == *code);
    let is_wanted = |units: &Allocation| {
        is_there(units) && (query.item.is_none_or(|item| item == units.item_number) || is_part(units.item_number))
    };
    let came_from_there =
        query.location.is_none() || or_main(&details.from, &Units::of_rows(&details.order.lines)).iter().any(is_wanted);
    let Some(shipping) = &details.shipping else {
        return came_from_there
            && query.fulfilment.is_none()
            && query.ready.is_none()
            && query.shipment_reference.is_none();
    };
    let standing = shipping.shipments.iter().filter(|it| !it.cancelled).flat_map(|it| &it.reference);
    let mut references = standing.chain(&shipping.references);
    let is_about_the_rest = query.ready.is_some() || query.fulfilment.is_some_and(|it| it != Fulfilment::Shipped);
    query.fulfilment.is_none_or(|wanted| wanted == Fulfilment::Unshipped || wanted == shipping.fulfilment())
        && query.shipment_reference.as_deref().is_none_or(|wanted| references.any(|it| **it == *wanted))
        && query.ready.is_none_or(|ready| ready != shipping.waiting_for.iter().any(is_there))
        && if is_about_the_rest { shipping.to_ship.iter().any(is_wanted) } else { came_from_there }
}

pub fn entry_matches(entry: &JournalEntry, query: &JournalQuery) -> bool {
    use EntryKind::{Correction, ItemShipping, Price, Refund};
    let is_at = |line: &JournalLine, code: &str| {
        !matches!(entry.kind, Price | ItemShipping | Refund | Correction)
            && (line.locations.iter().any(|(at, _)| **at == *code) || (line.locations.is_empty() && code == MAIN))
    };
    let is_wanted = |line: &JournalLine| {
        query.item.is_none_or(|item| line.item_number == item)
            && query.location.as_ref().is_none_or(|code| is_at(line, code))
    };
    (query.kinds.is_empty() || query.kinds.contains(&entry.kind))
        && is_in_period(entry.time_ms, query.from_ms, query.to_ms)
        && (query.channel.is_none() || query.channel == entry.channel)
        && ((query.item.is_none() && query.location.is_none()) || entry.lines.iter().any(is_wanted))
}
