//! Who this replica is, as it introduces itself on every connection.

use std::{io, sync::OnceLock, time::Duration};

use catalog_model::NodeId;
use catalog_net::{
    Transport,
    frame::{self, Connected, Hello, Purpose, ReplicaProgram},
};

use super::{links::Links, transfers::Transfers};
use crate::raft::newest_level;

/// The identity of this replica.
#[derive(Debug)]
pub struct Identity {
    pub cluster: String,
    /// `catalog-2`.
    pub name: String,
    pub id: NodeId,
    /// The incarnation of its disk.
    pub incarnation: u128,
    pub since_ms: u64,
    /// The id of its group, as soon as there is one.
    pub group: OnceLock<u128>,
    pub transport: Transport,
    /// How far away the other replicas are.
    pub links: Links,
    pub transfers: Transfers,
}

impl Identity {
    /// Connects to the replica `receiver` at `address`.
    pub async fn connect(
        &self,
        receiver: NodeId,
        address: &str,
        purpose: Purpose,
        timeout: Duration,
    ) -> io::Result<Connected> {
        let hello = self.hello(receiver, purpose);
        let (connected, level) = frame::connect_for_level(&self.transport, address, &hello, timeout).await?;
        self.transfers.connected(receiver, level);
        Ok(connected)
    }

    /// The first message on a connection to `receiver`.
    fn hello(&self, receiver: NodeId, purpose: Purpose) -> Hello {
        Hello {
            magic: frame::MAGIC,
            version: purpose.version(),
            cluster: self.cluster.clone(),
            sender: self.name.clone(),
            sender_replica: Some((self.id, self.incarnation)),
            receiver,
            purpose,
            program: Some(self.program()),
        }
    }

    /// What other replicas must know of this program and its data.
    pub fn program(&self) -> ReplicaProgram {
        ReplicaProgram {
            version: server_kit::version::text().to_owned(),
            newest_level: newest_level() as u8,
            since_ms: self.since_ms,
            group: self.group.get().copied().unwrap_or(0),
        }
    }
}
