//! An entry of a listing.

/// An object of a store.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Object {
    /// Its path below the archive's URL.
    pub key: String,
    pub bytes: u64,
    /// Milliseconds since the Unix epoch.
    pub modified_ms: u64,
    /// Changes with the content, as far as the store knows.
    pub etag: String,
}
