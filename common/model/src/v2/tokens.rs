//! Revoked API tokens. The store keeps only their hashes, and never deletes a hash.

use crate::record;

/// The SHA-256 of a token's secret.
pub type TokenHash = [u8; 32];

/// The maximum number of hashes in a [`TokenRemoval`].
pub const MAX_TOKENS_IN_REMOVAL: usize = 1_000;
/// The maximum number of revoked API tokens in a store. All of them must fit into one response.
pub const MAX_REMOVED_TOKENS: usize = 50_000;

record! {
    /// Records that API tokens are permanently revoked. The outcome is `Loaded`, with the number of tokens that were
    /// not already recorded.
    #[non_exhaustive]
    pub struct TokenRemoval: Request {
        /// The hashes of the revoked tokens: at most [`MAX_TOKENS_IN_REMOVAL`].
        hashes: Vec<TokenHash>,
    }
    optional {}
}

record! {
    /// A query for the hashes of the revoked API tokens.
    #[derive(Hash)]
    #[non_exhaustive]
    pub struct RemovedTokenQuery: Request {
        /// The number of revoked tokens that the client has already received from this Raft group. The response is
        /// empty unless the store has more.
        known: u64,
    }
    optional {}
}
