//! `catalogctl`, the command line of the store, for people and for scripts.
//!
//! It talks to front ends over HTTP. Snapshots and changes of the leader go to the replicas' peer ports.

pub mod access;
pub mod advice;
pub mod cli;
pub mod commands;
pub mod csv;
pub mod failure;
pub mod find;
pub mod http;
pub mod import;
pub mod key;
pub mod legacy_stock;
pub mod output;
pub mod problem;
mod prompt;
mod signals;
pub mod sse;
pub mod stock;
mod warnings;
