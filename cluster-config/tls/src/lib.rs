//! The certificates of a server or an operator: whose they are, how they are read, and the settings of TLS made of them.
//!
//! A certificate names a role, such as `catalog-2.bookshop`. Whoever connects asks for that name, whatever the address is.

mod by_name;
mod certificate;
mod configs;
mod credentials;
mod error;
mod principal;
mod validity;

pub use self::{
    certificate::day,
    certificate::{Certificate, sha256},
    configs::{ALPN, Configs, KeyPem, Pems},
    credentials::{AUTHORITIES, Credentials, Files, KeyFiles, Peer},
    error::Error,
    principal::{Principal, is_server_name, role_name},
    validity::{CertificateKind, Validity},
};

/// The old name of [`Principal`], which programs can reach through catalog-client.
#[doc(hidden)]
pub type Holder = Principal;
