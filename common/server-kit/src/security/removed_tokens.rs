//! Synchronizes the list of removed tokens with the replicated data. Replicas record the removals from their token file
//! in the data. Every server reads the removals that its own file lacks, for example after a restore with an older
//! file.
//!
//! # Invariants
//!
//! - A removal in the token file takes effect without the replicated data, and so without a quorum.
//! - A server accepts no token until it has read the removals of the Raft group that it is connected to.
//! - While the store is idle, this module sends no requests.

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
/// The pause between attempts to read the removed tokens, while the server still refuses all tokens for lack of that
/// list.
const RETRY: Duration = Duration::from_millis(50);

/// The error message of a server that refuses all tokens because it has not yet read which are removed.
pub(crate) const UNKNOWN: &str =
    "no replica with data has responded yet, so this server does not know which tokens are removed";

/// The removed tokens that a replica reported from the replicated data.
#[derive(Debug)]
pub struct Recorded {
    revision: Revision,
    /// The hashes of the removed tokens.
    pub removals: Removals,
}

/// Reads the removed tokens from the replicated data. Without a quorum, accepts any replica's possibly stale list.
/// Returns `None` if no replica with data responds.
pub async fn read(catalog: &CatalogClient) -> Option<Recorded> {
    match read_at(catalog, 0, ReadAt::Linearizable).await {
        // Require revision 1 or later, because a replica at revision 0 may still be waiting for a restored state.
        None => read_at(catalog, 0, ReadAt::AtLeast(1)).await,
        recorded => recorded,
    }
}

async fn read_at(catalog: &CatalogClient, known: usize, at: ReadAt) -> Option<Recorded> {
    let scope = ReadScope::RemovedTokens(RemovedTokenQuery::new(known as u64));
    let response = catalog.read_v2(None, &scope, at, Instant::now() + TIMEOUT).await.ok()?;
    let Data::RemovedTokens(hashes) = response.data else { return None };
    Some(Recorded { revision: response.revision, removals: removals_of(&hashes) })
}

impl Security {
    /// Starts a task that keeps reading removed tokens from the replicated data. Call this before accepting requests.
    pub fn follow_removed_tokens(self: &Arc<Self>, catalog: &CatalogClient) {
        start(self, catalog, false);
    }

    /// Like [`Security::follow_removed_tokens`], but for a replica: the task also writes the token file's removals to
    /// the replicated data.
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
        if catalog.group() == group
            && let Some(response) = response
        {
            revision = response.revision;
            tokens.learn(group, response.removals);
        }
        if may_record && revision > 0 && record(&catalog, &tokens.pending(), revision).await == Some(Outcome::Invalid) {
            tracing::error!(
                "the data has no room for more removed tokens: keep the token file, which alone has the latest"
            );
            may_record = false;
        }
        tokio::select! {
            () = next_tick(if tokens.knows_removals() { RELOAD_EVERY } else { RETRY }) => {}
            Ok(()) = groups.changed() => {}
        }
    }
}

/// Whether any live replica has applied more than `revision`. Uses the statuses that the client has already received.
fn has_advanced(catalog: &CatalogClient, revision: Revision) -> bool {
    let live = catalog.replicas().filter(|replica| catalog.is_live(replica.id));
    live.filter_map(|replica| catalog.last_status(replica.id)).any(|status| status.applied > revision)
}

/// Submits the `pending` token removals to the store. Removals that are not recorded stay pending, and are retried
/// later.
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
