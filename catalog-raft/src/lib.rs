//! One replica of the catalog: a member of a Raft group that holds the catalogue in memory and on disk.
//!
//! Each module imports only from the modules listed after it: `replica` wires everything together; `serve` answers
//! clients; `group` proposes, reads and changes members; `network` carries Raft's messages; `log` and `state` store
//! Raft's data; `disk` wraps RocksDB.

pub mod aside;
mod build_id;
pub mod disk;
#[cfg(test)]
#[path = "../../common/model/src/golden.rs"]
mod golden;
pub mod group;
pub mod halt;
pub mod hosted;
pub mod log;
pub mod metrics;
pub mod metrics_page;
pub mod network;
pub mod new_store;
#[cfg(debug_assertions)]
mod planted_bug;
pub mod raft;
pub mod recover;
pub mod replica;
pub mod rescue;
pub mod restore;
pub mod seed;
pub mod serve;
pub mod state;
pub mod threads;
mod work_folder;
