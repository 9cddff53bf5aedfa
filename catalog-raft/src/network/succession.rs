//! Polls the voters about their leader. If a majority has evidence that the leader has failed, the voter with the
//! longest log is told to start an election, as in a handover. Slow voters are neither awaited nor chosen if the other
//! voters form a majority.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use bytes::BytesMut;
use catalog_model::{
    NodeId,
    encoding::{decode, encode},
    frame::put_frame,
};
use catalog_net::frame::Purpose;
use futures::{FutureExt, StreamExt, stream::FuturesUnordered};
use openraft::raft::TransferLeaderRequest;
use serde::{Serialize, de::DeserializeOwned};
use tokio::time::timeout;

use super::{
    channel::{Channel, Destination},
    identity::Identity,
    pulses,
    wire::{LeaderReport, TransferAnswer, TransferFrame, kind},
};
use crate::{
    disk::codec::{StoredLogId, StoredVote},
    raft::{Membership, Vote},
    state::Raft,
};

/// The timeout for a voter's response to a poll on a local network, in pulse intervals.
const RESPONSE_INTERVALS: u32 = 4;
/// After this many polls with a majority against the leader, a successor is nominated even if the logs are still
/// growing, so that the wait for settled logs is bounded.
const MAX_UNSETTLED: u32 = 10;

/// A voter and the id of its last log entry.
type Successor = (NodeId, Option<StoredLogId>);
type Reports = BTreeMap<NodeId, LeaderReport>;

/// The state of the polls about one suspected leader.
pub(super) struct Succession<'a> {
    raft: &'a Raft,
    vote: Vote,
    leader: &'a str,
    configs: &'a [BTreeSet<NodeId>],
    /// A channel to each other voter except the leader.
    voters: BTreeMap<NodeId, Channel>,
    /// The successor that the previous poll chose.
    previous: Option<Successor>,
    unsettled: u32,
}

impl<'a> Succession<'a> {
    pub fn new(raft: &'a Raft, own: &Arc<Identity>, vote: Vote, leader: &'a str, membership: &'a Membership) -> Self {
        let others = membership.voter_ids().filter(|id| ![own.id, StoredVote::from(vote).node].contains(id));
        let voters = others.filter_map(|target| {
            let peer = membership.get_node(&target)?.clone();
            Some((target, Channel::new(Destination { own: own.clone(), target, peer, purpose: Purpose::RaftVote })))
        });
        let configs = membership.get_joint_config();
        Self { raft, vote, leader, configs, voters: voters.collect(), previous: None, unsettled: 0 }
    }

    /// Polls the voters once, and nominates a successor if they agree. `own` is this replica's report. Calls `agreed`
    /// if a majority has evidence against the leader.
    pub async fn decide(
        &mut self,
        own: impl Future<Output = Option<LeaderReport>>,
        slow: &BTreeSet<NodeId>,
        agreed: impl FnOnce(),
    ) {
        let chosen = successor(self.configs, &self.poll(own, slow).await, slow).inspect(|_| agreed());
        self.unsettled = chosen.map_or(0, |_| self.unsettled + 1);
        // Two consecutive polls must agree: a voter that is still appending the leader's last entries would reject a
        // candidate with a shorter log.
        if let Some(successor @ (id, _)) = chosen
            && (chosen == self.previous || self.unsettled >= MAX_UNSETTLED)
        {
            tracing::info!("a majority finds {} gone or too slow: replica {id} stands for election", self.leader);
            self.nominate(successor).await;
        }
        self.previous = chosen;
    }

    /// Collects the reports of the voters that have not moved on to another leader or election.
    async fn poll(&mut self, own: impl Future<Output = Option<LeaderReport>>, slow: &BTreeSet<NodeId>) -> Reports {
        let raft = self.raft;
        let vote = StoredVote::from(self.vote);
        let mut missing = BTreeSet::from([*raft.node_id()]);
        let mut responses = FuturesUnordered::new();
        responses.push(async { (*raft.node_id(), own.await) }.left_future());
        for (id, channel) in &mut self.voters {
            missing.insert(*id);
            let response = async move {
                (*id, request(raft, channel, kind::LEADER_CHECK, vote, kind::LEADER_REPORT).await.flatten())
            };
            responses.push(response.right_future());
        }
        let mut reports = Reports::new();
        while let Some((id, report)) = responses.next().await {
            missing.remove(&id);
            reports.extend(report.map(|report| (id, report)));
            if missing.is_subset(slow)
                && is_majority(self.configs, |id| has_evidence(&reports, id) && !slow.contains(&id))
            {
                break;
            }
        }
        reports
    }

