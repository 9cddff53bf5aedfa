//! What a shop says of an item besides its title, price and stock, and of itself.

use std::sync::Arc;

use super::{
    kits::NewPart,
    locations::{Location, LocationCode},
};
use crate::{Line, Version, record};

/// The maximum length of a SKU, barcode, product handle, source id or shop name, in bytes.
pub const MAX_IDENTIFIER: usize = 255;
/// The maximum size of an item's attributes, names and values together, in bytes.
pub const MAX_ATTRIBUTE_BYTES: usize = 4096;
/// The same for its options.
pub const MAX_OPTION_BYTES: usize = 512;
/// The maximum number of attributes of an item, and of options.
pub const MAX_NAMED_TEXTS: usize = 100;
/// How often a shop can leave a currency.
pub const MAX_FORMER_CURRENCIES: usize = 1_000;
/// The start of the year 9999, so that every opening time can be written in RFC 3339.
const LATEST_OPENING_MS: u64 = 253_370_764_800_000;

/// Texts by distinct, non-empty names.
pub type NamedTexts = Vec<(Arc<str>, Arc<str>)>;

record! {
    /// The identifiers, texts and switches of an item. An item for which all have their defaults stores none.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct Profile: Response {}
    optional {
        /// Compared exactly, and unique among live items.
        sku: Option<Arc<str>> = (tag 1, level 6),
        /// May repeat.
        barcode: Option<Arc<str>> = (tag 2, level 6),
        /// The handle that the variants of a product share.
        product: Option<Arc<str>> = (tag 3, level 6),
        /// What tells this variant from the others, in the shop's order.
        options: NamedTexts = (tag 4, level 6),
        /// The row's identity in the system that it came from. Unique among live items.
        source_id: Option<Arc<str>> = (tag 5, level 6),
        /// The shop's own texts, sorted by name.
        attributes: NamedTexts = (tag 6, level 6),
        /// Sales, holds and returns leave the quantity alone, and it never runs out.
        untracked: bool = (tag 7, level 6),
        /// Orders and new holds are refused, and lists leave it out.
        off_sale: bool = (tag 8, level 6),
        /// When its sale opens, in milliseconds since the Unix epoch. Nothing is sold until the opening removes this.
        opens_at_ms: Option<u64> = (tag 9, level 6),
        /// Its units count as shipped when they are sold, as those of a gift card do.
        no_shipping: bool = (tag 10, level 8),
        /// For a kit: the distinct items that one of them consists of. Its quantity and `untracked` follow from them.
        parts: Box<[Line]> = (tag 11, level 10),
    }
}

record! {
    /// Changes to a [`Profile`]. `None` leaves a field alone, and `Some(None)` removes it.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct ProfilePatch: Request {}
    optional {
        /// See [`Profile::sku`].
        sku: Option<Option<Arc<str>>> = (tag 1, level 6),
        /// See [`Profile::barcode`].
        barcode: Option<Option<Arc<str>>> = (tag 2, level 6),
        /// See [`Profile::product`].
        product: Option<Option<Arc<str>>> = (tag 3, level 6),
        /// Replaces all options.
        options: Option<NamedTexts> = (tag 4, level 6),
        /// See [`Profile::source_id`].
        source_id: Option<Option<Arc<str>>> = (tag 5, level 6),
        /// Sets or removes the named attributes, and leaves the others alone.
        attributes: Vec<(Arc<str>, Option<Arc<str>>)> = (tag 6, level 6),
        /// Whether the stock is tracked.
        tracked: Option<bool> = (tag 7, level 6),
        /// Whether it is on sale.
        on_sale: Option<bool> = (tag 8, level 6),
        /// Removes all attributes before `attributes` applies.
        clear_attributes: bool = (tag 9, level 6),
        /// See [`Profile::opens_at_ms`].
        opens_at_ms: Option<Option<u64>> = (tag 10, level 6),
        /// The opposite of [`Profile::no_shipping`].
        requires_shipping: Option<bool> = (tag 11, level 8),
        /// Replaces all parts, with up to [`MAX_PARTS`](super::MAX_PARTS). Without any, a kit becomes an ordinary item.
        parts: Option<Vec<NewPart>> = (tag 12, level 10),
    }
}

