//! The Raft log on disk: appending, syncing, reading, purging, and recovery at a start.
//!
//! # Invariants
//!
//! - An entry is acknowledged only after it is synced, so no write is answered before a majority has it on disk.
//! - A failed write or sync ends the replica. While the disk is known to be full, writes wait for space.
//! - A replica is not ready while its disk is stalled, and acknowledges nothing from a folder that is gone.
//! - `purged ≤ snapshot ≤ applied ≤ committed ≤ last log index`, in memory and on disk.

mod flusher;
pub mod mark;
mod reader;
mod recovery;
mod store;
mod tail;

#[cfg(test)]
mod suite;
#[cfg(test)]
pub mod testing;
#[cfg(test)]
mod tests;

pub use flusher::FlushStats;
pub use store::LogStore;
