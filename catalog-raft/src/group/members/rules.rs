//! Decides whether a change of the group's members is allowed. Depends on its arguments alone: no clock, task or
//! socket.
//!
//! A replacement is one change of the voters, in which the new replica joins and the old one leaves. Adding it first
//! would make four voters, and with the old one down, each commit would need all of the other three.
//!
//! # Invariants
//!
//! - An id is never used again.
//! - A new voter has been a learner and has caught up.
//! - No change begins before the previous one is committed, or before a new leader has committed an entry of its own.
//! - A leader that is to leave hands over first.
//! - Of the old voters and of the new ones, a majority responds.

use std::collections::BTreeSet;

use catalog_model::{
    NodeId,
    protocol::{Member, MemberChange, Members},
};
use openraft::ChangeMembers;

use crate::{
    group::handover::MAX_LAG_TO_LEAD,
    raft::{LogId, Peer},
};

/// A learner may become a voter if it lags by at most this many entries: it receives them while the change is
/// committed.
const MAX_LAG_TO_VOTE: u64 = 1_000;
/// The maximum lag in bytes of a learner that becomes a voter. Orders may have to wait until these bytes are
/// replicated.
pub(super) const MAX_BYTES_TO_VOTE: usize = 512 << 10;

/// A membership change in openraft's form.
pub(super) type Changes = ChangeMembers<NodeId, Peer>;

/// The group as its leader sees it.
#[derive(Debug, Clone)]
pub(super) struct Group {
    /// The id of the leader, which is this replica.
    pub leader: NodeId,
    /// The voter sets: normally one, and during a joint change the old set followed by the new set.
    pub configs: Vec<BTreeSet<NodeId>>,
    /// Milliseconds since the change was requested. Only a replica that has responded since then counts as reachable: a
    /// replica that responded just before may be down, and relying on it could lose the quorum.
    pub requested_ms_ago: u64,
    /// Whether an entry of this leader's term is committed.
    pub has_committed_in_term: bool,
    /// Whether the newest membership is committed.
    pub is_committed: bool,
    /// The id of the log entry that contains the committed membership.
    pub log_id: Option<LogId>,
    /// The members and their progress.
    pub members: Members,
    /// The replicas that lag by too many bytes to catch up quickly, however few entries that is.
    pub backlogged: BTreeSet<NodeId>,
}

/// What the leader does with a requested membership change.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Decision {
    /// The membership is already as requested.
    AlreadyDone,
    Make(Changes),
    /// Complete the half-finished change of voters. The requested change must be decided again afterwards.
    Finish,
    /// Hand the leadership to one of these voters first, because the change removes the leader.
    HandOver(BTreeSet<NodeId>),
}

/// Why a membership change or a handover is refused.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Refusal {
    /// The request may succeed in a moment, so it is worth retrying.
    NotYet(String),
    /// The request cannot succeed until the operator changes something.
    Final(String),
}

pub(super) fn decide(group: &Group, based_on: u64, change: &MemberChange) -> Result<Decision, Refusal> {
    let members = &group.members;
    if !group.is_committed {
        return Err(Refusal::NotYet("another change of the group is under way: try again".to_owned()));
    }
    if members.index != based_on {
        return Err(Refusal::Final("the group has changed meanwhile: look at it again".to_owned()));
    }
    // Check the quorum first. A leader without a majority would keep the change in its log, and it would take effect
    // whenever the majority returns.
    for config in &group.configs {
        check_quorum(group, config)?;
    }
    if !group.has_committed_in_term {
        return Err(Refusal::NotYet("a new leader is still taking over: try again".to_owned()));
    }
    if let [_, .., new] = group.configs.as_slice() {
        // The previous leader failed between the two steps of a joint change.
        return unless_leader_goes(group, new, Decision::Finish);
    }
    match change {
        MemberChange::AddLearner(newcomer) => add_learner(group, newcomer),
        MemberChange::Voters(voters) => change_voters(group, voters.iter().copied().collect()),
        MemberChange::RemoveLearner(id) if members.votes(*id) => {
            Err(Refusal::Final(format!("{} is a voter, not a learner", name(members, *id))))
        }
        MemberChange::RemoveLearner(id) if members.get(*id).is_none() => Ok(Decision::AlreadyDone),
        MemberChange::RemoveLearner(id) => Ok(Decision::Make(ChangeMembers::RemoveNodes([*id].into()))),
    }
}

fn add_learner(group: &Group, newcomer: &Member) -> Result<Decision, Refusal> {
    let members = &group.members;
    match members.get(newcomer.id) {
        Some(known) if known.incarnation == newcomer.incarnation => return Ok(Decision::AlreadyDone),
        Some(known) => {
            return Err(Refusal::Final(format!(
                "{} has joined with another disk: a disk that is lost is replaced under a new id",
                known.name
            )));
        }
        None => {}
    }
    let greatest = members.all.iter().map(|member| member.id).max().unwrap_or(0);
    if newcomer.id <= greatest {
        return Err(Refusal::Final(format!(
            "replica {} may have been a member before, and an id is never used again: the next one is {}",
            newcomer.id,
            greatest + 1
        )));
    }
    let peer =
        Peer { name: newcomer.name.clone(), address: newcomer.address.clone(), incarnation: newcomer.incarnation };
    Ok(Decision::Make(ChangeMembers::AddNodes([(newcomer.id, peer)].into())))
}

