//! The first words of a replica's sentences that tools act on. Released replicas send them too, so they must not change.

mod diagnosis;

pub use diagnosis::{Diagnosis, IS_SICK, diagnose};

/// Begins the reason of `/readyz` while the disk is stalled.
pub const STALLED_DISK: &str = "the disk has not finished a sync";
/// Begins the warning of `/v1/status` about a clock that is far off.
pub const WRONG_CLOCK: &str = "its clock is";
/// The reasons of `/readyz` that a replica gives only before it has served for the first time.
pub const NO_MEMBER_YET: &str = "not yet a member of a group";
/// See [`NO_MEMBER_YET`].
pub const NOT_CHECKED_YET: &str = "no other replica has checked this one since it started";
/// Begins the reason with which a halted replica refuses `/readyz` and connections. A handshake's refusal is only text.
pub const HALTED_AT: &str = "halted at";

/// The role and the state of a replica that cannot apply a log entry.
pub const HALTED: &str = "halted";
/// What `status` calls a server that runs but does not serve, unless [`unready_state`] knows more.
pub const UNREADY: &str = "unready";

/// What `status` calls a server whose `/readyz` gives this reason.
pub fn unready_state(why: &str) -> Option<&'static str> {
    // The rest of this reason has a panic's message, which may contain any words.
    if why.starts_with(HALTED_AT) {
        return Some(HALTED);
    }
    let states =
        [(STALLED_DISK, "stalled"), (IS_SICK, "sick"), (NO_MEMBER_YET, "starting"), (NOT_CHECKED_YET, "starting")];
    states.into_iter().find(|(words, _)| why.contains(words)).map(|(_, state)| state)
}

/// Whether a server in this state runs but does not serve.
pub fn is_unready(state: &str) -> bool {
    matches!(state, "starting" | "stalled" | "sick" | HALTED | UNREADY)
}
