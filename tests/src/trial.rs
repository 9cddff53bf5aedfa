//! One trial: a cluster under load, and the result of all checks at its end. The caller decides what happens to the
//! cluster.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write,
    time::Duration,
};

use cluster_layout::EdgeNode;
use serde::Serialize;
use tokio::time::Instant;

use crate::{
    Client, Request, TestCluster, checks,
    checks::Violation,
    eventually::try_eventually,
    history::{
        History, Item, Outcome, Sample, WatchRecord,
        selling::{ClockStep, is_held},
    },
    observe,
    office::Office,
    release::Mix,
    watcher::Watchers,
    workload::{Plan, Workload, selling::Selling},
};

/// After the faults, all servers must serve within this time.
pub const SERVES_WITHIN: Duration = Duration::from_secs(10);

/// The items with their stock. The first sells most, the last ones run out.
pub const ITEMS: [(Item, u64); 8] =
    [(1, 1_000_000), (2, 100_000), (3, 100_000), (4, 100_000), (5, 300), (6, 60), (7, 20), (8, 3)];

/// The items that customers hold, with their stock. The third is limited for each customer, the last ones run out,
/// and the very last is counted.
pub const HELD: [(Item, u64); 6] = [(101, 1_000_000), (102, 100_000), (103, 120), (104, 40), (105, 8), (106, 20)];

#[derive(Debug)]
pub struct Trial {
    pub cluster: TestCluster,
    /// The back office, if [`Trial::start_office`] was called.
    pub office: Option<Office>,
    /// The machines that `serves_during` leaves out.
    pub excused: Vec<u64>,
    pub(crate) load: Workload,
    mix: Mix,
    watchers: Watchers,
    before: BTreeMap<Item, (i64, u64)>,
    unserved: Vec<String>,
    clocks: Vec<ClockStep>,
}

/// The result of a trial.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Report {
    pub operations: u64,
    /// Answers with an unknown outcome.
    pub unknowns: u64,
    /// Refusals that promised that nothing was done.
    pub refusals: u64,
    /// Reads, including lists, that a check could compare with something: [`checks::reads_judged`].
    pub reads_checked: u64,
    /// Writes that were sent again although their outcome was known.
    pub repeats: u64,
    /// How often a watcher lost its position.
    pub compacted: u64,
    /// Changes received by watchers that were checked.
    pub changes_checked: u64,
    /// Pairs of state hashes that were compared.
    pub hashes_compared: u64,
    pub holds: u64,
    /// How much each check of holds, returns and the like has looked at.
    pub selling_checked: BTreeMap<&'static str, u64>,
    pub violations: Vec<Violation>,
}

/// The first items as CSV.
pub fn items_csv(items: &[(Item, u64)]) -> String {
    let mut text = "item_number,title,topic,cost,quantity\n".to_owned();
    for (item, quantity) in items {
        writeln!(text, "{item},Book {item},{},{item},{quantity}", topic(*item)).expect("text takes everything");
    }
    text
}

fn topic(item: Item) -> String {
    if is_held(item) { "Held".to_owned() } else { format!("Shelf_{}", item % 3) }
}

pub fn topics(items: impl Iterator<Item = Item>) -> Vec<(String, Vec<Item>)> {
    let mut topics: BTreeMap<String, Vec<Item>> = BTreeMap::new();
    for item in items {
        topics.entry(topic(item)).or_default().push(item);
    }
    topics.into_iter().collect()
}

impl Trial {
    /// Starts `clients` on a cluster that was started with [`ITEMS`]. `seed` decides their choices.
    pub async fn begin(cluster: TestCluster, seed: u64, clients: u64) -> anyhow::Result<Self> {
        Self::begin_with(cluster, seed, clients, false, None).await
    }

