//! Converts the store's items that a file is compared with.

use std::collections::BTreeMap;

use catalog_model::v2;
use http_api::json::{Item, LocationStock};
use item_files::StoredItem;

/// Converts an item from the API into the form that imports and exports use.
pub fn stored(item: Item) -> StoredItem {
    let part_skus = item.parts.iter().filter_map(|part| Some((part.item_number, part.sku.as_deref()?.into())));
    let stock = |there: LocationStock| {
        let mut stock =
            v2::LocationStock::new(there.location.into(), there.available, there.held, there.committed.unwrap_or(0));
        stock.owed = there.owed.unwrap_or(0);
        stock.promised = there.promised.unwrap_or(0);
        stock
    };
    StoredItem {
        profile: item.profile(),
        part_skus: part_skus.collect(),
        unsold: unsold(&item),
        item_number: item.item_number,
        revision: item.revision,
        title: item.title,
        topic: item.topic,
        cost: item.cost,
        quantity: item.quantity,
        held: item.held.unwrap_or(0),
        per_customer: item.per_customer,
        committed: item.committed.unwrap_or(0),
        locations: item.locations.into_iter().map(stock).collect(),
        owed: item.owed.unwrap_or(0),
        promised: item.promised.unwrap_or(0),
    }
}

fn unsold(item: &Item) -> BTreeMap<String, u64> {
    match item.unsold {
        None => BTreeMap::new(),
        Some(units) if item.locations.is_empty() => [(v2::MAIN.to_owned(), units)].into(),
        Some(_) => item.locations.iter().map(|there| (there.location.clone(), there.unsold.unwrap_or(0))).collect(),
    }
}
