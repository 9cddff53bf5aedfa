//! The first words of a replica's sentences that tools act on. Released replicas send them too, so they must not change.

/// Begins the reason of `/readyz` while the disk is stalled.
pub const STALLED_DISK: &str = "the disk has not finished a sync";
/// Begins the warning of `/v1/status` about a clock that is far off.
pub const WRONG_CLOCK: &str = "its clock is";
/// Follows the name of a replica whose machine or network is sick, in `/readyz` and in warnings.
pub const IS_SICK: &str = "is sick:";

/// What `status` calls a server whose `/readyz` gives this reason, unless it may just be starting.
pub fn unready_state(why: &str) -> Option<&'static str> {
    if why.starts_with(STALLED_DISK) { Some("stalled") } else { why.contains(IS_SICK).then_some("sick") }
}