    /// As [`Trial::begin`]. `fronts_may_end` says whether front ends may be killed, and `selling` how much is held of
    /// [`HELD`], which the cluster must have then.
    pub async fn begin_with(
        cluster: TestCluster,
        seed: u64,
        clients: u64,
        fronts_may_end: bool,
        selling: Option<Selling>,
    ) -> anyhow::Result<Self> {
        let before = observe::items(&Client::new(), &cluster.front()).await?;
        let layout = &cluster.cluster.layout;
        let listens = |nodes: &[EdgeNode]| nodes.iter().map(|node| node.listen.clone()).collect();
        let (held, items): (Vec<Item>, _) = before.keys().partition(|item| is_held(**item));
        let mut topics = observe::topics(&Client::new(), &cluster.front()).await?;
        topics.retain(|(_, of)| !of.iter().any(|item| is_held(*item)));
        let mix = if selling.is_some() { cluster.mix().await? } else { Mix::Unmixed };
        let plan = Plan {
            fronts: listens(&layout.frontends),
            orders: listens(&layout.orders),
            fronts_may_end,
            mix,
            seed,
            clients,
            items,
            topics,
            selling: selling.map(|selling| (held, selling)),
        };
        let load = Workload::start(plan);
        let watchers = Watchers::start(layout, seed, load.began());
        Ok(Self {
            load,
            mix,
            watchers,
            before,
            unserved: Vec::new(),
            clocks: Vec::new(),
            office: None,
            excused: Vec::new(),
            cluster,
        })
    }

    /// Adds a consumer of the journal, limited sales, kits, and up to `erasures` erasures. The trial must have
    /// customers who hold.
    pub fn start_office(&mut self, seed: u64, erasures: u32) {
        self.office = Some(Office::start(&self.cluster.cluster.layout, self.mix, seed, erasures, self.load.began()));
    }

    /// Time since the start of the load.
    pub fn now(&self) -> Duration {
        self.load.now()
    }

    /// Says that wall clocks were set between two moments, and whether one is wrong from then on. Call it in order.
    pub fn clocks_were_set(&mut self, start: Instant, end: Instant, differs: bool) {
        let since = |at: Instant| at.saturating_duration_since(self.load.began());
        self.clocks.push(ClockStep { start: since(start), end: since(end), differs });
    }

    /// Buys one unit and returns how long it took until the acknowledgement. `None` if it took longer than `timeout`.
    pub async fn first_buy(&mut self, timeout: Duration) -> Option<Duration> {
        self.load.first_buy(timeout).await
    }

    /// Checks that each server serves within [`SERVES_WITHIN`]. Call it when all faults have ended and all servers are
    /// up.
    pub async fn faults_ended(&mut self) {
        let cluster = &self.cluster;
        let client = Client::new();
        let nodes = cluster.cluster.nodes();
        let looks = nodes.iter().map(|node| {
            let client = &client;
            async move {
                let serves = try_eventually(node, SERVES_WITHIN, || async {
                    cluster.ready(node).await?;
                    if node.starts_with("frontend") {
                        let url = format!("{}/lookup/1?read=linearizable", cluster.url(node));
                        let answer = client.try_send(Request::get(url)).await?;
                        anyhow::ensure!(answer.status == 200, "{}: {}", answer.status, answer.text());
                    }
                    Ok::<(), anyhow::Error>(())
                });
                serves.await.err()
            }
        });
        let late = futures::future::join_all(looks).await;
        self.unserved.extend(late.into_iter().flatten().map(|why| why.to_string()));
        for front in 0..self.cluster.cluster.layout.frontends.len() {
            if self.load.first_buy_at(front, SERVES_WITHIN).await.is_none() {
                let what =
                    format!("no buy was acknowledged at front end {front} within {SERVES_WITHIN:?} after the faults");
                self.unserved.push(what);
            }
        }
    }

    /// Ends the load and checks its history. All servers must be up.
    pub async fn judge(mut self) -> anyhow::Result<(TestCluster, History, Report)> {
        let unexpected = match &mut self.office {
            Some(office) => office.stop().await,
            None => Vec::new(),
        };
        let worked = self.load.now();
        let mut history = self.load.finish().await;
        history.unexpected.extend(unexpected);
        if let Some(office) = &mut self.office {
            office.disconnect().await?;
        }
        let last = history.writes.iter().filter_map(|write| match write.outcome {
            Outcome::Ok(revision) => Some(revision),
            _ => None,
        });
        // Waits until watchers have received the last changes. Otherwise a missing change at the end would go
        // unnoticed.
        history.merge(self.watchers.finish(last.max().unwrap_or(0)).await);
        history.unserved.extend(self.unserved);
        history.excused = self.excused;
        history.mix = self.mix;
        history.selling.clocks = self.clocks;
        let mut report = judge(&self.cluster, &self.before, &history, worked).await?;
        if let Some(office) = self.office {
            let findings;
            (history.office, findings) = office.judge(&self.cluster).await;
            for (name, result) in findings {
                match result {
                    Ok(count) => _ = report.selling_checked.insert(name, count),
                    Err(violation) => report.violations.push(violation),
                }
            }
        }
        if !report.violations.is_empty() {
            let file = self.cluster.cluster.run_dir.join("history.txt");
            if let Err(error) = std::fs::write(&file, format!("{history:#?}")) {
                self.cluster.say(&format!("cannot keep the history in {}: {error}", file.display()));
            }
        }
        Ok((self.cluster, history, report))
    }
}

