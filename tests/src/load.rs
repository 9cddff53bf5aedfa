//! The HTTP load generator behind `loadgen` and the benchmarks. It works with any HTTP/1.1 server.
//!
//! It shares the cores with the servers that it measures, so it must be cheap: requests are filled in from byte
//! templates, and responses are parsed in place.

pub mod clients;
pub mod connection;
pub mod mix;
pub mod pace;
pub mod stats;
pub mod template;
