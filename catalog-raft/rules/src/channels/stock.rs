//! Plans and applies the stock movements for a new version of a channel order.

use std::collections::{BTreeMap, BTreeSet};

use catalog_model::{
    ItemNumber, Line, MAX_NUMBER, OrderId,
    v2::{JournalLine, LocationCode, Outcome},
};

use super::{booking::Booking, entries::Entries, level_nine, lines::items_of, money, placement, shipping};
use crate::{
    context::Context,
    level::Feature,
    rows::OrderExtras,
    stock::{
        Account::{Committed, Free, Outside},
        Cause, Movement,
    },
    units::{Units, take_units},
    warehouse::locations::or_main_if_gone,
};

/// The changes of an order's units, by item and location.
pub(super) struct Plan(BTreeMap<(ItemNumber, LocationCode), Move>);

#[derive(Default, PartialEq)]
struct Move {
    committed: i64,
    /// The change in the number of units that are shipped and not returned.
    gone: i64,
    /// Whether the order never deducted these units from stock, in which case it returns none to stock.
    is_unstocked: bool,
}

impl Move {
    fn taken(&self) -> i64 {
        let taken = self.committed + self.gone;
        if self.is_unstocked { taken.max(0) } else { taken }
    }
}

/// Updates the stock sources and the returned units in `now` to match its reported version. Returns the stock movements
/// that lead from `before` to `now`.
pub(super) fn plan(context: &Context<'_>, before: &OrderExtras, now: &mut OrderExtras) -> Plan {
    let shop = &context.selling.shop;
    let is_level_nine = !context.has(Feature::KeptUnits);
    let items = items_of(now);
    let has_shipments = now.stored_report().commits && shop.shipments;
    let keeps_settings = context.has(Feature::ShippingSettings);
    if keeps_settings {
        shipping::keep_settings(context, before, now, &items);
    }
    let no_shipping = now.no_shipping.clone();
    let commits = |item_number| match keeps_settings {
        true => has_shipments && !no_shipping.contains(&item_number),
        false => has_shipments && context.view.requires_shipping(item_number),
    };
    for &item_number in &items {
        if is_level_nine {
            level_nine::follow_version(context, now, item_number, commits(item_number));
        } else {
            placement::follow_version(context, before, now, item_number, commits(item_number));
        }
        if !context.view.is_stocked(item_number) && !now.unstocked.contains(&item_number) {
            now.unstocked.push(item_number);
        }
    }
    let report = now.report.as_deref_mut().expect("it has a report");
    report.shipped_by_channel.retain(|units| units.quantity > 0);
    now.sources.retain(|source| source.committed + source.shipped > 0);
    now.unstocked.retain(|item_number| items.contains(item_number));
    now.unstocked.sort_unstable();
    if is_level_nine {
        level_nine::update_returned(now);
    } else {
        if !report.shipped_by_channel.is_empty() && before.sources.iter().all(|source| source.shipped == 0) {
            report.first_shipped_ms = context.changes.time_ms;
        }
        money::update_credits(now);
    }

    let mut moves = BTreeMap::<_, Move>::new();
    let mut add = |item_number, code: &LocationCode, committed: i64, gone: i64| {
        let change = moves.entry((item_number, or_main_if_gone(shop, code).clone())).or_default();
        change.committed += committed;
        change.gone += gone;
        // Items without shipping are excluded: for them, the order records exactly how many units it has not deducted.
        change.is_unstocked =
            now.unstocked.contains(&item_number) && !commits(item_number) && !no_shipping.contains(&item_number);
    };
    for (sign, extras) in [(-1, before), (1, &*now)] {
        for source in &extras.sources {
            let gone = source.shipped - source.returned;
            add(source.item_number, &source.location, sign * source.committed.cast_signed(), sign * gone.cast_signed());
        }
        for units in &extras.stored_report().taken_back {
            add(units.item_number, &units.location, 0, -sign * units.quantity.cast_signed());
        }
    }
    moves.retain(|_, change| (change.committed, change.gone) != (0, 0));
    Plan(moves)
}

impl Plan {
    pub fn check(&self, context: &Context<'_>) -> Result<(), Outcome> {
        let shelves = &context.view.shelves;
        for item_number in BTreeSet::from_iter(self.0.keys().map(|(item_number, _)| *item_number)) {
            let moves = self.0.iter().filter(|((item, _), _)| *item == item_number).map(|(_, change)| change);
            let sum =
                |units: fn(&Move) -> i64| moves.clone().map(|change| units(change).max(0).unsigned_abs()).sum::<u64>();
            let results = [
                shelves.committed(item_number) + sum(|change| change.committed),
                shelves.owed(item_number) + sum(Move::taken),
                context.most_on_hand(item_number) + sum(|change| -change.taken()),
            ];
            if results.iter().any(|units| *units > MAX_NUMBER) {
                return Err(Outcome::TooLarge);
            }
        }
        Ok(())
    }

    /// Moves the stock and writes the journal. If the order `has_changed`, a journal entry is written even if no units
    /// move.
    pub fn apply(
        self,
        context: &mut Context<'_>,
        id: OrderId,
        extras: &mut OrderExtras,
        entries: Entries,
        has_changed: bool,
    ) {
        let mut moves = Vec::from_iter(self.0);
        if context.has(Feature::DriftOfAllShelves) {
            // Apply returns first: an untracked item's shelf that runs out takes units from the item's other shelves,
            // so those shelves must already have their returned units.
            moves.sort_by_key(|((item_number, _), change)| (*item_number, change.gone > 0));
        }
        let mut booking = Booking::new(extras, entries);
        let mut undeducted = extras.undeducted.clone();
        for ((item_number, code), change) in moves {
            context.ensure_opening(item_number);
            let mut line = JournalLine::new(item_number, 0, 0, 0);
            if extras.no_shipping.contains(&item_number) {
                move_without_shipping(context, &mut line, &code, change.gone, &mut undeducted);
            } else {
                let is_stocked = context.view.is_stocked(item_number);
                let gone = if is_stocked { change.taken() - change.committed } else { change.gone };
                let movement =
                    Movement::signed(change.committed, Free, Committed) + Movement::signed(gone, Free, Outside);
                context.move_units(&mut line, &code, Cause::Channel, movement);
            }
            booking.add(context, &code, line);
        }
        booking.write(context, id, has_changed);
        context.record_debts(Some(id));
        extras.undeducted = undeducted;
    }
}

/// Moves the units of an item that needs no shipping, which leave the stock when they are sold. Units that no shelf
/// could supply are recorded in `undeducted`. A return cancels those units first, and does not add them to a shelf.
fn move_without_shipping(
    context: &mut Context<'_>,
    line: &mut JournalLine,
    code: &LocationCode,
    gone: i64,
    undeducted: &mut Vec<Line>,
) {
    let item_number = line.item_number;
    if gone < 0 {
        let units = gone.unsigned_abs() - take_units(undeducted, item_number, gone.unsigned_abs());
        return context.move_units(line, code, Cause::Channel, Movement::new(units, Outside, Free));
    }
    let before = context.all_shelves(item_number);
    context.move_units(line, code, Cause::Channel, Movement::signed(gone, Free, Outside));
    let lacking = gone - (before - context.all_shelves(item_number));
    if lacking > 0 && !context.view.is_tracked(item_number) {
        let more = Line { item_number, quantity: lacking.unsigned_abs() };
        *undeducted = Units::from_iter(undeducted.iter().copied().chain([more])).to_vec();
    }
}
