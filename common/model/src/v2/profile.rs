//! Item profiles (identifiers, options, attributes and flags), and the settings of the shop.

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
/// The maximum size of an item's variant options, names and values together, in bytes.
pub const MAX_OPTION_BYTES: usize = 512;
/// The maximum number of attributes of an item. The same limit applies separately to its options.
pub const MAX_NAMED_TEXTS: usize = 100;
/// The maximum number of times that a shop can change or remove its currency.
pub const MAX_FORMER_CURRENCIES: usize = 1_000;
/// The upper bound for a sale's opening time: the start of the year 9999, so that every opening time can be written in
/// RFC 3339.
const LATEST_OPENING_MS: u64 = 253_370_764_800_000;

/// A list of name-value pairs. The names are distinct and not empty.
pub type NamedTexts = Vec<(Arc<str>, Arc<str>)>;

record! {
    /// An item's optional identifiers, texts and flags. No profile is stored for an item whose profile has only default
    /// values.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct Profile: Response {}
    optional {
        /// The item's SKU. It is compared exactly, and is unique among items that are not withdrawn.
        sku: Option<Arc<str>> = (tag 1, level 6),
        /// The item's barcode. Several items may have the same barcode.
        barcode: Option<Arc<str>> = (tag 2, level 6),
        /// The product's identifier (handle), which all variants of the product share.
        product: Option<Arc<str>> = (tag 3, level 6),
        /// The options, such as size and colour, that distinguish this variant from the product's other variants, in
        /// the order that the shop gave.
        options: NamedTexts = (tag 4, level 6),
        /// The item's id in the system that it was imported from. It is unique among items that are not withdrawn.
        source_id: Option<Arc<str>> = (tag 5, level 6),
        /// The shop's custom name-value pairs for the item, sorted by name.
        attributes: NamedTexts = (tag 6, level 6),
        /// Whether the item's stock is not tracked: sales, holds and returns do not change its quantity, and it never
        /// runs out.
        untracked: bool = (tag 7, level 6),
        /// Whether the item is off sale: orders and new holds for it are refused, and item lists omit it by default.
        off_sale: bool = (tag 8, level 6),
        /// When the item's scheduled sale opens, in milliseconds since the Unix epoch. The item cannot be sold until
        /// the opening clears this field.
        opens_at_ms: Option<u64> = (tag 9, level 6),
        /// Whether the item needs no shipping, like a gift card. Its units count as shipped as soon as they are sold.
        no_shipping: bool = (tag 10, level 8),
        /// If the item is a kit: the distinct items and quantities in one kit. The kit's quantity and `untracked` are
        /// derived from these parts.
        parts: Box<[Line]> = (tag 11, level 10),
        /// Whether the item is a fee, such as postage: see [`BasketLine::fee`](super::BasketLine::fee). A fee is always
        /// `untracked`, needs no shipping, and is neither a kit nor a part.
        fee: bool = (tag 12, level 12),
    }
}

record! {
    /// Changes to a [`Profile`]. `None` leaves a field unchanged, and `Some(None)` clears the field.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct ProfilePatch: Request {}
    optional {
        /// The item's new [SKU](Profile::sku). `Some(None)` removes the SKU.
        sku: Option<Option<Arc<str>>> = (tag 1, level 6),
        /// The item's new [barcode](Profile::barcode). `Some(None)` removes the barcode.
        barcode: Option<Option<Arc<str>>> = (tag 2, level 6),
        /// The item's new [product handle](Profile::product). `Some(None)` removes the handle.
        product: Option<Option<Arc<str>>> = (tag 3, level 6),
        /// Replaces all of the item's variant options, such as size and colour.
        options: Option<NamedTexts> = (tag 4, level 6),
        /// The item's new [id in an external system](Profile::source_id). `Some(None)` removes the id.
        source_id: Option<Option<Arc<str>>> = (tag 5, level 6),
        /// The attributes to set, or to remove if the value is `None`. Attributes that are not listed are unchanged.
        attributes: Vec<(Arc<str>, Option<Arc<str>>)> = (tag 6, level 6),
        /// Turns the tracking of the item's stock on or off.
        tracked: Option<bool> = (tag 7, level 6),
        /// Puts the item on sale, or takes it off sale.
        on_sale: Option<bool> = (tag 8, level 6),
        /// Removes all of the item's existing attributes before the patch's `attributes` are applied.
        clear_attributes: bool = (tag 9, level 6),
        /// The new [opening time](Profile::opens_at_ms) of the item's sale. `Some(None)` removes the opening time.
        opens_at_ms: Option<Option<u64>> = (tag 10, level 6),
        /// Sets whether the item must be shipped. This is the inverse of [`Profile::no_shipping`].
        requires_shipping: Option<bool> = (tag 11, level 8),
        /// Replaces all parts of a kit with at most [`MAX_PARTS`](super::MAX_PARTS) new parts. An empty list turns a
        /// kit into an ordinary item.
        parts: Option<Vec<NewPart>> = (tag 12, level 10),
        /// Sets whether the item is a [fee](Profile::fee). `Some(true)` also turns its tracking and shipping off.
        fee: Option<bool> = (tag 13, level 12),
    }
}

