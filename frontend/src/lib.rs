//! The front end: the HTTP interface of the store, with a coherent cache.
//!
//! `api` handles requests, `cache` serves reads, and `writes` forwards writes. `page` serves the web page, and
//! `observer` keeps the last five minutes of statistics for that page.

mod api;
mod broadcast;
pub mod cache;
mod compression;
pub mod file_reader;
pub mod front;
pub mod isolation;
mod metrics;
mod observer;
mod page;
mod reply;
pub mod server;
mod writes;
