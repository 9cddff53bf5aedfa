//! `catalogctl`, the store's command-line client, for people and for scripts.
//!
//! It sends HTTP requests to front ends. Operations such as snapshots and leadership transfers use the replicas' peer
//! ports instead.

pub mod access;
pub mod advice;
pub mod cli;
pub mod command_line;
pub mod commands;
pub mod failure;
pub mod find;
pub mod http;
pub mod import;
pub mod key;
pub mod output;
mod privacy;
pub mod problem;
mod prompt;
mod signals;
pub mod stock;
mod warnings;