impl Profile {
    /// Returns the profile with `patch` applied. The result is not validated and may exceed the limits. A kit part that
    /// is identified by SKU has the item number 0.
    pub fn patched(&self, patch: &ProfilePatch) -> Self {
        let kept = if patch.clear_attributes { &[] } else { self.attributes.as_slice() };
        let mut attributes: std::collections::BTreeMap<_, _> = kept.iter().cloned().collect();
        for (name, value) in &patch.attributes {
            match value {
                Some(value) => attributes.insert(name.clone(), value.clone()),
                None => attributes.remove(name),
            };
        }
        let part = |part: &NewPart| Line { item_number: part.item_number, quantity: part.quantity };
        let fee = patch.fee.unwrap_or(self.fee);
        Self {
            fee,
            sku: patch.sku.as_ref().unwrap_or(&self.sku).clone(),
            barcode: patch.barcode.as_ref().unwrap_or(&self.barcode).clone(),
            product: patch.product.as_ref().unwrap_or(&self.product).clone(),
            options: patch.options.as_ref().unwrap_or(&self.options).clone(),
            source_id: patch.source_id.as_ref().unwrap_or(&self.source_id).clone(),
            attributes: attributes.into_iter().collect(),
            untracked: fee || patch.tracked.map_or(self.untracked, |tracked| !tracked),
            off_sale: patch.on_sale.map_or(self.off_sale, |on_sale| !on_sale),
            opens_at_ms: patch.opens_at_ms.unwrap_or(self.opens_at_ms),
            no_shipping: fee || patch.requires_shipping.map_or(self.no_shipping, |requires| !requires),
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
        /// The shop's display name.
        name: Option<Arc<str>> = (tag 1, level 6),
        /// The ISO 4217 code of the shop's currency. All prices are in minor units of this currency.
        currency: Option<Arc<str>> = (tag 2, level 6),
        /// The shop's earlier currencies, oldest first, each with the version at which it was replaced. Anything priced
        /// before that version keeps that currency.
        former_currencies: Vec<(Version, Arc<str>)> = (tag 3, level 7),
        /// Whether the shop tracks shipments. If so, the units of new orders count as committed until they are shipped.
        shipments: bool = (tag 4, level 7),
        /// The shop's stock locations, sorted by priority and then by code. Empty until the shop first adds or changes
        /// a location.
        locations: Vec<Location> = (tag 5, level 7),
        /// The version at which the shop first added or changed a stock location.
        locations_since: Option<Version> = (tag 6, level 7),
        /// The codes of locations that were removed.
        former_locations: Vec<LocationCode> = (tag 7, level 7),
        /// The number of available units at which the web page marks an item as low in stock. No rule depends on this
        /// threshold.
        low_stock: Option<u64> = (tag 8, level 7),
        /// Whether the store refuses ambiguous requests below feature level 12. From that level on, it always does.
        strict_stock: bool = (tag 9, level 8),
        /// The other currencies in which sales channels have reported orders, in the order of their first use.
        foreign_currencies: Vec<Arc<str>> = (tag 10, level 9),
        /// The age in days at which the store erases an order's personal data: 1 to
        /// [`MAX_ERASE_AFTER_DAYS`](super::MAX_ERASE_AFTER_DAYS).
        erase_after_days: Option<u32> = (tag 11, level 10),
        /// When each of the last `former_currencies` ended, in milliseconds since the Unix epoch. Those that ended
        /// below feature level 11 have no time.
        currency_changes_ms: Vec<u64> = (tag 12, level 11),
        /// Whether the store was restored and has not been reopened yet. A closed store takes an order, a hold or a
        /// shipment only if it is marked as [lost](super::Command::lost).
        closed: bool = (tag 13, level 12),
    }
}

impl Shop {
    /// Looks up a location by its code. Always returns `None` until the shop first adds or changes a location.
    pub fn location(&self, code: &str) -> Option<&Location> {
        self.locations.iter().find(|location| *location.code == *code)
    }

    /// Whether the shop already used stock locations when the command at `version` was applied.
    pub fn had_locations_at(&self, version: Version) -> bool {
        self.locations_since.is_some_and(|since| since < version)
    }
}

record! {
    /// Changes to the [`Shop`] settings. `None` leaves a field unchanged, and `Some(None)` clears the field.
    #[derive(Default)]
    #[non_exhaustive]
    pub struct ShopPatch: Request {}
    optional {
        /// The shop's new display name. `Some(None)` removes the name.
        name: Option<Option<Arc<str>>> = (tag 1, level 6),
        /// The shop's new currency code: three capital letters. The sender checks that the currency exists, because the
        /// list of currencies changes over time and the replicated rules must not.
        currency: Option<Option<Arc<str>>> = (tag 2, level 6),
        /// Turns the tracking of shipments on or off. See [`Shop::shipments`].
        shipments: Option<bool> = (tag 3, level 7),
        /// The new threshold for showing an item as low in stock. See [`Shop::low_stock`].
        low_stock: Option<Option<u64>> = (tag 4, level 7),
        /// Sets [`Shop::strict_stock`]. From feature level 12 on, `true` changes nothing and `false` is refused.
        strict_stock: Option<bool> = (tag 5, level 8),
        /// The new age at which orders' personal data is erased: see [`Shop::erase_after_days`]. Setting any number
        /// starts an erasure run, and confirms that the store's clock is correct.
        erase_after_days: Option<Option<u32>> = (tag 6, level 10),
        /// Confirms that the items keep their numeric prices. Required to change or remove the currency.
        keep_prices: bool = (tag 7, level 12),
        /// Reopens a store that is [closed](Shop::closed). It changes nothing in an open store.
        reopen: bool = (tag 8, level 12),
        /// Closes the store, as a restore does. The leader sends it when the archive shows that all disks were rolled
        /// back.
        close: bool = (tag 9, level 12),
    }
}
