//! The moves that bring the stock in line with a version of a channel's order.

use std::collections::{BTreeMap, BTreeSet};

use catalog_model::{
    ItemNumber, MAX_LINES, MAX_NUMBER, OrderId,
    v2::{EntryKind, JournalLine, LocationCode, Outcome},
};

use super::{entries::Entries, level_nine, lines::items_of, money, placement};
use crate::{
    context::Context,
    items::stock::Cause,
    journal::add_change,
    level::{Feature, Level},
    rows::OrderExtras,
    warehouse::locations::or_main_if_gone,
};

/// The changes of an order's units, by item and location.
pub(super) struct Plan(BTreeMap<(ItemNumber, LocationCode), Move>);

#[derive(Default, PartialEq)]
struct Move {
    committed: i64,
    /// Units that are shipped and have not come back.
    gone: i64,
    /// Whether the order never took these units out of stock, so that it gives none back.
    is_unstocked: bool,
}

impl Move {
    fn taken(&self) -> i64 {
        let taken = self.committed + self.gone;
        if self.is_unstocked { taken.max(0) } else { taken }
    }
}

/// Gives `now` the sources and the returned units that its version asks for, and returns the difference.
pub(super) fn plan(context: &Context<'_>, before: &OrderExtras, now: &mut OrderExtras) -> Plan {
    let shop = &context.selling.shop;
    let is_level_nine = !context.has(Feature::KeptUnits);
    let items = items_of(now);
    let has_shipments = now.stored_report().commits && shop.shipments;
    let commits = |item_number| has_shipments && context.view.requires_shipping(item_number);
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
        change.is_unstocked = now.unstocked.contains(&item_number) && !commits(item_number);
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

    /// Moves the stock, and writes the journal. The changes that `entries` do not explain go into an entry about the
    /// report. That is written in any case if the order `has_changed`: the indexes follow it.
    pub fn apply(
        self,
        context: &mut Context<'_>,
        id: OrderId,
        extras: &OrderExtras,
        mut entries: Entries,
        has_changed: bool,
    ) {
        let level = context.changes.level;
        let mut others = Vec::<JournalLine>::new();
        let mut debts = Vec::new();
        let mut moves = Vec::from_iter(self.0);
        if level.has(Feature::DriftOfAllShelves) {
            // An untracked shelf that runs out takes from the others, which must have got their units back by then.
            moves.sort_by_key(|((item_number, _), change)| (*item_number, change.gone > 0));
        }
        for ((item_number, code), change) in moves {
            context.ensure_opening(item_number);
            if change.committed != 0 {
                context.change_shelf(item_number, &code, 0, change.committed);
            }
            context.move_untracked(item_number, &code, -change.gone);
            let taken = if context.view.is_stocked(item_number) { change.taken() } else { 0 };
            let of_free = taken.min(context.view.available_at(item_number, &code).cast_signed());
            if of_free != 0 {
                context.move_stock_at(item_number, &code, -of_free, Cause::Adjustment);
            }
            let mut rest = JournalLine::new(item_number, 0, -of_free, 0);
            rest.committed_change = change.committed;
            if !book(&mut entries, &code, &mut rest, level) {
                if others.last().is_none_or(|last| last.item_number != item_number) {
                    let cost = context.view.item(item_number).map_or(0, |item| item.cost);
                    others.push(extras.journal_line(item_number, 0, cost));
                }
                let line = others.last_mut().expect("it was just added");
                add_change(line, &code, rest.on_hand_change);
                line.committed_change += rest.committed_change;
            }
            debts.push((item_number, code, taken - of_free));
        }
        if level.has(Feature::KeptUnits) {
            locate_rows(&mut entries, extras);
        }
        entries.extend(others.chunks(MAX_LINES).map(|lines| (EntryKind::ChannelOrder, lines.to_vec())));
        if others.is_empty() && has_changed {
            entries.push((EntryKind::ChannelOrder, Vec::new()));
        }
        entries.into_iter().for_each(|(kind, lines)| context.journal(kind, Some(id), lines));
        debts.iter().for_each(|(item_number, code, units)| context.add_owed(*item_number, code, *units, Some(id)));
    }
}

/// Moves the changes in `rest` to the item's rows, and returns whether those took all. A row takes no more than its
/// own units, except at level 9.
fn book(entries: &mut Entries, code: &LocationCode, rest: &mut JournalLine, level: Level) -> bool {
    for (kind, rows) in entries.iter_mut().filter(|(kind, _)| *kind != EntryKind::Correction) {
        let sign = if *kind == EntryKind::Order { 1 } else { -1 };
        for row in rows.iter_mut().filter(|row| row.item_number == rest.item_number) {
            let share = |change: i64, sign: i64, booked: i64| match !level.has(Feature::KeptUnits) {
                true => change,
                false => sign * (sign * change).clamp(0, row.quantity.cast_signed() - booked.abs()),
            };
            let on_hand = share(rest.on_hand_change, -sign, row.on_hand_change);
            let committed = share(rest.committed_change, sign, row.committed_change);
            rest.on_hand_change -= on_hand;
            rest.committed_change -= committed;
            let is_done = rest.on_hand_change == 0 && rest.committed_change == 0;
            if is_done || on_hand != 0 || committed != 0 {
                add_change(row, code, on_hand);
                row.committed_change += committed;
            }
            if is_done {
                return true;
            }
        }
    }
    false
}

/// A row that moved no stock would be read as one at main. It gets a location at which the order has its item.
fn locate_rows(entries: &mut Entries, extras: &OrderExtras) {
    let entries = entries.iter_mut().filter(|(kind, _)| *kind != EntryKind::Correction);
    for row in entries.flat_map(|(_, rows)| rows).filter(|row| row.locations.is_empty()) {
        if let Some(source) = extras.sources.iter().find(|source| source.item_number == row.item_number) {
            add_change(row, &source.location, 0);
        }
    }
}
