//! Keeps asking the replicas which of them are sick. The status cannot carry that, since its encoding is frozen.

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

/// The kind of the empty request, and of the response. Releases up to 1.2.0 close the connection, so it has one of its own.
pub const SYMPTOMS: u8 = 60;
/// The time between two requests, and their timeout.
const INTERVAL: Duration = Duration::from_secs(2);

/// The name of a sick replica, and a sentence about it.
type Finding = (String, String);

/// What the replicas have last said.
#[derive(Debug)]
pub struct Symptoms {
    findings: Arc<Mutex<Vec<Finding>>>,
    _task: AbortOnDropHandle<()>,
}

impl Symptoms {
    /// Must be called within a tokio runtime.
    pub fn follow(catalog: CatalogClient) -> Self {
        let findings = Arc::<Mutex<_>>::default();
        Self { _task: AbortOnDropHandle::new(tokio::spawn(keep_asking(catalog, findings.clone()))), findings }
    }

    /// A sentence about the replica `name`, if any replica finds it sick.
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
    let response = connected.reader.next().await?.filter(|frame| frame.kind == SYMPTOMS);
    Ok((replica.id, connected, decode(&response.ok_or(io::ErrorKind::UnexpectedEof)?.payload)?))
}
