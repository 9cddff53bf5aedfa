//! Distributes the stock changes of a channel order's new version over the journal rows of its sales and returns.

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
    /// The stock changes that belong to no sale or return, such as those of a shipment. They are written to a separate
    /// `ChannelOrder` journal entry.
    others: Vec<JournalLine>,
}

impl<'a> Booking<'a> {
    pub fn new(extras: &'a OrderExtras, entries: Entries) -> Self {
        Self { extras, entries, others: Vec::new() }
    }

    /// Books the stock changes of one item at the location `code`. Calls must be in ascending order of item number.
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

    /// Moves the stock changes in `rest` to the item's sale and return rows, and returns whether nothing remains. A row
    /// absorbs no more than its own quantity, except at feature level 9.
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

    /// Writes the journal entries. If the order `has_changed`, a `ChannelOrder` entry is written even without stock
    /// changes, because the indexes rely on that entry to notice the change.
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

    /// Gives each row that moved no stock a location from which the order takes the row's item. Without a location,
    /// readers would attribute the row to `main`.
    fn locate_rows(&mut self) {
        let entries = self.entries.iter_mut().filter(|(kind, _)| *kind != EntryKind::Correction);
        for row in entries.flat_map(|(_, rows)| rows).filter(|row| row.locations.is_empty()) {
            if let Some(source) = self.extras.sources.iter().find(|source| source.item_number == row.item_number) {
                name_location(row, &source.location);
            }
        }
    }
}
