//! The sockets of all servers. The feature `simulation` replaces them with a simulated network: see `tests/simulation`.
//!
//! A [`Transport`] puts TLS on them where a cluster has it.

#[cfg_attr(feature = "simulation", path = "net/simulated.rs")]
mod sockets;
mod stream;
mod transport;

pub use sockets::{TcpListener, TcpStream, connect, miss_soon};
pub(crate) use sockets::{busy, prepare};
pub use stream::{OwnedReadHalf, OwnedWriteHalf, Stream, send};
pub use transport::{Port, Transport, is_certificate_error, is_refusal_by_peer};
