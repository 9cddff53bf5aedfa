//! Raft's messages between replicas.
//!
//! Replicas send frames of bincode over TCP or TLS, not HTTP requests: Raft needs ordered, pipelined streams, and every
//! write waits for several small messages. Each purpose has a long-lived connection of its own, so that heartbeats and
//! votes never wait behind entries.
//!
//! # Invariants
//!
//! - No vote comes from another disk under a member's id, or from a disk that has lost something that it had synced
//!   (`log/mark.rs`).
//! - No election or order waits without a bound for DNS, for the server's own log output, or for another replica's
//!   disk.
//! - Progress is measured in bytes: no timeout ends a transfer that advances (`window.rs`).

mod append_server;
mod channel;
mod client;
mod elections;
mod failover;
mod fence;
mod frame_kind;
mod heartbeats;
mod identity;
mod links;
mod pending_acks;
mod probes;
mod progress;
mod pulses;
mod raft_timeout;
mod roles;
mod server;
mod silence;
mod slowness;
mod succession;
mod transfers;
mod window;
mod wire;

#[cfg(test)]
mod tests;

pub use client::{Network, PeerClient};
pub use elections::Elections;
pub use failover::Failover;
pub use frame_kind::unexpected_frame;
pub use identity::Identity;
pub use probes::PROBE_TIMEOUT;
pub use pulses::start_pulses;
pub use roles::{Roles, watch_roles};
pub use server::serve_raft;
pub use slowness::tolerance;
