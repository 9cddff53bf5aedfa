//! Waiting lists, whose entries ("places") become holds, in order, as units become free.
//!
//! Commands only join, leave and open a list (`rules`). The draw, promotions to holds and the end of a list happen at
//! the end of each log entry, in bounded steps (`advance`). That is safe because nothing else can take an item while
//! anybody waits for it, except an order that the shop sends with `ahead`.

pub(crate) mod advance;
pub(crate) mod ahead;
pub(crate) mod pause;
mod queue;
pub(crate) mod rules;
pub(crate) mod set;

/// Counts of what happened to waiting-list entries in one log entry, for metrics.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct WaitingCounts {
    pub joined: u64,
    pub served: u64,
    /// The waiting-list entries that ended because the item sold out.
    pub sold_out: u64,
    /// The waiting-list entries that timed out.
    pub timed_out: u64,
    /// The waiting-list entries that ended because the item was withdrawn.
    pub withdrawn: u64,
    /// The waiting-list entries that were released or cancelled.
    pub left: u64,
    pub openings: u64,
}
