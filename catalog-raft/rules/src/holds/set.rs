//! The holds in memory, indexed by id and by end time.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Bound::{Excluded, Unbounded},
};

use catalog_model::{
    Hold, ItemNumber, OrderId,
    v2::{HoldDetails, LocationCode, MAIN, MAX_GRACE_SECONDS, Shop},
};

use super::tally::Tally;
use crate::{
    currencies::currency_of,
    rows::StoredHold,
    stock::Permit,
    units::{Units, kits_in},
    warehouse::locations::or_main,
};

/// Extra time that every hold gets, so that a single jump of a leader's clock ends no hold early.
pub(crate) const SLACK_MS: u64 = 2_000;

/// All live holds, and the ended holds that are still in their grace period.
#[derive(Debug, Default)]
pub(crate) struct Holds {
    /// The live holds. They are separate from the ended holds, so that a scan need not skip three days of ended holds.
    /// The values are boxed because B-tree nodes are half empty.
    live_by_id: BTreeMap<OrderId, Box<StoredHold>>,
    ended_by_id: BTreeMap<OrderId, Box<StoredHold>>,
    /// The live holds, ordered by the store's time at which they end.
    live: BTreeSet<(u64, OrderId)>,
    /// Holds that have ended, by the end of their grace period.
    ended: BTreeSet<(u64, OrderId)>,
    /// The units in live holds, by item.
    held: BTreeMap<ItemNumber, u64>,
    /// The units in live holds at locations other than `main`, by item and location.
    elsewhere: BTreeMap<ItemNumber, BTreeMap<LocationCode, u64>>,
    /// The number of kit lines in live holds.
    kit_lines: usize,
    /// The numbers of live holds and held units for each API token.
    pub by_token: Tally,
}

impl Holds {
    pub fn get(&self, id: OrderId) -> Option<&StoredHold> {
        self.live_by_id.get(&id).or_else(|| self.ended_by_id.get(&id)).map(Box::as_ref)
    }

    /// The number of holds that have not ended.
    pub fn live(&self) -> usize {
        self.live.len()
    }

    /// The number of holds, including ended holds.
    pub fn len(&self) -> usize {
        self.live.len() + self.ended.len()
    }

    /// The units in holds, for each item that has any.
    pub fn held_items(&self) -> impl Iterator<Item = (ItemNumber, u64)> {
        self.held.iter().map(|(item_number, units)| (*item_number, *units))
    }

    /// The number of units of an item that are in live holds.
    pub fn held(&self, item_number: ItemNumber) -> u64 {
        self.held.get(&item_number).copied().unwrap_or(0)
    }

    /// The item's held units at each location other than `main` that has any.
    pub fn held_elsewhere(&self, item_number: ItemNumber) -> impl Iterator<Item = (&LocationCode, u64)> {
        self.elsewhere.get(&item_number).into_iter().flatten().map(|(code, units)| (code, *units))
    }

    pub fn held_at(&self, item_number: ItemNumber, code: &str) -> u64 {
        let others = self.held_elsewhere(item_number).filter(|(other, _)| code == MAIN || ***other == *code);
        let units = others.map(|(_, units)| units).sum();
        if code == MAIN { self.held(item_number) - units } else { units }
    }

    /// The lowest-numbered item with held units at the location `code`, which must not be `main`.
    pub fn first_at(&self, code: &str) -> Option<ItemNumber> {
        self.elsewhere.iter().find(|(_, held)| held.contains_key(code)).map(|(item_number, _)| *item_number)
    }

    /// The store's time at which the next live hold ends.
    pub fn next_end(&self) -> Option<u64> {
        self.live.first().map(|(ends_ms, _)| *ends_ms)
    }

    /// The live hold that ends first, if it ends at or before `now_ms`.
    pub fn next_due(&self, now_ms: u64) -> Option<OrderId> {
        self.live.first().filter(|(ends_ms, _)| *ends_ms <= now_ms).map(|(_, id)| *id)
    }

    /// The earliest end of a grace period among the ended holds, and the id of that hold.
    pub fn next_to_forget(&self) -> Option<(u64, OrderId)> {
        self.ended.first().copied()
    }

    /// Holds that have not ended, with ids above `after`.
    pub fn live_after(&self, after: Option<OrderId>) -> impl Iterator<Item = (OrderId, &StoredHold)> {
        self.live_by_id.range((after.map_or(Unbounded, Excluded), Unbounded)).map(|(id, hold)| (*id, &**hold))
    }

    /// The ended holds with ids above `after`.
    pub fn ended_after(&self, after: Option<OrderId>) -> impl Iterator<Item = (OrderId, &StoredHold)> {
        self.ended_by_id.range((after.map_or(Unbounded, Excluded), Unbounded)).map(|(id, hold)| (*id, &**hold))
    }

