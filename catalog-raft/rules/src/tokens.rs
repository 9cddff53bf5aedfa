//! The removed tokens: a set that only grows. No rule reads it. It is here so that backups and the archive have it.

use std::collections::BTreeSet;

use catalog_model::v2::{
    Data, MAX_REMOVED_TOKENS, MAX_TOKENS_IN_REMOVAL, Outcome, RemovedTokenQuery, TokenHash, TokenRemoval,
};

use crate::{catalogue::Catalogue, context::Context, level::Feature, rows::Table};

pub(crate) fn remove(context: &mut Context<'_>, removal: &TokenRemoval) -> Outcome {
    let removed = &mut context.selling.removed_tokens;
    let new: BTreeSet<&TokenHash> = removal.hashes.iter().filter(|hash| !removed.contains(*hash)).collect();
    if removal.hashes.len() > MAX_TOKENS_IN_REMOVAL || removed.len() + new.len() > MAX_REMOVED_TOKENS {
        return Outcome::Invalid;
    }
    for &hash in &new {
        removed.insert(*hash);
        context.changes.selling.change(Table::RemovedTokens, hash, None, Some(&()));
    }
    Outcome::Loaded(new.len() as _)
}

impl Catalogue {
    /// All removed tokens, or none if the client has as many.
    pub fn removed_tokens(&self, query: &RemovedTokenQuery) -> Data {
        if !self.level.has(Feature::RemovedTokens) {
            return Data::UpgradeRequired;
        }
        let removed = &self.selling.removed_tokens;
        let has_more = removed.len() as u64 > query.known;
        Data::RemovedTokens(if has_more { removed.iter().copied().collect() } else { Vec::new() })
    }
}
