//! The certificates of a server or an operator: identifies their holders, loads them, and builds TLS configurations.
//!
//! A certificate is issued to a role name, such as `catalog-2.bookshop`. A connecting server or tool verifies that
//! name, whichever address it connects to.

mod by_name;
mod certificate;
mod configs;
mod credentials;
mod error;
mod principal;
mod validity;

pub use self::{
    certificate::{Certificate, day, sha256},
    configs::{ALPN, Configs, KeyPem, Pems},
    credentials::{AUTHORITIES, Credentials, Files, KeyFiles, Peer},
    error::Error,
    principal::{Principal, is_server_name, role_name},
    validity::{CertificateKind, Validity},
};