/// Reads the state of the cluster and checks the history against it.
pub async fn judge(
    cluster: &TestCluster,
    before: &BTreeMap<Item, (i64, u64)>,
    history: &History,
    worked: Duration,
) -> anyhow::Result<Report> {
    print_summary(cluster, history, worked);
    let watched = history.watched.iter().flatten();
    let mut report = Report {
        operations: history.operations(),
        unknowns: history.unknown,
        refusals: history.refused,
        reads_checked: 0,
        repeats: history.repeats.len() as u64,
        compacted: watched.clone().filter(|watched| matches!(watched, WatchRecord::Compacted)).count() as u64,
        changes_checked: watched.filter(|watched| matches!(watched, WatchRecord::Changes(..))).count() as u64,
        hashes_compared: compared(&history.samples),
        holds: history.selling.asked.iter().filter(|asked| asked.made_hold()).count() as u64,
        selling_checked: BTreeMap::new(),
        violations: Vec::new(),
    };
    if let Err(error) = cluster.try_equal_hashes().await {
        // Replicas that differ cannot be checked as one state.
        report.violations.push(Violation { property: "replicas_agree", what: format!("{error:#}") });
        return Ok(report);
    }
    let end = observe::observe(cluster, before).await?;
    report.violations = checks::violations(history, &end);
    report.reads_checked = checks::reads_judged(history);
    let (violations, checked) = checks::selling::judge(history, &end);
    report.violations.extend(violations);
    report.selling_checked = checked;
    match checks::skus::check(history, &end.sku_sales) {
        Ok(0) => {}
        Ok(count) => _ = report.selling_checked.insert(checks::skus::NAME, count),
        Err(violation) => report.violations.push(violation),
    }
    if report.violations.is_empty() {
        let last = &end.replicas[0];
        let (applied, orders, hash) = (last.applied, last.ledger.len(), &last.state_hash);
        cluster.say(&format!("all promises kept: revision {applied}, {orders} orders, {hash}"));
    }
    Ok(report)
}

/// Number of samples with another replica's sample at the same revision.
fn compared(samples: &[Sample]) -> u64 {
    let mut seen: BTreeMap<u64, BTreeSet<&str>> = BTreeMap::new();
    for sample in samples {
        seen.entry(sample.applied).or_default().insert(&sample.name);
    }
    seen.values().map(|names| names.len().saturating_sub(1) as u64).sum()
}

fn print_summary(cluster: &TestCluster, history: &History, worked: Duration) {
    cluster.say(&format!(
        "{} writes in {:.1} s: {} took effect, {} out of stock, {} given up, {} unknown; answers meanwhile: {} refusals, {} unknown; {} reads, {} lists",
        history.writes.len(),
        worked.as_secs_f64(),
        history.count(|outcome| matches!(outcome, Outcome::Ok(_))),
        history.count(|outcome| matches!(outcome, Outcome::OutOfStock(_))),
        history.count(|outcome| outcome == Outcome::Refused),
        history.count(|outcome| outcome == Outcome::Unknown),
        history.refused,
        history.unknown,
        history.reads.len(),
        history.listings.len(),
    ));
    let slowest = |times: &mut dyn Iterator<Item = Duration>| times.max().unwrap_or_default().as_millis();
    cluster.say(&format!(
        "the slowest write took {} ms, the slowest read {} ms",
        slowest(&mut history.writes.iter().map(|write| write.end - write.start)),
        slowest(&mut history.reads.iter().map(|read| read.end - read.start)),
    ));
}
