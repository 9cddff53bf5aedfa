//! Pages of the journal: the stored entries, merged with the orders of the ledger.

use catalog_model::{
    Order, OrderLine, Revision, Version,
    protocol::CHUNK,
    v2::{
        Cursor, Data, EntryKind, JournalEntry, JournalLine, JournalPage, JournalQuery, LocationCode, MAIN,
        is_channel_order_id,
    },
};

use super::{
    Reports,
    channels::channel_of,
    journal_plan::wants,
    orders::sku_of,
    scan::{Scan, Span},
    shelf_changes::shelves_of_sale,
};
use crate::{
    baskets::rows::label_rows,
    currencies::currency_of,
    journal::{add_change, share_changes},
    level::is_of_group,
    rows::{JournalRow, OrderExtras, Table, id_key},
    warehouse::locations::main,
};

/// The version of one command, with the journal row and the order that the command wrote, if any.
type Change = (Version, (Option<JournalRow>, Option<Order>));

impl Reports<'_> {
    pub(super) fn journal(&mut self, query: &JournalQuery, at_least: Revision) -> Data {
        let after = query.after.unwrap_or(Cursor::START);
        let resume_after = self.last_entry_up_to(after);
        if resume_after != after {
            // The cursor's entry does not exist. Resume near it only if the cursor is from this Raft group or the group
            // that it was restored from; no other group is known to share the earlier entries.
            let is_related = [self.meta.group, self.meta.parent_group].iter().any(|id| is_of_group(after.version, *id));
            return Data::CursorGone { resume_after: if is_related { resume_after } else { Cursor::START } };
        }
        let page = |reports: &Self| Data::Journal(reports.journal_page(query));
        let follows_tail = !query.newest_first && after != Cursor::START && self.tail().contains(after.version);
        if follows_tail || (query.item.is_none() && wants(query, EntryKind::Order)) {
            return page(self);
        }
        self.with_index(at_least.max(after.version.revision), page)
    }

    fn whole_journal(&self, backwards: bool) -> Span {
        Span { backwards, ..Span::of_revisions(self.meta.journal.since..self.revision + 1) }
    }

    fn last_entry_up_to(&self, cursor: Cursor) -> Cursor {
        let changes = self.changes(self.whole_journal(true).starting_at(cursor.version));
        let entries = changes.flat_map(|change| entries_of(change).into_iter().rev());
        entries.map(|entry| entry.cursor).find(|found| *found <= cursor).unwrap_or(Cursor::START)
    }

    fn journal_page(&self, query: &JournalQuery) -> JournalPage {
        let all = self.whole_journal(query.newest_first);
        let span = query.after.map_or(all, |after| all.starting_at(after.version));
        let changes = self.candidates(span, self.journal_seeks(query, span), |span| self.changes(span));
        let candidates = changes.flat_map(|change| span.directed(entries_of(change)));
        self.bytes_read.set(0);
        let start = query.after.unwrap_or(Cursor::START);
        let limit = CHUNK.min(query.limit as usize);
        let mut entries = Vec::new();
        let mut next = start;
        for entry in candidates.filter(|entry| query.after.is_none_or(|after| span.precedes(after, entry.cursor))) {
            let cursor = entry.cursor;
            let matches = wants(query, entry.kind)
                && query.from_ms.is_none_or(|from_ms| from_ms <= entry.time_ms)
                && query.to_ms.is_none_or(|to_ms| entry.time_ms < to_ms)
                && query.item.is_none_or(|item| entry.lines.iter().any(|line| line.item_number == item));
            let is_there = |line: &JournalLine, code: &LocationCode| {
                let is_at_main = line.locations.is_empty() && **code == *MAIN;
                query.item.is_none_or(|item| line.item_number == item)
                    && (is_at_main || line.locations.iter().any(|(other, _)| other == code))
            };
            let found = matches.then(|| self.with_extras(entry)).filter(|entry| {
                let is_at = |code| has_stock(entry.kind) && entry.lines.iter().any(|line| is_there(line, code));
                (query.channel.is_none() || entry.channel == query.channel) && query.location.as_ref().is_none_or(is_at)
            });
            if (found.is_some() && entries.len() == limit) || (next != start && self.is_page_spent()) {
                return JournalPage::new(entries, next, true);
            }
            next = cursor;
            entries.extend(found);
        }
        if !query.newest_first && *query != JournalQuery::new(query.after, query.limit, false) {
            // Move the cursor to the end of the journal, so that a reader with a selective filter does not scan the
            // same entries again.
            next = self.last_entry_up_to(Cursor { version: all.end, step: 0 });
        }
        JournalPage::new(entries, next, false)
    }

    fn changes(&self, span: Span) -> Scan<'_, Change> {
        let changes = span.join(self.journal_rows(span), self.orders(span));
        Box::new(changes.map(|(version, row, order)| (version, (row, order))))
    }

    /// Fills in a journal entry's remaining fields. For an order this needs a lookup, so call it only after the entry
    /// has passed the cheap filters.
    fn with_extras(&self, mut entry: JournalEntry) -> JournalEntry {
        let mut mark = None;
        // Skip channel orders here: their sales are stored as journal entries whose lines are already complete.
        if entry.kind == EntryKind::Order && !entry.order.is_some_and(is_channel_order_id) {
            let extras = self.extras(entry.cursor.version);
            complete_rows(&extras, &mut entry.lines);
            if (1..=entry.cursor.version.revision).contains(&self.meta.shelves_since) {
                add_shelves(&extras, &mut entry.lines);
            }
            entry.channel = channel_of(&extras).cloned();
            entry.by = extras.by;
            mark = extras.currency_era;
            entry.reference = extras.terms.and_then(|terms| terms.reference.clone());
        } else if let Some(order) = entry.order {
            mark = Some(self.era_of_id(order));
            let terms = self.get(Table::OrderIds, &id_key(order)).and_then(|version| self.extras(version).terms);
            entry.channel = terms.as_ref().and_then(|terms| terms.channel.clone());
            let reference = terms.and_then(|terms| terms.reference.clone());
            if entry.kind == EntryKind::Shipment || entry.shipment.is_some() {
                entry.order_reference = reference;
            } else {
                entry.reference = reference;
            }
        }
        let has_locations = self.shop.had_locations_at(entry.cursor.version) && has_stock(entry.kind);
        for line in &mut entry.lines {
            if !has_locations {
                line.locations.clear();
            } else if line.locations.is_empty() && line.warning.is_none() {
                line.locations.push((main().clone(), line.on_hand_change));
            }
        }
        entry.currency = currency_of(&self.shop, entry.cursor.version, mark);
        entry
    }
}

