//! What happens in each directed case, and what the store must do. Each returns what it has measured.

use std::{net::SocketAddr, time::Duration};

use anyhow::{Context, ensure};
use catalog_net::OBSTACLES;
use tests::{
    checks::{catches_up, serves_during},
    faults::effect::Effect,
    history::{Final, History},
    net::{Cut, Link, MEGABIT, sending_time},
    workload::{
        catch_up,
        importer::{MAX_ROWS, ROW_BYTES},
    },
};
use tokio::time::{Instant, sleep, timeout};

use super::stage::{ORDER, Stage, TIMEOUT};
use crate::clients::serves;

const SECOND: Duration = Duration::from_secs(1);
/// What the guarantees promise on the machines of a healthy majority.
const PROMISED: Duration = Duration::from_secs(3);
const IMPORT_BYTES: usize = MAX_ROWS * ROW_BYTES;
/// Such a link needs 11 s for the import.
const NARROW: u64 = 3 * MEGABIT;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Case {
    LeaderLosesMajority,
    MinorityRefused,
    TwoSlowMachines,
    OneLinkCut,
    CatchUpByLog,
    CatchUpBySnapshot,
    CatchUpByOneEntry,
    ImportOverPoorLinks,
    PacedImport,
    LargestBatch,
    HandoverToLaggard,
    SlowSyncs,
    PowerLossDuringSnapshot,
}

impl Case {
    pub const ALL: [Self; 13] = [
        Self::LeaderLosesMajority,
        Self::MinorityRefused,
        Self::TwoSlowMachines,
        Self::OneLinkCut,
        Self::CatchUpByLog,
        Self::CatchUpBySnapshot,
        Self::CatchUpByOneEntry,
        Self::ImportOverPoorLinks,
        Self::PacedImport,
        Self::LargestBatch,
        Self::HandoverToLaggard,
        Self::SlowSyncs,
        Self::PowerLossDuringSnapshot,
    ];

    pub fn machines(self) -> u64 {
        if matches!(self, Self::LeaderLosesMajority | Self::MinorityRefused | Self::TwoSlowMachines) { 5 } else { 3 }
    }

    pub fn needs_snapshots(self) -> bool {
        matches!(self, Self::CatchUpBySnapshot | Self::PowerLossDuringSnapshot)
    }

    pub async fn play(self, stage: &Stage<'_>) -> anyhow::Result<String> {
        match self {
            Self::LeaderLosesMajority => leader_loses_majority(stage).await,
            Self::MinorityRefused => minority_refused(stage).await,
            Self::TwoSlowMachines => two_slow_machines(stage).await,
            Self::OneLinkCut => one_link_cut(stage).await,
            Self::CatchUpByLog | Self::CatchUpBySnapshot | Self::CatchUpByOneEntry => {
                replica_returns(stage, self).await
            }
            Self::ImportOverPoorLinks => paced_import(stage, IMPORT_BYTES / 4, MEGABIT * 5 / 2, PROMISED).await,
            Self::PacedImport => paced_import(stage, IMPORT_BYTES, 10 * MEGABIT, SECOND).await,
            Self::LargestBatch => largest_batch(stage).await,
            Self::HandoverToLaggard => handover_to_laggard(stage).await,
            Self::SlowSyncs => slow_syncs(stage).await,
            Self::PowerLossDuringSnapshot => power_loss_during_snapshot(stage).await,
        }
    }
}

/// Replica 5 still hears a leader that can commit nothing, and 3 and 4, which never heard that leader, need its vote.
async fn leader_loses_majority(stage: &Stage<'_>) -> anyhow::Result<String> {
    let cut = stage.links(Link::cut(Cut::Silent), |one, other| matches!((one, other), (1 | 2, 3 | 4)));
    stage.hand_over(5).await?;
    stage.impose("machines 1 and 2 are cut from 3 and 4", cut.clone());
    stage.hand_over(1).await?;
    stage.sell_during(&[1, 2, 3, 4, 5], PROMISED, sleep(2 * SECOND)).await?;
    stage.impose("replica 2 is killed", Effect { down: vec!["catalog-2".to_owned()], ..cut });
    let (history, ()) = stage.sell_during(&[3, 4, 5], PROMISED, sleep(4 * SECOND)).await?;
    slowest(&history)
}

