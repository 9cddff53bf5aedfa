//! The profiles of live items in memory, with their indexes.
//!
//! A profile holds an item's SKU, options, attributes and other optional fields. It is stored in a separate row from
//! the item, so a sale does not copy, hash or send it. The drawback is that events do not include profiles: a watcher
//! that shows them, such as the shop's page, must read changed items again.
//!
//! # Invariants
//!
//! - Only live items have a profile. An item without a profile uses no memory here.
//! - The indexes always match the profiles exactly.

use std::sync::Arc;

use catalog_model::{
    ItemNumber,
    barcodes::{Key, ProductNumber, product_numbers},
    item_keys::loose_key,
    v2::Profile,
};
use imbl::OrdSet;
use xxhash_rust::xxh3::xxh3_64;

use super::packed_profile::PackedProfile;
use crate::dense_map::DenseMap;

/// A field of a [`Profile`] by which items are found.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Identifier {
    Sku,
    SourceId,
    Barcode,
    Product,
}

impl Identifier {
    const ALL: [Self; 4] = [Self::Sku, Self::SourceId, Self::Barcode, Self::Product];

    pub fn of(self, profile: &PackedProfile) -> Option<&Arc<str>> {
        match self {
            Self::Sku => profile.sku.as_ref(),
            Self::SourceId => profile.source_id.as_ref(),
            Self::Barcode => profile.barcode.as_ref(),
            Self::Product => profile.product.as_ref(),
        }
    }
}

/// The profiles of all live items, with their indexes. Cloning takes constant time.
#[derive(Debug, Clone, Default)]
pub(crate) struct Profiles {
    by_number: DenseMap<ItemNumber, Arc<PackedProfile>>,
    /// One index for each [`Identifier`], holding pairs of text and item number.
    indexes: [DenseMap<(Arc<str>, ItemNumber), ()>; 4],
    /// The product numbers that the barcodes and SKUs spell, each with its item's number.
    product_numbers: DenseMap<(ProductNumber, ItemNumber), ()>,
    /// The items that have an [`odd_sku_hash`], by that hash.
    odd_skus: DenseMap<(u64, ItemNumber), ()>,
    /// The items whose sale has not opened yet and is not paused, ordered by opening time.
    openings: OrdSet<(u64, ItemNumber)>,
    /// Pairs of a part's item number and the number of a kit that contains the part.
    kits: OrdSet<(ItemNumber, ItemNumber)>,
}

impl Profiles {
    pub fn get(&self, item_number: ItemNumber) -> Option<&PackedProfile> {
        self.by_number.get(&item_number).map(|profile| &**profile)
    }

    /// An unpacked copy of the item's profile, which can be changed or sent.
    pub fn unpacked(&self, item_number: ItemNumber) -> Option<Profile> {
        self.get(item_number).map(PackedProfile::unpack)
    }

    /// The numbers above `after` of the items whose `identifier` field equals `text`, in ascending order.
    pub fn all_with(
        &self,
        identifier: Identifier,
        text: Arc<str>,
        after: ItemNumber,
    ) -> impl Iterator<Item = ItemNumber> {
        let from = self.indexes[identifier as usize].iter_from(&(text.clone(), after.saturating_add(1)));
        from.map_while(move |((other, item_number), ())| (*other == text).then_some(*item_number))
    }

    /// The item whose `identifier` field equals `text`. If several items match, the lowest number.
    pub fn find(&self, identifier: Identifier, text: &Arc<str>) -> Option<ItemNumber> {
        self.all_with(identifier, text.clone(), 0).next()
    }

    /// The items that have `key`, in ascending order.
    pub fn with_key(&self, key: Key<'_>) -> Vec<ItemNumber> {
        match key {
            Key::Barcode(text) => self.all_with(Identifier::Barcode, text.into(), 0).collect(),
            Key::Sku(text) => self.all_with(Identifier::Sku, text.into(), 0).collect(),
            Key::Number(number) => {
                let from = self.product_numbers.iter_from(&(number, 0));
                from.map_while(|((other, item_number), ())| (*other == number).then_some(*item_number)).collect()
            }
        }
    }

