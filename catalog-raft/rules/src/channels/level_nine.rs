//! The rules for channel orders at feature level 9, which level 10 replaced. Log entries of level 9 are still applied
//! by these rules, so they must never change.
//!
//! In these rules, every difference between two versions of an order moves stock. The shipped quantity is the greater
//! of the channel's figure and the store's figure.

use std::collections::BTreeMap;

use catalog_model::{
    ItemNumber,
    v2::{Allocation, ChannelLine, EntryKind, JournalLine, LocationCode},
};

use super::{
    entries::Entries,
    lines::{portion, units_of},
};
use crate::{
    context::Context,
    idempotency::body::merged,
    rows::{OrderExtras, Source, StoredReport},
    warehouse::{
        locations::{self, or_main_if_gone},
        sources::source_at,
    },
};

/// Sold quantities, keyed by item and unit price.
type Sold = BTreeMap<(ItemNumber, u64), u64>;

pub(super) fn entries(before: &OrderExtras, now: &OrderExtras) -> Entries {
    let taken_back = if now.cancelled { EntryKind::Cancel } else { EntryKind::Return };
    let entries = [(EntryKind::Order, excess(now, before)), (taken_back, excess(before, now))];
    entries.into_iter().filter(|(_, lines)| !lines.is_empty()).collect()
}

/// The journal lines for the units that are sold in `more` but not in `less`.
fn excess(more: &OrderExtras, less: &OrderExtras) -> Vec<JournalLine> {
    let less = net_sales(less);
    let line = |(key @ (item_number, cost), units): ((ItemNumber, u64), u64)| {
        let units = units.checked_sub(less.get(&key).copied().unwrap_or(0)).filter(|units| *units > 0)?;
        Some(more.journal_line(item_number, units, cost))
    };
    net_sales(more).into_iter().filter_map(line).collect()
}

/// The order's net sales: its units, excluding those that were returned or cancelled.
fn net_sales(extras: &OrderExtras) -> Sold {
    let mut sold = Sold::new();
    let report = if extras.cancelled { None } else { extras.report.as_deref() };
    for line in report.into_iter().flat_map(|report| &report.order.lines) {
        if let Some(item) = &line.item {
            *sold.entry((item.item_number, item.unit_cost)).or_default() +=
                item.quantity.saturating_sub(line.reported.returned);
        }
    }
    sold
}

pub(super) fn update_returned(extras: &mut OrderExtras) {
    let returned = extras.stored_report().order.lines.iter().flat_map(|line| {
        let quantity = line.reported.quantity;
        units_of(line, if extras.cancelled { quantity } else { line.reported.returned.min(quantity) })
    });
    extras.returned = merged(returned.filter(|units| units.quantity > 0).collect());
}

pub(super) fn follow_version(context: &Context<'_>, extras: &mut OrderExtras, item_number: ItemNumber, commits: bool) {
    let report = extras.report.as_deref_mut().expect("it has a report");
    Units { item_number, sources: &mut extras.sources, report }.follow_version(context, extras.cancelled, commits);
}

/// The stock sources and the reported quantities of one item in a channel order.
struct Units<'a> {
    item_number: ItemNumber,
    sources: &'a mut Vec<Source>,
    report: &'a mut StoredReport,
}

impl Units<'_> {
    fn sources(&mut self) -> impl DoubleEndedIterator<Item = &mut Source> {
        self.sources.iter_mut().filter(|source| source.item_number == self.item_number)
    }

    fn sum(&mut self, units: fn(&Source) -> u64) -> u64 {
        self.sources().map(|source| units(source)).sum()
    }

    /// Updates the item's stock sources to match the reported version. If `commits` is false, unshipped units count as
    /// shipped too, as in any order of a shop that does not track shipments.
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
        let has = self.sum(|source| source.committed + source.shipped);
        let needs = have_left + open;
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
            source.shipped -= units;
            source.committed += units;
        }
    }

    fn ship(&mut self, mut left: u64) {
        let item_number = self.item_number;
        for source in self.sources.iter_mut().filter(|source| source.item_number == item_number) {
            let quantity = portion(&mut left, source.committed);
            let all = &mut self.report.shipped_by_channel;
            source.shipped += quantity;
            source.committed -= quantity;
            match all.iter_mut().find(|units| units.item_number == item_number && units.location == source.location) {
                Some(units) => units.quantity += quantity,
                None => all.push(Allocation { item_number, location: source.location.clone(), quantity }),
            }
        }
    }

    /// Commits `left` units to the order: physical units first, then promised units. Any shortfall is committed at the
    /// order's preferred location.
    fn take(&mut self, context: &Context<'_>, mut left: u64) {
        let item_number = self.item_number;
        let shop = &context.selling.shop;
        let named = self.report.order.locations.iter().filter(|code| locations::find(shop, code).is_ok());
        let mut candidates = Vec::new();
        named.for_each(|code| candidates.extend((!candidates.contains(&code)).then_some(code)));
        if candidates.is_empty() {
            candidates = context.candidates(None);
        }
        let free = |code: &LocationCode| context.view.available_at(item_number, code);
        let real = |code: &LocationCode| context.real_of(item_number, code, free(code));
        let stocked = if context.view.is_stocked(item_number) { &candidates[..] } else { &[] };
        let physical = stocked.iter().map(|code| (code, real(code)));
        let promised = stocked.iter().map(|code| (code, free(code) - real(code)));
        for (code, room) in physical.chain(promised).chain([(&candidates[0], u64::MAX)]) {
            source_at(self.sources, item_number, code).committed += portion(&mut left, room);
        }
    }

    /// Releases `left` committed units: first the owed (missing) units, then the units that were taken last.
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
