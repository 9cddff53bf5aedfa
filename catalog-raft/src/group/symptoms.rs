//! Diagnoses which machine is unhealthy ("sick") and how, for `/readyz`, the status, the metrics and the log. Nothing
//! here affects Raft.
//!
//! A replica with several bad links and no good link reports itself. Otherwise it reports the replica at the other end
//! of the bad link, because a sick machine may be unable to report anything.

mod history;

use std::{
    collections::BTreeMap,
    io::ErrorKind,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use catalog_model::NodeId;
use catalog_net::{
    next_tick,
    shortage::{self, Resource},
};
use http_api::symptoms;
use openraft::async_runtime::watch::WatchReceiver;

use self::history::{CHECK, History, Probe};
use super::reads::Reads;
use crate::network::{Failover, PROBE_TIMEOUT, tolerance};

/// A probe that is this much later than normal counts as lost, since TCP retransmits a packet after 200 ms.
const LOST_AFTER: Duration = Duration::from_millis(150);
/// For how long a stalled handshake counts as proof that small packets get through. The next attempt to connect ends
/// within this time.
const STALL_COUNTS: Duration = Duration::from_secs(5);
const SLOW_SYNC: Duration = Duration::from_millis(250);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Symptom {
    LargePacketsLost,
    NoCommits(Duration),
    SlowResponses(Duration),
    SlowDisk(Duration),
    /// Probes are often late or lost. The value is the percentage of bad probes.
    Unreliable(usize),
    Exhausted(Resource),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum LinkState {
    Good,
    Bad(Symptom),
    /// The link gives no evidence about this machine's health, for example because the other replica is down.
    Unknown,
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
        let [large_packets_lost, no_commits, slow_responses, slow_disk, unreliable] = symptoms::SYMPTOMS;
        let [out_of_files, out_of_threads, out_of_ports] = symptoms::SHORTAGES;
        match self {
            Self::LargePacketsLost => large_packets_lost,
            Self::NoCommits(_) => no_commits,
            Self::SlowResponses(_) => slow_responses,
            Self::SlowDisk(_) => slow_disk,
            Self::Unreliable(_) => unreliable,
            Self::Exhausted(Resource::Files) => out_of_files,
            Self::Exhausted(Resource::Threads) => out_of_threads,
            Self::Exhausted(Resource::Ports) => out_of_ports,
        }
    }

    /// How long the symptom must last before it is reported.
    fn reported_after(self) -> Duration {
        match self {
            // After a partition, small requests may get through before the next probe does.
            Self::LargePacketsLost => PROBE_TIMEOUT,
            Self::NoCommits(_) | Self::Unreliable(_) => Duration::from_secs(1),
            Self::SlowResponses(_) | Self::SlowDisk(_) => Duration::from_secs(10),
            Self::Exhausted(_) => Duration::ZERO,
        }
    }
}

impl Finding {
    /// The finding as `/v1/status` and `/readyz` report it.
    pub fn reported(&self) -> symptoms::Finding {
        let detail = match self.symptom {
            Symptom::LargePacketsLost => {
                "small packets get through, but large ones do not: check the MTU of its network".to_owned()
            }
            Symptom::NoCommits(time) => {
                format!("it leads, but has been unable to commit for {} s: check its network", time.as_secs())
            }
            Symptom::SlowResponses(time) => {
                format!("a round trip takes {} ms: check its network and its processor load", time.as_millis())
            }
            Symptom::SlowDisk(time) => format!("a sync takes {} ms: check its disk", time.as_millis()),
            Symptom::Unreliable(percent) => {
                format!("probes are late or lost {percent} % of the time: check for packet loss and processor load")
            }
            Symptom::Exhausted(resource) => format!("it {resource}"),
        };
        symptoms::Finding::new(self.symptom.label(), &self.replica, detail)
    }
}

impl Symptoms {
    pub fn new(failover: Arc<Failover>, reads: Reads) -> Arc<Self> {
        Arc::new(Self { failover, reads, findings: Mutex::default() })
    }

    pub fn findings(&self) -> Vec<Finding> {
        self.lock().clone()
    }

    /// The finding that makes this replica unready, if any. A replica that is merely slow stays ready.
    pub fn disabling(&self) -> Option<Finding> {
        let disables = |symptom| matches!(symptom, Symptom::LargePacketsLost | Symptom::NoCommits(_));
        self.findings().into_iter().find(|finding| finding.replica == self.reads.name() && disables(finding.symptom))
    }

    /// Keeps the findings up to date, and logs when a symptom appears or disappears. Never returns.
    pub async fn run(self: Arc<Self>) {
        let mut ages = BTreeMap::new();
        let mut histories = BTreeMap::new();
        loop {
            next_tick(CHECK).await;
            let before = std::mem::take(&mut ages);
            let mut lasting = Vec::new();
            for finding in self.examine(&mut histories) {
                let key = (finding.replica.clone(), finding.symptom.label());
                let age = before.get(&key).map_or(Duration::ZERO, |age| *age + CHECK);
                ages.insert(key, age);
                if age == finding.symptom.reported_after() {
                    tracing::warn!("{}", finding.reported());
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

    fn examine(&self, histories: &mut BTreeMap<NodeId, History>) -> Vec<Finding> {
        let members = self.failover.raft().metrics().borrow_watched().membership_config.clone();
        histories.retain(|id, _| members.membership().get_node(id).is_some());
        let others = || members.nodes().filter(|(id, _)| **id != self.reads.id());
        // A replica without file descriptors cannot be asked for its status, so the others pass on what it tells them.
        let exhausted = Vec::from_iter(others().filter_map(|(id, peer)| {
            let resource = self.failover.links().get(*id).exhausted()?;
            Some(Finding { replica: peer.name.clone(), symptom: Symptom::Exhausted(resource) })
        }));
        let links =
            others().map(|(id, peer)| (peer.name.as_str(), self.of_link(*id, histories.entry(*id).or_default())));
        let mut findings = blame(self.reads.name(), &Vec::from_iter(links));
        let own = |symptom| Finding { replica: self.reads.name().to_owned(), symptom };
        findings.extend(self.failover.stuck_for().map(Symptom::NoCommits).map(own));
        findings.extend(exhausted.into_iter().chain(shortage::exhausted().map(Symptom::Exhausted).map(own)));
        let sync = self.reads.state().db().syncs().recent();
        findings.extend((sync > SLOW_SYNC).then(|| own(Symptom::SlowDisk(sync))));
        findings
    }

    fn of_link(&self, id: NodeId, history: &mut History) -> LinkState {
        let link = self.failover.links().get(id);
        // A round trip that has always been long is not a symptom, as long as the timeouts allow for it.
        let election_min = Duration::from_millis(self.failover.raft().config().election_timeout_min);
        let normal = election_min.min(link.best.unwrap_or_default() * 2 + tolerance(election_min));
        let failure = link.failure.map(|(how, _)| how);
        match failure {
            // The other replica's process has ended. A restart is not a symptom of a sick machine.
            Some(ErrorKind::ConnectionRefused) => *history = History::default(),
            Some(ErrorKind::UnexpectedEof | ErrorKind::ConnectionReset) => history.record(Probe::Good),
            None if link.delay() <= normal => history.record(Probe::Good),
            None if link.delay() <= normal + LOST_AFTER => history.record(Probe::Late),
            _ => history.record(Probe::Lost),
        }
        if let Some(percent) = history.unreliable() {
            return LinkState::Bad(Symptom::Unreliable(percent));
        }
        // The client's status requests show that small packets get through. With TLS the client cannot reconnect, so a
        // stalled handshake counts too.
        let small_ones_pass =
            self.reads.peers().is_live(id) || link.stalled_at.is_some_and(|at| at.elapsed() < STALL_COUNTS);
        match failure {
            Some(ErrorKind::TimedOut) if small_ones_pass => LinkState::Bad(Symptom::LargePacketsLost),
            None if link.best.is_none() => LinkState::Unknown,
            None if link.round_trip() > normal => LinkState::Bad(Symptom::SlowResponses(link.round_trip())),
            None if history.is_sound() => LinkState::Good,
            _ => LinkState::Unknown,
        }
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Finding>> {
        self.findings.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Decides which replicas the replica `own` reports as sick, given the state of its link to each other replica.
fn blame(own: &str, links: &[(&str, LinkState)]) -> Vec<Finding> {
    let findings = Vec::from_iter(links.iter().filter_map(|&(name, state)| match state {
        LinkState::Bad(symptom) => Some(Finding { replica: name.to_owned(), symptom }),
        LinkState::Good | LinkState::Unknown => None,
    }));
    // A single bad link does not show which end is sick.
    if findings.len() > 1 && links.iter().all(|(_, state)| *state != LinkState::Good) {
        return vec![Finding { replica: own.to_owned(), symptom: findings[0].symptom }];
    }
    findings
}

#[cfg(test)]
mod tests {
    use super::{
        LinkState::{Good, Unknown},
        *,
    };

    #[test]
    fn a_replica_names_itself_only_if_no_link_is_good() {
        let bad = LinkState::Bad(Symptom::LargePacketsLost);
        for (states, named) in [
            (&[bad, bad][..], "a"),
            (&[bad, Good], "b"),
            (&[bad, Unknown], "b"),
            (&[bad, bad, Good, Good], "bc"),
            (&[bad, bad, Good, Unknown], "bc"),
            (&[bad, bad, bad, Unknown], "a"),
        ] {
            let links = Vec::from_iter(["b", "c", "d", "e"].into_iter().zip(states.iter().copied()));
            assert_eq!(String::from_iter(blame("a", &links).into_iter().map(|it| it.replica)), named, "{states:?}");
        }
    }
}
