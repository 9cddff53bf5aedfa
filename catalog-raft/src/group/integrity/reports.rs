//! What replicas report about themselves, and what follows from it: a folder that is older than before, a folder of another
//! replica, or a state that differs. No clock, disk or socket.

use std::collections::BTreeMap;

use catalog_model::{NodeId, Revision};
use cluster_config::hint::{NODE, TOOL};
use serde::{Deserialize, Serialize};

use crate::{disk::Start, raft::Membership};

/// What a replica reports about itself. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicaReport {
    pub id: NodeId,
    /// The incarnation of its disk.
    pub incarnation: u128,
    /// `host:port` of its peer port in its own layout.
    pub address: String,
    /// The start of its folder.
    pub start: Start,
    /// Counts the reports of this start: they may arrive out of order.
    pub sequence: u64,
    /// Index of the last entry on its disk.
    pub last_log: u64,
    /// Everything up to here is applied and synced, so its log can never end before.
    pub synced: Revision,
    /// The last term that it has voted in, synced.
    pub term: u64,
    /// Hashes of its state at some revisions, in ascending order.
    pub hashes: Vec<(Revision, u128)>,
}

/// The answer to a [`ReplicaReport`]. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportAnswer {
    /// The report of the replica that answers.
    pub report: ReplicaReport,
    /// Why it refuses the replica that has sent its report.
    pub refusal: Option<String>,
    /// It may still refuse that replica, after more checks.
    pub is_undecided: bool,
}

/// What this replica remembers of another one, also after a restart. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct KnownReplica {
    incarnation: u128,
    start: Start,
    sequence: u64,
    synced: Revision,
    term: u64,
}

impl From<&ReplicaReport> for KnownReplica {
    fn from(report: &ReplicaReport) -> Self {
        let ReplicaReport { incarnation, start, sequence, synced, term, .. } = *report;
        Self { incarnation, start, sequence, synced, term }
    }
}

impl KnownReplica {
    pub fn is_other_start(&self, report: &ReplicaReport) -> bool {
        self.incarnation == report.incarnation && self.start != report.start
    }

    /// Whether this comes from a later report of the same start.
    fn is_newer(&self, report: &ReplicaReport) -> bool {
        self.start == report.start && self.sequence > report.sequence
    }
}

/// Refuses a replica that runs on another disk than the one that joined the group.
pub fn refuse_wrong_disk(membership: &Membership, name: &str, report: &ReplicaReport) -> Option<String> {
    let member = membership.get_node(&report.id)?;
    // A replica with an empty disk finds out by itself, with a message that fits better: see `founding`.
    let is_empty = report.last_log == 0 && report.term == 0;
    (!is_empty && member.incarnation != report.incarnation).then(|| {
        format!(
            "this is not the disk with which {name} is a member of the group: its folder was lost, or belongs to another replica; \
             restore the old one, or replace it by a replica with a new id: {TOOL} replace {NODE}{name}"
        )
    })
}

/// Refuses a replica whose folder lacks something that it had before.
pub fn refuse_older_copy(known: &KnownReplica, name: &str, report: &ReplicaReport) -> Option<String> {
    if known.incarnation != report.incarnation || known.is_newer(report) {
        return None;
    }
    let had = if report.last_log < known.synced {
        format!("it had entries up to {}, and now ends at {}", known.synced, report.last_log)
    } else if report.term < known.term {
        format!("it had voted in term {}, and now knows terms up to {}", known.term, report.term)
    } else if (report.start.count, report.start.number) != (known.start.count, known.start.number)
        && report.start.count <= known.start.count
    {
        format!("it had been started {} times, and this is start {}", known.start.count, report.start.count)
    } else {
        return None;
    };
    Some(format!(
        "the folder of {name} is an older copy of itself: {had}; votes and entries that it has confirmed since are lost, so it \
         must not come back: replace it by a replica with a new id: {TOOL} replace {NODE}{name}"
    ))
}

/// Adds a report to what is known. Of the same disk, the greatest index and term ever reported are kept.
pub fn remember(known: &mut BTreeMap<NodeId, KnownReplica>, report: &ReplicaReport) {
    if known.get(&report.id).is_some_and(|known| known.is_newer(report)) {
        return;
    }
    let before = known.insert(report.id, report.into()).filter(|before| before.incarnation == report.incarnation);
    if let (Some(before), Some(now)) = (before, known.get_mut(&report.id)) {
        now.synced = now.synced.max(before.synced);
        now.term = now.term.max(before.term);
    }
}

/// Replicas whose state differs from the majority's.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Divergence {
    /// The revision at which the states differ.
    pub revision: Revision,
    /// The replicas with another state than the majority; without a majority, all that reported one.
    pub replicas: Vec<NodeId>,
    /// Whether a majority has the same state, so that the wrong ones are known.
    pub is_decided: bool,
}

/// Compares the state hashes that replicas of a group of `voters` have reported. States that differ once differ for good, so
/// any revision will do: this takes the newest one at which a majority agrees.
pub fn find_divergence(voters: usize, hashes: &BTreeMap<NodeId, Vec<(Revision, u128)>>) -> Option<Divergence> {
    let mut by_revision: BTreeMap<Revision, BTreeMap<NodeId, u128>> = BTreeMap::new();
    for (id, hashes) in hashes {
        for (revision, hash) in hashes {
            by_revision.entry(*revision).or_default().insert(*id, *hash);
        }
    }
    let majority = voters / 2 + 1;
    let mut undecided = None;
    for (revision, states) in by_revision.into_iter().rev().filter(|(_, states)| states.len() >= majority.max(2)) {
        let mut counts: BTreeMap<u128, usize> = BTreeMap::new();
        states.values().for_each(|hash| *counts.entry(*hash).or_default() += 1);
        if counts.len() == 1 {
            continue;
        }
        let right = counts.into_iter().find(|(_, count)| *count >= majority).map(|(hash, _)| hash);
        let replicas = states.iter().filter(|(_, hash)| Some(**hash) != right).map(|(id, _)| *id).collect();
        let divergence = Divergence { revision, replicas, is_decided: right.is_some() };
        if divergence.is_decided {
            return Some(divergence);
        }
        undecided.get_or_insert(divergence);
    }
    undecided
}

#[cfg(test)]
mod tests;
