//! What a version says about one item, whichever lines and kits have it.

use std::collections::BTreeMap;

use catalog_model::{
    ItemNumber,
    v2::{ChannelLine, LocationCode, Shop},
};

use super::lines::units_of;
use crate::{rows::OrderExtras, warehouse::locations};

#[derive(Clone, Copy, Default)]
pub(super) struct Figures {
    /// 0 in a cancelled order, as is `taken_back`.
    pub wanted: u64,
    pub shipped: u64,
    /// See [`ChannelLine::have_left`].
    pub left: u64,
    pub returned: u64,
    pub taken_back: u64,
}

#[derive(Default)]
pub(super) struct Reported {
    pub all: Figures,
    /// Those of the lines that name a location which still exists.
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

    /// Whether both want the same units from each named location.
    pub fn has_locations_of(&self, other: &Self) -> bool {
        self.by_location
            .keys()
            .chain(other.by_location.keys())
            .all(|code| self.at(code).wanted == other.at(code).wanted)
    }
}
