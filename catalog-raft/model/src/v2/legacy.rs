//! Conversions between the `v2` types and the frozen types of the first version. They serve programs that use the
//! frozen types, servers of earlier releases, and the log below feature level 6.
//!
//! Every frozen value converts with `From`. In the other direction, `to_legacy` is exact or returns `None`, and
//! `into_legacy` omits whatever the frozen type cannot represent.

mod actions;
mod messages;
mod outcomes;
mod reads;

pub use self::{
    messages::{Downgrade, ResponseForm},
    outcomes::OrderForm,
};
