//! Hands the leadership to another replica: before this one stops or leaves the group, while its disk is full or
//! stalled, and on request.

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

/// A voter may be given the leadership if it lags by at most this many entries. During a handover the leader accepts no
/// writes and sends no heartbeats, so a successor that is far behind would stall the group until the next election.
pub const MAX_LAG_TO_LEAD: u64 = 200;
/// The maximum lag in bytes of the successor in a handover that is not urgent. Even a slow link carries this much
/// within an election timeout.
pub const MAX_BYTES_TO_LEAD: usize = 64 << 10;
/// How long a leader waits for its successor to start an election.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(2);
/// How much longer a leader waits once its successor has started the election, which takes three consecutive syncs.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(4);
/// A successor must have responded within this time, plus a few heartbeats. A replica with a stalled disk does not
/// respond.
const HEARD_WITHIN: Duration = Duration::from_millis(800);
/// How often a leader whose disk is full or stalled looks for a successor.
const SPACE_CHECK: Duration = Duration::from_millis(500);
/// The timeout for asking a replica whether it has free disk space.
const SPACE_TIMEOUT: Duration = Duration::from_millis(300);

/// If this replica leads, hands the leadership to the voter with the most complete log.
pub async fn to_most_advanced(raft: &Raft) {
    if let Some(successor) = ready_voters(raft).into_iter().next() {
        transfer(raft, successor).await;
    }
}

/// If this replica leads, hands the leadership to the member of `successors` with the most complete log.
pub async fn to_one_of(raft: &Raft, successors: &BTreeSet<NodeId>) {
    if let Some(successor) = ready_voters(raft).into_iter().find(|id| successors.contains(id)) {
        transfer(raft, successor).await;
    }
}

/// Hands the leadership to a replica with a healthy disk whenever this replica leads and its own disk is full or
/// stalled. If no disk is healthy, this replica stays the leader, because reads need a leader.
pub async fn when_disk_is_unfit(raft: Raft, mut network: Network, db: Db) {
    loop {
        next_tick(SPACE_CHECK).await;
        let why = match db.syncs().stall() {
            Some(stall) => stall.to_string(),
            None if db.space().is_low() => db.space().to_string(),
            None => continue,
        };
        for successor in ready_voters(&raft) {
            // Check the successor's disk first, because a transfer cannot be cancelled.
            if has_space(&raft, &mut network, successor).await == Some(true) {
                tracing::warn!("{why}: handing over to replica {successor}");
                transfer(&raft, successor).await;
                break;
            }
        }
    }
}

/// Asks `replica` whether its disk has space and is responsive. Returns `None` if the replica does not answer in time.
pub async fn has_space(raft: &Raft, network: &mut Network, replica: NodeId) -> Option<bool> {
    let metrics = raft.metrics().borrow_watched().clone();
    let peer = metrics.membership_config.membership().get_node(&replica)?;
    network.new_client(replica, peer).await.has_space(SPACE_TIMEOUT).await.ok()
}

/// The other voters that could take over at once, ordered by how complete their logs are. Empty unless this replica
/// leads.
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

/// The replicas whose logs are within [`MAX_LAG_TO_LEAD`] entries of the index `last`, the most complete first.
fn most_advanced(last: u64, matched: impl Iterator<Item = (NodeId, Option<u64>)>) -> Vec<NodeId> {
    let mut ready: Vec<_> =
        matched.filter(|(_, matched)| matched.unwrap_or(0).saturating_add(MAX_LAG_TO_LEAD) >= last).collect();
    ready.sort_by_key(|(_, matched)| std::cmp::Reverse(*matched));
    ready.into_iter().map(|(id, _)| id).collect()
}

/// Hands the leadership to `successor` and returns the new leader, or `None` if there is no new leader in time. If the
/// successor does not take over within an election timeout, this replica runs for election again.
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
        Ok(Err(error)) => tracing::warn!("the leadership could not be handed over: {error}: see catalogctl status"),
        Err(_) => tracing::warn!("no replica took the leadership in time: check that the other replicas run"),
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
