//! Divides the changes of stock among the journal's rows for what a version sells and takes back.

use catalog_model::{
    MAX_LINES, OrderId,
    v2::{EntryKind, JournalLine, LocationCode},
};

use super::entries::Entries;
use crate::{
    context::Context,
    journal::{add_change, name_location},
    level::Feature,
    rows::OrderExtras,
};

pub(super) struct Booking<'a> {
    extras: &'a OrderExtras,
    entries: Entries,
    /// The changes that no sale or return explains, such as those of a parcel. They go into an entry about the report.
    others: Vec<JournalLine>,
}

impl<'a> Booking<'a> {
    pub fn new(extras: &'a OrderExtras, entries: Entries) -> Self {
        Self { extras, entries, others: Vec::new() }
    }

    /// Books the changes of one item at a location. Items must come in ascending order.
    pub fn add(&mut self, context: &Context<'_>, code: &LocationCode, mut changes: JournalLine) {
        if self.add_to_rows(context, code, &mut changes) {
            return;
        }
        let item_number = changes.item_number;
        if self.others.last().is_none_or(|last| last.item_number != item_number) {
            let cost = context.view.item(item_number).map_or(0, |item| item.cost);
            self.others.push(self.extras.journal_line(item_number, 0, cost));
        }
        let line = self.others.last_mut().expect("it was just added");
        add_change(line, code, changes.on_hand_change);
        line.committed_change += changes.committed_change;
    }

    /// Returns whether the item's rows took all of `rest`. A row takes no more than its own units, except at level 9.
    fn add_to_rows(&mut self, context: &Context<'_>, code: &LocationCode, rest: &mut JournalLine) -> bool {
        for (kind, rows) in self.entries.iter_mut().filter(|(kind, _)| *kind != EntryKind::Correction) {
            let sign = if *kind == EntryKind::Order { 1 } else { -1 };
            for row in rows.iter_mut().filter(|row| row.item_number == rest.item_number) {
                let share = |change: i64, sign: i64, booked: i64| match context.has(Feature::KeptUnits) {
                    true => sign * (sign * change).clamp(0, row.quantity.cast_signed() - booked.abs()),
                    false => change,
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

    /// An order that `has_changed` gets an entry about the report in any case, because the indexes follow that.
    pub fn write(mut self, context: &mut Context<'_>, id: OrderId, has_changed: bool) {
        if context.has(Feature::KeptUnits) {
            self.locate_rows();
        }
        self.entries.extend(self.others.chunks(MAX_LINES).map(|lines| (EntryKind::ChannelOrder, lines.to_vec())));
        if self.others.is_empty() && has_changed {
            self.entries.push((EntryKind::ChannelOrder, Vec::new()));
        }
        for (kind, lines) in self.entries {
            context.journal(kind, Some(id), lines);
        }
    }

    /// A row that moved no stock would be read as one at main. It gets a location at which the order has its item.
    fn locate_rows(&mut self) {
        let entries = self.entries.iter_mut().filter(|(kind, _)| *kind != EntryKind::Correction);
        for row in entries.flat_map(|(_, rows)| rows).filter(|row| row.locations.is_empty()) {
            if let Some(source) = self.extras.sources.iter().find(|source| source.item_number == row.item_number) {
                name_location(row, &source.location);
            }
        }
    }
}
