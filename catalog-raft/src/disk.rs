//! A replica's database and the other files in its data folder. The Raft log and the state share one RocksDB and one
//! write-ahead log (WAL), so after a crash the log is never behind the state.

pub mod codec;
pub mod db;
mod folder;
mod fragments;
pub mod keys;
mod lock;
mod manifest;
mod mutex;
mod old_wal;
mod open_error;
mod options;
pub mod removal;
pub mod scrub;
mod space;
pub mod start;
mod sync;
mod syncs;

#[cfg(test)]
mod fatal_tests;
#[cfg(test)]
mod full_disk_tests;

pub use db::{Db, fatal, is_full_disk_error};
pub use folder::{check_writable, files_with_extension};
pub use lock::{DATABASE_FOLDER, FILE as LOCK, is_in_use};
pub use mutex::lock_beside_writes;
pub use open_error::OpenError;
pub use space::{FILE as RESERVE, Space};
pub use start::Start;
pub use sync::sync_dir;
pub use syncs::{Stall, Syncs};
