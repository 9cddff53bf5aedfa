//! Looks up items for a search, and by a scanned or typed code.

use catalog_model::{ItemNumber, barcodes, v2::SaleFilter};

use super::view::View;
use crate::search::{Among, Described, Lookup};

impl Lookup for View {
    fn described(&self, item_number: ItemNumber) -> Option<Described<'_>> {
        Some(Described::of(self.item(item_number)?, &self.profiles))
    }

    fn is_among(&self, item_number: ItemNumber, Among { topic, on_sale }: Among<'_>) -> bool {
        (on_sale == SaleFilter::Any || self.is_paused(item_number) == (on_sale == SaleFilter::OffSale))
            && topic.is_none_or(|topic| self.item(item_number).is_some_and(|item| *item.topic == *topic))
    }

    fn with_code(&self, code: &str, among: Among<'_>) -> Vec<ItemNumber> {
        barcodes::find(code, |key| {
            let mut numbers = self.profiles.with_key(key);
            numbers.retain(|number| self.is_among(*number, among));
            numbers
        })
    }
}
