//! Layouts: which servers a cluster has, their addresses and settings. Reads, checks and edits them.

pub mod file;
pub mod hint;
pub mod layout;
pub mod syntax;
pub mod webhooks;

pub use layout::{Archive, ArchiveUrl, CatalogNode, EdgeNode, Error, Layout, LogFormat, RaftTimes, Right, Roles, Tls};
