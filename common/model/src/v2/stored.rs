//! Converts commands and outcomes between the `v2` types and their stored encodings in the crate's root. Old log
//! entries contain those encodings, and the rules still use them for remembered outcomes and for fingerprints.
//!
//! Every stored value converts with `From`. In the other direction, `to_stored` is exact or returns `None`, and
//! `into_stored` omits whatever the stored encoding cannot represent.

mod actions;
mod outcomes;

pub use self::outcomes::OrderForm;
