//! Looks up items for a search, by a scanned or typed code, and by the keys in a file.

use std::collections::BTreeSet;

use catalog_model::{ItemNumber, barcodes, item_keys::ItemKey, v2::SaleFilter};

use super::{profiles::Identifier, view::View};
use crate::search::{Among, Described, Lookup};

impl View {
    /// The numbers that `keys` find. `with_kits` adds the kits that contain one of those, and the parts of those that
    /// are kits. Only an item that `on_sale` shows leads to others, because a hidden item's parts and keys are secret.
    pub(super) fn with_keys(&self, keys: &[ItemKey], with_kits: bool, on_sale: SaleFilter) -> BTreeSet<ItemNumber> {
        let profiles = &self.profiles;
        let find = |key: &ItemKey| match key {
            ItemKey::Number(number) => vec![*number],
            ItemKey::Sku(sku) => profiles.with_similar_sku(sku),
            ItemKey::SourceId(id) => Vec::from_iter(profiles.find(Identifier::SourceId, &id.as_str().into())),
            ItemKey::Barcode(code) => {
                barcodes::wanted_keys(code).into_iter().flatten().flat_map(|key| profiles.with_key(key)).collect()
            }
        };
        let mut numbers: BTreeSet<_> = keys.iter().flat_map(find).collect();
        if with_kits {
            numbers.retain(|number| self.is_among(*number, Among { topic: None, on_sale }));
            for number in numbers.clone() {
                numbers.extend(profiles.kits_with(number));
                numbers.extend(self.parts(number).iter().map(|part| part.item_number));
            }
        }
        numbers
    }
}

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
