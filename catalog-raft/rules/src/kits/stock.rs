//! Computes a kit's stock from the stock of its parts.

use std::collections::BTreeMap;

use catalog_model::{
    ItemNumber, Line, OrderLine,
    v2::{KitPart, LocationCode},
};

use crate::{context::Context, items::view::View};

impl View {
    /// The parts of a kit. Empty if the item is not a kit.
    pub(crate) fn parts(&self, item_number: ItemNumber) -> &[Line] {
        if !self.profiles.has_kits() {
            return &[];
        }
        self.profiles.get(item_number).map_or(&[], |profile| profile.parts())
    }

    pub(crate) fn is_kit(&self, item_number: ItemNumber) -> bool {
        !self.parts(item_number).is_empty()
    }

    pub(crate) fn named_parts(&self, kit: ItemNumber) -> Box<[KitPart]> {
        let named = |&Line { item_number, quantity }| {
            let mut part = KitPart::new(item_number, quantity);
            part.title = self.item(item_number).map(|item| item.title.clone());
            part.sku = self.profiles.get(item_number).and_then(|profile| profile.sku.clone());
            part
        };
        self.parts(kit).iter().map(named).collect()
    }

    /// A kit's parts with their current titles and prices, to store in an order. A withdrawn part gets a placeholder;
    /// only a channel order can sell such a kit.
    pub(crate) fn priced_parts(&self, kit: ItemNumber) -> Vec<OrderLine> {
        let priced = |&Line { item_number, quantity }| match self.item(item_number) {
            Some(item) => OrderLine { item_number, title: item.title.clone(), quantity, unit_cost: item.cost },
            None => OrderLine { item_number, title: "Withdrawn item".into(), quantity, unit_cost: 0 },
        };
        self.parts(kit).iter().map(priced).collect()
    }

    /// An item's free units at a location. For a kit, the number of complete kits that the free parts there make.
    pub(crate) fn obtainable_at(&self, item_number: ItemNumber, code: &str) -> u64 {
        let kits = self.complete_kits(item_number, |part| self.available_at(part, code));
        kits.unwrap_or_else(|| self.available_at(item_number, code))
    }

    /// Like [`View::obtainable_at`], but excludes the units that are set against owed (oversold) units.
    pub(crate) fn sellable_at(&self, item_number: ItemNumber, code: &LocationCode) -> u64 {
        let unclaimed = |item_number| self.unclaimed_at(item_number, code, None);
        self.complete_kits(item_number, unclaimed).unwrap_or_else(|| unclaimed(item_number))
    }

    /// The number of complete kits that can be made if `units` gives each part's stock. `None` if no part is tracked.
    pub(crate) fn complete_kits(&self, kit: ItemNumber, units: impl Fn(ItemNumber) -> u64) -> Option<u64> {
        let tracked = self.parts(kit).iter().filter(|part| self.is_tracked(part.item_number));
        tracked.map(|part| units(part.item_number) / part.quantity).min()
    }
}

impl Context<'_> {
    /// Updates the kits whose parts the log entry has changed. This runs after all commands, so a kit is updated once
    /// for many orders.
    pub fn update_kits(&mut self) {
        let profiles = &self.view.profiles;
        if !profiles.has_kits() {
            return;
        }
        // A sale of a part can only change a kit's quantity. Any other change may affect the part's name, opening time
        // or waiting list, so the kit then needs a new version.
        let mut must_renew = BTreeMap::new();
        must_renew.extend(self.changes.sold().flat_map(|part| profiles.kits_with(part)).map(|kit| (kit, false)));
        for item_number in self.changes.rewritten() {
            let kits = profiles.kits_with(item_number).chain(self.view.is_kit(item_number).then_some(item_number));
            must_renew.extend(kits.map(|kit| (kit, true)));
        }
        let revision = self.changes.version.revision;
        for (kit, must_renew) in must_renew {
            self.update_kit(kit);
            if must_renew && self.view.item(kit).is_some_and(|item| item.version.revision < revision) {
                self.renew_version(kit);
            }
        }
    }

    /// Sets a kit's quantity and tracking from the stock of its parts. Does nothing if the item is not a kit.
    pub fn update_kit(&mut self, kit: ItemNumber) {
        let view = &*self.view;
        let Some(profile) = view.profiles.get(kit).filter(|profile| !profile.parts().is_empty()) else { return };
        let allowed = view.complete_kits(kit, |part| view.item(part).map_or(0, |item| view.sellable(item)));
        if profile.untracked != allowed.is_none() {
            let mut profile = profile.unpack();
            profile.untracked = allowed.is_none();
            self.store_profile(kit, profile);
            self.renew_version(kit);
        }
        self.set_kit_quantity(kit, allowed.unwrap_or(0));
    }
}
