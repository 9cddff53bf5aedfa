//! Layouts: which servers a cluster has, their addresses and settings. Reads, checks and edits them.

pub mod layout;

pub use layout::{CatalogNode, EdgeNode, Error, Layout, RaftTimes, Right, Roles, Tls};
