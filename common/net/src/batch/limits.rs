//! The settings of a batcher.

/// The limits of a batcher. Items are counted by weight, which is 1 unless the caller specifies another weight.
#[derive(Debug, Clone, Copy)]
pub struct Limits {
    /// The maximum weight of the queue. When it is reached, new items are refused.
    pub queued: usize,
    /// The maximum weight of a batch; 0 counts as 1. A heavier item is sent alone.
    pub batch: usize,
    /// The maximum number of batches in flight; 0 counts as 1. A pipelined batcher limits the weight in flight to this
    /// many full batches instead.
    pub in_flight: usize,
    /// Whether a batch is delayed briefly so that clients who have just received their results can add their next
    /// requests.
    pub gather: bool,
}
