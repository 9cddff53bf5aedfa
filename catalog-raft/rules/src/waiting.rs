//! Waiting lists: places that become holds, in order, as units become free.
//!
//! Commands only join, leave and open (`rules`). The draw, promotions and the end of a list follow at the end of each log entry,
//! in bounded steps (`advance`). That is safe because nothing else takes an item while anybody waits for it, except an order
//! that the shop puts `ahead`.

pub(crate) mod advance;
pub(crate) mod ahead;
pub(crate) mod pause;
mod queue;
pub(crate) mod rules;
pub(crate) mod set;

/// What one entry did to places, for metrics.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct WaitingCounts {
    pub joined: u64,
    pub served: u64,
    /// Places that were sold out.
    pub sold_out: u64,
    /// Places whose time was over.
    pub timed_out: u64,
    /// Places whose item was withdrawn.
    pub withdrawn: u64,
    /// Places that were released or cancelled.
    pub left: u64,
    pub openings: u64,
}
