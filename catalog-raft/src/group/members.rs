//! The members of the group, and how they change: the leader makes one change at a time, and none that would cost the
//! quorum.

use std::{
    collections::BTreeSet,
    sync::Arc,
    time::{Duration, Instant},
};

use catalog_model::{
    NodeId,
    protocol::{MemberChange, Members, Progress, Refusal, Response},
};
use catalog_net::{
    client::{CatalogClient, members_of},
    next_tick,
};
use cluster_layout::hint::TOOL;
use futures::future::join_all;
use openraft::{
    Instant as _,
    async_runtime::watch::WatchReceiver,
    error::{ClientWriteError, Fatal, RaftError},
    raft::Precondition,
};
use tokio::time::{sleep, timeout};

use crate::{
    group::handover,
    network::{Identity, Network},
    state::Raft,
};

mod rules;

use rules::{Decision, Group, decide, successors};

/// How long a change may take to be committed before its outcome counts as unknown.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a membership change waits for a follower to answer a heartbeat, or for a learner to catch up.
const READY_TIMEOUT: Duration = Duration::from_secs(3);
/// The interval at which a waiting membership change or handover checks its conditions again.
const READY_CHECK: Duration = Duration::from_millis(50);
/// How often this replica checks whether it was removed from the group.
const REMOVED_CHECK: Duration = Duration::from_millis(500);

/// Reads and changes the members of this replica's group.
#[derive(Debug)]
pub struct Membership {
    identity: Arc<Identity>,
    raft: Raft,
    network: Network,
    /// Address at which this replica serves clients.
    client: String,
}

/// This replica was removed from the group.
#[derive(Debug, thiserror::Error)]
#[error(
    "{name} no longer belongs to the group: replica {id} was replaced or removed, as {reported_by} reports, and its id is \
     never used again; move its data folder away or delete it, and add this machine as a new replica: {TOOL} add"
)]
pub struct Removed {
    name: String,
    id: NodeId,
    reported_by: String,
}

impl Membership {
    /// `client` is the address at which this replica serves clients.
    pub fn new(identity: Arc<Identity>, raft: Raft, network: Network, client: String) -> Self {
        Self { identity, raft, network, client }
    }

    /// The latest membership that this replica knows to be committed.
    pub async fn members(&self) -> Result<Members, Fatal<crate::raft::TypeConfig>> {
        Ok(self.group().await?.members)
    }

    /// Responds to a request for the group's members. With `of_leader`, refuses unless this replica leads.
    pub async fn answer_members(&self, of_leader: bool) -> Response {
        if of_leader && !self.raft.is_leader() {
            return Response::Refused(self.not_leader());
        }
        match self.members().await {
            Ok(members) => Response::Members(Box::new(members)),
            Err(error) => Response::Refused(Refusal::Unavailable(error.to_string())),
        }
    }

    /// Changes the group's members, if this replica leads, the membership still has the log index `based_on`, and the
    /// change is safe.
    pub async fn change(&self, based_on: u64, change: &MemberChange) -> Response {
        let requested = Instant::now();
        loop {
            let group = match self.group_as_leader(requested).await {
                Ok(group) => group,
                Err(refusal) => return Response::Refused(refusal),
            };
            match decide(&group, based_on, change) {
                Ok(Decision::AlreadyDone) => return Response::Members(Box::new(group.members)),
                Ok(Decision::HandOver(successors)) => {
                    handover::to_one_of(&self.raft, &successors).await;
                    return Response::Refused(self.not_leader());
                }
                Ok(Decision::Make(changes)) => return self.make(&group, changes, change).await,
                Ok(Decision::Finish) => {
                    // openraft completes a half-finished (joint) change when it is given a change that adds no voters.
                    let finished = self.make(&group, rules::Changes::AddVoterIds(BTreeSet::new()), change).await;
                    return match finished {
                        Response::Members(_) => Response::NotChanged(
                            "a change that was half done was finished first: check the members, and try again"
                                .to_owned(),
                        ),
                        other => other,
                    };
                }
                Err(rules::Refusal::NotYet(_)) if requested.elapsed() < READY_TIMEOUT => sleep(READY_CHECK).await,
                Err(rules::Refusal::NotYet(why) | rules::Refusal::Final(why)) => {
                    tracing::info!("refused the change {change:?}: {why}");
                    return Response::NotChanged(why);
                }
            }
        }
    }

