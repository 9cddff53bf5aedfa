//! A cluster's certificate authority: makes, renews and exchanges the certificates of a layout. Tools use it, servers do not.

mod authority;
mod signer;

pub use self::{
    authority::{Authority, Exchange, Host, TEN_YEARS, tool_holders},
    signer::Signer,
};
