//! A store's item, in the form that exports write and that imports compare a file with.

use std::{collections::BTreeMap, sync::Arc};

use catalog_model::v2::{LocationStock, MAIN, NewPart, Profile};
use xxhash_rust::xxh3::xxh3_64;

use crate::{For, entries::parts::by_sku, plain_fields, writing::profile_cells::cells};

/// An existing item of a store, with its stock.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StoredItem {
    pub item_number: u64,
    /// The revision of the item's last change.
    pub revision: u64,
    pub title: String,
    pub topic: String,
    /// The selling price in minor units.
    pub cost: u64,
    /// The units that are available for sale.
    pub quantity: u64,
    pub held: u64,
    /// The maximum number of units that one customer may buy.
    pub per_customer: Option<u64>,
    /// The item's identifiers, options, attributes and switches.
    pub profile: Profile,
    /// Units that are sold and not shipped.
    pub committed: u64,
    /// The item's stock at each location. Empty if the store does not use locations.
    pub locations: Vec<LocationStock>,
    /// Units that are sold but missing.
    pub owed: u64,
    /// Units that are on sale but have not arrived yet. They are included in the available, held and committed units.
    pub promised: u64,
    /// The SKUs of a kit's parts, by the parts' item numbers.
    pub part_skus: BTreeMap<u64, Arc<str>>,
    /// For an untracked item, the units that would be available at each location if tracking were turned on. Empty if
    /// they equal the item's quantity.
    pub unsold: BTreeMap<String, u64>,
}

impl StoredItem {
    pub fn is_kit(&self) -> bool {
        !self.profile.parts.is_empty()
    }

    /// Whether the item may never have had a price. It then goes on sale only in a row that states one.
    pub(crate) fn may_be_unpriced(&self) -> bool {
        self.profile.off_sale && self.cost == 0
    }

    /// The parts of a kit. Each is named by its SKU if it has one, and otherwise by its item number.
    pub fn parts(&self) -> Vec<NewPart> {
        let parts = self.profile.parts.iter().map(|part| match self.part_skus.get(&part.item_number) {
            Some(sku) => by_sku(sku, part.quantity),
            None => NewPart::new(part.item_number, part.quantity),
        });
        parts.collect()
    }

    /// The item's units on hand, or with `is_shelf` on the shelf, at one location or at all locations. Promised and
    /// owed units are not counted.
    pub fn units(&self, location: Option<&str>, is_shelf: bool) -> u64 {
        let goods = |there: &LocationStock| (there.available + there.held).saturating_sub(there.promised + there.owed);
        self.stock(location).iter().map(|there| if is_shelf { there.on_shelf() } else { goods(there) }).sum()
    }

    /// The figure that the store compares the condition of a count with: `on_shelf` if `is_shelf`, and otherwise
    /// `on_hand`. A count without a location is of `main`.
    pub fn recorded(&self, location: Option<&str>, is_shelf: bool) -> u64 {
        let figure = |there: &LocationStock| if is_shelf { there.on_shelf() } else { there.available + there.held };
        self.stock(Some(location.unwrap_or(MAIN))).iter().map(figure).sum()
    }

    /// The units that the item would have on hand if it were tracked, at one location or at all locations.
    pub(crate) fn unsold_units(&self, location: Option<&str>) -> u64 {
        match location {
            _ if self.unsold.is_empty() => self.units(location, false),
            Some(code) => self.unsold.get(code).copied().unwrap_or(0),
            None => self.unsold.values().sum(),
        }
    }

    /// A hash of all fields that an import can overwrite, except the stock. An import compares it to detect that the
    /// item has changed since the export. The hash starts with a letter, so that spreadsheets do not take it for a
    /// number.
    pub fn state(&self) -> String {
        // Fields added in later releases are hashed only if they are set, so that the hashes in earlier exports stay
        // valid.
        let mut plain = plain_fields().map(|field| (field.name, field.describe(&self.profile)));
        let has_first = plain.next().is_some_and(|(_, value)| value.is_some());
        let profile = cells(&self.profile, For::Programs);
        let fields = serde_json::json!([self.title, self.topic, self.cost, self.per_customer, profile, has_first]);
        let mut text = fields.to_string();
        text.extend(plain.filter_map(|(name, value)| Some(format!(";{name}={:?}", value?))));
        text.extend(self.profile.parts.iter().map(|part| format!(";{}x{}", part.quantity, part.item_number)));
        format!("s{:012x}", xxh3_64(text.as_bytes()) >> 16)
    }

    /// The item's stock at one location, or at each location. Empty for a kit, whose quantity is only derived from its
    /// parts.
    pub fn stock(&self, location: Option<&str>) -> Vec<LocationStock> {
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
