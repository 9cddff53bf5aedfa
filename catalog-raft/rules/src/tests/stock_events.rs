//! Whenever an entry changes the stock response of an item, it tells caches so. `Replica` and `extremes` check this for
//! each entry that they apply, so it holds for the commands of all generators.

use catalog_model::{Change, Event, ItemNumber, encoding::decode, v2::ItemDetails};

use super::{Replica, command, converted, order};
use crate::{Applied, Catalogue};

/// More items than a generator uses.
const MAX_COMPARED: usize = 24;

/// The responses before an entry.
pub(super) struct CachedStock(Vec<ItemDetails>);

impl CachedStock {
    pub fn of(catalogue: &Catalogue) -> Self {
        let items = catalogue.view.live().take(MAX_COMPARED);
        Self(items.filter_map(|item| response(catalogue, item.item_number)).collect())
    }

    /// Those that the entry has not invalidated must still be true.
    pub fn check(self, catalogue: &Catalogue, applied: &Applied) {
        let Some(mut named) = applied.stock.clone().map_or(Some(Vec::new()), |event| event.items) else { return };
        if let Some(event) = &applied.event {
            named.extend(decode::<Event>(&event.encoded).unwrap().changes.iter().map(Change::item_number));
        }
        for cached in self.0 {
            let number = cached.item.item_number;
            if !named.contains(&number) && !cached.parts.iter().any(|part| named.contains(&part.item_number)) {
                assert_eq!(Some(cached), response(catalogue, number), "stale stock after {:?}", applied.answers);
            }
        }
    }
}

fn response(catalogue: &Catalogue, item_number: ItemNumber) -> Option<ItemDetails> {
    catalogue.items().details(item_number).map(|details| catalogue.with_stock(details))
}

#[test]
fn an_order_and_an_idle_entry_have_no_stock_event() {
    let mut replica = Replica::stocked(&[5]);
    let applied = replica.apply(2_000, &converted(&[command(1, order(&[(1, 2)]))]));
    assert_eq!((applied.placed.len(), applied.stock), (1, None));
    assert_eq!(replica.apply(3_000, &[]).stock, None);
}
