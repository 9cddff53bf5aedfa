//! Detects that the catalog was replaced by a new Raft group, whose revisions are not comparable with the old group's.
//!
//! A disk belongs to one group forever, and each disk of a group has its own replica id. So a known id with a different
//! disk means either a new group, or a replica that has lost its disk and has not noticed yet.

use std::{
    collections::BTreeMap,
    io,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use catalog_model::{
    NodeId,
    encoding::encode,
    frame::invalid,
    protocol::{Envelope, Request, Response},
    v2,
    wire::decode_response,
};
use tokio::{sync::watch, time::timeout};

use crate::frame::{Connected, write_frame};

/// The timeout for the status request to a replica that has connected with an unknown disk.
const TIMEOUT: Duration = Duration::from_secs(1);

/// The Raft group that the client currently talks to, identified by the disks of its replicas.
#[derive(Debug, Default)]
pub(crate) struct Group {
    /// The disk id (incarnation) of each replica that the client has connected to.
    disks: Mutex<BTreeMap<NodeId, u128>>,
    /// The number of times that the client has seen the Raft group replaced.
    count: watch::Sender<u64>,
}

impl Group {
    /// The number of times that the client has seen the Raft group replaced.
    pub fn count(&self) -> u64 {
        *self.count.borrow()
    }

    /// Subscribes to changes of [`Group::count`], to wait for a new Raft group.
    pub fn subscribe(&self) -> watch::Receiver<u64> {
        self.count.subscribe()
    }

    /// Whether replica `id` with the disk `incarnation` can belong to the current group. The first disk seen for each
    /// id is recorded, and later disks are compared with it.
    pub fn may_be_in_group(&self, id: NodeId, incarnation: u128) -> bool {
        *self.disks().entry(id).or_insert(incarnation) == incarnation
    }

    /// Checks the replica's disk on a new connection before any request uses that connection. This ensures that
    /// [`Group::count`] changes before any response from a new group arrives.
    ///
    /// # Errors
    /// If the replica belongs to no group, or on a connection error.
    pub async fn admit(&self, mut connected: Connected) -> io::Result<Connected> {
        let Connected { id, incarnation, .. } = connected;
        if self.may_be_in_group(id, incarnation) {
            return Ok(connected);
        }
        let Response::Status(status) = timeout(TIMEOUT, request_once(&mut connected, Request::Status)).await?? else {
            return Err(invalid("it sent an unexpected answer"));
        };
        if status.leader.is_none() || status.voters.is_empty() {
            return Err(io::Error::other("it has a new disk and does not belong to a group yet"));
        }
        self.start_new_group(id, incarnation);
        Ok(connected)
    }

    fn start_new_group(&self, id: NodeId, incarnation: u128) {
        let mut disks = self.disks();
        // Count the new group only once: another of its replicas may have been detected first.
        if disks.insert(id, incarnation).is_some_and(|before| before != incarnation) {
            *disks = BTreeMap::from([(id, incarnation)]);
            tracing::warn!(
                "the replicas have formed a new Raft group, so earlier revisions no longer apply: this is normal after \
                 a restore; otherwise check whether the replicas have lost their data folders"
            );
            self.count.send_modify(|count| *count += 1);
        }
    }

    fn disks(&self) -> MutexGuard<'_, BTreeMap<NodeId, u128>> {
        self.disks.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Sends one request on a connection that has no other pending request, and waits for the response.
pub(super) async fn request_once(connected: &mut Connected, body: Request) -> io::Result<Response> {
    let request = Envelope { id: 0, body: v2::Request::Control(body) };
    write_frame(&mut connected.writer, v2::REQUEST, &encode(&request)).await?;
    loop {
        let frame = connected.reader.next().await?.ok_or(io::ErrorKind::UnexpectedEof)?;
        let response = decode_response(frame.kind, &frame.payload)?;
        // A response with another id is a keep-alive.
        if response.id == request.id {
            return Ok(response.body.into_control());
        }
    }
}
