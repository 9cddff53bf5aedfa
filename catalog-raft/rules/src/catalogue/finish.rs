//! Turns the changes of a log entry into its rows, its events and the new hashes.

use catalog_model::v2::Answer;

use super::{Applied, Catalogue};
use crate::{
    entry_changes::EntryChanges,
    items::{
        events::{EncodedEvent, EventEncoder},
        stock_event::stock_event,
    },
    rows::{self, RowWrite},
};

const HAS_ROW: &str = "a touched item has a row, and rows are never removed";

impl Catalogue {
    /// Finishes the log entry: builds its event and its rows, updates the hashes, and drops the deduplication records
    /// that have expired.
    pub(super) fn finish(&mut self, mut changes: EntryChanges, answers: Vec<Answer>) -> Applied {
        let index = changes.version.revision;
        let event = self.finish_items(&mut changes);
        for write in rows::put_orders(&changes.placed) {
            self.hashes.orders = self.hashes.orders.wrapping_add(write.hash());
            changes.rows.push(write);
        }
        changes.rows.extend(changes.placed.iter().map(|order| rows::put_order_id(order)));
        self.orders += changes.placed.iter().filter(|order| !order.lines.is_empty()).count() as u64;
        self.orders += changes.channel_orders;
        for (order, is_left) in &changes.unshipped {
            let key = rows::version_key(*order);
            changes.rows.push(if *is_left {
                rows::put_unshipped(&key)
            } else {
                RowWrite::delete(rows::Table::Unshipped, &key)
            });
        }
        for (version, row) in &changes.journal {
            changes.selling.change(rows::Table::Journal, &rows::version_key(*version), None, Some(row));
        }
        let selling_rows = std::mem::take(&mut changes.selling).finish(&mut self.hashes.selling);
        let stock = stock_event(&self.view, &mut changes, &selling_rows);
        changes.rows.extend(selling_rows);
        if !changes.others.is_empty() {
            let write = rows::put_dedup(index, &changes.others);
            let hash = write.hash();
            self.hashes.dedup = self.hashes.dedup.wrapping_add(hash);
            self.window.stored(index, hash);
            changes.rows.push(write);
        }
        for (revision, hash) in self.window.forget(index) {
            self.hashes.dedup = self.hashes.dedup.wrapping_sub(hash);
            changes.rows.push(rows::delete_dedup(revision));
        }
        self.selling.voided.forget(self.window.horizon());
        while let Some((since, item_number)) = self.write_back.next_before(self.window.horizon()) {
            // Check with `kept` first, because `kept_mut` copies the item's page if a reader holds a snapshot.
            if self.view.kept(item_number).is_some_and(|kept| kept.dirty_since == since) {
                let kept = self.view.kept_mut(item_number).expect(HAS_ROW);
                kept.dirty_since = 0;
                changes.rows.push(rows::put_item(item_number, kept.row()));
            }
        }
        debug_assert!(
            changes.rows.iter().all(|row| row.table().spec().since <= changes.level),
            "a row of a later level"
        );
        self.view.applied = index;
        let EntryChanges { notes, placed, rows, ended_holds, waiting, erased, paused, .. } = changes;
        Applied { answers, notes, event, stock, placed, rows, ended_holds, waiting, erased, paused }
    }

    /// Updates the hash of each item that the log entry changed, and builds the event for watchers. An item's row is
    /// written at once unless the only change was a sale; those rows are written back later.
    fn finish_items(&mut self, changes: &mut EntryChanges) -> Option<EncodedEvent> {
        let index = changes.version.revision;
        let (touched, rewritten) = changes.take_touched();
        let mut rewritten = rewritten.into_iter().peekable();
        let mut write = RowWrite::of_items();
        let mut event = EventEncoder::new(index, touched.len());
        for item_number in touched {
            let kept = self.view.changed_mut(item_number, index).expect(HAS_ROW);
            write.put_instead(&rows::item_key(item_number), kept.row());
            let hash = write.hash();
            let old_hash = kept.replace_hash(hash);
            self.hashes.items = self.hashes.items.wrapping_add(hash).wrapping_sub(old_hash);
            if let Some((_, before)) = rewritten.next_if(|(next, _)| *next == item_number) {
                event.rewritten(item_number, before, kept.row(), &write);
                kept.dirty_since = 0;
                changes.rows.push(write.clone());
                continue;
            }
            event.sold(&write);
            if kept.dirty_since == 0 {
                kept.dirty_since = index;
                self.write_back.lacks(index, item_number);
            }
        }
        event.finish()
    }
}
