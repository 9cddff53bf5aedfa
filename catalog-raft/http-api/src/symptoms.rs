//! The first words of a replica's sentences that tools act on. Released replicas send them too, so they must not change.

/// Begins the reason of `/readyz` while the disk is stalled.
pub const STALLED_DISK: &str = "the disk has not finished a sync";
/// Begins the warning of `/v1/status` about a clock that is far off.
pub const WRONG_CLOCK: &str = "its clock is";
