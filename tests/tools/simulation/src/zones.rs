//! Three machines with exact distances. Each has the replica, the order server and the front end of one number, and its
//! own clients.
//!
//! Of four consecutive seeds, three count round trips at different distances, and one tests the preferred leader.

mod preferred;
mod round_trips;

use std::{
    cell::{Cell, RefCell},
    fs,
    path::Path,
    process::ExitCode,
    rc::Rc,
    sync::atomic::Ordering::Relaxed,
    time::Duration,
};

use anyhow::ensure;
use catalog_model::NodeId;
use cluster_layout::Layout;
use tests::{checks::Violation, disk::Layer, load::connection::Connection};
use tokio::time::Instant;
use turmoil::Sim;

use crate::{
    clients::serves,
    failover::leadership,
    old_answers::catalogs,
    one::{self, NOW_MS},
    runner::{REPORT, Report},
    world::{CLIENTS, TICK, World},
};

const MACHINES: [NodeId; 3] = [1, 2, 3];
const ROUND_TRIPS_MS: [u64; 3] = [20, 80, 150];
/// Enough for a new item in every read that is meant to miss the cache.
const ITEMS: u64 = 5_000;
const STOCK: u64 = 1_000_000;

struct Zones {
    layout: Layout,
    /// The round trip from each machine to the others. Between two machines, the longer one counts.
    distances: Cell<[Duration; 3]>,
    /// For each machine, the clients' connections that are free.
    idle: RefCell<[Vec<Connection>; 3]>,
    report: RefCell<Report>,
}

/// Runs the scenario once with `seed`, and leaves its report in `folder`.
pub fn run(folder: &Path, seed: u64) -> anyhow::Result<ExitCode> {
    one::trace(folder)?;
    let layer = Layer::of_this_process()?;
    let round_trip = ROUND_TRIPS_MS.get((seed % 4) as usize).copied().map(Duration::from_millis);
    let mut layout = one::layout(3, 3, false, folder)?;
    let items = Vec::from_iter((1..=ITEMS).map(|item| (item, STOCK)));
    layout.items.iter().try_for_each(|path| fs::write(path, tests::trial::items_csv(&items)))?;
    layout.preferred_leaders.extend(round_trip.is_none().then_some(preferred::REPLICA));
    let mut world = World::new(&layer, &layout, seed);
    let (distances, idle, report) = Default::default();
    let (sim, zones) = (world.sim(), Rc::new(Zones { layout, distances, idle, report }));
    let played = zones.clone();
    sim.client(CLIENTS, async move { Ok(played.play(round_trip, seed).await.map_err(|error| format!("{error:#}"))?) });
    let (mut step, mut distances) = (Ok(false), None);
    while let Ok(false) = step {
        NOW_MS.store(u64::try_from(sim.elapsed().as_millis())?, Relaxed);
        if distances.replace(zones.distances.get()) != distances {
            zones.set_latencies(sim);
        }
        step = sim.step();
    }
    let mut report = Report { simulated_ms: NOW_MS.load(Relaxed), ..zones.report.take() };
    if let Err(error) = step {
        report.broken(Violation { property: "zones", what: error.to_string() });
    }
    fs::write(folder.join(REPORT), serde_json::to_vec(&report)?)?;
    Ok(ExitCode::SUCCESS)
}

impl Zones {
    async fn play(&self, round_trip: Option<Duration>, seed: u64) -> anyhow::Result<()> {
        for front in &self.layout.frontends {
            serves(&front.address, "/readyz", Duration::from_secs(20)).await?;
        }
        match round_trip {
            Some(round_trip) => round_trips::count(self, round_trip, seed).await,
            None => preferred::check(self).await,
        }
    }

    fn set_latencies(&self, sim: &Sim<'_>) {
        let (names, distances) = (self.layout.names(), self.distances.get());
        let machine = |name: &str| MACHINES.iter().position(|id| name.ends_with(&format!("-{id}"))).unwrap_or(0);
        for (at, one) in names.iter().enumerate() {
            sim.set_link_latency(one.as_str(), CLIENTS, Duration::ZERO);
            for other in &names[..at] {
                let (here, there) = (machine(one), machine(other));
                let round_trip = if here == there { Duration::ZERO } else { distances[here].max(distances[there]) };
                // Without distance a message takes a tick, too.
                sim.set_link_latency(one.as_str(), other.as_str(), TICK + round_trip / 2);
            }
        }
    }

    fn set_distances(&self, distances: [Duration; 3]) {
        tracing::info!("FAULT the machines are {distances:?} away");
        self.report.borrow_mut().faults += 1;
        self.distances.set(distances);
    }

    /// The leader and its term.
    async fn leader(&self) -> anyhow::Result<(NodeId, u64)> {
        leadership(&catalogs(&self.layout, |_| true)).await
    }

    /// Sends a request to the front end of a machine. Returns how long it took to succeed, and the body of the
    /// response.
    async fn request(&self, machine: NodeId, line: &str, body: &str) -> anyhow::Result<(Duration, Vec<u8>)> {
        let at = machine as usize - 1;
        let (address, idle) = (&self.layout.frontends[at].address, self.idle.borrow_mut()[at].pop());
        let mut connection = match idle {
            Some(connection) => connection,
            None => Connection::open(address).await?,
        };
        let head = format!("host: {address}\r\ncontent-type: application/json\r\ncontent-length: {}", body.len());
        let began = Instant::now();
        let answer = connection.ask(format!("{line} HTTP/1.1\r\n{head}\r\n\r\n{body}").as_bytes()).await?;
        ensure!(answer.status < 300, "{line} at {address}: {}", String::from_utf8_lossy(answer.body));
        let response = (began.elapsed(), answer.body.to_vec());
        self.idle.borrow_mut()[at].push(connection);
        let mut report = self.report.borrow_mut();
        report.operations += 1;
        report.reads += u64::from(line.starts_with("GET"));
        Ok(response)
    }
}
