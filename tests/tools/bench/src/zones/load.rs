//! One turn of a workload, from the clients of all three hosts at once.

use std::cell::Cell;

use ::tests::{lab::Lab, load::connection::Connection};
use anyhow::{Context, ensure};
use futures::future::try_join_all;

use crate::{
    figure::Sample,
    shop::buyers_at,
    store::Store,
    system::{Peer, etcd},
    writers::{Writer, back_to_back, on_schedule, schedule},
};

pub const HOSTS: [&str; 3] = ["10.77.0.1", "10.77.0.2", "10.77.0.3"];
/// On each host.
const CLIENTS: u32 = 21;
const ARRIVALS_PER_SECOND: u32 = 50;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Work {
    /// Orders that arrive at random.
    Orders,
    LinearizableReads,
    Misses,
    /// Each client orders again as soon as it has its response.
    Crowd,
}

pub enum System {
    Ours { store: Box<Store>, unread: Cell<u64> },
    Etcd { _servers: Peer, addresses: Vec<String> },
}

impl System {
    pub fn ours(store: Store) -> Self {
        Self::Ours { store: Box::new(store), unread: Cell::new(3) }
    }

    pub fn can(&self, work: Work) -> bool {
        work != Work::Misses || matches!(self, Self::Ours { .. })
    }

    /// A sample from each host, the leader's first. All systems get the same arrivals in a `round`.
    pub async fn measure(&self, lab: &Lab, work: Work, round: u32, seconds: u32) -> anyhow::Result<Vec<Sample>> {
        let (mut samples, leader) = match self {
            Self::Ours { store, unread } => {
                let front = |host: usize| store.address(&format!("frontend-{}", host + 1));
                let samples = if matches!(work, Work::Orders | Work::Crowd) {
                    drive(lab, work, round, seconds, async |host| buyers_at(&front(host), CLIENTS).await).await?
                } else {
                    let unread = (work == Work::Misses).then_some(unread);
                    let reader =
                        async |host| anyhow::Ok(Reader { connection: Connection::open(&front(host)).await?, unread });
                    drive(lab, work, round, seconds, async |host| {
                        try_join_all((0..CLIENTS).map(|_| reader(host))).await
                    })
                    .await?
                };
                let leader = store.cluster.leader().await;
                (samples, store.cluster.catalogs().iter().position(|name| *name == leader))
            }
            Self::Etcd { addresses, .. } => {
                let callers = async |host: usize| match work {
                    Work::LinearizableReads => etcd::readers(&addresses[host], CLIENTS).await,
                    _ => etcd::putters(&addresses[host], CLIENTS).await,
                };
                let samples = drive(lab, work, round, seconds, callers).await?;
                let leader = etcd::leader(addresses).await?;
                (samples, addresses.iter().position(|address| *address == leader))
            }
        };
        samples.swap(0, leader.context("no leader")?);
        Ok(samples)
    }
}

async fn drive<W: Writer>(
    lab: &Lab,
    work: Work,
    round: u32,
    seconds: u32,
    connect: impl AsyncFn(usize) -> anyhow::Result<Vec<W>>,
) -> anyhow::Result<Vec<Sample>> {
    let mut clients = Vec::new();
    for (at, host) in HOSTS.iter().enumerate() {
        let _entered = lab.enter(host);
        clients.push(connect(at).await?);
    }
    let run = async |(seed, mut clients): (u64, Vec<W>)| match work {
        Work::Crowd => back_to_back(&mut clients, seconds).await,
        // A p99 needs a hundred of them.
        _ => on_schedule(clients, schedule(ARRIVALS_PER_SECOND, (ARRIVALS_PER_SECOND * seconds).max(100), seed)).await,
    };
    try_join_all((u64::from(round) * HOSTS.len() as u64..).zip(clients).map(run)).await
}

/// Reads a new item each time, or without `unread` the same one linearizably.
struct Reader<'a> {
    connection: Connection,
    unread: Option<&'a Cell<u64>>,
}

impl Writer for Reader<'_> {
    async fn write(&mut self) -> anyhow::Result<()> {
        let item =
            self.unread.map_or("2?read=linearizable".to_owned(), |next| next.replace(next.get() + 1).to_string());
        let response =
            self.connection.ask(format!("GET /v1/items/{item} HTTP/1.1\r\nhost: localhost\r\n\r\n").as_bytes()).await?;
        ensure!(response.status == 200, "{}: {}", response.status, String::from_utf8_lossy(response.body));
        ensure!(self.unread.is_none() || response.hit == Some(false), "item {item} was in the cache");
        Ok(())
    }
}
