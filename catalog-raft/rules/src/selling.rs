//! The in-memory state other than items and deduplication records: holds, waiting lists, purchase limits, webhooks and
//! settings.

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

/// The most that the store's clock advances from one log entry to the next, in milliseconds.
pub const LONGEST_STEP_MS: u64 = 2_000;

#[derive(Debug, Default)]
pub(super) struct Selling {
    /// The maximum number of holds, including ended holds that are still in their grace period.
    pub max_holds: u64,
    pub clock: Clock,
    pub holds: Holds,
    /// The items that have, or once had, a per-customer purchase limit.
    pub limits: BTreeMap<ItemNumber, CustomerLimit>,
    pub shop: Shop,
    pub webhooks: BTreeMap<CommandId, StoredWebhook>,
    pub removed_tokens: BTreeSet<TokenHash>,
    pub voided: Voided,
    /// The maximum number of waiting-list entries, including ended entries that are still in their grace period.
    pub max_places: u64,
    /// See `Limits::steps`.
    pub max_steps: usize,
    pub waiting: Waiting,
    pub journal: JournalStart,
    pub shelves_since: Revision,
    pub shelves_since_ms: Option<u64>,
    pub shipments_since: Option<Version>,
    pub erased_at: Revision,
    pub retention: Option<Retention>,
    pub is_just_restored: bool,
    pub is_closed: bool,
    /// Whether the current log entry follows a [`Catalogue::skip`](crate::Catalogue::skip). It is reset when that entry
    /// ends, so it is not stored.
    pub is_skipping: bool,
}

impl Selling {
    /// The shop's settings as clients see them. `closed` is not in the stored row, so that a restore changes no hash.
    pub fn shop_as_answer(&self) -> Shop {
        let mut shop = self.shop.clone();
        shop.closed = self.is_closed;
        shop
    }

    /// The hold or waiting-list entry with this id as clients see it, or the reason why it is gone. `None` if the id is
    /// unknown.
    pub fn hold_or_place(&self, id: OrderId) -> Option<Result<HoldDetails, Absence>> {
        match self.holds.get(id) {
            Some(hold) if hold.released => Some(Err(Absence::Released)),
            Some(hold) => Some(Ok(as_answer(id, hold, self.clock.now_ms, &self.shop))),
            None => self.waiting.details(id, &self.shop),
        }
    }

    /// Records an erasure at `revision`, so that replicas rewrite their files without waiting for a running erasure by
    /// age to end.
    pub fn request_scrub(&mut self, revision: Revision) {
        self.erased_at = revision;
        if let Some(retention) = &mut self.retention {
            retention.scrub_to = None;
        }
    }

    /// The item's purchase limit: the maximum number of units per customer.
    pub fn limit(&self, item_number: ItemNumber) -> Option<u64> {
        self.limits.get(&item_number)?.units
    }
}

impl Clock {
    /// Advances the store's clock for a log entry that was proposed at `time_ms`.
    pub(super) fn advance(&mut self, time_ms: u64) {
        self.now_ms += time_ms.saturating_sub(self.time_ms).min(LONGEST_STEP_MS);
        self.time_ms = time_ms;
    }
}

/// The order ids that were cancelled before any order used them, within the deduplication window. The ledger has all
/// such ids, but it is not read for an id that a front end has just generated.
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

    /// Drops the ids that were voided at a revision below `horizon`.
    pub fn forget(&mut self, horizon: Revision) {
        let passed = self.by_revision.partition_point(|(revision, _)| *revision < horizon);
        for (_, id) in self.by_revision.drain(..passed) {
            self.ids.remove(&id);
        }
    }
}
