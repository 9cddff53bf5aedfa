//! Holds: units that are reserved for a customer who is about to pay.

pub(crate) mod by_token;
pub(crate) mod held_stock;
pub(crate) mod page;
pub(crate) mod purchase;
pub(crate) mod rules;
pub(crate) mod set;
pub(crate) mod tally;
