//! Orders: placing, refunding, returning and cancelling them, and per-customer purchase limits.

pub(crate) mod customers;
pub(crate) mod lookup;
pub(crate) mod refunds;
mod restocking;
pub(crate) mod returns;
pub(crate) mod rules;
pub(crate) mod supply;
pub(crate) mod warnings;
