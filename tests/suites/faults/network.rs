//! Network faults: partitions, slow links and losses. Each connection between servers passes a proxy that knows who
//! opened it. The tests run under load, and all checks judge the result.

use std::{collections::HashSet, slice, time::Duration};

use anyhow::ensure;
use tests::{
    Options, TestCluster, eventually,
    net::{Cut, Link, Net},
    trial::{ITEMS, Trial, items_csv},
};
use tokio::time::sleep;

mod edges;
mod leaders;
mod partitions;
mod reads;
mod slow;
mod snapshots;

const CLIENTS: u64 = 24;
/// Load before, between and after faults.
const STRETCH: Duration = Duration::from_millis(1000);
/// How long the first buy after a fault may take on a busy machine.
const FIRST_BUY_TIMEOUT: Duration = Duration::from_secs(10);
/// Most new terms during some seconds of disagreement. Without pre-votes there would be more.
const FEW_TERMS: u64 = 4;
/// Both ways to cut a link.
const CUTS: [Cut; 2] = [Cut::Silent, Cut::Refused];

/// A cluster under load with a controlled network.
struct NetworkTest {
    trial: Trial,
}

impl NetworkTest {
    async fn begin(name: &str, options: Options) -> Self {
        let seed = tests::seed();
        let cluster = TestCluster::start(name, options.proxied().items_csv(items_csv(&ITEMS))).await;
        cluster.say(&format!("{CLIENTS} clients"));
        let trial = Trial::begin(cluster, seed, CLIENTS).await.expect("the stock before the first write");
        let test = Self { trial };
        test.run().await;
        test
    }

    fn cluster(&self) -> &TestCluster {
        &self.trial.cluster
    }

    fn net(&self) -> &Net {
        self.trial.cluster.net()
    }

    /// Lets the load run for a while.
    async fn run(&self) {
        sleep(STRETCH).await;
    }

    /// Buys one unit. With a majority this must succeed soon.
    async fn buys(&mut self, when: &str) {
        let took = self.trial.first_buy(FIRST_BUY_TIMEOUT).await;
        let took = took.unwrap_or_else(|| panic!("no buy within {FIRST_BUY_TIMEOUT:?} {when}"));
        self.cluster().say(&format!("first buy {when}: acknowledged after {} ms", took.as_millis()));
    }

    /// The leader and its term.
    async fn leader(&self) -> (String, u64) {
        let leader = self.cluster().leader().await;
        let term = self.cluster().status(&leader).await.term;
        (leader, term)
    }

    fn others(&self, than: &[&str]) -> Vec<String> {
        self.cluster().catalogs().into_iter().filter(|node| !than.contains(&node.as_str())).collect()
    }

    /// Waits until a replica other than `old` leads, and returns its name.
    async fn other_leader(&self, old: &str) -> String {
        eventually("another leader", || async {
            let leader = self.cluster().leader().await;
            ensure!(leader != old, "{leader} leads still");
            Ok(leader)
        })
        .await
    }

    /// Sets the links from the servers of `from` to those of `to`, in this direction only.
    fn set(&self, from: &[String], to: &[String], link: Link) {
        for (from, to) in from.iter().flat_map(|from| to.iter().map(move |to| (from, to))) {
            self.net().set(from, to, link);
        }
    }

    fn heal(&self) {
        self.net().heal();
        self.cluster().say("the network is whole again");
    }

    /// Restores the network and checks that all servers serve and all promises were kept.
    async fn judge(mut self) {
        self.heal();
        self.buys("after the network was whole again").await;
        self.trial.faults_ended().await;
        self.run().await;
        self.cluster().wait_caught_up().await;
        let (_cluster, _, report) = self.trial.judge().await.expect("a cluster at rest can be read");
        let told: Vec<String> = report.violations.iter().map(ToString::to_string).collect();
        assert!(told.is_empty(), "promises were broken:\n{}", told.join("\n"));
        assert!(report.reads_checked > 0 && report.operations > report.reads_checked, "nothing was done: {report:?}");
    }
}

/// Names of the servers of a kind: `order`, `frontend`.
fn servers(cluster: &TestCluster, kind: &str) -> Vec<String> {
    cluster.cluster.nodes().into_iter().filter(|node| node.starts_with(kind)).collect()
}

fn distinct(all: &[String]) -> usize {
    all.iter().collect::<HashSet<_>>().len()
}
