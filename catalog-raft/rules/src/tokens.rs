//! The set of removed API tokens, which only grows. No rule reads it. It is in the state so that backups and the
//! archive include it.

use std::collections::BTreeSet;

use catalog_model::v2::{
    Data, MAX_REMOVED_TOKENS, MAX_TOKENS_IN_REMOVAL, Outcome, RemovedTokenQuery, TokenHash, TokenRemoval,
};

use crate::{catalogue::Catalogue, context::Context, rows::Table};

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
    /// The hashes of all removed tokens, or an empty list if the client already has that many.
    pub fn removed_tokens(&self, query: &RemovedTokenQuery) -> Data {
        let removed = &self.selling.removed_tokens;
        let has_more = removed.len() as u64 > query.known;
        Data::RemovedTokens(if has_more { removed.iter().copied().collect() } else { Vec::new() })
    }
}
