//! A client's identity, and the replicas that it initially connects to.

use catalog_model::NodeId;

use crate::frame::{Hello, MAGIC, Purpose, ReplicaProgram, VERSION};

/// The maximum number of replicas that a client can know, including replacements that join while it runs.
pub const MAX_REPLICAS: usize = 64;

/// The id, name and address of a replica.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReplicaAddress {
    /// The replica's id.
    pub id: NodeId,
    /// The replica's name, such as `catalog-1`.
    pub name: String,
    /// The `host:port` at which other servers and tools connect to the replica.
    pub address: String,
}

/// A client's identity, and the replicas that it initially connects to.
#[derive(Debug, Clone)]
pub struct Options {
    /// The cluster's name.
    pub cluster: String,
    /// The client's own name, such as `order-1`.
    pub sender: String,
    /// The configured replicas: 1 to [`MAX_REPLICAS`]. The client learns the group's current members from them.
    pub replicas: Vec<ReplicaAddress>,
}

impl Options {
    /// The handshake for a connection to `receiver`.
    pub(crate) fn hello(&self, receiver: NodeId, purpose: Purpose) -> Hello {
        Hello {
            magic: MAGIC,
            version: VERSION,
            cluster: self.cluster.clone(),
            sender: self.sender.clone(),
            sender_replica: None,
            receiver,
            purpose,
            program: Some(ReplicaProgram::of_client()),
        }
    }
}
