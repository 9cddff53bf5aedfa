//! Moves the stock for the units that a return or a cancellation takes back.

use std::io;

use catalog_model::{
    ItemNumber, Line, Order, OrderId, Version,
    v2::{EntryKind, JournalLine, LocationCode},
};

use crate::{
    context::{Context, Stop},
    journal::name_location,
    level::Feature,
    rows::{OrderExtras, Source},
    stock::{
        Account::{Committed, Free, Outside},
        Cause::{Fulfilment, Loss},
        Movement,
    },
    units::{Units, take_units},
    warehouse::{locations::or_main_if_gone, shipments::take_committed, sources::with_customer},
};

/// The options that control how a return or a cancellation takes units back.
pub(super) struct Terms<'a> {
    pub kind: EntryKind,
    pub restock_shipped: bool,
    /// Whether `restock_shipped` is the request's own statement, and not its default.
    pub states_restock: bool,
    pub restock_committed: bool,
    pub only_committed: bool,
    /// The location that receives shipped units. By default they return to the location that shipped them.
    pub location: Option<&'a LocationCode>,
    pub presumed_back: u64,
    /// See [`Return::missing`](catalog_model::v2::Return::missing).
    pub missing: Option<bool>,
}

pub(super) struct Restocking<'a> {
    order: OrderId,
    extras: &'a OrderExtras,
    terms: &'a Terms<'a>,
    /// The order's stock sources, updated for the units taken back so far.
    pub sources: Vec<Source>,
    /// The shipped units that have been put back on a shelf.
    pub restocked: Units,
    /// The units that were to be restocked, but whose item has been withdrawn, or has become a kit.
    pub not_restocked: Units,
    /// See [`OrderExtras::undeducted`].
    pub undeducted: Vec<Line>,
    /// The items that the sale took from no shelf, but whose shelves have been counted without its units since.
    recounted: Vec<ItemNumber>,
}

impl<'a> Restocking<'a> {
    pub fn new(order: &Order, extras: &'a OrderExtras, terms: &'a Terms<'a>) -> Self {
        let sources = extras.sources_of(order);
        let undeducted = extras.undeducted.clone();
        let [restocked, not_restocked] = Default::default();
        Self { order: order.id, extras, terms, sources, restocked, not_restocked, undeducted, recounted: Vec::new() }
    }

    /// Notes whether goods that were sold at `sold`, while their item was untracked, have been counted out since.
    pub fn note_recount(&mut self, context: &Context<'_>, sold: Version, units: Line) -> io::Result<()> {
        let item_number = units.item_number;
        if context.has(Feature::NoGuesses)
            && !context.were_deducted(self.extras, item_number)
            && context.needed_shipping(self.extras, item_number)
            && context.counted_since(units, sold, 0)?.is_some()
        {
            self.recounted.push(item_number);
        }
        Ok(())
    }

    /// Refuses to take back units of the order that was placed at `sold` if the terms leave open where they are.
    pub fn check_clear(&self, context: &Context<'_>, sold: Version, units: Line) -> Result<(), Stop> {
        let Line { item_number, quantity } = units;
        let with_customer = if self.terms.only_committed { 0 } else { with_customer(&self.sources, item_number) };
        let shipped = Line { item_number, quantity: quantity.min(with_customer) };
        if self.terms.restock_shipped && !self.terms.states_restock && self.may_restock(context, item_number) {
            context.check_not_counted(shipped, sold, self.extras.first_shipped_ms(item_number))?;
        }
        if !self.terms.restock_committed {
            let lost = take_committed(&mut self.sources.clone(), item_number, quantity - shipped.quantity, None);
            context.check_losses(item_number, &lost, self.terms.missing)?;
        }
        Ok(())
    }

    /// Takes back units of one item: shipped units first, then committed (unshipped) units. Returns one journal line
    /// for all of them.
    pub fn take_back(&mut self, context: &mut Context<'_>, Line { item_number, quantity }: Line) -> JournalLine {
        context.ensure_opening(item_number);
        let mut line = JournalLine::new(item_number, quantity, 0, 0);
        let positions =
            Vec::from_iter((0..self.sources.len()).filter(|at| self.sources[*at].item_number == item_number));
        let mut left = quantity;
        for &at in &positions {
            let source = &mut self.sources[at];
            let units = if self.terms.only_committed { 0 } else { left.min(source.shipped - source.returned) };
            source.returned += units;
            left -= units;
            if units > 0 {
                let origin = or_main_if_gone(&context.selling.shop, &source.location).clone();
                self.receive(context, &mut line, self.terms.location.unwrap_or(&origin), units);
            }
        }
        let of_shipped = if self.terms.restock_shipped { quantity - left } else { 0 };
        let to_restock = of_shipped + if self.terms.restock_committed { left } else { 0 };
        if to_restock > 0 && (context.view.item(item_number).is_none() || context.view.is_kit(item_number)) {
            self.not_restocked.add(Line { item_number, quantity: to_restock });
        }
        for &at in &positions {
            let source = &mut self.sources[at];
            let units = left.min(source.committed);
            source.committed -= units;
            source.cancelled += units;
            left -= units;
            if units > 0 {
                self.uncommit(context, &mut line, &self.sources[at].location, units);
            }
        }
        line
    }

    fn receive(&mut self, context: &mut Context<'_>, line: &mut JournalLine, code: &LocationCode, units: u64) {
        let item_number = line.item_number;
        name_location(line, code);
        if !self.terms.restock_shipped || !self.may_restock(context, item_number) {
            return;
        }
        let units = units - take_units(&mut self.undeducted, item_number, units);
        context.move_units(line, code, Fulfilment, Movement::new(units, Outside, Free));
        if context.view.is_stocked(item_number) || context.has_drift(item_number) {
            self.restocked.add(Line { item_number, quantity: units });
        }
    }

    /// Whether returned shipped units go back on a shelf. For an untracked item, physical goods always do. An untracked
    /// item that needs no shipping, such as a ticket, does only if its sale was deducted from the shelf.
    fn may_restock(&self, context: &Context<'_>, item_number: ItemNumber) -> bool {
        if context.view.is_stocked(item_number) {
            return context.counts_shipped(self.extras, item_number) || self.recounted.contains(&item_number);
        }
        context.view.requires_shipping(item_number) || context.were_deducted(self.extras, item_number)
    }

    fn uncommit(&self, context: &mut Context<'_>, line: &mut JournalLine, origin: &LocationCode, units: u64) {
        let named = if context.has(Feature::ReturnsInPlace) { None } else { self.terms.location };
        let destination = named.unwrap_or(origin);
        name_location(line, destination);
        if !self.terms.restock_committed {
            let loss = Loss { order: self.order, missing: self.terms.missing };
            context.move_units(line, origin, loss, Movement::new(units, Committed, Outside));
        } else if !context.can_free_committed(self.extras, line.item_number) {
            context.move_units(line, origin, Fulfilment, Movement::new(units, Committed, Outside));
        } else if destination == origin {
            context.move_units(line, origin, Fulfilment, Movement::new(units, Committed, Free));
        } else {
            context.move_units(line, origin, Fulfilment, Movement::new(units, Committed, Outside));
            context.move_units(line, destination, Fulfilment, Movement::new(units, Outside, Free));
        }
    }
}
