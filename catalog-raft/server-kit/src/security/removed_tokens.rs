//! Exchanges removed tokens with the replicated data. Replicas record the removals of their file there, and every server learns
//! those that its own file lacks, as after a restore with an older one.
//!
//! # Invariants
//!
//! - A removal in the file takes effect without the data, and so without a quorum.
//! - A server accepts no token until it has read the removals of the group that it is connected to.
//! - While the store is at rest, nothing is sent.

use std::{
    sync::{Arc, Weak},
    time::Duration,
};

use catalog_model::{
    CommandId, KeyOrigin, Revision,
    protocol::ReadAt,
    v2::{Action, Command, Data, MAX_TOKENS_IN_REMOVAL, Outcome, ReadScope, RemovedTokenQuery, TokenRemoval},
};
use catalog_net::{client::CatalogClient, next_tick};
use hex::FromHex;
use tokio::time::Instant;

use super::{
    RELOAD_EVERY, Security,
    token_file::{Removals, removals_of},
};

const TIMEOUT: Duration = Duration::from_secs(2);
/// The pause between attempts while tokens wait for the first response.
const RETRY: Duration = Duration::from_millis(50);

/// Why a server does not accept tokens yet.
pub(crate) const UNKNOWN: &str =
    "no replica with data has responded yet, so this server does not know which tokens are removed";

/// What a replica has said.
#[derive(Debug)]
pub struct Recorded {
    revision: Revision,
    /// `None` below the level that records removals.
    pub removals: Option<Removals>,
}

/// The removals in the data; without a quorum, those that any replica has. `None` if no replica with data responds.
pub async fn read(catalog: &CatalogClient) -> Option<Recorded> {
    match read_at(catalog, 0, ReadAt::Linearizable).await {
        // A replica at revision 0 may still be waiting for a restored state.
        None => read_at(catalog, 0, ReadAt::AtLeast(1)).await,
        recorded => recorded,
    }
}

async fn read_at(catalog: &CatalogClient, known: usize, at: ReadAt) -> Option<Recorded> {
    let scope = ReadScope::RemovedTokens(RemovedTokenQuery::new(known as u64));
    let response = catalog.read_v2(None, &scope, at, Instant::now() + TIMEOUT).await.ok()?;
    let removals = match response.data {
        Data::RemovedTokens(hashes) => Some(removals_of(&hashes)),
        Data::UpgradeRequired => None,
        _ => return None,
    };
    Some(Recorded { revision: response.revision, removals })
}

impl Security {
    /// Learns removed tokens from the data. Call it before the server accepts requests.
    pub fn follow_removed_tokens(self: &Arc<Self>, catalog: &CatalogClient) {
        start(self, catalog, false);
    }

    /// As [`Security::follow_removed_tokens`], for a replica, which also records the removals that the data lacks.
    pub fn record_removed_tokens(self: &Arc<Self>, catalog: &CatalogClient) {
        start(self, catalog, true);
    }
}

fn start(security: &Arc<Security>, catalog: &CatalogClient, may_record: bool) {
    if let Some(tokens) = &security.tokens {
        tokens.wait_for_removals_of(catalog.groups());
        tokio::spawn(run(Arc::downgrade(security), catalog.clone(), may_record));
    }
}

async fn run(security: Weak<Security>, catalog: CatalogClient, mut may_record: bool) {
    let mut groups = catalog.groups();
    let mut revision = 0;
    let mut has_level = false;
    while let Some(security) = security.upgrade()
        && let Some(tokens) = &security.tokens
    {
        let group = *groups.borrow_and_update();
        let response = if !tokens.knows_removals() {
            read(&catalog).await
        } else if has_advanced(&catalog, revision) {
            read_at(&catalog, tokens.recorded_count(), ReadAt::AtLeast(revision + 1)).await
        } else {
            None
        };
        if let Some(response) = response.filter(|_| catalog.group() == group) {
            revision = response.revision;
            has_level = response.removals.is_some();
            tokens.learn(group, response.removals.unwrap_or_default());
        }
        if may_record && has_level && record(&catalog, &tokens.pending(), revision).await == Some(Outcome::Invalid) {
            tracing::error!("the data has no room for more removed tokens: only the file of the tokens has the latest");
            may_record = false;
        }
        tokio::select! {
            () = next_tick(if tokens.knows_removals() { RELOAD_EVERY } else { RETRY }) => {}
            Ok(()) = groups.changed() => {}
        }
    }
}

/// Judges by the statuses that the client receives anyway.
fn has_advanced(catalog: &CatalogClient, revision: Revision) -> bool {
    let live = catalog.replicas().filter(|replica| catalog.is_live(replica.id));
    live.filter_map(|replica| catalog.last_status(replica.id)).any(|status| status.applied > revision)
}

/// What is not recorded stays pending, and is submitted again.
async fn record(catalog: &CatalogClient, pending: &[String], revision: Revision) -> Option<Outcome> {
    if pending.is_empty() {
        return None;
    }
    let hashes = pending.iter().take(MAX_TOKENS_IN_REMOVAL).filter_map(|hash| FromHex::from_hex(hash).ok());
    let action = Action::RemoveTokens(TokenRemoval::new(hashes.collect()));
    let command = Command::new(CommandId::new(), KeyOrigin::Made, revision, action);
    let mut submitted = catalog.submit_v2(vec![command], Instant::now() + TIMEOUT).await.ok()?;
    Some(submitted.answers.pop()?.outcome)
}
