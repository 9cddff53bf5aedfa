//! Detects that the catalog was replaced by a new Raft group, whose revisions start again.
//!
//! A disk belongs to one group for ever, and each disk of a group has its own replica id. So a known id with another
//! disk means a new group, or a replica that lost its disk and has not noticed yet.

use std::{
    collections::BTreeMap,
    io,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use catalog_model::{
    NodeId,
    encoding::{decode, encode},
    protocol::{Envelope, REQUEST, RESPONSE, Request, Response, Status},
};
use tokio::{sync::watch, time::timeout};

use crate::frame::{Connected, write_frame};

/// How long a replica with an unknown disk has to send its status.
const TIMEOUT: Duration = Duration::from_secs(1);

/// The current group, identified by its disks.
#[derive(Debug)]
pub(crate) struct Group {
    /// The disk incarnation of each replica that has answered.
    disks: Mutex<BTreeMap<NodeId, u128>>,
    /// Number of earlier groups.
    count: watch::Sender<u64>,
}

impl Default for Group {
    fn default() -> Self {
        Self { disks: Mutex::default(), count: watch::Sender::new(0) }
    }
}

impl Group {
    /// Number of earlier groups.
    pub fn count(&self) -> u64 {
        *self.count.borrow()
    }

    /// As [`Group::count`], to wait for a new group.
    pub fn subscribe(&self) -> watch::Receiver<u64> {
        self.count.subscribe()
    }

    /// Whether this disk can belong to the current group. Remembers the first disk of each id.
    pub fn may_be_in_group(&self, id: NodeId, incarnation: u128) -> bool {
        *self.disks().entry(id).or_insert(incarnation) == incarnation
    }

    /// Checks the disk of a new connection before any request uses it. That way, [`Group::count`] has changed before an
    /// answer of a new group arrives.
    ///
    /// # Errors
    /// If the replica belongs to no group, or an error of the connection.
    pub async fn admit(&self, mut connected: Connected) -> io::Result<Connected> {
        let id = connected.id;
        let incarnation = connected.incarnation;
        if self.may_be_in_group(id, incarnation) {
            return Ok(connected);
        }
        let status = timeout(TIMEOUT, status(&mut connected)).await??;
        if status.leader.is_none() || status.voters.is_empty() {
            return Err(io::Error::other("it has a new disk and does not belong to a group yet"));
        }
        self.start_new_group(id, incarnation);
        Ok(connected)
    }

    fn start_new_group(&self, id: NodeId, incarnation: u128) {
        let mut disks = self.disks();
        // Another replica of the new group may have been detected first.
        if disks.insert(id, incarnation).is_some_and(|before| before != incarnation) {
            *disks = BTreeMap::from([(id, incarnation)]);
            tracing::warn!("the catalogs started a new group: their revisions start again");
            self.count.send_modify(|count| *count += 1);
        }
    }

    fn disks(&self) -> MutexGuard<'_, BTreeMap<NodeId, u128>> {
        self.disks.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn status(connected: &mut Connected) -> io::Result<Status> {
    write_frame(&mut connected.writer, REQUEST, &encode(&Envelope { id: 0, body: Request::Status })).await?;
    match connected.reader.next().await? {
        Some(frame) if frame.kind == RESPONSE => match decode::<Envelope<Response>>(&frame.payload)?.body {
            Response::Status(status) => Ok(*status),
            _ => Err(io::Error::new(io::ErrorKind::InvalidData, "it sent an unexpected answer")),
        },
        _ => Err(io::ErrorKind::UnexpectedEof.into()),
    }
}
