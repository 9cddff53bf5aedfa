//! A cluster's certificate authority: issues and renews the certificates of a layout, and can be replaced by a new
//! authority. Only tools use this crate, not servers.

mod authority;
mod signer;

pub use self::{
    authority::{Authority, Exchange, Host, TEN_YEARS, tool_holders},
    signer::Signer,
};