    /// Hands the leadership to the voter `to`, or to any suitable voter, if this replica leads.
    pub async fn transfer(&self, to: Option<NodeId>) -> Response {
        let requested = Instant::now();
        loop {
            let group = match self.group_as_leader(requested).await {
                Ok(group) => group,
                Err(refusal) => return Response::Refused(refusal),
            };
            match successors(&group, to) {
                Ok(successors) => return self.hand_over(&group.members, successors, to).await,
                Err(rules::Refusal::NotYet(_)) if requested.elapsed() < READY_TIMEOUT => sleep(READY_CHECK).await,
                Err(rules::Refusal::NotYet(why) | rules::Refusal::Final(why)) => {
                    tracing::info!("did not hand over to {to:?}: {why}");
                    return Response::NotTransferred(why);
                }
            }
        }
    }

    /// Hands over to the first of `successors` that has free disk space: a leader without space would hand over again
    /// at once.
    async fn hand_over(&self, members: &Members, successors: Vec<NodeId>, wanted: Option<NodeId>) -> Response {
        let mut full = Vec::new();
        for successor in successors {
            if handover::has_space(&self.raft, &mut self.network.clone(), successor).await == Some(true) {
                return match handover::transfer(&self.raft, successor).await {
                    Some(leader) if wanted.is_some_and(|wanted| wanted != leader) => Response::NotTransferred(format!(
                        "{} did not take over in time, and {} was elected instead: try again",
                        rules::name(members, successor),
                        rules::name(members, leader)
                    )),
                    Some(leader) => Response::Transferred(leader),
                    // The successor may still take over, or an election may follow, so the client has to check who
                    // leads.
                    None => Response::Refused(Refusal::Unknown),
                };
            }
            full.push(rules::name(members, successor));
        }
        let full = full.join(", ");
        Response::NotTransferred(format!(
            "{full} could lead, but does not report free space on its disk, or the disk is slow or damaged: see its log, \
             free some space, and try again"
        ))
    }

    async fn make(&self, group: &Group, changes: rules::Changes, change: &MemberChange) -> Response {
        tracing::info!("changing the members of the group: {change:?}");
        // A removed voter leaves the group. With `retain`, it would stay as an unwanted learner.
        let retain = false;
        // Another change may have been committed since `group` was read.
        let unchanged = Precondition::LastMembershipLogId { last_membership_log_id: group.log_id };
        match timeout(COMMIT_TIMEOUT, self.raft.change_membership_if(changes, retain, [unchanged])).await {
            Ok(Ok(_)) => self.answer_members(false).await,
            Ok(Err(RaftError::APIError(ClientWriteError::ForwardToLeader(_)))) => Response::Refused(self.not_leader()),
            Ok(Err(RaftError::APIError(ClientWriteError::ChangeMembershipError(error)))) => {
                Response::NotChanged(error.to_string())
            }
            Ok(Err(RaftError::APIError(ClientWriteError::PreconditionFailed(_)))) => {
                Response::NotChanged("the group has changed meanwhile: look at it again".to_owned())
            }
            Ok(Err(error)) => {
                tracing::warn!("a change of the group has an unknown outcome: {error}");
                Response::Refused(Refusal::Unknown)
            }
            Err(_) => Response::Refused(Refusal::Unknown),
        }
    }

