//! Names the sick machine and its symptom, for `/readyz`, the status, the metrics and the log. Nothing here affects Raft.
//!
//! A replica whose links are all bad names itself. Otherwise it names the replica at the other end, because a sick machine may be
//! unable to tell anybody.

use std::{
    collections::BTreeMap,
    fmt,
    io::ErrorKind,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use catalog_model::NodeId;
use catalog_net::next_tick;
use http_api::symptoms::IS_SICK;
use openraft::async_runtime::watch::WatchReceiver;

use super::reads::Reads;
use crate::network::{Failover, PROBE_TIMEOUT, tolerance};

const CHECK: Duration = Duration::from_millis(250);
const SLOW_SYNC: Duration = Duration::from_millis(250);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Symptom {
    LargePacketsLost,
    NoCommits(Duration),
    SlowResponses(Duration),
    SlowDisk(Duration),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Finding {
    pub replica: String,
    pub symptom: Symptom,
}

#[derive(Debug)]
pub struct Symptoms {
    failover: Arc<Failover>,
    reads: Reads,
    findings: Mutex<Vec<Finding>>,
}

impl Symptom {
    pub fn label(self) -> &'static str {
        match self {
            Self::LargePacketsLost => "large_packets_lost",
            Self::NoCommits(_) => "no_commits",
            Self::SlowResponses(_) => "slow_responses",
            Self::SlowDisk(_) => "slow_disk",
        }
    }

    /// How long it must last before it is reported.
    fn reported_after(self) -> Duration {
        match self {
            // After a partition, small requests may get through before the next probe does.
            Self::LargePacketsLost => PROBE_TIMEOUT,
            Self::NoCommits(_) => Duration::from_secs(1),
            Self::SlowResponses(_) | Self::SlowDisk(_) => Duration::from_secs(10),
        }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {IS_SICK} ", self.replica)?;
        match self.symptom {
            Symptom::LargePacketsLost => {
                write!(f, "small packets get through, but large ones do not: check the MTU of its network")
            }
            Symptom::NoCommits(time) => {
                write!(f, "it leads, but has been unable to commit for {} s: check its network", time.as_secs())
            }
            Symptom::SlowResponses(time) => {
                write!(f, "a round trip takes {} ms: check its network and its processor load", time.as_millis())
            }
            Symptom::SlowDisk(time) => write!(f, "a sync takes {} ms: check its disk", time.as_millis()),
        }
    }
}

impl Symptoms {
    pub fn new(failover: Arc<Failover>, reads: Reads) -> Arc<Self> {
        Arc::new(Self { failover, reads, findings: Mutex::default() })
    }

    pub fn findings(&self) -> Vec<Finding> {
        self.lock().clone()
    }

    /// The finding about this replica that makes it unready. A slow replica still serves.
    pub fn disabling(&self) -> Option<Finding> {
        let disables = |symptom| matches!(symptom, Symptom::LargePacketsLost | Symptom::NoCommits(_));
        self.findings().into_iter().find(|finding| finding.replica == self.reads.name() && disables(finding.symptom))
    }

    /// Never returns.
    pub async fn run(self: Arc<Self>) {
        let mut ages = BTreeMap::new();
        loop {
            next_tick(CHECK).await;
            let (before, mut lasting) = (std::mem::take(&mut ages), Vec::new());
            for finding in self.examine() {
                let key = (finding.replica.clone(), finding.symptom.label());
                let age = before.get(&key).map_or(Duration::ZERO, |age| *age + CHECK);
                ages.insert(key, age);
                if age == finding.symptom.reported_after() {
                    tracing::warn!("{finding}");
                }
                if age >= finding.symptom.reported_after() {
                    lasting.push(finding);
                }
            }
            for Finding { replica, symptom } in std::mem::replace(&mut *self.lock(), lasting) {
                if !ages.contains_key(&(replica.clone(), symptom.label())) {
                    tracing::info!("{replica} no longer has the symptom {}", symptom.label());
                }
            }
        }
    }

    fn examine(&self) -> Vec<Finding> {
        let members = self.failover.raft().metrics().borrow_watched().membership_config.clone();
        let others = || members.nodes().filter(|(id, _)| **id != self.reads.id());
        let of_links =
            others().filter_map(|(id, peer)| Some(Finding { replica: peer.name.clone(), symptom: self.of_link(*id)? }));
        let mut findings: Vec<_> = of_links.collect();
        let own = |symptom| Finding { replica: self.reads.name().to_owned(), symptom };
        if findings.len() >= others().count().max(2) {
            findings = vec![own(findings[0].symptom)];
        }
        findings.extend(self.failover.stuck_for().map(Symptom::NoCommits).map(own));
        let sync = self.reads.state().db().syncs().recent();
        findings.extend((sync > SLOW_SYNC).then(|| own(Symptom::SlowDisk(sync))));
        findings
    }

    fn of_link(&self, id: NodeId) -> Option<Symptom> {
        let link = self.failover.links().get(id);
        if let Some((how, _)) = link.failure {
            // The client's status requests are small.
            return (how == ErrorKind::TimedOut && self.reads.peers().is_live(id)).then_some(Symptom::LargePacketsLost);
        }
        // A distance that has always been there is no sickness, as long as the timeouts allow for it.
        let election_min = Duration::from_millis(self.failover.raft().config().election_timeout_min);
        let normal = election_min.min(link.best? * 2 + tolerance(election_min));
        (link.round_trip() > normal).then(|| Symptom::SlowResponses(link.round_trip()))
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Finding>> {
        self.findings.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
