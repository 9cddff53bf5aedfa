//! Messages on a connection for a backup.
//!
//! The client asks with an empty frame of kind [`BACKUP`]. The replica answers with [`BackupStep`]s, and behind
//! [`BackupStep::Begins`] sends the file in frames of kind [`BACKUP_BYTES`]. Once the client has synced it, it sends
//! [`BACKUP`] again, so that the replica can say when the last backup was made.

use serde::{Deserialize, Serialize};

use crate::Revision;

/// The kind of a client's frames.
pub const BACKUP: u8 = 5;
/// The kind of a frame that holds a [`BackupStep`].
pub const BACKUP_STEP: u8 = 6;
/// The kind of a frame that holds the next bytes of the file.
pub const BACKUP_BYTES: u8 = 7;

/// What a replica says while it makes a backup. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum BackupStep {
    /// It is still writing the file. It says so at least once a second.
    Writes,
    /// The file follows.
    Begins {
        /// It includes everything up to this revision, and with that every write acknowledged before the request.
        revision: Revision,
        /// Its length.
        bytes: u64,
    },
    /// The group knows of the backup.
    Noted,
    /// Why there is none, and what to do.
    Refused(String),
}