    /// The items whose SKU has the same [`loose_key`] as `sku`. An item may be repeated.
    pub fn with_similar_sku(&self, sku: &str) -> Vec<ItemNumber> {
        let key = loose_key(sku);
        let hash = xxh3_64(key.as_bytes());
        let odd = self.odd_skus.iter_from(&(hash, 0));
        let odd = odd.map_while(|((other, item_number), ())| (*other == hash).then_some(*item_number));
        let usual = [key.clone(), key.to_uppercase()].map(|text| self.find(Identifier::Sku, &text.into()));
        let is_similar = |item_number: &ItemNumber| {
            self.get(*item_number).and_then(|profile| profile.sku.as_deref()).is_some_and(|own| loose_key(own) == key)
        };
        odd.chain(usual.into_iter().flatten()).filter(is_similar).collect()
    }

    /// The items whose sale is due to open at or before `time_ms`.
    pub fn opening_by(&self, time_ms: u64) -> impl Iterator<Item = ItemNumber> {
        self.openings.range(..=(time_ms, ItemNumber::MAX)).map(|(_, item_number)| *item_number)
    }

    /// The earliest opening time of all items.
    pub fn next_opening(&self) -> Option<u64> {
        self.openings.iter().next().map(|(at_ms, _)| *at_ms)
    }

    pub fn has_kits(&self) -> bool {
        !self.kits.is_empty()
    }

    /// The kits that an item is part of.
    pub fn kits_with(&self, part: ItemNumber) -> impl Iterator<Item = ItemNumber> {
        self.kits.range((part, 0)..=(part, ItemNumber::MAX)).map(|(_, kit)| *kit)
    }

    /// Replaces or removes a profile.
    pub fn set(&mut self, item_number: ItemNumber, profile: Option<PackedProfile>) {
        let profile = profile.map(|profile| Arc::new(self.with_shared_product(profile)));
        let before = self.by_number.remove(&item_number);
        if let Some(profile) = &profile {
            self.by_number.insert(item_number, profile.clone());
        }
        let opening = |profile: &Option<Arc<PackedProfile>>| {
            Some((profile.as_ref().filter(|profile| !profile.off_sale)?.opens_at_ms()?, item_number))
        };
        if let Some(old) = opening(&before) {
            self.openings.remove(&old);
        }
        self.openings.extend(opening(&profile));
        for part in before.iter().flat_map(|profile| profile.parts()) {
            self.kits.remove(&(part.item_number, item_number));
        }
        for part in profile.iter().flat_map(|profile| profile.parts()) {
            self.kits.insert((part.item_number, item_number));
        }
        for number in before.iter().flat_map(|profile| numbers_of(profile)) {
            self.product_numbers.remove(&(number, item_number));
        }
        for number in profile.iter().flat_map(|profile| numbers_of(profile)) {
            self.product_numbers.insert((number, item_number), ());
        }
        if let Some(hash) = before.as_deref().and_then(odd_sku_hash) {
            self.odd_skus.remove(&(hash, item_number));
        }
        if let Some(hash) = profile.as_deref().and_then(odd_sku_hash) {
            self.odd_skus.insert((hash, item_number), ());
        }
        for identifier in Identifier::ALL {
            let entry =
                |profile: &Option<Arc<PackedProfile>>| Some((identifier.of(profile.as_ref()?)?.clone(), item_number));
            let index = &mut self.indexes[identifier as usize];
            if let Some(old) = entry(&before) {
                index.remove(&old);
            }
            if let Some(new) = entry(&profile) {
                index.insert(new, ());
            }
        }
    }

    /// Shares the `product` string with another variant of the same product, to save memory.
    fn with_shared_product(&self, mut profile: PackedProfile) -> PackedProfile {
        let variant = profile.product.as_ref().and_then(|product| self.get(self.find(Identifier::Product, product)?));
        if let Some(variant) = variant {
            profile.product = variant.product.clone();
        }
        profile
    }
}

fn numbers_of(profile: &PackedProfile) -> Vec<ProductNumber> {
    product_numbers(profile.barcode.as_deref().into_iter().chain(profile.sku.as_deref()))
}

/// The hash of the [`loose_key`] of a SKU that has mixed case or surrounding spaces. Any other SKU is its key in lower
/// or upper case, so the exact index finds it, and it takes no further memory.
fn odd_sku_hash(profile: &PackedProfile) -> Option<u64> {
    let sku = profile.sku.as_deref()?;
    let key = loose_key(sku);
    (sku != key && sku != key.to_uppercase()).then(|| xxh3_64(key.as_bytes()))
}
