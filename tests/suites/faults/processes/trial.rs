//! Trials that run one at a time and fail their test after a violation.

use std::time::Duration;

use tests::{
    Options, TestCluster,
    history::History,
    trial::{self, ITEMS, Report},
};

pub use tests::trial::items_csv;

/// How long the first buy after a fault may take. The goal is 2 s; a busy machine gets more.
const FIRST_BUY_TIMEOUT: Duration = Duration::from_secs(10);

pub struct Trial {
    inner: trial::Trial,
}

impl Trial {
    /// Starts a cluster with two front ends and `clients` clients.
    pub async fn begin(name: &str, clients: u64) -> Self {
        Self::begin_with(name, clients, Options::new()).await
    }

    /// As [`Trial::begin`], with settings of the layout.
    pub async fn begin_with(name: &str, clients: u64, options: Options) -> Self {
        let seed = tests::seed();
        let cluster = TestCluster::start(name, options.frontends(2).items_csv(items_csv(&ITEMS))).await;
        cluster.say(&format!("{clients} clients"));
        let inner = trial::Trial::begin(cluster, seed, clients).await.expect("a cluster that serves");
        Self { inner }
    }

    pub fn cluster(&self) -> &TestCluster {
        &self.inner.cluster
    }

    /// The cluster, for commands that change it.
    pub fn cluster_mut(&mut self) -> &mut TestCluster {
        &mut self.inner.cluster
    }

    /// Lets the load run for a while.
    pub async fn run_for(&self, time: Duration) {
        tokio::time::sleep(time).await;
    }

    /// Buys one unit and prints how long it took.
    pub async fn first_buy(&mut self, after: &str) {
        let took = self.inner.first_buy(FIRST_BUY_TIMEOUT).await;
        let took = took.unwrap_or_else(|| panic!("no buy was acknowledged within {FIRST_BUY_TIMEOUT:?} after {after}"));
        self.cluster().say(&format!("first buy after {after}: acknowledged after {} ms", took.as_millis()));
    }

    /// Ends the load and checks the history. All servers must be up.
    pub async fn judge(mut self) -> History {
        self.inner.faults_ended().await;
        let (_cluster, history, report) = self.inner.judge().await.expect("a cluster at rest can be read");
        must_be_kept(&report);
        history
    }
}

/// Fails the test after a violation.
pub fn must_be_kept(report: &Report) {
    let told: Vec<String> = report.violations.iter().map(ToString::to_string).collect();
    assert!(told.is_empty(), "promises were broken:\n{}", told.join("\n"));
}