impl Profile {
    /// The profile after `patch`. It may be beyond the limits, and a part that is named by SKU has the number 0.
    pub fn patched(&self, patch: &ProfilePatch) -> Self {
        let kept = self.attributes.iter().filter(|_| !patch.clear_attributes);
        let mut attributes: std::collections::BTreeMap<_, _> = kept.cloned().collect();
        for (name, value) in &patch.attributes {
            match value {
                Some(value) => attributes.insert(name.clone(), value.clone()),
                None => attributes.remove(name),
            };
        }
        let part = |part: &NewPart| Line { item_number: part.item_number, quantity: part.quantity };
        Self {
            sku: patch.sku.as_ref().unwrap_or(&self.sku).clone(),
            barcode: patch.barcode.as_ref().unwrap_or(&self.barcode).clone(),
            product: patch.product.as_ref().unwrap_or(&self.product).clone(),
            options: patch.options.as_ref().unwrap_or(&self.options).clone(),
            source_id: patch.source_id.as_ref().unwrap_or(&self.source_id).clone(),
            attributes: attributes.into_iter().collect(),
            untracked: patch.tracked.map_or(self.untracked, |tracked| !tracked),
            off_sale: patch.on_sale.map_or(self.off_sale, |on_sale| !on_sale),
            opens_at_ms: patch.opens_at_ms.unwrap_or(self.opens_at_ms),
            no_shipping: patch.requires_shipping.map_or(self.no_shipping, |requires| !requires),
            parts: patch.parts.as_ref().map_or_else(|| self.parts.clone(), |parts| parts.iter().map(part).collect()),
        }
    }

    /// Whether identifiers, options and the opening time are within their limits.
    pub fn is_well_formed(&self) -> bool {
        let mut identifiers = [&self.sku, &self.barcode, &self.product, &self.source_id].into_iter().flatten();
        identifiers.all(|text| (1..=MAX_IDENTIFIER).contains(&text.len()))
            && fit(&self.options, MAX_OPTION_BYTES)
            && self.opens_at_ms.is_none_or(|at_ms| at_ms < LATEST_OPENING_MS)
    }

    /// Whether the attributes are within their limits.
    pub fn attributes_fit(&self) -> bool {
        fit(&self.attributes, MAX_ATTRIBUTE_BYTES)
    }
}

fn fit(texts: &NamedTexts, max_bytes: usize) -> bool {
    let is_new = |at: usize| !texts[at].0.is_empty() && texts[..at].iter().all(|(name, _)| *name != texts[at].0);
    texts.len() <= MAX_NAMED_TEXTS
        && (0..texts.len()).all(is_new)
        && texts.iter().map(|(name, value)| name.len() + value.len()).sum::<usize>() <= max_bytes
}

record! {
    /// The settings of the shop.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct Shop: Response {}
    optional {
        /// Its name.
        name: Option<Arc<str>> = (tag 1, level 6),
        /// The ISO 4217 code of the currency in whose minor units all costs are.
        currency: Option<Arc<str>> = (tag 2, level 6),
        /// Each earlier currency with the change that ended it, oldest first. What was priced before that keeps it.
        former_currencies: Vec<(Version, Arc<str>)> = (tag 3, level 7),
        /// Whether the units of new orders stay committed until they are shipped.
        shipments: bool = (tag 4, level 7),
        /// By priority, then by code. Empty until the shop changes a location.
        locations: Vec<Location> = (tag 5, level 7),
        /// That first change.
        locations_since: Option<Version> = (tag 6, level 7),
        /// The codes of locations that were removed.
        former_locations: Vec<LocationCode> = (tag 7, level 7),
        /// The available units at which pages call an item low. No rule depends on it.
        low_stock: Option<u64> = (tag 8, level 7),
        /// Refuses requests that leave open where sold units are, or which price a returned unit had.
        strict_stock: bool = (tag 9, level 8),
        /// The other currencies in which channels have reported orders, by their first use.
        foreign_currencies: Vec<Arc<str>> = (tag 10, level 9),
        /// The age at which the store erases orders: 1 to [`MAX_ERASE_AFTER_DAYS`](super::MAX_ERASE_AFTER_DAYS).
        erase_after_days: Option<u32> = (tag 11, level 10),
    }
}

impl Shop {
    /// The location with this code, in a shop that has had one besides the default.
    pub fn location(&self, code: &str) -> Option<&Location> {
        self.locations.iter().find(|location| *location.code == *code)
    }

    /// Whether the shop used locations at a change.
    pub fn had_locations_at(&self, version: Version) -> bool {
        self.locations_since.is_some_and(|since| since < version)
    }
}

record! {
    /// Changes to the [`Shop`]. `None` leaves a field alone, and `Some(None)` removes it.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct ShopPatch: Request {}
    optional {
        /// See [`Shop::name`].
        name: Option<Option<Arc<str>>> = (tag 1, level 6),
        /// Three capital letters. The sender checks that they name a currency: that list changes, and the rules must not.
        currency: Option<Option<Arc<str>>> = (tag 2, level 6),
        /// See [`Shop::shipments`].
        shipments: Option<bool> = (tag 3, level 7),
        /// See [`Shop::low_stock`].
        low_stock: Option<Option<u64>> = (tag 4, level 7),
        /// See [`Shop::strict_stock`].
        strict_stock: Option<bool> = (tag 5, level 8),
        /// See [`Shop::erase_after_days`]. Any number starts a run, and confirms that the store's clock is right.
        erase_after_days: Option<Option<u32>> = (tag 6, level 10),
    }
}