/// Completes the journal rows of an order with the locations, stock changes, SKUs and basket lines from its extras.
fn complete_rows(extras: &OrderExtras, rows: &mut [JournalLine]) {
    for rows in rows.chunk_by_mut(|one, other| one.item_number == other.item_number) {
        let item_number = rows[0].item_number;
        let quantity: u64 = rows.iter().map(|row| row.quantity).sum();
        let sign = if extras.unstocked.contains(&item_number) { 0 } else { -1 };
        let mut whole = JournalLine::new(item_number, quantity, 0, 0);
        for source in extras.sources.iter().filter(|one| one.item_number == item_number && one.ordered > 0) {
            add_change(&mut whole, &source.location, sign * source.ordered.cast_signed());
        }
        if whole.locations.is_empty() {
            add_change(&mut whole, main(), sign * quantity.cast_signed());
        }
        if extras.committed_items.contains(&item_number) {
            whole.committed_change = quantity.cast_signed();
        }
        share_changes(&whole, rows);
        for row in rows {
            row.sku = sku_of(&extras.skus, item_number);
            row.list_cost = extras.terms.as_ref().and_then(|terms| terms.list_cost(item_number));
        }
    }
    if let Some(basket) = extras.basket() {
        label_rows(basket, rows);
    }
}

/// Adds each item's shelf changes to the first of the item's journal rows.
fn add_shelves(extras: &OrderExtras, rows: &mut [JournalLine]) {
    for rows in rows.chunk_by_mut(|one, other| one.item_number == other.item_number) {
        let item_number = rows[0].item_number;
        rows[0].shelves = shelves_of_sale(extras, item_number, rows.iter().map(|row| row.quantity).sum());
    }
}

fn has_stock(kind: EntryKind) -> bool {
    !matches!(kind, EntryKind::Price | EntryKind::ItemShipping | EntryKind::Refund | EntryKind::Correction)
}

fn entries_of((version, (row, order)): Change) -> Vec<JournalEntry> {
    let mut entries = Vec::new();
    if let Some(row) = row {
        for (step, stored) in (0..).zip(row.entries) {
            let mut entry = JournalEntry::new(Cursor { version, step }, row.time_ms, stored.kind, stored.lines);
            entry.order = stored.order;
            if stored.kind != EntryKind::Opening {
                entry.by = row.by.clone();
                entry.reason = row.reason.clone();
                entry.reference = row.reference.clone();
                entry.shipment = row.shipment;
            }
            if matches!(stored.kind, EntryKind::Order | EntryKind::Return | EntryKind::Cancel | EntryKind::Correction) {
                entry.sold_at_ms = row.sold_at_ms;
            }
            // These kinds of entry are side effects of the row's shipment, so they do not carry its id or reference.
            if matches!(stored.kind, EntryKind::Owed | EntryKind::ChannelOrder) {
                entry.reference = None;
                entry.shipment = None;
            }
            entries.push(entry);
        }
    }
    if let Some(order) = order.filter(|order| !order.lines.is_empty()) {
        let sold = |line: &OrderLine| {
            JournalLine::new(line.item_number, line.quantity, -line.quantity.cast_signed(), line.unit_cost)
        };
        let cursor = Cursor { version, step: entries.len() as u32 };
        let mut entry =
            JournalEntry::new(cursor, order.time_ms, EntryKind::Order, order.lines.iter().map(sold).collect());
        entry.order = Some(order.id);
        entries.push(entry);
    }
    entries
}
