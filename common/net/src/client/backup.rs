//! Downloads a backup from a replica over a dedicated connection.

use std::{io, time::Duration};

use bytes::Bytes;
use catalog_model::{
    Revision,
    encoding::decode,
    frame::invalid,
    protocol::{BACKUP, BACKUP_BYTES, BACKUP_STEP, BackupStep},
};

use super::{Options, ReplicaAddress};
use crate::{
    Transport,
    frame::{Connected, Purpose, connect_over, write_frame},
};

/// The timeout for connecting to the replica.
const CONNECTS_WITHIN: Duration = Duration::from_secs(2);
/// The maximum time without any data from the replica before the download fails.
const TIMEOUT: Duration = Duration::from_secs(30);

/// A backup that is being received.
#[derive(Debug)]
pub struct BackupStream(Connected);

/// The next message in the download of a backup.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum BackupPart {
    /// The replica is still writing the backup file.
    Writes,
    /// The backup file is ready, and its bytes follow.
    Begins {
        /// The backup includes all writes up to this revision.
        revision: Revision,
        /// The size of the backup file, in bytes.
        bytes: u64,
    },
    /// The next bytes of the backup file.
    Bytes(Bytes),
}

impl BackupStream {
    /// Requests a backup from `replica`. The backup includes every write that was acknowledged before this call.
    pub async fn ask(options: &Options, transport: &Transport, replica: &ReplicaAddress) -> io::Result<Self> {
        let hello = options.hello(replica.id, Purpose::Backup);
        let mut connected = connect_over(transport, &replica.address, &hello, CONNECTS_WITHIN).await?;
        write_frame(&mut connected.writer, BACKUP, &[]).await?;
        Ok(Self(connected))
    }

    /// Receives the next message of the download.
    ///
    /// # Errors
    /// `PermissionDenied` with the replica's reason if it refuses the backup; otherwise a connection error.
    pub async fn next(&mut self) -> io::Result<BackupPart> {
        let frame = self.0.reader.next_unless_silent(TIMEOUT).await?.ok_or(io::ErrorKind::UnexpectedEof)?;
        match frame.kind {
            BACKUP_BYTES => Ok(BackupPart::Bytes(frame.payload)),
            BACKUP_STEP => match decode(&frame.payload)? {
                BackupStep::Writes => Ok(BackupPart::Writes),
                BackupStep::Begins { revision, bytes } => Ok(BackupPart::Begins { revision, bytes }),
                BackupStep::Refused(why) => Err(io::Error::new(io::ErrorKind::PermissionDenied, why)),
                BackupStep::Noted => Err(unexpected()),
            },
            _ => Err(unexpected()),
        }
    }

    /// Confirms to the Raft group that the backup file is completely and durably saved.
    ///
    /// # Errors
    /// A connection error. The saved file is valid regardless.
    pub async fn note_kept(mut self) -> io::Result<()> {
        write_frame(&mut self.0.writer, BACKUP, &[]).await?;
        let frame = self.0.reader.next_unless_silent(TIMEOUT).await?.ok_or(io::ErrorKind::UnexpectedEof)?;
        match decode(&frame.payload)? {
            BackupStep::Noted => Ok(()),
            _ => Err(unexpected()),
        }
    }
}

fn unexpected() -> io::Error {
    invalid("the replica sent an unexpected message during the backup: try again, and report a bug if this repeats")
}
