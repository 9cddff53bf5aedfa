//! An item of a store, as an export writes it and an import compares it.

use std::{collections::BTreeMap, sync::Arc};

use catalog_model::v2::{LocationStock, MAIN, NewPart, Profile};
use xxhash_rust::xxh3::xxh3_64;

use crate::{For, parts::by_sku, plain_fields, profile_cells::cells};

/// An item as a store has it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StoredItem {
    pub item_number: u64,
    pub title: String,
    pub topic: String,
    /// Its price in minor units.
    pub cost: u64,
    /// Units that are available.
    pub quantity: u64,
    pub held: u64,
    /// The limit for each customer.
    pub per_customer: Option<u64>,
    /// Its identifiers, texts and switches.
    pub profile: Profile,
    /// Units that are sold and not shipped.
    pub committed: u64,
    /// Its stock at each location, if the store has any.
    pub locations: Vec<LocationStock>,
    /// Units that are sold and not there.
    pub owed: u64,
    /// Units that have not arrived yet. They are included in the free, held and committed units.
    pub promised: u64,
    /// The SKUs of its parts, by item number.
    pub part_skus: BTreeMap<u64, Arc<str>>,
    /// For an untracked item, the units that tracking would put on sale at each location. Empty if they match its quantity.
    pub unsold: BTreeMap<String, u64>,
}

impl StoredItem {
    pub fn is_kit(&self) -> bool {
        !self.profile.parts.is_empty()
    }

    /// Its parts, each named by its SKU if it has one.
    pub fn parts(&self) -> Vec<NewPart> {
        let parts = self.profile.parts.iter().map(|part| match self.part_skus.get(&part.item_number) {
            Some(sku) => by_sku(sku, part.quantity),
            None => NewPart::new(part.item_number, part.quantity),
        });
        parts.collect()
    }

    /// Its units on hand, or on the shelf, at one location or at all. Promised and owed units are neither.
    pub fn units(&self, location: Option<&str>, is_shelf: bool) -> u64 {
        let goods = |there: &LocationStock| (there.available + there.held).saturating_sub(there.promised + there.owed);
        self.stock(location).iter().map(|there| if is_shelf { there.on_shelf() } else { goods(there) }).sum()
    }

    /// Its units on hand once it is tracked, at one location or at all.
    pub(crate) fn unsold_units(&self, location: Option<&str>) -> u64 {
        match location {
            _ if self.unsold.is_empty() => self.units(location, false),
            Some(code) => self.unsold.get(code).copied().unwrap_or(0),
            None => self.unsold.values().sum(),
        }
    }

    /// A hash of all that an import can overwrite, except the stock. It tells an import that the item has changed since the export.
    /// The letter before it keeps a spreadsheet from taking it for a number.
    pub fn state(&self) -> String {
        // Items without a later field must keep the hashes that are in earlier exports.
        let mut plain = plain_fields().map(|field| (field.name, field.describe(&self.profile)));
        let has_first = plain.next().is_some_and(|(_, value)| value.is_some());
        let profile = cells(&self.profile, For::Programs);
        let fields = serde_json::json!([self.title, self.topic, self.cost, self.per_customer, profile, has_first]);
        let mut text = fields.to_string();
        text.extend(plain.filter_map(|(name, value)| Some(format!(";{name}={:?}", value?))));
        text.extend(self.profile.parts.iter().map(|part| format!(";{}x{}", part.quantity, part.item_number)));
        format!("s{:012x}", xxh3_64(text.as_bytes()) >> 16)
    }

    /// Its stock at one location or at each. A kit has none: its quantity only repeats that of its parts.
    pub(crate) fn stock(&self, location: Option<&str>) -> Vec<LocationStock> {
        if self.is_kit() {
            return Vec::new();
        }
        let mut all = self.locations.clone();
        if all.is_empty() {
            let mut main = LocationStock::new(MAIN.into(), self.quantity, self.held, self.committed);
            main.owed = self.owed;
            main.promised = self.promised;
            all.push(main);
        }
        all.retain(|there| location.is_none_or(|code| *there.location == *code));
        all
    }
}
