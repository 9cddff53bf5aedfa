//! Who a client is, and which replicas it starts with.

use catalog_model::NodeId;

use crate::frame::{Hello, MAGIC, Purpose, VERSION};

/// The maximum number of replicas that a client can know, including replacements that join while it runs.
pub const MAX_REPLICAS: usize = 64;

/// The id, name and address of a replica.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReplicaAddress {
    /// Its id.
    pub id: NodeId,
    /// Its name, `catalog-1`.
    pub name: String,
    /// `host:port` of its peer port.
    pub address: String,
}

/// Who the client is, and which replicas it starts with.
#[derive(Debug, Clone)]
pub struct Options {
    /// The cluster's name.
    pub cluster: String,
    /// The client's name, `order-1`.
    pub sender: String,
    /// All replicas of the layout, 1 to [`MAX_REPLICAS`]. The client asks them for the current members of the group.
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
            program: None,
        }
    }
}