/// Two of five suspect the leader, whose own connections to them work. They must keep taking its entries.
async fn minority_refused(stage: &Stage<'_>) -> anyhow::Result<String> {
    let (host, port) = stage.layout.catalogs[0].peer.split_once(':').context("no port")?;
    let port = SocketAddr::new(turmoil::lookup(host), port.parse()?);
    // With such disks, entries that are held back for an election would wait from one poll to the next.
    stage.impose("the leader's port refuses replicas 3 and 4", stage.slow_disks(SECOND / 10));
    let rejected = ["catalog-3", "catalog-4"].map(|host| (turmoil::lookup(host), port));
    OBSTACLES.with_borrow_mut(|obstacles| obstacles.rejected.extend(rejected));
    let (history, ()) = stage.sell_during(&[1, 2, 3, 4, 5], PROMISED, sleep(4 * SECOND)).await?;
    let target = stage.status(1).await?.applied;
    sleep(SECOND / 2).await;
    for replica in [3, 4] {
        let applied = stage.status(replica).await?.applied;
        ensure!(applied >= target, "replica {replica} stays at revision {applied} of {target}");
    }
    stage.expect_elections(0).await?;
    slowest(&history)
}

/// Nothing is written, so the other slow replica has as long a log as any, and the lowest id.
async fn two_slow_machines(stage: &Stage<'_>) -> anyhow::Result<String> {
    // In steps, since a sudden delay looks like silence.
    for latency in [20, 40, 60, 80].map(Duration::from_millis) {
        stage
            .impose("machines 1 and 2 get slower", stage.links(Link { latency, ..Link::default() }, |one, _| one <= 2));
        sleep(SECOND / 5).await;
    }
    let until = Instant::now() + 8 * SECOND;
    while Instant::now() < until {
        // It might lose to a healthy replica in the same term, which the count of elections would not show.
        ensure!(stage.status(2).await?.role == "follower", "the slow replica 2 stood for election");
        sleep(SECOND / 20).await;
    }
    let leader = stage.expect_elections(1).await?;
    ensure!(leader > 2, "the slow replica {leader} was elected");
    slowest(&stage.sell_during(&[3, 4, 5], PROMISED, sleep(SECOND)).await?.0)
}

/// Both ends of the cut form a majority with machine 3.
async fn one_link_cut(stage: &Stage<'_>) -> anyhow::Result<String> {
    stage.impose("machine 1 is cut from 2", stage.links(Link::cut(Cut::Silent), |one, other| (one, other) == (1, 2)));
    let (history, ()) = stage.sell_during(&[1, 2, 3], PROMISED, sleep(8 * SECOND)).await?;
    stage.expect_elections(0).await?;
    slowest(&history)
}

/// Replica 2 misses an import, and then starts behind a narrow link.
async fn miss_import(stage: &Stage<'_>, case: Case) -> anyhow::Result<History> {
    stage.impose("replica 2 is killed", Effect { down: vec!["catalog-2".to_owned()], ..Effect::default() });
    sleep(SECOND).await;
    let history = if case == Case::CatchUpByOneEntry {
        stage.import_at_once().await?
    } else {
        stage.import(IMPORT_BYTES).await?
    };
    if case.needs_snapshots() {
        let imported = stage.status(1).await?.applied;
        let deadline = Instant::now() + TIMEOUT;
        while stage.status(1).await?.purged < imported {
            ensure!(Instant::now() < deadline, "the import stays in the log");
            serves(&stage.layout.frontends[0].address, "/buy/1", PROMISED).await?;
        }
    }
    sleep(SECOND).await;
    stage.impose("replica 2 returns over a narrow link", stage.links(Link::narrow(NARROW), |one, _| one == 2));
    Ok(history)
}

/// The leader waits for a receipt on a connection that the replica no longer knows.
async fn power_loss_during_snapshot(stage: &Stage<'_>) -> anyhow::Result<String> {
    miss_import(stage, Case::PowerLossDuringSnapshot).await?;
    let target = stage.status(1).await?.applied;
    sleep(4 * SECOND).await;
    ensure!(stage.status(2).await?.applied < target, "the snapshot has arrived too early");
    // A simulated cut of this kind loses all packets in transit, and so also those that would close the connection.
    let cut = stage.links(Link::cut(Cut::Refused), |one, _| one == 2);
    stage.impose("machine 2 is cut off", cut.clone());
    sleep(SECOND / 10).await;
    stage.impose("replica 2 is killed", Effect { down: vec!["catalog-2".to_owned()], ..cut });
    sleep(SECOND).await;
    stage.impose("machine 2 returns", Effect::default());
    let began = Instant::now();
    while !stage.status(2).await.is_ok_and(|status| status.applied >= target) {
        ensure!(began.elapsed() < 10 * SECOND, "replica 2 has not caught up after 10 s");
        sleep(SECOND / 10).await;
    }
    let took = began.elapsed();
    stage.sell_during(&[1, 2, 3], PROMISED, sleep(SECOND)).await?;
    Ok(format!("the replica caught up in {took:.1?}"))
}

