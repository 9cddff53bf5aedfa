//! The rules of cache coherence: whether the cache may serve a read, and which revision a replica must have otherwise.
//!
//! PURE: no tokio, no clock, no I/O. Times are arguments. The entries are in `entries`.
//!
//! The guarantee, for each item: a default (non-linearizable) read through this front end is never older than
//!
//! * a write of the item that this front end acknowledged before the read began,
//! * any response about the item that this front end sent before the read began,
//! * a write that another server acknowledged more than the freshness bound ago.
//!
//! Why the guarantee holds:
//!
//! 1. *A hit.* An entry is valid at all revisions from its fill up to `position` (see `entries`).
//!    * An earlier answer may come from a replica's state `r`. It was sent only after `position >= r`, or after
//!      `unused_until` was raised to `r`. A hit needs `position >= unused_until`. So the entry is at least as new as
//!      `r`.
//!    * An earlier answer may come from the cache. Then it was valid at a position that is at most the current one.
//!    * An earlier outcome, an acknowledgement or a refusal, was decided at `w`, which may be beyond the position. It
//!      reveals items as they are at `w`. Before it is sent, every key that shows such an item is invalidated at `w`. A
//!      new entry of that key was read at `w` or later. A key that shows a kit also shows its parts.
//!    * `proven` is a time `t` at which a ReadIndex was sent that returned `R <= position`. So the entry includes all
//!      writes that were acknowledged anywhere before `t`, and `t` is at most the freshness bound ago.
//! 2. *A miss* asks a replica for at least `max(position, floor, X-Min-Revision)`. `floor` is at least every revision
//!    at which anything was acknowledged or answered here, and is raised before the answer is sent. `position` covers
//!    the hits and the proof. A read shares a request in flight only if that request's revision is high enough.
//! 3. *Without a proof of freshness* a read also needs the result of a ReadIndex that was sent after the read began.
//!
//! All of these values only grow. Each value is stored before the response that depends on it is sent, so a read that
//! begins after that response sees the value. `position` is stored after the cache has applied the changes up to it.

use std::sync::atomic::{AtomicU64, Ordering::SeqCst};

use catalog_model::Revision;

/// Microseconds since the front end started.
pub type Micros = u64;

/// How to serve a read that does not ask to be linearizable.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Decision {
    /// Serve the read from the cache, if the cache has the entry.
    Cache,
    /// Read from a replica, because the cache has not applied all required changes yet.
    Replica,
    /// Get a Raft ReadIndex and then read from a replica, because the cache has no recent proof of freshness.
    Linearizable,
}

/// The revisions and times that decide whether the cache may serve a read. All requests share these values, and no
/// value ever decreases.
#[derive(Debug)]
pub struct Coherence {
    /// All changes up to this revision have been applied to the cache.
    position: AtomicU64,
    /// The highest revision of any write that this front end has acknowledged, or any read that it has answered.
    floor: AtomicU64,
    /// The cache serves no hits until `position` has reached this revision.
    unused_until: AtomicU64,
    /// The latest time at which the cache is proven to have had all acknowledged writes, plus one. 0 before the first
    /// proof.
    proven: AtomicU64,
    bound: Micros,
}

impl Coherence {
    /// `bound` is the maximum staleness of a read that does not ask to be linearizable.
    pub fn new(bound: Micros) -> Self {
        Self {
            position: AtomicU64::new(0),
            floor: AtomicU64::new(0),
            unused_until: AtomicU64::new(0),
            proven: AtomicU64::new(0),
            bound,
        }
    }

    /// The revision up to which all changes have been applied to the cache.
    pub fn position(&self) -> Revision {
        self.position.load(SeqCst)
    }

    /// The highest revision of any write that this front end has acknowledged, or any read that it has answered.
    pub fn floor(&self) -> Revision {
        self.floor.load(SeqCst)
    }

    /// Decides whether the cache or a replica serves a non-linearizable read that begins at `now`.
    pub fn decide(&self, now: Micros, min_revision: Revision) -> Decision {
        if !self.is_fresh(now) {
            return Decision::Linearizable;
        }
        // Load `unused_until` before the position. If `unused_until` is raised in between, the response that raised it
        // had not been sent when this read began, so this read may ignore it.
        let required = self.unused_until.load(SeqCst).max(min_revision);
        if self.position() < required { Decision::Replica } else { Decision::Cache }
    }

    /// The minimum revision that a replica must have to serve a read that begins now.
    pub fn need(&self, min_revision: Revision) -> Revision {
        self.position().max(self.floor()).max(min_revision)
    }

    /// Whether the cache's last proof of freshness is at most `bound` old.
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

    /// Records that the cache has applied all changes up to `upto`.
    pub fn advance(&self, upto: Revision) {
        self.position.fetch_max(upto, SeqCst);
    }

    /// Makes later reads from replicas require at least `revision`. Call this before sending a response that was
    /// decided or read at `revision`.
    pub fn raise_floor(&self, revision: Revision) {
        self.floor.fetch_max(revision, SeqCst);
    }

    /// Disables cache hits until the cache has applied all changes up to `revision`. Call this before sending a
    /// response that was read at `revision`, if the cache has not reached that revision.
    pub fn answer_beyond(&self, revision: Revision) {
        self.unused_until.fetch_max(revision, SeqCst);
    }

    /// Records that a Raft ReadIndex requested at the time `asked` returned `index`. If the cache has reached `index`,
    /// that proves the cache fresh as of `asked`, and the function returns true.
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