    /// The live holds that contain any of `items`, newest first. Scans all live holds: only rare edits need this, and
    /// an index would slow every checkout.
    pub fn newest_with(&self, items: &BTreeSet<ItemNumber>) -> Vec<OrderId> {
        if !items.iter().any(|item_number| self.kit_lines > 0 || self.held.contains_key(item_number)) {
            return Vec::new();
        }
        let found = self.live_after(None).filter(|(_, hold)| {
            hold.lines.iter().any(|line| items.contains(&line.item_number))
                || kits_in(hold.terms.as_deref()).any(|kit| items.contains(&kit.item_number))
        });
        let mut found: Vec<_> = found.map(|(id, hold)| (hold.version, id)).collect();
        found.sort_unstable();
        found.into_iter().rev().map(|(_, id)| id).collect()
    }

    /// Adds a hold. No hold with this `id` may exist yet.
    pub fn put(&mut self, id: OrderId, hold: StoredHold, _: Permit) {
        if hold.has_ended {
            self.ended.insert((hold.grace_ends_ms(), id));
            self.ended_by_id.insert(id, Box::new(hold));
        } else {
            self.live.insert((hold.ends_ms, id));
            self.by_token.add(&hold.by, &hold.lines);
            self.kit_lines += kits_in(hold.terms.as_deref()).count();
            for line in &hold.lines {
                *self.held.entry(line.item_number).or_default() += line.quantity;
            }
            for units in hold.from.iter().filter(|units| *units.location != *MAIN) {
                *self.elsewhere.entry(units.item_number).or_default().entry(units.location.clone()).or_default() +=
                    units.quantity;
            }
            self.live_by_id.insert(id, Box::new(hold));
        }
    }

    pub fn remove(&mut self, id: OrderId, _: Permit) -> Option<StoredHold> {
        let Some(hold) = self.live_by_id.remove(&id) else {
            let hold = self.ended_by_id.remove(&id)?;
            self.ended.remove(&(hold.grace_ends_ms(), id));
            return Some(*hold);
        };
        self.live.remove(&(hold.ends_ms, id));
        self.by_token.subtract(&hold.by, &hold.lines);
        self.kit_lines -= kits_in(hold.terms.as_deref()).count();
        for line in &hold.lines {
            let held = self.held(line.item_number);
            if held > line.quantity {
                self.held.insert(line.item_number, held - line.quantity);
            } else {
                self.held.remove(&line.item_number);
            }
        }
        for units in &hold.from {
            let Some(held) = self.elsewhere.get_mut(&units.item_number) else { continue };
            held.entry(units.location.clone()).and_modify(|held| *held -= units.quantity);
            held.retain(|_, held| *held > 0);
            if held.is_empty() {
                self.elsewhere.remove(&units.item_number);
            }
        }
        Some(*hold)
    }
}

impl StoredHold {
    /// The number of units of an item in this hold.
    pub(crate) fn units_of(&self, item_number: ItemNumber) -> u64 {
        self.lines.iter().filter(|row| row.item_number == item_number).map(|row| row.quantity).sum()
    }

    /// The number of units of an item that this hold takes from the locations for which `is_wanted` is true.
    pub(crate) fn units_at(&self, item_number: ItemNumber, is_wanted: impl Fn(&str) -> bool) -> u64 {
        if self.from.is_empty() {
            return if is_wanted(MAIN) { self.units_of(item_number) } else { 0 };
        }
        let wanted = self.from.iter().filter(|units| units.item_number == item_number && is_wanted(&units.location));
        wanted.map(|units| units.quantity).sum()
    }

    fn grace_ends_ms(&self) -> u64 {
        self.ends_ms.saturating_add(u64::from(self.grace_seconds.unwrap_or(MAX_GRACE_SECONDS)) * 1000)
    }
}

/// Converts a stored hold into the form that clients see, with the time left at `now_ms`.
pub(crate) fn as_answer(id: OrderId, hold: &StoredHold, now_ms: u64, shop: &Shop) -> HoldDetails {
    let StoredHold { version, time_ms, ref lines, ref buyer, ends_ms, has_ended, .. } = *hold;
    let left_ms = if has_ended { 0 } else { ends_ms.saturating_sub(now_ms + SLACK_MS) };
    let mut details =
        HoldDetails::new(Hold { id, version, time_ms, lines: lines.clone(), buyer: buyer.clone(), left_ms });
    details.is_overdue = left_ms == 0 && !has_ended;
    details.skus = hold.skus.to_vec();
    details.by.clone_from(&hold.by);
    details.terms.clone_from(&hold.terms);
    details.options = hold.options.to_vec();
    details.currency = currency_of(shop, version, hold.currency_era);
    if shop.had_locations_at(version) {
        details.from = or_main(&hold.from, &Units::of_rows(lines));
    }
    details.ticket = hold.claim.as_ref().map(|claim| claim.ticket);
    details
}