async fn replica_returns(stage: &Stage<'_>, case: Case) -> anyhow::Result<String> {
    let mut history = miss_import(stage, case).await?;
    let measuring = catch_up::measure(&stage.catalog, NARROW, Duration::ZERO);
    let measured = stage.sell_during(&[1, 3], PROMISED, measuring).await?.1?;
    history.catch_ups.push(measured);
    catches_up::check(&history, &Final::default())?;
    stage.expect_elections(0).await?;
    let took = measured.took.unwrap_or_default();
    let needed = sending_time(IMPORT_BYTES, NARROW);
    ensure!(took > needed / 2, "the link was not narrow: the replica caught up in {took:.1?}");
    Ok(format!("the replica caught up in {took:.1?}, and its link needs {needed:.1?}"))
}

async fn paced_import(stage: &Stage<'_>, bytes: usize, rate: u64, within: Duration) -> anyhow::Result<String> {
    stage.impose("all uplinks are narrow", stage.links(Link::narrow(rate), |_, _| true));
    let began = Instant::now();
    let (history, imported) = stage.sell_during(&[1, 2, 3], within, stage.import(bytes)).await?;
    let batches = imported?.imports.len();
    stage.expect_elections(0).await?;
    Ok(format!("{batches} batches took {:.1?}, and {}", began.elapsed(), slowest(&history)?))
}

/// Orders wait behind such an entry, but its leader is healthy.
async fn largest_batch(stage: &Stage<'_>) -> anyhow::Result<String> {
    let items = stage.status(1).await?.items + MAX_ROWS as u64;
    stage.impose("all uplinks are narrow", stage.links(Link::narrow(10 * MEGABIT), |_, _| true));
    let import = async {
        stage.import_at_once().await?;
        while stage.status(2).await?.items < items || stage.status(3).await?.items < items {
            sleep(SECOND / 10).await;
        }
        anyhow::Ok(())
    };
    let (history, imported) = stage.sell_during(&[1, 2, 3], TIMEOUT, timeout(TIMEOUT, import)).await?;
    stage.expect_elections(0).await?;
    imported.context("the batch did not reach all replicas")??;
    slowest(&history)
}

/// Replica 2 lacks few entries, but megabytes. Either it leads afterwards, or the handover is refused and changes
/// nothing.
async fn handover_to_laggard(stage: &Stage<'_>) -> anyhow::Result<String> {
    stage.impose("machine 2 has a narrow link", stage.links(Link::narrow(NARROW), |one, _| one == 2));
    stage.import_at_once().await?;
    let handover = stage.catalog.transfer_leader(Some(2), Instant::now() + 2 * TIMEOUT);
    match stage.sell_during(&[1, 3], PROMISED, handover).await?.1? {
        Ok(named) => {
            let leader = stage.expect_elections(1).await?;
            ensure!(named == 2 && leader == 2, "the handover to replica 2 succeeded with {named}, and {leader} leads");
            Ok("replica 2 leads".to_owned())
        }
        Err(why) => stage.expect_elections(0).await.map(|_| format!("refused: {why}")),
    }
}

/// An order waits for the sync that is running, and then for its own.
async fn slow_syncs(stage: &Stage<'_>) -> anyhow::Result<String> {
    stage.impose("all syncs take a second", stage.slow_disks(SECOND));
    let (history, ()) = stage.sell_during(&[1, 2, 3], TIMEOUT, sleep(15 * SECOND)).await?;
    let mut times = Vec::from_iter(history.visits.iter().filter(|visit| visit.what == ORDER).map(|visit| visit.took));
    times.sort_unstable();
    let median = times[times.len() / 2].div_duration_f64(SECOND);
    let failed = history.refused + history.unknown;
    let figure = format!("the median of {} orders took {median:.2} syncs, and {failed} requests failed", times.len());
    ensure!(median <= 2.0 && failed == 0, "{figure}");
    stage.expect_elections(0).await?;
    Ok(figure)
}

fn slowest(history: &History) -> anyhow::Result<String> {
    let visit = serves_during::slowest(history).context("no customer came")?;
    Ok(format!("the slowest request, {}, took {:.2?}", visit.what, visit.took))
}
