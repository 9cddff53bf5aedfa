//! Removed tokens. The data has only their hashes, and never forgets one.

use crate::record;

/// The SHA-256 of a token's secret.
pub type TokenHash = [u8; 32];

/// The most hashes in a [`TokenRemoval`].
pub const MAX_TOKENS_IN_REMOVAL: usize = 1_000;
/// The most removed tokens in a store. One response has them all.
pub const MAX_REMOVED_TOKENS: usize = 50_000;

record! {
    /// Records that tokens are removed for good. Its outcome is `Loaded`, with the number of those that are new.
    #[non_exhaustive]
    pub struct TokenRemoval: Request {
        /// At most [`MAX_TOKENS_IN_REMOVAL`].
        hashes: Vec<TokenHash>,
    }
    optional {}
}

record! {
    /// Asks for the removed tokens.
    #[derive(Hash)]
    #[non_exhaustive]
    pub struct RemovedTokenQuery: Request {
        /// How many the client has from this group. Unless there are more, the response has none.
        known: u64,
    }
    optional {}
}
