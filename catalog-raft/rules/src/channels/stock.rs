//! What a channel's order has out of stock, and the moves that bring the stock in line with a version.
//!
//! The units that have left are the greater of what the channel and the store say, so a parcel that both report counts once.

use std::collections::{BTreeMap, BTreeSet};

use catalog_model::{
    ItemNumber, MAX_LINES, MAX_NUMBER, OrderId,
    v2::{Allocation, ChannelLine, EntryKind, JournalLine, LocationCode, Outcome},
};

use super::kits::units_of;
use crate::{
    context::Context,
    items::stock::Cause,
    journal::add_change,
    rows::{OrderExtras, Source, StoredReport},
    warehouse::{
        locations::{self, or_main_if_gone},
        sources::source_at,
    },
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

/// Gives `extras` the sources that its version asks for, and returns the difference.
pub(super) fn plan(context: &Context<'_>, extras: &mut OrderExtras) -> Plan {
    let (before, shop) = (extras.sources.clone(), &context.selling.shop);
    let report = extras.report.as_deref_mut().expect("it has a report");
    let reported = report.order.lines.iter().flat_map(|line| units_of(line, 0)).map(|units| units.item_number);
    let items: BTreeSet<_> = reported.chain(before.iter().map(|source| source.item_number)).collect();
    let has_shipments = report.commits && shop.shipments;
    let commits = |item_number| has_shipments && context.view.requires_shipping(item_number);
    for &item_number in &items {
        let mut units = Units { item_number, sources: &mut extras.sources, report };
        units.follow_version(context, extras.cancelled, commits(item_number));
        if !context.view.is_stocked(item_number) && !extras.unstocked.contains(&item_number) {
            extras.unstocked.push(item_number);
        }
    }
    report.shipped_by_channel.retain(|units| units.quantity > 0);
    extras.sources.retain(|source| source.committed + source.shipped > 0);
    extras.unstocked.retain(|item_number| items.contains(item_number));
    extras.unstocked.sort_unstable();

    let mut moves = BTreeMap::<_, Move>::new();
    for (sign, source) in
        before.iter().map(|source| (-1, source)).chain(extras.sources.iter().map(|source| (1, source)))
    {
        let change = moves.entry((source.item_number, or_main_if_gone(shop, &source.location).clone())).or_default();
        change.committed += sign * source.committed.cast_signed();
        change.gone += sign * (source.shipped - source.returned).cast_signed();
        change.is_unstocked = extras.unstocked.contains(&source.item_number) && !commits(source.item_number);
    }
    moves.retain(|_, change| (change.committed, change.gone) != (0, 0));
    Plan(moves)
}

/// The units of one item in an order.
struct Units<'a> {
    item_number: ItemNumber,
    sources: &'a mut Vec<Source>,
    report: &'a mut StoredReport,
}

/// Takes as much of `left` as there is `room` for.
fn portion(left: &mut u64, room: u64) -> u64 {
    let units = room.min(*left);
    *left -= units;
    units
}

