//! The integrity reports that replicas exchange, and the checks that detect an outdated data folder, another replica's
//! folder, or a diverged state. The code uses no clock, disk or socket.

use std::collections::BTreeMap;

use catalog_model::{NodeId, Revision};
use cluster_layout::hint;
use serde::{Deserialize, Serialize};

use crate::{disk::Start, raft::Membership};

/// What a replica reports about itself. This is a wire format: add new fields only at the end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicaReport {
    pub id: NodeId,
    /// The random id of the replica's database.
    pub incarnation: u128,
    /// The replica's peer address (`host:port`), according to its own layout.
    pub address: String,
    /// Identifies the replica's current start with its data folder.
    pub start: Start,
    /// The report's number since the replica started. Needed because reports may arrive out of order.
    pub sequence: u64,
    /// The index of the last log entry on the replica's disk.
    pub last_log: u64,
    /// Everything up to this revision is applied and synced, so the replica's log can never again end earlier.
    pub synced: Revision,
    /// The last term in which the replica has voted and synced the vote.
    pub term: u64,
    /// The replica's state hashes at some revisions, in ascending order.
    pub hashes: Vec<(Revision, u128)>,
}

/// The response to a [`ReplicaReport`]. This is a wire format: add new fields only at the end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportAnswer {
    /// The responding replica's own report.
    pub report: ReplicaReport,
    /// Why the responder refuses the sender of the report, if it does.
    pub refusal: Option<String>,
    /// Whether the responder needs more checks and may still refuse the sender.
    pub is_undecided: bool,
}

/// What this replica has stored on disk about another replica. This is a stored format: add new fields only at the end.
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

    /// Whether `self` was recorded from a later report of the same start than `report`.
    fn is_newer(&self, report: &ReplicaReport) -> bool {
        self.start == report.start && self.sequence > report.sequence
    }
}

/// Refuses a replica that runs on another disk than the one that joined the group.
pub fn refuse_wrong_disk(membership: &Membership, name: &str, report: &ReplicaReport) -> Option<String> {
    let member = membership.get_node(&report.id)?;
    // A replica with an empty disk detects the problem itself, with a better message: see `founding`.
    let is_empty = report.last_log == 0 && report.term == 0;
    (!is_empty && member.incarnation != report.incarnation).then(|| {
        format!(
            "this is not the disk with which {name} is a member of the group: its folder was lost, or belongs to another replica; \
             restore the old one, or replace it by a replica with a new id: {}", hint::replace(name)
        )
    })
}

/// Refuses a replica whose data folder lacks entries, votes or starts that the replica has reported before.
pub fn refuse_older_copy(known: &KnownReplica, name: &str, report: &ReplicaReport) -> Option<String> {
    if known.incarnation != report.incarnation || known.is_newer(report) {
        return None;
    }
    let had = if report.last_log < known.synced {
        format!("it had entries up to {}, and now ends at {}", known.synced, report.last_log)
    } else if report.term < known.term {
        format!("it had voted in term {}, and now knows terms up to {}", known.term, report.term)
    } else if report.start != known.start && report.start.count <= known.start.count {
        format!("it had been started {} times, and this is start {}", known.start.count, report.start.count)
    } else {
        return None;
    };
    Some(format!(
        "the folder of {name} is an older copy of itself: {had}; votes and entries that it has confirmed since are lost, so it \
         must not come back: replace it by a replica with a new id: {}",
        hint::replace(name)
    ))
}

/// Records `report` in `known`. For the same disk, keeps the highest synced revision and term ever reported.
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
    /// The replicas whose state differs from the majority's. Without a majority, all replicas that reported a hash.
    pub replicas: Vec<NodeId>,
    /// Whether a majority has the same state, so that the wrong ones are known.
    pub is_decided: bool,
}

/// Compares the state hashes that the replicas of a group with `voters` voters have reported. States that have diverged
/// never converge again, so any revision will do. Returns the newest difference at which a majority agrees, or else the
/// newest difference.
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
