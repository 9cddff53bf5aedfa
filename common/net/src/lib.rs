//! Connections to the catalog: sockets and TLS, frames, batching, and the client that follows the leader.
//!
//! This crate is internal. Programs use catalog-client, which re-exports the released part of it. The feature
//! `simulation` replaces the sockets with a simulated network: see `tests/tools/simulation`.

#![warn(missing_docs)]

pub mod backoff;
pub mod batch;
pub mod client;
pub mod deliveries;
pub mod frame;
pub mod histogram;
pub mod long_responses;
mod resolver;
pub mod round_trips;
pub mod route;
pub mod shortage;
#[cfg_attr(feature = "simulation", path = "simulated.rs")]
mod sockets;
mod stream;
pub mod symptoms;
mod tick;
pub mod timing;
mod transport;
pub mod watch;

pub use resolver::resolve;
#[cfg(feature = "simulation")]
pub use sockets::OBSTACLES;
pub use sockets::{TcpListener, TcpStream, connect, detect_dead_peer, resolve_ahead};
pub use stream::{OwnedReadHalf, OwnedWriteHalf, Stream, send};
pub use tick::next_tick;
pub use transport::{Port, Transport, is_certificate_error, is_own_certificate_refused, is_refusal_by_peer, tls_error};
