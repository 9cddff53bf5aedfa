//! The quantities that a version of a channel order reports for one item, summed over all lines and kits.

use std::collections::BTreeMap;

use catalog_model::{
    ItemNumber,
    v2::{ChannelLine, LocationCode, Shop},
};

use super::lines::units_of;
use crate::{rows::OrderExtras, warehouse::locations};

#[derive(Clone, Copy, Default)]
pub(super) struct Figures {
    /// The ordered quantity. In a cancelled order, `wanted` and `taken_back` are 0.
    pub wanted: u64,
    pub shipped: u64,
    /// The units that have left the warehouse: see [`ChannelLine::have_left`].
    pub left: u64,
    pub returned: u64,
    pub taken_back: u64,
}

#[derive(Default)]
pub(super) struct Reported {
    pub all: Figures,
    /// The figures of the order lines that name an existing location, by location.
    pub by_location: BTreeMap<LocationCode, Figures>,
}

impl Figures {
    fn add(&mut self, line: &ChannelLine, per_unit: u64, is_cancelled: bool) {
        self.shipped += line.shipped * per_unit;
        self.left += line.have_left() * per_unit;
        self.returned += line.returned * per_unit;
        if !is_cancelled {
            self.wanted += line.quantity * per_unit;
            self.taken_back += line.taken_back * per_unit;
        }
    }
}

impl Reported {
    pub fn of(shop: &Shop, extras: &OrderExtras, item_number: ItemNumber) -> Self {
        let mut reported = Self::default();
        for line in extras.stored_report().order.all_lines() {
            let Some(units) = units_of(line, 1).find(|units| units.item_number == item_number) else { continue };
            let line = &line.reported;
            reported.all.add(line, units.quantity, extras.cancelled);
            if let Some(code) = line.location.clone().filter(|code| locations::find(shop, code).is_ok()) {
                reported.by_location.entry(code).or_default().add(line, units.quantity, extras.cancelled);
            }
        }
        reported
    }

    pub fn at(&self, code: &LocationCode) -> Figures {
        self.by_location.get(code).copied().unwrap_or_default()
    }

    /// Whether `self` and `other` order the same quantity from each named location.
    pub fn has_locations_of(&self, other: &Self) -> bool {
        let mut codes = self.by_location.keys().chain(other.by_location.keys());
        codes.all(|code| self.at(code).wanted == other.at(code).wanted)
    }
}
