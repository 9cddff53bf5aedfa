//! An entry of a listing.

use std::time::SystemTime;

/// An object of a store.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Object {
    /// Its path below the archive's URL.
    pub key: String,
    pub bytes: u64,
    pub modified: SystemTime,
}