    /// Hands the leadership to the successor on the leader's behalf. A replica that has voted since then ignores the
    /// request. If it fails, Raft's timeouts apply.
    async fn nominate(&mut self, (id, last_log_id): Successor) {
        let transfer = TransferLeaderRequest::new(self.vote, id, last_log_id.map(Into::into));
        let _ = self.raft.handle_transfer_leader(transfer.clone()).await;
        if let Some(channel) = self.voters.get_mut(&id) {
            let frame = TransferFrame::from(transfer);
            request::<TransferAnswer>(self.raft, channel, kind::TRANSFER, frame, kind::TRANSFER_ANSWER).await;
        }
    }
}

/// Sends a request to a voter and returns the response, or `None` on an error or timeout.
async fn request<T: DeserializeOwned>(
    raft: &Raft,
    channel: &mut Channel,
    kind: u8,
    body: impl Serialize,
    response_kind: u8,
) -> Option<T> {
    let mut frame = BytesMut::new();
    put_frame(&mut frame, kind, &encode(&body));
    let response =
        timeout(channel.timeout(response_timeout(raft)), channel.ask(&frame, response_kind)).await.ok()?.ok()?;
    decode(&response.payload).ok()
}

pub(super) fn response_timeout(raft: &Raft) -> Duration {
    pulses::interval(raft) * RESPONSE_INTERVALS
}

/// The voter to elect, if a majority of each voter set has evidence against the leader. The lowest id breaks a tie, so
/// that all polling replicas choose the same voter.
fn successor(configs: &[BTreeSet<NodeId>], reports: &Reports, slow: &BTreeSet<NodeId>) -> Option<Successor> {
    if !is_majority(configs, |id| has_evidence(reports, id)) {
        return None;
    }
    let needs_slow = !is_majority(configs, |id| reports.contains_key(&id) && !slow.contains(&id));
    let logs = reports.iter().map(|(id, report)| (*id, report.last_log_id));
    logs.max_by_key(|(id, last)| (last.is_some(), needs_slow || !slow.contains(id), *last, Reverse(*id)))
}

fn has_evidence(reports: &Reports, id: NodeId) -> bool {
    reports.get(&id).is_some_and(|report| report.is_gone)
}

/// Whether `counts` is true for more than half of the voters in each voter set.
pub(super) fn is_majority(configs: &[BTreeSet<NodeId>], counts: impl Fn(NodeId) -> bool) -> bool {
    configs.iter().all(|config| config.iter().filter(|id| counts(**id)).count() > config.len() / 2)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each report is an id, whether it has evidence, and the term and index of its last entry.
    fn chosen(configs: &[&[NodeId]], reports: &[(NodeId, bool, u64, u64)]) -> Option<NodeId> {
        chosen_beside(&[], configs, reports)
    }

    fn chosen_beside(slow: &[NodeId], configs: &[&[NodeId]], reports: &[(NodeId, bool, u64, u64)]) -> Option<NodeId> {
        let configs: Vec<_> = configs.iter().map(|config| config.iter().copied().collect()).collect();
        let reports = reports.iter().map(|&(id, is_gone, term, index)| {
            (id, LeaderReport { is_gone, last_log_id: Some(StoredLogId { term, index }) })
        });
        successor(&configs, &reports.collect(), &slow.iter().copied().collect()).map(|(id, _)| id)
    }

    #[test]
    fn a_majority_of_each_configuration_must_have_evidence() {
        let two = [(2, true, 1, 9), (3, true, 1, 9)];
        assert_eq!(chosen(&[&[1, 2, 3]], &two), Some(2));
        assert_eq!(chosen(&[&[1, 2, 3]], &two[..1]), None, "the other is silent");
        assert_eq!(chosen(&[&[1, 2, 3]], &[two[0], (3, false, 1, 9)]), None);
        assert_eq!(chosen(&[&[1, 2, 3, 4]], &two), None);
        assert_eq!(chosen(&[&[1, 2, 3], &[1, 2, 4]], &two), None);
    }

    #[test]
    fn a_slow_voter_is_chosen_only_if_its_vote_is_needed() {
        let reports = [(2, true, 1, 10), (3, true, 1, 9), (4, true, 1, 9), (5, true, 1, 9)];
        assert_eq!(chosen_beside(&[2], &[&[1, 2, 3, 4, 5]], &reports), Some(3));
        assert_eq!(chosen_beside(&[2], &[&[1, 2, 3, 4, 5]], &reports[..3]), Some(2));
    }

    #[test]
    fn the_most_recent_log_is_chosen() {
        assert_eq!(chosen(&[&[1, 2, 3]], &[(2, true, 1, 9), (3, true, 1, 10)]), Some(3));
        assert_eq!(chosen(&[&[1, 2, 3]], &[(2, true, 1, 9), (3, true, 2, 8)]), Some(3));
    }
}
