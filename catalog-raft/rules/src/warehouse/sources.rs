//! What an order knows of its units: where they came from, and whether they have left.

use catalog_model::{
    ItemNumber, Line, MAX_NUMBER, Order, OrderLine,
    v2::{Allocation, LocationCode, Outcome, Shipping, Shop},
};

use super::locations::{main, or_main};
use crate::{
    context::Context,
    idempotency::body::merged,
    rows::{OrderExtras, Source},
};

impl Source {
    pub(crate) fn empty(item_number: ItemNumber, location: LocationCode) -> Self {
        Self { item_number, location, ordered: 0, committed: 0, shipped: 0, returned: 0, cancelled: 0 }
    }
}

impl OrderExtras {
    pub(crate) fn is_left_to_ship(&self) -> bool {
        self.sources.iter().any(|source| source.committed > 0)
    }

    /// The sources of `order`, also if they are not stored.
    pub(crate) fn sources_of(&self, order: &Order) -> Vec<Source> {
        let at_main = |&OrderLine { item_number, quantity, .. }| {
            let returned = self.returned.iter().find(|line| line.item_number == item_number);
            let returned = returned.map_or(0, |line| line.quantity);
            Source { ordered: quantity, shipped: quantity, returned, ..Source::empty(item_number, main().clone()) }
        };
        if self.sources.is_empty() { order.lines.iter().map(at_main).collect() } else { self.sources.clone() }
    }

    /// What clients see of them.
    pub(crate) fn origins_and_shipping(&self, order: &Order, shop: &Shop) -> (Vec<Allocation>, Option<Box<Shipping>>) {
        if !shop.shipments && shop.locations_since.is_none() {
            return (Vec::new(), None);
        }
        let sources = self.sources_of(order);
        let allocations = |units: fn(&Source) -> u64| -> Vec<_> {
            let some = sources.iter().filter(|source| units(source) > 0);
            some.map(|one| Allocation {
                item_number: one.item_number,
                location: one.location.clone(),
                quantity: units(one),
            })
            .collect()
        };
        let has_origins = shop.had_locations_at(order.version) || sources.iter().any(|one| one.location != *main());
        let from =
            if has_origins { allocations(|one| one.committed + one.shipped + one.cancelled) } else { Vec::new() };
        let shipping = shop.shipments.then(|| {
            let shipped = sources.iter().filter(|source| source.shipped > 0);
            let shipped = shipped.map(|source| Line { item_number: source.item_number, quantity: source.shipped });
            let mut shipping = Shipping::new(merged(shipped.collect()), allocations(|one| one.committed));
            shipping.references.clone_from(&self.references);
            Box::new(shipping)
        });
        (from, shipping)
    }
}

impl Context<'_> {
    /// Refuses lines whose committed units would be more than a number can be. No stock bounds those of an untracked item.
    pub fn check_commitment(&self, lines: &[OrderLine]) -> Result<(), Outcome> {
        let is_too_many =
            |line: &OrderLine| self.selling.shelves.committed(line.item_number) + line.quantity > MAX_NUMBER;
        if self.selling.shop.shipments && lines.iter().any(is_too_many) { Err(Outcome::TooLarge) } else { Ok(()) }
    }

    /// Commits the units of a new order if the shop has shipments, and returns the sources to store.
    pub fn commit(&mut self, lines: &[OrderLine], from: &[Allocation], is_shipped: bool) -> Vec<Source> {
        let commits = self.selling.shop.shipments && !is_shipped;
        if !commits && from.is_empty() {
            return Vec::new();
        }
        let source = |Allocation { item_number, location, quantity }| {
            let (committed, shipped) = if commits { (quantity, 0) } else { (0, quantity) };
            if commits {
                self.change_shelf(item_number, &location, 0, quantity.cast_signed());
            }
            Source { ordered: quantity, committed, shipped, ..Source::empty(item_number, location) }
        };
        or_main(from, lines).into_iter().map(source).collect()
    }
}
