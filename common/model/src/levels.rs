//! The feature levels that running programs can have: the previous release's level, and this release's.
//!
//! Earlier levels exist only in stored data. The rules still apply log entries of those levels, but no server serves a
//! store or a peer that has one.

/// The feature level of this release, which its programs announce. They can decode all variants up to this level.
pub const NEWEST_LEVEL: u8 = 12;
/// The feature level of the previous release: the lowest level of a store that serves, or of a peer that is accepted.
pub const OLDEST_LIVE_LEVEL: u8 = 11;
/// The release whose feature level is [`OLDEST_LIVE_LEVEL`].
const PREVIOUS_RELEASE: &str = "1.5.0";

const _: () = assert!(OLDEST_LIVE_LEVEL + 1 >= NEWEST_LEVEL, "only two levels are live: raise OLDEST_LIVE_LEVEL");

/// The reason for refusing `peer`, which has announced a `level` below [`OLDEST_LIVE_LEVEL`], or none.
pub fn too_old(peer: &str, level: Option<u8>) -> String {
    let level = level.map(|level| format!(", of level {level}")).unwrap_or_default();
    format!(
        "{peer} runs a release before {PREVIOUS_RELEASE}{level}: upgrade to {PREVIOUS_RELEASE} first, or stop all \
         servers and start them with the new version; see docs/operator/upgrade.md"
    )
}

/// A difference between the two live levels. Code that treats a store or a peer of the previous release differently
/// declares a gate as a constant, and never compares levels itself.
///
/// The constant stops compiling once [`OLDEST_LIVE_LEVEL`] reaches its level, so the compiler names each branch that
/// only old programs would need.
#[derive(Debug, Clone, Copy)]
pub struct Gate(u8);

impl Gate {
    /// The gate of something that programs have from `level` on. Give the level as a number, so that it does not move
    /// with the next release.
    ///
    /// # Panics
    /// If every live program has that level. In a constant, that is a compile error.
    pub const fn since(level: u8) -> Self {
        assert!(level > OLDEST_LIVE_LEVEL, "every live program has this level: delete the gate and its old branch");
        Self(level)
    }

    /// Whether a store or a peer of feature level `level` has what this gate stands for.
    pub const fn is_open_at(self, level: u8) -> bool {
        level >= self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gate_tells_the_two_live_levels_apart() {
        let gate = Gate::since(NEWEST_LEVEL);
        assert_eq!([OLDEST_LIVE_LEVEL, NEWEST_LEVEL].map(|level| gate.is_open_at(level)), [false, true]);
    }

    #[test]
    #[should_panic(expected = "delete the gate and its old branch")]
    fn a_gate_expires_when_the_floor_reaches_it() {
        Gate::since(OLDEST_LIVE_LEVEL);
    }
}
