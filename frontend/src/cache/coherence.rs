//! The rules of coherence: whether a read may be answered from the cache, and how new the state of a replica must be.
//!
//! PURE: no tokio, no clock, no I/O. Times are arguments. The entries are in `entries`.
//!
//! The promise, for each item and for reads through this front end: a default read is never older than
//!
//! * a write of the item that was acknowledged here before the read began,
//! * anything that was answered here about the item before the read began,
//! * a write elsewhere that was acknowledged more than the freshness bound ago.
//!
//! Why it holds:
//!
//! 1. *A hit.* An entry is valid at all revisions from its fill up to `position` (see `entries`).
//!    * An earlier answer may come from a replica's state `r`. It was sent only after `position >= r`, or after
//!      `unused_until` was raised to `r`. A hit needs `position >= unused_until`. So the entry is at least as new as
//!      `r`.
//!    * An earlier answer may come from the cache. Then it was valid at a position that is at most the current one.
//!    * An earlier outcome, an acknowledgement or a refusal, was decided at `w`, which may be beyond the position. It
//!      reveals items as they are at `w`. Before it is sent, every key that shows such an item is invalidated at `w`. A
//!      new entry of that key was read at `w` or later. A key that shows a kit also shows its parts.
//!    * `proven` is a time `t` at which a ReadIndex was asked that returned `R <= position`. So the entry includes all
//!      writes that were acknowledged anywhere before `t`, and `t` is at most the freshness bound ago.
//! 2. *A miss* asks a replica for at least `max(position, floor, X-Min-Revision)`. `floor` is at least every revision
//!    at which anything was acknowledged or answered here, and is raised before the answer is sent. `position` covers
//!    the hits and the proof. A read joins a call under way only if that asks for at least as much.
//! 3. *Without a proof of freshness* a read also needs the result of a ReadIndex that was asked after the read began.
//!
//! All numbers only grow. Each is stored before the answer that depends on it is sent, so a read that begins after that
//! answer sees it. `position` is stored after the cache has applied the changes up to it.

use std::sync::atomic::{AtomicU64, Ordering::SeqCst};

use catalog_model::Revision;

/// Microseconds since the start of the front end.
pub type Micros = u64;

/// Who answers a default read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Decision {
    /// The cache, if it has the entry.
    Cache,
    /// A replica, because the cache does not have all necessary changes yet.
    Replica,
    /// A replica, after a ReadIndex, because nothing proves that the cache is fresh.
    Linearizable,
}

/// The numbers of coherence. All requests share them, and none of them ever decreases.
#[derive(Debug)]
pub struct Coherence {
    /// All changes up to this revision have been applied to the cache.
    position: AtomicU64,
    /// The highest revision that was acknowledged or answered here.
    floor: AtomicU64,
    /// No hits until the position has reached this revision.
    unused_until: AtomicU64,
    /// The time for which the position is proven fresh, plus one. 0 before the first proof.
    proven: AtomicU64,
    bound: Micros,
}

impl Coherence {
    /// `bound`: how old a default read may be.
    pub fn new(bound: Micros) -> Self {
        Self {
            position: AtomicU64::new(0),
            floor: AtomicU64::new(0),
            unused_until: AtomicU64::new(0),
            proven: AtomicU64::new(0),
            bound,
        }
    }

    /// All changes up to this revision have been applied to the cache.
    pub fn position(&self) -> Revision {
        self.position.load(SeqCst)
    }

    /// The highest revision that was acknowledged or answered here.
    pub fn floor(&self) -> Revision {
        self.floor.load(SeqCst)
    }

    /// Decides who answers a read that begins at `now`.
    pub fn decide(&self, now: Micros, min_revision: Revision) -> Decision {
        if !self.is_fresh(now) {
            return Decision::Linearizable;
        }
        // `unused_until` is loaded before the position. If it is raised in between, the answer that raised it has not
        // been sent yet.
        let required = self.unused_until.load(SeqCst).max(min_revision);
        if self.position() < required { Decision::Replica } else { Decision::Cache }
    }

    /// The least revision for a read that begins now and asks a replica.
    pub fn need(&self, min_revision: Revision) -> Revision {
        self.position().max(self.floor()).max(min_revision)
    }

    /// Whether the position was proven fresh within the bound.
    pub fn is_fresh(&self, now: Micros) -> bool {
        match self.proven.load(SeqCst).checked_sub(1) {
            Some(proven) => now.saturating_sub(proven) <= self.bound,
            None => false,
        }
    }

    /// Time from the last proof of freshness to `now`. `None` before the first proof.
    pub fn proof_age(&self, now: Micros) -> Option<Micros> {
        Some(now.saturating_sub(self.proven.load(SeqCst).checked_sub(1)?))
    }

    /// Notes that the cache has applied all changes up to `upto`.
    pub fn advance(&self, upto: Revision) {
        self.position.fetch_max(upto, SeqCst);
    }

    /// Call it before sending an answer that was decided or read at `revision`.
    pub fn raise_floor(&self, revision: Revision) {
        self.floor.fetch_max(revision, SeqCst);
    }

    /// Call it before sending an answer that was read at `revision`, if the position has not reached that revision.
    pub fn answer_beyond(&self, revision: Revision) {
        self.unused_until.fetch_max(revision, SeqCst);
    }

    /// Notes that a ReadIndex asked at `asked` returned `index`. Returns whether that proves the position fresh at that time.
    pub fn prove(&self, asked: Micros, index: Revision) -> bool {
        let proves = self.position() >= index;
        if proves {
            self.proven.fetch_max(asked + 1, SeqCst);
        }
        proves
    }
}

#[cfg(test)]
mod model;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_is_fresh_before_the_first_proof() {
        let coherence = Coherence::new(1000);
        assert_eq!(coherence.decide(0, 0), Decision::Linearizable);
    }

    #[test]
    fn freshness_is_measured_from_the_time_of_asking() {
        let coherence = Coherence::new(1000);
        assert!(!coherence.prove(50, 7), "the position is not there yet");
        coherence.advance(7);
        assert!(coherence.prove(50, 7));
        assert_eq!(coherence.decide(1050, 0), Decision::Cache);
        assert_eq!(coherence.decide(1051, 0), Decision::Linearizable);
        assert!(coherence.prove(20, 7), "a late answer to an earlier question does not revoke the proof");
        assert!(coherence.is_fresh(1050));
    }

    #[test]
    fn there_is_no_hit_before_the_position_reaches_the_required_revision() {
        let coherence = Coherence::new(1000);
        coherence.advance(5);
        assert!(coherence.prove(0, 5));
        assert_eq!(coherence.decide(1, 6), Decision::Replica);
        coherence.answer_beyond(8);
        assert_eq!(coherence.decide(1, 0), Decision::Replica);
        coherence.advance(8);
        assert_eq!(coherence.decide(1, 6), Decision::Cache);
    }

    #[test]
    fn a_miss_needs_everything_that_was_answered() {
        let coherence = Coherence::new(1000);
        coherence.advance(5);
        assert_eq!(coherence.need(0), 5);
        coherence.raise_floor(9);
        assert_eq!((coherence.need(0), coherence.need(11)), (9, 11));
    }
}
