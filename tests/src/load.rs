//! The load generator: clients of one server on a thread of their own, what they ask for, and the figures that come of it.
//!
//! Must not know a cluster's processes, nor whether the server is one of ours. The generator shares its cores with the servers
//! that it measures, so what it spends is taken from them: requests are ready-made bytes and answers are read in place.

pub mod clients;
pub mod connection;
pub mod mix;
pub mod pace;
pub mod stats;
pub mod template;
