//! The only module that decides by the sentences of other programs of the store.
//!
//! A replica refuses a handshake or a backup with a text and no code. The previous release reads the same words, so
//! they must not change.

/// Begins the reason with which a halted replica refuses `/readyz` and connections.
pub const HALTED_AT: &str = "halted at";
/// Part of the refusal of a backup while the replica sends another backup.
pub const BUSY: &str = "is making another backup";

/// Whether a replica refused a connection with the reason `why` because it has halted.
pub fn is_halted(why: &str) -> bool {
    why.starts_with(HALTED_AT)
}

/// Whether a replica refused a backup with the reason `why` only because it is sending another one.
pub fn is_busy_with_backup(why: &str) -> bool {
    why.contains(BUSY)
}
