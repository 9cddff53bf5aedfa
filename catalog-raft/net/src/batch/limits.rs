//! What the owner of a batcher sets.

use std::time::Duration;

/// The limits of a batcher. They count items by weight, which is 1 unless given.
#[derive(Debug, Clone, Copy)]
pub struct Limits {
    /// The maximum weight of the queue. When it is reached, new items are refused.
    pub queued: usize,
    /// The maximum weight of a batch; 0 counts as 1. A heavier item is sent alone.
    pub batch: usize,
    /// The maximum number of batches in flight; 0 counts as 1. A pipelined batcher takes it as a weight, in full batches.
    pub in_flight: usize,
    /// Whether a batch waits briefly for clients that have just received their results, so that they join it.
    pub gather: bool,
    /// Has no effect: a batcher measures whether waiting saves processor time.
    pub few: usize,
}

/// Has no effect. It stays because it is part of the released interface.
pub const APART: Duration = Duration::from_millis(12);
