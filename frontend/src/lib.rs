//! The front end: the HTTP interface of the store, with a coherent cache.
//!
//! `api` answers requests, `cache` serves reads, and `writes` sends writes on. `page` serves the web page, and
//! `observer` keeps five minutes of figures for it.

mod api;
mod broadcast;
pub mod cache;
pub mod file_reader;
pub mod front;
pub mod isolation;
mod metrics;
mod observer;
mod page;
mod refusals;
mod reply;
pub mod server;
mod writes;
