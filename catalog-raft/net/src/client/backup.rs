//! Receives a backup from a replica, on a connection of its own.

use std::{io, time::Duration};

use bytes::Bytes;
use catalog_model::{
    Revision,
    encoding::decode,
    protocol::{BACKUP, BACKUP_BYTES, BACKUP_STEP, BackupStep},
};

use super::{Options, ReplicaAddress};
use crate::{
    Transport,
    frame::{Connected, Purpose, connect_over, write_frame},
};

/// How long a replica has to connect.
const CONNECTS_WITHIN: Duration = Duration::from_secs(2);
/// How long a replica may be silent.
const TIMEOUT: Duration = Duration::from_secs(30);

/// A backup that is being received.
#[derive(Debug)]
pub struct BackupStream(Connected);

/// What comes next.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum BackupPart {
    /// The replica is still writing the file.
    Writes,
    /// The file follows.
    Begins {
        /// It includes everything up to this revision.
        revision: Revision,
        /// Its length.
        bytes: u64,
    },
    /// The next bytes of the file.
    Bytes(Bytes),
}

impl BackupStream {
    /// Asks a replica for a backup of everything that was acknowledged before.
    pub async fn ask(options: &Options, transport: &Transport, replica: &ReplicaAddress) -> io::Result<Self> {
        let hello = options.hello(replica.id, Purpose::Backup);
        let mut connected = connect_over(transport, &replica.address, &hello, CONNECTS_WITHIN).await?;
        write_frame(&mut connected.writer, BACKUP, &[]).await?;
        Ok(Self(connected))
    }

    /// The next part.
    ///
    /// # Errors
    /// `PermissionDenied` with the replica's reason if it refuses; otherwise an error of the connection.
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

    /// Tells the group that the file is complete and safe.
    ///
    /// # Errors
    /// An error of the connection. The file is safe all the same.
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
    io::Error::new(io::ErrorKind::InvalidData, "it sent something else than a backup")
}
