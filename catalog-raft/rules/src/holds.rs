//! Holds: units that are kept for a customer who is about to pay.

mod page;
pub(crate) mod rules;
pub(crate) mod set;
