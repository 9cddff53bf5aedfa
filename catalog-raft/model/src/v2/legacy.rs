//! Conversions from and to the frozen types, for programs that use them, for servers of earlier releases, and for the log below
//! level 6.
//!
//! Every frozen value converts with `From`. In the other direction, `to_legacy` is exact or gives `None`, and `into_legacy` leaves
//! out what the frozen type cannot say.

mod actions;
mod messages;
mod outcomes;
mod reads;

pub use self::{
    messages::{Downgrade, ResponseForm},
    outcomes::OrderForm,
};
