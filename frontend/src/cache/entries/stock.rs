//! What invalidates a response with stock, besides the changes of its items.
//!
//! Each lookup compares such a response with the tombstones, so a change costs no search among the entries.

use catalog_model::{ItemNumber, Revision, stock_events::StockEvent};

use super::tombstones::{Tag, Tombstones};

#[derive(Debug, Default)]
pub(super) struct StockChanges {
    /// Whether the last frame of the stream had the list of stock events.
    pub are_reported: bool,
    /// Stock is hidden until the changes up to this revision have been applied.
    pub hidden_until: Revision,
    /// The last revision that may have changed the stock of all items.
    of_all: Revision,
    /// The revision of the last stock event.
    of_any: Revision,
}

impl StockChanges {
    pub fn apply(&mut self, events: Option<&[StockEvent]>, upto: Revision, tombstones: &mut Tombstones) {
        self.are_reported = events.is_some();
        for StockEvent { revision, items } in events.unwrap_or(&[StockEvent::of_all(upto)]) {
            self.of_any = self.of_any.max(*revision);
            match items {
                Some(items) => items.iter().for_each(|item| tombstones.note(Tag::Stock(*item), *revision)),
                None => self.of_all = self.of_all.max(*revision),
            }
        }
    }

    pub fn may_be_served(&self, applied: Revision) -> bool {
        self.are_reported && applied >= self.hidden_until
    }

    /// At least the revision of the last event for one of `items`, or for any item.
    pub fn last(&self, items: Option<&[ItemNumber]>, tombstones: &Tombstones) -> Revision {
        let Some(items) = items else { return self.of_any };
        items.iter().map(|item| tombstones.of(Tag::Stock(*item))).fold(self.of_all, u64::max)
    }
}
