//! Reads, validates and edits layouts. A layout is the configuration file with a cluster's servers, addresses and
//! settings.

pub mod file;
pub mod folder;
pub mod hint;
pub mod layout;
pub mod run_folder;
pub mod syntax;
pub mod webhooks;

pub use layout::{Archive, ArchiveUrl, CatalogNode, EdgeNode, Error, Layout, LogFormat, RaftTimes, Right, Roles, Tls};
