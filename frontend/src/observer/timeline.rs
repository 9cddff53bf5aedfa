//! Detects events such as elections and servers going down, by comparing each snapshot of the servers (a [`Look`]) with
//! the previous snapshot.
//!
//! PURE: no clock, no I/O. A condition that begins and ends between two snapshots is not detected.

use std::collections::BTreeMap;

use catalog_model::{Revision, protocol::Status};
use serde::Serialize;

/// A snapshot of the state of all servers at one moment.
#[derive(Debug, Clone, Default)]
pub struct Look {
    /// The name of each replica, with its status if the replica responds.
    pub replicas: Vec<(String, Option<Status>)>,
    /// The name of each order server, and whether the server responds.
    pub orders: Vec<(String, bool)>,
    /// The name of the leader, if the leader responds.
    pub leader: Option<String>,
    /// Whether the front end is receiving the stream of changes from a replica.
    pub stream: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Event {
    /// When the event was detected, in milliseconds since the front end started.
    pub at_ms: u64,
    pub node: String,
    #[serde(flatten)]
    pub what: What,
}

/// The kind of a cluster event, with its details.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(tag = "what", rename_all = "kebab-case")]
pub enum What {
    Down {
        led: bool,
    },
    Up {
        /// How long the server did not respond, in milliseconds.
        after_ms: u64,
        /// The number of log entries that the replica still has to apply.
        behind: u64,
    },
    /// A replica that came back has applied all entries that were committed when it came back.
    CaughtUp {
        /// The number of log entries that the replica applied to catch up.
        entries: u64,
        /// How long the replica took to catch up, in milliseconds.
        after_ms: u64,
    },
    Elected {
        term: u64,
        /// How long the cluster had no leader, in milliseconds. `None` if no period without a leader was observed.
        after_ms: Option<u64>,
    },
    /// The replica has a new snapshot.
    Snapshot {
        /// The revision of the state in the snapshot.
        revision: Revision,
    },
    /// The set of voters in the Raft group has changed.
    Voters {
        voters: Vec<u64>,
    },
    /// The front end's stream of changes was disconnected.
    StreamCut,
    /// The front end's stream of changes was reconnected.
    StreamLive,
}

/// The `node` of events about the front end's own stream of changes.
const STREAM: &str = "stream";

/// The last observed state of the cluster, with which the next snapshot is compared.
#[derive(Debug, Default)]
pub struct Timeline {
    replicas: BTreeMap<String, Replica>,
    orders: BTreeMap<String, Seen>,
    leader: Option<(String, u64)>,
    leaderless: Option<u64>,
    voters: Vec<u64>,
    stream: Seen,
}

#[derive(Debug, Default)]
struct Seen {
    /// Whether the server or stream is up. `None` until it has been up for the first time.
    live: Option<bool>,
    changed_ms: u64,
}

#[derive(Debug, Default)]
struct Replica {
    seen: Seen,
    led: bool,
    snapshot: Option<Revision>,
    catching_up: Option<CatchUp>,
}

#[derive(Debug, Clone, Copy)]
struct CatchUp {
    from: Revision,
    target: Revision,
    since_ms: u64,
}

impl Seen {
    /// Records whether the server or stream is up. If that changed, returns how long the previous state lasted, in
    /// milliseconds. Coming up for the first time does not count as a change.
    fn change(&mut self, now_ms: u64, live: bool) -> Option<u64> {
        let before = self.live;
        if before == Some(live) || (before.is_none() && !live) {
            return None;
        }
        let since = std::mem::replace(&mut self.changed_ms, now_ms);
        self.live = Some(live);
        before.map(|_| now_ms - since)
    }
}

impl Timeline {
    /// Compares `look` with the previous snapshot, and returns the events that happened in between.
    pub fn observe(&mut self, now_ms: u64, look: &Look) -> Vec<Event> {
        let mut events = Vec::new();
        let mut tell = |node: &str, what: What| events.push(Event { at_ms: now_ms, node: node.to_owned(), what });
        let committed = look.replicas.iter().filter_map(|(_, status)| Some(status.as_ref()?.committed)).max();
        for (name, status) in &look.replicas {
            let replica = self.replicas.entry(name.clone()).or_default();
            let leads = look.leader.as_ref() == Some(name);
            replica.observe(now_ms, status.as_ref(), leads, committed.unwrap_or(0), |what| tell(name, what));
        }
        for (name, live) in &look.orders {
            if let Some(after_ms) = self.orders.entry(name.clone()).or_default().change(now_ms, *live) {
                tell(name, if *live { What::Up { after_ms, behind: 0 } } else { What::Down { led: false } });
            }
        }
        self.observe_leader(now_ms, look, &mut tell);
        if self.stream.change(now_ms, look.stream).is_some() {
            tell(STREAM, if look.stream { What::StreamLive } else { What::StreamCut });
        }
        events
    }

    fn observe_leader(&mut self, now_ms: u64, look: &Look, tell: &mut impl FnMut(&str, What)) {
        let status_of = |name: &String| look.replicas.iter().find(|(node, _)| node == name)?.1.as_ref();
        // Accept a leader only once its own status says `leader`, because only then is its term the term of its
        // election.
        let leader = look.leader.as_ref().and_then(|name| Some((name, status_of(name)?)));
        // Terms only increase, so ignore a replica that claims to lead in an older term: that replica is outdated.
        let last = self.leader.as_ref().map_or(0, |(_, term)| *term);
        let Some((name, status)) = leader.filter(|(_, status)| status.role == "leader" && status.term >= last) else {
            if self.leader.is_some() {
                self.leaderless.get_or_insert(now_ms);
            }
            return;
        };
        let now = (name.clone(), status.term);
        let after_ms = self.leaderless.take().map(|since| now_ms - since);
        match &self.leader {
            Some(before) if *before == now => {}
            // The first leader that a front end sees after starting is not reported as an election.
            None => self.leader = Some(now),
            Some(_) => {
                tell(name, What::Elected { term: status.term, after_ms });
                self.leader = Some(now);
            }
        }
        if self.voters != status.voters {
            if !self.voters.is_empty() {
                tell(name, What::Voters { voters: status.voters.clone() });
            }
            self.voters.clone_from(&status.voters);
        }
    }
}

impl Replica {
    fn observe(
        &mut self,
        now_ms: u64,
        status: Option<&Status>,
        leads: bool,
        committed: Revision,
        mut tell: impl FnMut(What),
    ) {
        let changed = self.seen.change(now_ms, status.is_some());
        let Some(status) = status else {
            if changed.is_some() {
                tell(What::Down { led: self.led });
            }
            self.led = false;
            self.catching_up = None;
            return;
        };
        if let Some(after_ms) = changed {
            let from = status.applied;
            let target = committed.max(status.applied);
            tell(What::Up { after_ms, behind: target - from });
            self.catching_up = Some(CatchUp { from, target, since_ms: now_ms });
        }
        if let Some(CatchUp { from, target, since_ms }) = self.catching_up
            && status.applied >= target
        {
            self.catching_up = None;
            if target > from {
                tell(What::CaughtUp { entries: target - from, after_ms: now_ms - since_ms });
            }
        }
        if self.snapshot.is_some_and(|before| status.snapshot > before) {
            tell(What::Snapshot { revision: status.snapshot });
        }
        self.snapshot = Some(status.snapshot);
        self.led = leads && status.role == "leader";
    }
}

#[cfg(test)]
mod tests;
