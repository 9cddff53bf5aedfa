//! Tracks stock events, which invalidate cached responses with stock even if their items do not change.
//!
//! Each lookup compares such a response with the tombstones, so a stock event needs no search through the entries.

use catalog_model::{ItemNumber, Revision, stock_events::StockEvent};

use super::tombstones::{Tag, Tombstones};

#[derive(Debug, Default)]
pub(super) struct StockChanges {
    /// Cached stock is not served until the changes up to this revision have been applied.
    pub hidden_until: Revision,
    /// The last revision that may have changed the stock of every item.
    of_all: Revision,
    /// The revision of the last stock event for any item.
    of_any: Revision,
}

impl StockChanges {
    pub fn apply(&mut self, events: &[StockEvent], tombstones: &mut Tombstones) {
        for StockEvent { revision, items } in events {
            self.of_any = self.of_any.max(*revision);
            match items {
                Some(items) => items.iter().for_each(|item| tombstones.note(Tag::Stock(*item), *revision)),
                None => self.of_all = self.of_all.max(*revision),
            }
        }
    }

    pub fn may_be_served(&self, applied: Revision) -> bool {
        applied >= self.hidden_until
    }

    /// An upper bound for the revision of the last stock event for one of `items`, or for any item if `items` is
    /// `None`.
    pub fn last(&self, items: Option<&[ItemNumber]>, tombstones: &Tombstones) -> Revision {
        let Some(items) = items else { return self.of_any };
        items.iter().map(|item| tombstones.of(Tag::Stock(*item))).fold(self.of_all, u64::max)
    }
}
