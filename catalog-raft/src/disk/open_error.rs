//! Why a replica's folder cannot be opened, with advice for the operator.

use std::{
    fmt::Display,
    io,
    path::{Path, PathBuf},
};

use super::keys::OLDEST_FORMAT;
use crate::raft::newest_level;

/// Why a replica's folder cannot be opened.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    #[error("{0} is in use by another process: stop that process first, or name another data folder")]
    Locked(PathBuf),
    /// The database has a format version that this program cannot read.
    #[error(
        "{path} holds format {found}, this program reads formats {OLDEST_FORMAT} to {}: start it with the version that wrote it, or \
         add the replica again under a new id with an empty folder",
        newest_level().format()
    )]
    Format {
        path: PathBuf,
        /// The database's format version.
        found: u32,
    },
    /// The database is corrupt, or data that was synced is missing.
    #[error("{path}: {what}; do not start it again under this id: replace the replica by one with a new id")]
    Damaged { path: PathBuf, what: String },
    /// The current user lacks write permission for something in the data folder.
    #[error(
        "user {user} cannot write {path}, most likely because the replica once ran as another user: run \
         `chown -R {user}:{group} {dir}` and `chmod -R u+rwX {dir}` as root, and start it again"
    )]
    NotWritable {
        /// The first unwritable file or folder that was found.
        path: PathBuf,
        dir: PathBuf,
        /// The user that the replica runs as.
        user: u32,
        group: u32,
    },
    #[error("cannot open the database {path}: {source}; check the disk and the folder's permissions")]
    Database { path: PathBuf, source: rocksdb::Error },
    #[error("{path}: {source}")]
    Io { path: PathBuf, source: io::Error },
}

impl OpenError {
    /// Wraps an error of the file system about `path`.
    pub(crate) fn io(path: &Path) -> impl FnOnce(io::Error) -> Self + '_ {
        |source| Self::Io { path: path.to_owned(), source }
    }

    pub(crate) fn damaged(path: &Path, what: impl Display) -> Self {
        Self::Damaged { path: path.to_owned(), what: what.to_string() }
    }
}
