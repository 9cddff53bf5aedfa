//! The stock at a past time: the present shelves, minus all changes since then.
//!
//! Working backwards needs no opening balance, which the shelves of an upgraded store do not have. It also reads little
//! for the usual question, which is about the end of last month.

use std::{collections::BTreeMap, io, sync::Arc};

use catalog_model::{
    ItemNumber, Revision,
    protocol::CHUNK,
    v2::{Data, EntryKind, LocationCode, PastShelf, PastStock, PastStockQuery, ShelfChange, Shop},
};

use super::{
    Reports,
    later_changes::{ItemChanges, LaterChanges},
    scan::Span,
};
use crate::{
    currencies::{Era, code_of, currency_of, present_era},
    items::view::View,
    stock::PresentShelves,
    warehouse::locations::{codes_of, main},
};

impl Reports<'_> {
    /// Does one step of a report of past stock, and returns a page with the revision of `present`. The page is empty
    /// until `changes` has reached that revision, which the tables must have too. Returns `None` if `changes` is ahead
    /// of `present`, so that the caller must take newer shelves.
    ///
    /// # Errors
    /// If reading from the disk fails. `InvalidData` if a row is corrupt.
    pub fn past_stock(
        mut self,
        query: &PastStockQuery,
        present: &PresentShelves,
        changes: &mut LaterChanges,
    ) -> io::Result<Option<(Revision, Data)>> {
        self.revision = present.view.applied();
        let is_known = |code| codes_of(&self.shop).contains(code) || self.shop.former_locations.contains(code);
        if !query.location.as_ref().is_none_or(is_known) {
            let mut page = PastStock::new(Vec::new(), None, 100);
            page.is_location_unknown = true;
            return Ok(Some((self.revision, Data::PastStock(Box::new(page)))));
        }
        if changes.is_beyond(self.meta.group, self.revision) {
            return Ok(None);
        }
        let mut page = PastStock::new(Vec::new(), Some(query.after), self.read_later_changes(changes));
        page.is_estimate = self.meta.shelves_since_ms.is_none_or(|since_ms| query.time_ms <= since_ms);
        if page.percent == 100 {
            list_shelves(&mut page, query, present, changes);
            self.name_withdrawn(&mut page.shelves, &present.view);
            page.currency = self.past_currency(query.time_ms, page.is_estimate, changes);
        }
        self.finish(Some((self.revision, Data::PastStock(Box::new(page)))))
    }

    /// Fills in the names and prices of withdrawn items from the journal entries of their withdrawals.
    fn name_withdrawn(&self, shelves: &mut [PastShelf], view: &View) {
        let mut by_revision = BTreeMap::<Revision, BTreeMap<ItemNumber, &mut [PastShelf]>>::new();
        for shelves in shelves.chunk_by_mut(|one, next| one.item_number == next.item_number) {
            let item_number = shelves[0].item_number;
            if let Some(revision) = view.withdrawn_at(item_number) {
                by_revision.entry(revision).or_default().insert(item_number, shelves);
            }
        }
        for (revision, mut unnamed) in by_revision {
            for (_, row) in self.journal_rows(Span::of_revisions(revision..revision + 1)) {
                let withdrawal = row.entries.iter().find(|entry| entry.kind == EntryKind::Withdrawn);
                let Some(line) = withdrawal.and_then(|entry| entry.lines.first()) else { continue };
                let Some((title, options)) = &row.withdrawn else { continue };
                for shelf in unnamed.remove(&line.item_number).into_iter().flatten() {
                    shelf.title = Some(title.clone());
                    shelf.options = options.clone();
                    shelf.sku = line.sku.clone();
                    shelf.unit_cost.get_or_insert(line.unit_cost);
                }
            }
        }
    }

    /// Changes of the currency from below feature level 11 have no time. An estimate therefore takes the currency of
    /// the last journal entry before `time_ms`.
    fn past_currency(&self, time_ms: u64, is_estimate: bool, changes: &LaterChanges) -> Option<Arc<str>> {
        let Shop { former_currencies, currency_changes_ms, .. } = &self.shop;
        let later = currency_changes_ms.iter().filter(|changed_ms| **changed_ms >= time_ms).count();
        let is_dated = !is_estimate || currency_changes_ms.len() == former_currencies.len();
        if is_dated || self.meta.clock.time_ms < time_ms {
            return code_of(&self.shop, present_era(&self.shop) - later as Era);
        }
        let all = Span { backwards: true, ..Span::of_revisions(0..self.revision + 1) };
        let earlier = changes.first.map_or(all, |first| all.after(first));
        let last = earlier.join(self.journal_rows(earlier), self.orders(earlier)).next();
        currency_of(&self.shop, last.map_or(earlier.start, |(version, ..)| version), None)
    }
}

fn list_shelves(page: &mut PastStock, query: &PastStockQuery, present: &PresentShelves, changes: &LaterChanges) {
    let unchanged = ItemChanges::default();
    let limit = CHUNK.min(query.limit as usize);
    for (item_number, now) in &present.items {
        let later = changes.items.get(item_number).unwrap_or(&unchanged);
        let mut shelves = past_shelves(&present.view, *item_number, now, later);
        shelves.retain(|shelf| query.location.as_ref().is_none_or(|code| *code == shelf.location));
        if !page.shelves.is_empty() && page.shelves.len() + shelves.len() > limit {
            return;
        }
        page.shelves.extend(shelves);
        page.next = Some(*item_number);
    }
    page.next.take_if(|last| present.view.numbers_above(*last).next().is_none());
}

fn past_shelves(view: &View, item_number: ItemNumber, now: &[ShelfChange], later: &ItemChanges) -> Vec<PastShelf> {
    if later.was_added {
        return Vec::new();
    }
    let mut figures: BTreeMap<&LocationCode, (i64, i64)> =
        now.iter().map(|shelf| (&shelf.location, (shelf.shelf_change, shelf.committed_change))).collect();
    for (code, shelf_change, committed_change) in &later.shelves {
        let (shelf, committed) = figures.entry(code).or_default();
        *shelf = shelf.wrapping_sub(*shelf_change);
        *committed = committed.wrapping_sub(*committed_change);
    }
    let is_negative = |code: &LocationCode, shelf: i64| shelf < 0 && later.backdated.contains(code);
    figures.retain(|code, (shelf, committed)| *shelf > 0 || *committed > 0 || is_negative(code, *shelf));
    let untracked = later.was_untracked || !view.is_tracked(item_number);
    let is_goods = !view.is_kit(item_number) && !view.is_fee(item_number);
    if figures.is_empty() && (later.was_untracked || (untracked && is_goods)) {
        figures.insert(main(), (0, 0));
    }
    let item = view.item(item_number);
    let profile = view.profiles.get(item_number);
    let shelf_of = |(code, (shelf, committed)): (&LocationCode, (i64, i64))| {
        let is_negative = is_negative(code, shelf);
        // The store shows 0 for a shelf from which more has been shipped than it had recorded.
        let [on_shelf, committed] = [shelf, committed].map(|units| units.max(0).unsigned_abs());
        let mut shelf = PastShelf::new(item_number, code.clone(), on_shelf, committed);
        shelf.unit_cost = later.former_cost.or(item.map(|item| item.cost));
        shelf.title = item.map(|item| item.title.clone());
        shelf.sku = profile.and_then(|profile| profile.sku.clone());
        shelf.options = profile.map(|profile| profile.options.unpack()).unwrap_or_default();
        shelf.untracked = untracked;
        shelf.is_negative = is_negative;
        shelf
    };
    figures.into_iter().map(shelf_of).collect()
}
