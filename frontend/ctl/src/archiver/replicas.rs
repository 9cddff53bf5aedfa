//! The archiver's view of the replicas. It tells each one how far the archive has come, and learns what that one has. A replica that
//! hangs delays no other.

use std::{
    cell::{Cell, RefCell},
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    io::ErrorKind,
    time::Duration,
};

use anyhow::{Context, bail};
use archive::{
    HistoryId,
    wire::{Position, REQUEST, RESPONSE, Request, Response},
};
use catalog_model::{
    NodeId, Revision,
    encoding::{decode_first, encode},
};
use catalog_net::{
    client::{CatalogClient, ReplicaAddress},
    frame::{Connected, Hello, MAGIC, Purpose, connect_over, write_frame},
};
use futures::{StreamExt, stream::FuturesUnordered};
use tokio::time::{Instant, sleep, timeout};

use super::log::Log;

/// Between two requests for a replica's position.
pub(super) const POLL: Duration = Duration::from_millis(200);
/// A replica that has not told its position for so long is passed over.
const FRESH: Duration = Duration::from_secs(1);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
const TIMEOUT: Duration = Duration::from_secs(30);
/// A new store has no history until its first write.
const FOUNDING_TIMEOUT: Duration = Duration::from_secs(30);

/// All members of the group.
pub(super) struct Replicas {
    /// Learns of replicas that replace those of the layout.
    pub catalog: CatalogClient,
    positions: RefCell<BTreeMap<NodeId, (Position, Instant)>>,
    archived: Cell<Option<(HistoryId, Revision)>>,
}

impl Replicas {
    pub fn new(catalog: CatalogClient) -> Self {
        Self { catalog, positions: RefCell::default(), archived: Cell::default() }
    }

    /// Sets what the replicas are told from now on.
    pub fn report(&self, history: HistoryId, recoverable: Revision) {
        self.archived.set(Some((history, recoverable)));
    }

    /// The replicas that respond and have this history, the most advanced first.
    pub fn of(&self, history: HistoryId) -> Vec<(ReplicaAddress, Position)> {
        let known = self.catalog.replicas().filter_map(|replica| Some((replica.clone(), self.position(replica.id)?)));
        let mut found = Vec::from_iter(known.filter(|(_, position)| position.history == Some(history)));
        found.sort_by_key(|(_, position)| Reverse(position.applied));
        found
    }

    /// The history of most replicas that respond. After a restore, one may still have its old folder.
    pub fn history(&self) -> Option<HistoryId> {
        let histories = self.catalog.replicas().filter_map(|replica| self.position(replica.id)?.history);
        histories.max_by_key(|history| (self.of(*history).len(), *history))
    }

    /// What a replica has, if it has just said so.
    pub fn position(&self, id: NodeId) -> Option<Position> {
        self.positions.borrow().get(&id).filter(|(_, at)| at.elapsed() < FRESH).map(|(position, _)| *position)
    }

    /// Keeps the positions up to date. Never returns.
    pub async fn poll(&self, log: &Log) {
        let (mut polled, mut polls) = (BTreeSet::new(), FuturesUnordered::new());
        loop {
            let new = self.catalog.replicas().filter(|replica| polled.insert(replica.id));
            polls.extend(new.map(|replica| self.poll_one(replica.id, log)));
            if let Ok(Some(id)) = timeout(FRESH, polls.next()).await {
                polled.remove(&id);
            } else if polls.is_empty() {
                sleep(FRESH).await;
            }
        }
    }

    /// Returns when the replica is no longer a member.
    async fn poll_one(&self, id: NodeId, log: &Log) -> NodeId {
        let (mut link, began) = (Link::default(), Instant::now());
        while let Some(replica) = self.catalog.replicas().find(|replica| replica.id == id) {
            let (name, request) = (&replica.name, Request::Position { archived: self.archived.get() });
            let trouble = match link.ask(&self.catalog, replica, request).await {
                Ok(Response::Position(position)) => {
                    self.positions.borrow_mut().insert(id, (position, Instant::now()));
                    if !position.keeps_log {
                        Some(
                            "its layout has no [archive], so it purges log that is not archived: restart it".to_owned(),
                        )
                    } else if position.history.is_none() && began.elapsed() > FOUNDING_TIMEOUT {
                        Some("its group is not founded, or below level 5: see catalogctl upgrade".to_owned())
                    } else {
                        None
                    }
                }
                failed => {
                    self.positions.borrow_mut().remove(&id);
                    Some(failed.map_or_else(|error| format!("{error:#}"), |_| "an unexpected response".to_owned()))
                }
            };
            match trouble {
                Some(why) => log.warn(name, format_args!("{name}: {why}")),
                None if log.clear(name) => log.info(format_args!("{name} responds")),
                None => {}
            }
            sleep(POLL).await;
        }
        id
    }
}

/// A connection to one replica at a time, which is made when it is needed.
#[derive(Default)]
pub(crate) struct Link(Option<Connected>);

impl Link {
    /// The replica that it is connected to.
    pub fn replica(&self) -> Option<NodeId> {
        self.0.as_ref().map(|connected| connected.id)
    }

    /// Sends a request. The connection is closed if this fails or is dropped.
    pub async fn ask(
        &mut self,
        catalog: &CatalogClient,
        to: &ReplicaAddress,
        request: Request,
    ) -> anyhow::Result<Response> {
        let mut connected = match self.0.take().filter(|connected| connected.id == to.id) {
            Some(connected) => connected,
            None => connect(catalog, to).await?,
        };
        let exchange = async {
            write_frame(&mut connected.writer, REQUEST, &encode(&request)).await?;
            connected
                .reader
                .next()
                .await
                .or_else(|error| if error.kind() == ErrorKind::UnexpectedEof { Ok(None) } else { Err(error) })
        };
        let frame = timeout(TIMEOUT, exchange).await.context("no response")??.filter(|frame| frame.kind == RESPONSE);
        let frame = frame.context("it closed the connection: it has stopped, or runs a release without an archive")?;
        let response = decode_first(&frame.payload)?.0;
        if let Response::Refused(why) = response {
            bail!(why);
        }
        self.0 = Some(connected);
        Ok(response)
    }
}

async fn connect(catalog: &CatalogClient, to: &ReplicaAddress) -> std::io::Result<Connected> {
    let hello = Hello {
        magic: MAGIC,
        version: Purpose::Backup.version(),
        cluster: catalog.options().cluster.clone(),
        sender: catalog.options().sender.clone(),
        sender_replica: None,
        receiver: to.id,
        purpose: Purpose::Backup,
        program: None,
    };
    connect_over(catalog.transport(), &to.address, &hello, CONNECT_TIMEOUT).await
}
