//! An object's metadata, as a listing of the archive returns it.

/// The metadata of a file in the archive's folder, or of an object in its bucket.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Object {
    /// The object's path, relative to the archive's URL.
    pub key: String,
    pub bytes: u64,
    /// When the object was last modified, in milliseconds since the Unix epoch.
    pub modified_ms: u64,
    /// A tag that changes when the object is rewritten: the ETag in a bucket, or the file's ctime in a folder.
    pub etag: String,
}