fn change_voters(group: &Group, voters: BTreeSet<NodeId>) -> Result<Decision, Refusal> {
    let members = &group.members;
    if group.configs == [voters.clone()] {
        return Ok(Decision::AlreadyDone);
    }
    if voters.is_empty() {
        return Err(Refusal::Final("a group without voters serves nobody: keep at least one".to_owned()));
    }
    for id in voters.iter().filter(|id| !members.votes(**id)) {
        check_caught_up(group, *id)?;
    }
    check_quorum(group, &voters)?;
    unless_leader_goes(group, &voters, Decision::Make(ChangeMembers::ReplaceAllVoters(voters.clone())))
}

/// Returns `otherwise` if the leader is among the new `voters`. If not, the leader must first hand over to one of them.
fn unless_leader_goes(group: &Group, voters: &BTreeSet<NodeId>, otherwise: Decision) -> Result<Decision, Refusal> {
    if voters.contains(&group.leader) {
        return Ok(otherwise);
    }
    let members = &group.members;
    let may_lead = |id: &NodeId| members.votes(*id) && answers(group, *id);
    let successors: BTreeSet<NodeId> = voters.iter().copied().filter(may_lead).collect();
    let leader = || name(members, group.leader);
    if successors.is_empty() {
        return Err(Refusal::Final(format!(
            "{} leads, and no voter would be left that could lead instead: start a voter that is to stay",
            leader()
        )));
    }
    let ready: BTreeSet<NodeId> = successors.iter().copied().filter(|id| can_lead_soon(group, *id)).collect();
    if ready.is_empty() {
        let behind = names(members, &successors);
        return Err(Refusal::NotYet(format!(
            "{} leads until another can, and {behind} is still behind: wait, and try again",
            leader()
        )));
    }
    Ok(Decision::HandOver(ready))
}

/// The voters that can take the leadership, the most advanced first; only `to`, if that is given.
pub(super) fn successors(group: &Group, to: Option<NodeId>) -> Result<Vec<NodeId>, Refusal> {
    let members = &group.members;
    let leader = name(members, group.leader);
    if let Some(to) = to {
        let named = name(members, to);
        if to == group.leader {
            return Err(Refusal::Final(format!("{named} leads already: name another voter, or none")));
        }
        if !members.votes(to) {
            let voters = names(members, &members.voters.iter().copied().collect());
            return Err(Refusal::Final(format!(
                "{named} is not a voter, and only a voter can lead: name one of {voters}"
            )));
        }
    }
    let others = || members.voters.iter().copied().filter(|id| *id != group.leader);
    if others().next().is_none() {
        return Err(Refusal::Final(format!("{leader} is the only voter: add a replica first")));
    }
    if members.changing {
        return Err(Refusal::NotYet("a change of the group is under way: let it end, and try again".to_owned()));
    }
    let matched = |id: NodeId| members.progress(id).map_or(0, |progress| progress.matched);
    let mut able = Vec::new();
    let mut unable = Vec::new();
    for id in others().filter(|id| to.is_none_or(|to| to == *id)) {
        let named = name(members, id);
        if !answers(group, id) {
            unable.push(format!("{named} does not answer"));
        } else if !can_lead_soon(group, id) {
            unable.push(format!("{named} is at entry {} of {}", matched(id), members.last_log));
        } else {
            able.push(id);
        }
    }
    if able.is_empty() {
        let unable = unable.join(", ");
        return Err(Refusal::NotYet(format!(
            "{leader} stays the leader: {unable}; start what is down, or wait until it has caught up, and try again"
        )));
    }
    able.sort_by_key(|id| std::cmp::Reverse(matched(*id)));
    Ok(able)
}

/// Whether a voter lacks so few entries and bytes that it can lead at once.
fn can_lead_soon(group: &Group, id: NodeId) -> bool {
    let members = &group.members;
    let matched = members.progress(id).map_or(0, |progress| progress.matched);
    matched.saturating_add(MAX_LAG_TO_LEAD) >= members.last_log && !group.backlogged.contains(&id)
}

fn check_caught_up(group: &Group, id: NodeId) -> Result<(), Refusal> {
    let members = &group.members;
    if members.get(id).is_none() {
        return Err(Refusal::Final(format!("replica {id} is not a member: it has to join as a learner first")));
    }
    let matched = members.progress(id).map_or(0, |progress| progress.matched);
    if matched == 0 || matched.saturating_add(MAX_LAG_TO_VOTE) < members.last_log || group.backlogged.contains(&id) {
        let last = members.last_log;
        return Err(Refusal::NotYet(format!(
            "{} has not caught up: entry {matched} of {last}; wait, and try again",
            name(members, id)
        )));
    }
    Ok(())
}

/// Refuses unless a majority of `voters` has responded to the leader since the request.
fn check_quorum(group: &Group, voters: &BTreeSet<NodeId>) -> Result<(), Refusal> {
    let needed = voters.len() / 2 + 1;
    let (answering, silent): (BTreeSet<NodeId>, BTreeSet<NodeId>) = voters.iter().partition(|id| answers(group, **id));
    if answering.len() >= needed {
        return Ok(());
    }
    Err(Refusal::NotYet(format!(
        "there is no quorum for it: of the voters {}, {needed} must answer, and {} does not; start what is down first",
        names(&group.members, voters),
        names(&group.members, &silent)
    )))
}

fn answers(group: &Group, id: NodeId) -> bool {
    let heard = || group.members.progress(id).and_then(|progress| progress.heard_ms);
    id == group.leader || heard().is_some_and(|ms| ms < group.requested_ms_ago)
}

/// The name of a replica, or `replica 4` for one that is no member.
pub(super) fn name(members: &Members, id: NodeId) -> String {
    members.get(id).map_or_else(|| format!("replica {id}"), |member| member.name.clone())
}

fn names(members: &Members, ids: &BTreeSet<NodeId>) -> String {
    ids.iter().map(|id| name(members, *id)).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests;
