//! This replica's identity, which it sends in the handshake of every connection.

use std::{io, sync::OnceLock, time::Duration};

use catalog_model::NodeId;
use catalog_net::{
    Transport,
    frame::{self, Connected, Hello, Purpose, ReplicaProgram},
};
use cluster_layout::{CatalogNode, Layout};

use super::{links::Links, transfers::Transfers};
use crate::raft::newest_level;

#[derive(Debug)]
pub struct Identity {
    pub cluster: String,
    /// The replica's name, such as `catalog-2`.
    pub name: String,
    pub id: NodeId,
    /// The random id of the replica's database.
    pub incarnation: u128,
    pub since_ms: u64,
    /// The id of the replica's group, once the group has an id.
    pub group: OnceLock<u128>,
    pub transport: Transport,
    /// Measurements of the links to the other replicas.
    pub links: Links,
    pub transfers: Transfers,
}

impl Identity {
    /// The identity of the replica `node`. `since_ms` is since when its disk has run a program of this feature level.
    pub fn new(layout: &Layout, node: &CatalogNode, incarnation: u128, since_ms: u64, transport: Transport) -> Self {
        Self {
            cluster: layout.cluster.clone(),
            name: node.name.clone(),
            id: node.id,
            incarnation,
            since_ms,
            group: OnceLock::new(),
            transport,
            links: Links::default(),
            transfers: Transfers::default(),
        }
    }
    /// Connects to the replica `receiver` at `address`.
    pub async fn connect(
        &self,
        receiver: NodeId,
        address: &str,
        purpose: Purpose,
        timeout: Duration,
    ) -> io::Result<Connected> {
        let hello = Hello {
            magic: frame::MAGIC,
            version: purpose.version(),
            cluster: self.cluster.clone(),
            sender: self.name.clone(),
            sender_replica: Some((self.id, self.incarnation)),
            receiver,
            purpose,
            program: Some(self.program()),
        };
        frame::connect_over(&self.transport, address, &hello, timeout).await
    }

    /// The description of this program's version and group that is sent to other replicas.
    pub fn program(&self) -> ReplicaProgram {
        ReplicaProgram {
            version: server_kit::version::text().to_owned(),
            newest_level: newest_level() as u8,
            since_ms: self.since_ms,
            group: self.group.get().copied().unwrap_or(0),
        }
    }
}
