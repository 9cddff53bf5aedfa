//! Polls the replicas for which of them are sick (running, but unhealthy). The status response cannot carry that
//! information, because its encoding is frozen.

use std::{
    collections::BTreeMap,
    io,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use catalog_model::{NodeId, encoding::decode};
use futures::future::join_all;
use tokio::time::timeout;
use tokio_util::task::AbortOnDropHandle;

use crate::{
    client::{CatalogClient, ReplicaAddress},
    frame::{Connected, Purpose, connect_over, write_frame},
    next_tick,
};

/// The frame kind of the empty request for sick replicas, and of its response. The request uses a
/// separate connection.
pub const SYMPTOMS: u8 = 60;
/// The interval between two polls for sick replicas, and also the timeout of each poll.
const INTERVAL: Duration = Duration::from_secs(2);

/// The name of a sick replica, and a sentence that describes its problem.
type Finding = (String, String);

/// The latest reports from the replicas about which replicas are sick (running, but unhealthy).
#[derive(Debug)]
pub struct Symptoms {
    findings: Arc<Mutex<Vec<Finding>>>,
    _task: AbortOnDropHandle<()>,
}

impl Symptoms {
    /// Starts a background task that polls the replicas for sick replicas. Must be called within a tokio runtime.
    pub fn follow(catalog: CatalogClient) -> Self {
        let findings = Arc::<Mutex<_>>::default();
        Self { _task: AbortOnDropHandle::new(tokio::spawn(keep_asking(catalog, findings.clone()))), findings }
    }

    /// A sentence that describes the problem of the replica `name`, if any replica reports it as sick.
    pub fn of(&self, name: &str) -> Option<String> {
        let findings = self.findings.lock().unwrap_or_else(PoisonError::into_inner);
        findings.iter().find(|(replica, _)| replica == name).map(|(_, sentence)| sentence.clone())
    }
}

async fn keep_asking(catalog: CatalogClient, findings: Arc<Mutex<Vec<Finding>>>) {
    let mut connections = BTreeMap::new();
    loop {
        next_tick(INTERVAL).await;
        let mut requests = Vec::new();
        let mut all = Vec::new();
        for replica in catalog.replicas().filter(|replica| catalog.is_live(replica.id)) {
            requests.push(timeout(INTERVAL, ask(&catalog, replica, connections.remove(&replica.id))));
        }
        connections.clear();
        for (id, connected, said) in join_all(requests).await.into_iter().flatten().flatten() {
            connections.insert(id, connected);
            all.extend(said);
        }
        *findings.lock().unwrap_or_else(PoisonError::into_inner) = all;
    }
}

async fn ask(
    catalog: &CatalogClient,
    replica: &ReplicaAddress,
    open: Option<Connected>,
) -> io::Result<(NodeId, Connected, Vec<Finding>)> {
    let mut connected = match open {
        Some(connected) => connected,
        None => {
            connect_over(catalog.transport(), &replica.address, &catalog.hello(replica.id, Purpose::Client), INTERVAL)
                .await?
        }
    };
    write_frame(&mut connected.writer, SYMPTOMS, &[]).await?;
    loop {
        let frame = connected.reader.next().await?.ok_or(io::ErrorKind::UnexpectedEof)?;
        // A frame of another kind is a keep-alive.
        if frame.kind == SYMPTOMS {
            return Ok((replica.id, connected, decode(&frame.payload)?));
        }
    }
}