impl Units<'_> {
    fn sources(&mut self) -> impl DoubleEndedIterator<Item = &mut Source> {
        self.sources.iter_mut().filter(|source| source.item_number == self.item_number)
    }

    fn sum(&mut self, units: fn(&Source) -> u64) -> u64 {
        self.sources().map(|source| units(source)).sum()
    }

    /// Unless it `commits`, the units that have not left count as shipped too, as in any order of a shop without shipments.
    fn follow_version(&mut self, context: &Context<'_>, is_cancelled: bool, commits: bool) {
        let item_number = self.item_number;
        let reported = |count: fn(&ChannelLine) -> u64| -> u64 {
            let units = self.report.order.lines.iter().flat_map(|line| units_of(line, count(&line.reported)));
            units.filter(|units| units.item_number == item_number).map(|units| units.quantity).sum()
        };
        let ordered = reported(|line| line.quantity);
        let shipped = reported(|line| line.shipped.max(line.returned));
        let returned = reported(|line| line.returned);
        let by_channel = self.report.shipped_by_channel.iter().filter(|units| units.item_number == item_number);
        let by_channel: u64 = by_channel.map(|units| units.quantity).sum();
        let by_store = self.sum(|source| source.shipped) - by_channel;
        let have_left = shipped.max(by_store);
        let open = if is_cancelled { 0 } else { ordered.saturating_sub(have_left) };
        let wanted_by_channel = have_left - by_store + if commits { 0 } else { open };

        self.unship(by_channel.saturating_sub(wanted_by_channel));
        let (has, needs) = (self.sum(|source| source.committed + source.shipped), have_left + open);
        self.take(context, needs.saturating_sub(has));
        self.release(context, has.saturating_sub(needs));
        self.ship(wanted_by_channel.saturating_sub(by_channel));
        self.set_returned(returned);
        let is_gone =
            |source: &&mut Source| *or_main_if_gone(&context.selling.shop, &source.location) != source.location;
        let stranded: u64 = self.sources().filter(is_gone).map(|source| std::mem::take(&mut source.committed)).sum();
        source_at(self.sources, item_number, locations::main()).committed += stranded;
    }

    fn unship(&mut self, mut left: u64) {
        for by_channel in
            self.report.shipped_by_channel.iter_mut().rev().filter(|it| it.item_number == self.item_number)
        {
            let units = portion(&mut left, by_channel.quantity);
            let source = source_at(self.sources, self.item_number, &by_channel.location);
            by_channel.quantity -= units;
            (source.shipped, source.committed) = (source.shipped - units, source.committed + units);
        }
    }

    fn ship(&mut self, mut left: u64) {
        let item_number = self.item_number;
        for source in self.sources.iter_mut().filter(|source| source.item_number == item_number) {
            let (quantity, all) = (portion(&mut left, source.committed), &mut self.report.shipped_by_channel);
            (source.shipped, source.committed) = (source.shipped + quantity, source.committed - quantity);
            match all.iter_mut().find(|units| units.item_number == item_number && units.location == source.location) {
                Some(units) => units.quantity += quantity,
                None => all.push(Allocation { item_number, location: source.location.clone(), quantity }),
            }
        }
    }

    /// Takes real units, then promised ones, and the rest where the order would have liked them most.
    fn take(&mut self, context: &Context<'_>, mut left: u64) {
        let (item_number, shop) = (self.item_number, &context.selling.shop);
        let named = self.report.order.locations.iter().filter(|code| locations::find(shop, code).is_ok());
        let mut candidates = Vec::new();
        named.for_each(|code| candidates.extend((!candidates.contains(&code)).then_some(code)));
        if candidates.is_empty() {
            candidates = context.candidates(None);
        }
        let free = |code: &LocationCode| context.view.available_at(item_number, code);
        let real = |code: &LocationCode| context.real_of(item_number, code, free(code));
        let rooms = candidates
            .iter()
            .map(|code| (code, real(code)))
            .chain(candidates.iter().map(|code| (code, free(code) - real(code))));
        for (code, room) in rooms.filter(|_| context.view.is_stocked(item_number)).chain([(&candidates[0], u64::MAX)]) {
            source_at(self.sources, item_number, code).committed += portion(&mut left, room);
        }
    }

    /// Gives back first what is owed, and then what was taken last.
    fn release(&mut self, context: &Context<'_>, mut left: u64) {
        let item_number = self.item_number;
        for source in self.sources() {
            let owed = context.view.shelves.owed_at(item_number, &source.location);
            source.committed -= portion(&mut left, source.committed.min(owed));
        }
        self.sources().rev().for_each(|source| source.committed -= portion(&mut left, source.committed));
    }

    fn set_returned(&mut self, mut left: u64) {
        self.sources().for_each(|source| source.returned = portion(&mut left, source.returned.min(source.shipped)));
        self.sources().for_each(|source| source.returned += portion(&mut left, source.shipped - source.returned));
    }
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

    /// Moves the stock, and writes the journal. An item's changes go into its first line in `entries`, or else into an entry about
    /// the report. That is written in any case if the order `has_changed`: the indexes follow it.
    pub fn apply(
        self,
        context: &mut Context<'_>,
        id: OrderId,
        extras: &OrderExtras,
        mut entries: Vec<(EntryKind, Vec<JournalLine>)>,
        has_changed: bool,
    ) {
        let (mut others, mut debts) = (Vec::<JournalLine>::new(), Vec::new());
        for ((item_number, code), change) in self.0 {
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
            let is_of_item = |line: &&mut JournalLine| line.item_number == item_number;
            let line = match entries.iter_mut().flat_map(|(_, lines)| lines).find(is_of_item) {
                Some(line) => line,
                None => {
                    if others.last().is_none_or(|last| last.item_number != item_number) {
                        let cost = context.view.item(item_number).map_or(0, |item| item.cost);
                        others.push(extras.journal_line(item_number, 0, cost));
                    }
                    others.last_mut().expect("it was just added")
                }
            };
            add_change(line, &code, -of_free);
            line.committed_change += change.committed;
            debts.push((item_number, code, taken - of_free));
        }
        entries.extend(others.chunks(MAX_LINES).map(|lines| (EntryKind::ChannelOrder, lines.to_vec())));
        if others.is_empty() && has_changed {
            entries.push((EntryKind::ChannelOrder, Vec::new()));
        }
        entries.into_iter().for_each(|(kind, lines)| context.journal(kind, Some(id), lines));
        debts.iter().for_each(|(item_number, code, units)| context.add_owed(*item_number, code, *units, Some(id)));
    }
}
