//! The messages on a connection that transfers a backup.
//!
//! The client sends an empty frame of kind [`BACKUP`]. The replica responds with [`BackupStep`]s, and after
//! [`BackupStep::Begins`] sends the file in frames of kind [`BACKUP_BYTES`]. Once the client has synced the file, it
//! sends [`BACKUP`] again, so that the replica can record the time of the last backup.

use serde::{Deserialize, Serialize};

use crate::Revision;

/// The kind of the empty frames with which a client requests a backup, and later confirms that it has saved the file.
pub const BACKUP: u8 = 5;
/// The kind of a frame that holds a [`BackupStep`].
pub const BACKUP_STEP: u8 = 6;
/// The kind of a frame that holds the next bytes of the backup file.
pub const BACKUP_BYTES: u8 = 7;

/// A progress message that a replica sends while it makes a backup. Add variants only at the end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum BackupStep {
    /// The replica is still writing the backup file. It sends this message at least once a second.
    Writes,
    /// The backup file is ready, and its bytes follow in the next frames.
    Begins {
        /// The backup includes everything up to this revision, and so every write acknowledged before the request.
        revision: Revision,
        /// The size of the backup file, in bytes.
        bytes: u64,
    },
    /// The Raft group has recorded that the backup was made.
    Noted,
    /// The replica refused to make a backup. The text gives the reason and the next step.
    Refused(String),
}
