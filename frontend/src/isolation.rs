//! Detects that a front end has been cut off from the replicas for a while. The front end then rejects requests at
//! once, so that its clients switch to another front end.
//!
//! Otherwise a request waits until its deadline, which lets it survive an election or a restart. If the store has only
//! one front end, requests always wait, because clients have no alternative.

use std::{
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use catalog_model::protocol::Refusal;
use catalog_net::client::CatalogClient;
use tokio::time::Instant;

/// How long after the first failed request to the leader new requests still wait instead of being rejected at once.
const GRACE: Duration = Duration::from_secs(2);

#[derive(Debug)]
pub struct Isolation {
    catalog: CatalogClient,
    is_sole: bool,
    failing_since: Mutex<Option<Instant>>,
}

impl Isolation {
    pub fn new(catalog: CatalogClient, frontends: usize) -> Self {
        Self { catalog, is_sole: frontends <= 1, failing_since: Mutex::default() }
    }

    /// Records whether the latest ReadIndex request was answered by a leader with a majority.
    pub fn note(&self, has_responded: bool) {
        let mut since = self.failing_since();
        *since = (!has_responded).then(|| since.unwrap_or_else(Instant::now));
    }

    pub fn check(&self) -> Result<(), Refusal> {
        if self.is_sole || self.failing_since().is_none_or(|since| since.elapsed() < GRACE) {
            return Ok(());
        }
        let all = self.catalog.replicas().count();
        match self.catalog.replicas().filter(|replica| self.catalog.is_live(replica.id)).count() {
            live if live > all / 2 => Ok(()),
            live => Err(Refusal::Unavailable(format!(
                "this front end reaches no quorum, only {live} of {all} replicas: try another front end"
            ))),
        }
    }

    fn failing_since(&self) -> MutexGuard<'_, Option<Instant>> {
        self.failing_since.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