    /// Returns when another replica reports that this replica has been removed from the group.
    pub async fn until_removed(&self, peers: &CatalogClient) -> anyhow::Result<Removed> {
        loop {
            next_tick(REMOVED_CHECK).await;
            let own = self.identity.id;
            // The cached statuses cost nothing, but may be stale or show an uncommitted membership. So they only decide
            // whether to request the committed membership.
            let mut statuses =
                peers.replicas().filter(|peer| peer.id != own).filter_map(|peer| peers.last_status(peer.id));
            let is_left_out = statuses.any(|status| {
                !status.voters.is_empty() && !status.voters.contains(&own) && !status.learners.contains(&own)
            });
            if !is_left_out || !self.raft.is_initialized().await? {
                continue;
            }
            let known = self.members().await?.index;
            let others = peers.options().replicas.iter().chain(peers.replicas()).filter(|peer| peer.id != own);
            let asked =
                others.map(|peer| async move { (peer, members_of(peers.options(), peers.transport(), peer).await) });
            for (peer, answer) in join_all(asked).await {
                if answer.is_ok_and(|members| members.index > known && members.get(own).is_none()) {
                    return Ok(Removed { name: self.identity.name.clone(), id: own, reported_by: peer.name.clone() });
                }
            }
        }
    }

    fn not_leader(&self) -> Refusal {
        let leader = self.raft.metrics().borrow_watched().current_leader;
        Refusal::NotLeader { leader: leader.filter(|leader| *leader != self.identity.id) }
    }

    /// The group's state for deciding a request that arrived at `requested`. Refuses unless this replica leads.
    async fn group_as_leader(&self, requested: Instant) -> Result<Group, Refusal> {
        if !self.raft.is_leader() {
            return Err(self.not_leader());
        }
        let requested_ms_ago = millis(requested.elapsed());
        let group = self.group().await.map_err(|error| Refusal::Unavailable(error.to_string()))?;
        let mut group = Group { requested_ms_ago, ..group };
        for (id, progress) in &group.members.progress {
            let max_bytes =
                if group.members.votes(*id) { handover::MAX_BYTES_TO_LEAD } else { rules::MAX_BYTES_TO_VOTE };
            if self.network.has_backlog(*id, progress.matched, max_bytes).await {
                group.backlogged.insert(*id);
            }
        }
        Ok(group)
    }

    async fn group(&self) -> Result<Group, Fatal<crate::raft::TypeConfig>> {
        let both = |state: &openraft::RaftState<_>| {
            let memberships = &state.membership_state;
            (memberships.committed().clone(), memberships.effective().clone())
        };
        let (committed, effective) = self.raft.with_raft_state(both).await?;
        let metrics = self.raft.metrics().borrow_watched().clone();
        let heard = |id: &NodeId| {
            let at = metrics.heartbeat.as_ref()?.get(id).copied().flatten()?.into_inner();
            Some(millis(at.elapsed()))
        };
        let matched = metrics.replication.iter().flatten();
        let progress = matched.map(|(id, log_id)| {
            let matched = log_id.map_or(0, |log_id| log_id.index);
            (*id, Progress { matched, heard_ms: heard(id) })
        });
        let is_joint = committed.membership().get_joint_config().len() > 1;
        let log_id = *committed.log_id();
        let is_committed = log_id == *effective.log_id();
        let members = Members {
            index: committed.log_id().map_or(0, |log_id| log_id.index),
            voters: committed.membership().voter_ids().collect(),
            all: committed.membership().nodes().map(|(id, peer)| peer.to_member(*id)).collect(),
            changing: is_joint || !is_committed,
            last_log: metrics.last_log_index.unwrap_or(0),
            progress: progress.collect(),
            client: self.client.clone(),
        };
        Ok(Group {
            leader: self.identity.id,
            configs: committed.membership().get_joint_config().clone(),
            requested_ms_ago: 0,
            has_committed_in_term: metrics
                .cluster_committed
                .is_some_and(|id| id.leader_id.term == metrics.current_term),
            is_committed,
            log_id,
            members,
            backlogged: BTreeSet::new(),
        })
    }
}

fn millis(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}
