//! Raft's messages between replicas. Each purpose has a long-lived connection of its own, so that heartbeats and votes never wait
//! behind entries.

mod channel;
mod client;
mod failover;
mod heartbeats;
mod identity;
mod pending_acks;
mod pulses;
mod raft_timeout;
mod server;
mod silence;
mod wire;

#[cfg(test)]
mod tests;

pub use client::{Network, PeerClient};
pub use failover::Failover;
pub use identity::Identity;
pub use pulses::start_pulses;
pub use server::serve_raft;
