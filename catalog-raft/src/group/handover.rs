//! Hands the leadership to another replica: before this one stops or leaves the group, while its disk is full or stalled,
//! and on request.

use std::{collections::BTreeSet, pin::pin, time::Duration};

use anyhow::bail;
use catalog_model::NodeId;
use catalog_net::next_tick;
use openraft::{Instant as _, ServerState, async_runtime::watch::WatchReceiver, network::RaftNetworkFactory};
use tokio::time::timeout;

use crate::{
    disk::{Db, codec::StoredVote},
    network::Network,
    state::Raft,
};

/// A voter that lacks at most this many entries can take the leadership. While a leader hands over, it takes no writes and sends
/// no heartbeats, so a successor far behind would stop the group until the next election.
pub const MAX_LAG_TO_LEAD: u64 = 200;
/// The same in bytes, for a handover that can wait: what even a narrow link carries within an election timeout.
pub const MAX_BYTES_TO_LEAD: usize = 64 << 10;
/// How long a leader waits for its successor to stand.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(2);
/// How much longer it waits once the successor has stood. Three syncs follow each other in an election.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(4);
/// A successor must have responded within this time, plus a few heartbeats. One with a stalled disk does not respond.
const HEARD_WITHIN: Duration = Duration::from_millis(800);
/// How often a leader with an unfit disk looks for a successor.
const SPACE_CHECK: Duration = Duration::from_millis(500);
/// How long a replica may take to say whether it has space.
const SPACE_TIMEOUT: Duration = Duration::from_millis(300);

/// If this replica leads, hands over to the most advanced voter.
pub async fn to_most_advanced(raft: &Raft) {
    if let Some(successor) = ready_voters(raft).into_iter().next() {
        transfer(raft, successor).await;
    }
}

/// If this replica leads, hands over to the most advanced one of `successors`.
pub async fn to_one_of(raft: &Raft, successors: &BTreeSet<NodeId>) {
    if let Some(successor) = ready_voters(raft).into_iter().find(|id| successors.contains(id)) {
        transfer(raft, successor).await;
    }
}

/// Hands over to a replica with a healthy disk whenever this one leads and its own is full or stalled. If no disk is healthy, the
/// leader stays: reads need a leader.
pub async fn when_disk_is_unfit(raft: Raft, mut network: Network, db: Db) {
    loop {
        next_tick(SPACE_CHECK).await;
        let why = match db.syncs().stall() {
            Some(stall) => stall.to_string(),
            None if db.space().is_low() => db.space().to_string(),
            None => continue,
        };
        for successor in ready_voters(&raft) {
            // Asked first, because a transfer cannot be withdrawn.
            if has_space(&raft, &mut network, successor).await == Some(true) {
                tracing::warn!("{why}: handing over to replica {successor}");
                transfer(&raft, successor).await;
                break;
            }
        }
    }
}

/// Whether a replica's disk has space and responds; `None` when the replica does not answer soon.
pub async fn has_space(raft: &Raft, network: &mut Network, replica: NodeId) -> Option<bool> {
    let metrics = raft.metrics().borrow_watched().clone();
    let peer = metrics.membership_config.membership().get_node(&replica)?;
    network.new_client(replica, peer).await.has_space(SPACE_TIMEOUT).await.ok()
}

/// If this replica leads, the other voters that can take over at once, the most advanced first.
pub(super) fn ready_voters(raft: &Raft) -> Vec<NodeId> {
    let metrics = raft.metrics().borrow_watched().clone();
    if metrics.state != ServerState::Leader {
        return Vec::new();
    }
    let matched = |id: NodeId| metrics.replication.as_ref()?.get(&id).copied().flatten().map(|log_id| log_id.index);
    let recently = HEARD_WITHIN + Duration::from_millis(raft.config().heartbeat_interval) * 4;
    let heard = |id: &NodeId| Some(metrics.heartbeat.as_ref()?.get(id).copied()??.into_inner().elapsed());
    let others = metrics.membership_config.voter_ids().filter(|id| *id != metrics.id);
    let others = others.filter(|id| heard(id).is_some_and(|ago| ago < recently));
    most_advanced(metrics.last_log_index.unwrap_or(0), others.map(|id| (id, matched(id))))
}

/// The replicas within [`MAX_LAG_TO_LEAD`] of `last`, the most advanced first.
fn most_advanced(last: u64, matched: impl Iterator<Item = (NodeId, Option<u64>)>) -> Vec<NodeId> {
    let mut ready: Vec<_> =
        matched.filter(|(_, matched)| matched.unwrap_or(0).saturating_add(MAX_LAG_TO_LEAD) >= last).collect();
    ready.sort_by_key(|(_, matched)| std::cmp::Reverse(*matched));
    ready.into_iter().map(|(id, _)| id).collect()
}

/// Hands over to `successor` and returns the new leader; `None` when there is none in time. If the successor does not
/// take over within an election timeout, this replica stands for election again.
pub async fn transfer(raft: &Raft, successor: NodeId) -> Option<NodeId> {
    tracing::info!("handing the leadership to replica {successor}");
    let own = *raft.node_id();
    let vote = || StoredVote::from(raft.metrics().borrow_watched().vote);
    let mut transferred = pin!(async {
        raft.trigger().transfer_leader(successor).await.map_err(anyhow::Error::from)?;
        let mut server = raft.server_metrics();
        loop {
            let leader = server.borrow_watched().current_leader;
            if let Some(leader) = leader.filter(|leader| *leader != own) {
                return Ok(leader);
            }
            if server.changed().await.is_err() {
                bail!("Raft has ended");
            }
        }
    });
    let mut result = timeout(TRANSFER_TIMEOUT, &mut transferred).await;
    if result.is_err() && vote().node == successor {
        result = timeout(ELECTION_TIMEOUT, transferred).await;
    }
    match result {
        Ok(Ok(leader)) => return Some(leader),
        Ok(Err(error)) => tracing::warn!("the leadership could not be handed over: {error}"),
        Err(_) => tracing::warn!("no replica took the leadership in time"),
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_voters_with_nearly_all_entries_can_take_over() {
        let matched = [(2, Some(900)), (3, None), (4, Some(1_000)), (5, Some(799))];
        assert_eq!(most_advanced(1_000, matched.into_iter()), [4, 2], "5 lacks 201 entries, 3 lacks all");
        assert_eq!(most_advanced(100, [(3, None)].into_iter()), [3], "in a short log");
    }
}
