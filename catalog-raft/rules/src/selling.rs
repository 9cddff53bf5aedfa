//! The state in memory besides items and remembered commands: holds, waiting lists, limits, subscriptions and settings.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use catalog_model::{
    CommandId, ItemNumber, OrderId, Revision, Version,
    v2::{Absence, HoldDetails, Shop, TokenHash},
};

use crate::{
    holds::set::{Holds, as_answer},
    rows::{Clock, CustomerLimit, JournalStart, Retention, StoredWebhook},
    waiting::set::Waiting,
};

/// The most that the store's time goes on from one entry to the next, in milliseconds.
pub const LONGEST_STEP_MS: u64 = 2_000;

#[derive(Debug, Default)]
pub(super) struct Selling {
    /// The most holds, with those that have ended and are not forgotten.
    pub max_holds: u64,
    pub clock: Clock,
    pub holds: Holds,
    /// The items that have, or had, a limit for each customer.
    pub limits: BTreeMap<ItemNumber, CustomerLimit>,
    pub shop: Shop,
    pub webhooks: BTreeMap<CommandId, StoredWebhook>,
    pub removed_tokens: BTreeSet<TokenHash>,
    pub voided: Voided,
    /// The most places, counted as the holds are.
    pub max_places: u64,
    /// See `Limits::steps`.
    pub max_steps: usize,
    pub waiting: Waiting,
    pub journal: JournalStart,
    pub shelves_since: Revision,
    pub shipments_since: Option<Version>,
    pub erased_at: Revision,
    pub retention: Option<Retention>,
    pub must_pause_sales: bool,
    /// Set only from [`Catalogue::skip`](crate::Catalogue::skip) to the end of its entry, so it is not stored.
    pub is_skipping: bool,
}

impl Selling {
    /// The hold or place with this id as clients see it, if it is remembered.
    pub fn hold_or_place(&self, id: OrderId) -> Option<Result<HoldDetails, Absence>> {
        match self.holds.get(id) {
            Some(hold) if hold.released => Some(Err(Absence::Released)),
            Some(hold) => Some(Ok(as_answer(id, hold, self.clock.now_ms, &self.shop))),
            None => self.waiting.details(id, &self.shop),
        }
    }

    /// Records an erasure, and has replicas scrub their files without waiting for the end of an erasure by age.
    pub fn request_scrub(&mut self, revision: Revision) {
        self.erased_at = revision;
        if let Some(retention) = &mut self.retention {
            retention.scrub_to = None;
        }
    }

    /// The most units of an item for one customer.
    pub fn limit(&self, item_number: ItemNumber) -> Option<u64> {
        self.limits.get(&item_number)?.units
    }
}

impl Clock {
    /// Moves the store's time on by an entry that was proposed at `time_ms`.
    pub(super) fn advance(&mut self, time_ms: u64) {
        self.now_ms += time_ms.saturating_sub(self.time_ms).min(LONGEST_STEP_MS);
        self.time_ms = time_ms;
    }
}

/// The orders that were cancelled before they were placed, within the dedup window. The ledger has all of them, but is not read
/// for an id that a front end has just made.
#[derive(Debug, Default)]
pub(super) struct Voided {
    ids: BTreeMap<OrderId, Revision>,
    by_revision: VecDeque<(Revision, OrderId)>,
}

impl Voided {
    pub fn contains(&self, id: OrderId) -> bool {
        self.ids.contains_key(&id)
    }

    pub fn insert(&mut self, id: OrderId, revision: Revision) {
        self.ids.insert(id, revision);
        self.by_revision.push_back((revision, id));
    }

    /// Forgets those below the horizon.
    pub fn forget(&mut self, horizon: Revision) {
        let passed = self.by_revision.partition_point(|(revision, _)| *revision < horizon);
        for (_, id) in self.by_revision.drain(..passed) {
            self.ids.remove(&id);
        }
    }
}
