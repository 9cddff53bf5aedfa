//! An order's stock sources: which location each of its units came from, and whether the unit has been shipped.

use catalog_model::{
    ItemNumber, Line, MAX_NUMBER, Order,
    v2::{Allocation, LocationCode, Outcome, Shipping, Shop},
};

use super::locations::main;
use crate::{
    context::Context,
    idempotency::body::merged,
    level::Feature,
    rows::{OrderExtras, Source},
    units::Units,
};

impl Source {
    /// The source for a new order's units. They are committed if the order `waits` for a shipment, and count as shipped
    /// otherwise.
    pub(crate) fn new(item_number: ItemNumber, location: LocationCode, ordered: u64, waits: bool) -> Self {
        let committed = if waits { ordered } else { 0 };
        Self { ordered, committed, shipped: ordered - committed, ..Self::empty(item_number, location) }
    }

    pub(crate) fn empty(item_number: ItemNumber, location: LocationCode) -> Self {
        Self { item_number, location, ordered: 0, committed: 0, shipped: 0, returned: 0, cancelled: 0 }
    }
}

/// The source for an item at the location `code`. An empty source is inserted if there is none.
pub(crate) fn source_at<'a>(
    sources: &'a mut Vec<Source>,
    item_number: ItemNumber,
    code: &LocationCode,
) -> &'a mut Source {
    let found = sources.iter().position(|source| source.item_number == item_number && source.location == *code);
    let at = found.unwrap_or_else(|| {
        let at = sources.partition_point(|source| source.item_number <= item_number);
        sources.insert(at, Source::empty(item_number, code.clone()));
        at
    });
    &mut sources[at]
}

/// Converts each source into an allocation whose quantity is selected by `units`. Sources with 0 are omitted.
pub(super) fn allocations(sources: &[Source], units: fn(&Source) -> u64) -> Vec<Allocation> {
    let some = sources.iter().filter(|source| units(source) > 0);
    some.map(|one| Allocation { item_number: one.item_number, location: one.location.clone(), quantity: units(one) })
        .collect()
}

/// The units of an item that were shipped and not returned.
pub(crate) fn with_customer(sources: &[Source], item_number: ItemNumber) -> u64 {
    sources.iter().filter(|one| one.item_number == item_number).map(|one| one.shipped - one.returned).sum()
}

impl OrderExtras {
    pub(crate) fn is_left_to_ship(&self) -> bool {
        self.sources.iter().any(|source| source.committed > 0)
    }

    /// The stock sources of `order`. If none are stored, derives them: all units were shipped from `main`.
    pub(crate) fn sources_of(&self, order: &Order) -> Vec<Source> {
        let at_main = |&Line { item_number, quantity }| {
            let returned = self.returned.iter().find(|line| line.item_number == item_number);
            let returned = returned.map_or(0, |line| line.quantity);
            Source { ordered: quantity, shipped: quantity, returned, ..Source::empty(item_number, main().clone()) }
        };
        if self.sources.is_empty() && self.report.is_none() {
            Units::of_rows(&order.lines).iter().map(at_main).collect()
        } else {
            self.sources.clone()
        }
    }

    /// The order's supplying locations and its shipping state, as clients see them.
    pub(crate) fn origins_and_shipping(&self, order: &Order, shop: &Shop) -> (Vec<Allocation>, Option<Box<Shipping>>) {
        let has_shipping = shop.shipments || self.has_shipments();
        if !has_shipping && shop.locations_since.is_none() {
            return (Vec::new(), None);
        }
        let sources = self.sources_of(order);
        let has_origins = shop.had_locations_at(order.version) || sources.iter().any(|one| one.location != *main());
        let all_units = |source: &Source| source.committed + source.shipped + source.cancelled;
        let from = if has_origins { allocations(&sources, all_units) } else { Vec::new() };
        let shipping = has_shipping.then(|| {
            let shipped = sources.iter().filter(|source| source.shipped > 0);
            let shipped = shipped.map(|source| Line { item_number: source.item_number, quantity: source.shipped });
            let mut shipping = Shipping::new(merged(shipped.collect()), allocations(&sources, |one| one.committed));
            shipping.references.clone_from(&self.references);
            shipping.shipments = self.shipment_records();
            shipping.presumed_back = self.presumed_back;
            let needed_none = |item_number| self.no_shipping.contains(&item_number);
            shipping.without_shipping =
                shipping.shipped.iter().filter(|line| needed_none(line.item_number)).copied().collect();
            shipping.has_other_units =
                !shipping.without_shipping.is_empty() && sources.iter().any(|source| !needed_none(source.item_number));
            Box::new(shipping)
        });
        (from, shipping)
    }
}

impl Context<'_> {
    /// Whether an order's committed units of an item are part of the item's stock, so that they can become free or be
    /// swapped for units at another location.
    pub fn counts_committed(&self, extras: &OrderExtras, item_number: ItemNumber) -> bool {
        self.counts_shipped(extras, item_number) || (self.has(Feature::Undeducted) && self.view.is_stocked(item_number))
    }

    /// Whether an order's committed units of an item can be added back to the free units. False only at feature level
    /// 7, for an item that was tracked after the sale, whose free units still include them.
    pub fn can_free_committed(&self, extras: &OrderExtras, item_number: ItemNumber) -> bool {
        !self.view.is_stocked(item_number) || self.counts_committed(extras, item_number)
    }

    /// Whether an order's shipped units of an item were deducted from its stock, so that a return restocks them. Units
    /// shipped while the item was untracked were not, unless starting to track it deducted them.
    pub fn counts_shipped(&self, extras: &OrderExtras, item_number: ItemNumber) -> bool {
        self.view.is_stocked(item_number) && self.were_deducted(extras, item_number)
    }

    /// Whether shipping an order's units of an item lowered the item's free units or, if untracked, its shelf count
    /// (drift).
    pub fn were_deducted(&self, extras: &OrderExtras, item_number: ItemNumber) -> bool {
        !self.has(Feature::UntrackedSales)
            || !extras.unstocked.contains(&item_number)
            || extras.tracked_later.contains(&item_number)
            || (self.has(Feature::DriftOfAllShelves) && extras.committed_items.contains(&item_number))
    }

    /// Whether an order's units of an item needed shipping. If the order does not record that, the item's current
    /// setting is used.
    pub fn needed_shipping(&self, extras: &OrderExtras, item_number: ItemNumber) -> bool {
        if self.has(Feature::ShippingSettings) && extras.committed_items.contains(&item_number) {
            return true;
        }
        !extras.no_shipping.contains(&item_number) && self.view.requires_shipping(item_number)
    }

    /// Refuses `lines` if an item's committed units would exceed `MAX_NUMBER`. An untracked item has no stock that
    /// would limit them.
    pub fn check_commitment(&self, lines: &Units) -> Result<(), Outcome> {
        let is_too_many = |line: &Line| self.view.shelves.committed(line.item_number) + line.quantity > MAX_NUMBER;
        if self.selling.shop.shipments && lines.iter().any(is_too_many) { Err(Outcome::TooLarge) } else { Ok(()) }
    }
}
