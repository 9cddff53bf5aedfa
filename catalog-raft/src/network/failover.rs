//! Starts an election at once when a majority has evidence that the leader is gone.
//!
//! Raft's election timeout must be long enough for a busy leader, and no order commits while it runs. A shorter one
//! would depose healthy leaders, so followers look for evidence instead.
//!
//! Each follower keeps an idle connection to the leader. Its evidence is that this connection has closed and a new one
//! is refused, or that it has missed four of the leader's pulses (`silence.rs`). It then polls the other voters, which
//! check for themselves at that moment. If a majority has evidence, the voter with the longest log is told to stand, as
//! in a handover. Otherwise Raft's timeouts take over.
//!
//! # Invariants
//!
//! - Neither a busy leader nor a paused follower is evidence: pulses have a thread of their own, and followers count
//!   ticks, not time.
//! - The election is an ordinary one and no read relies on a lease, so a false alarm costs an election and nothing
//!   else.
//! - An older replica closes the connection when it is polled, and counts as a voter without evidence.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    future::pending,
    io,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use bytes::BytesMut;
use catalog_model::{
    NodeId,
    encoding::{decode, encode},
    frame::put_frame,
};
use catalog_net::frame::Purpose;
use futures::future::join_all;
use openraft::raft::TransferLeaderRequest;
use serde::{Serialize, de::DeserializeOwned};
use tokio::time::{Instant, sleep, timeout};

use super::{
    channel::{Channel, Destination},
    identity::Identity,
    pulses,
    roles::Roles,
    silence::Silence,
    wire::{LeaderReport, TransferAnswer, TransferFrame, kind},
};
use crate::{
    disk::{
        Db,
        codec::{StoredLogId, StoredVote},
    },
    raft::{Membership, Vote},
    state::Raft,
};

/// How long a voter waits for the leader's host to refuse a connection.
const PROBE_TIMEOUT: Duration = Duration::from_millis(80);
/// How long a voter may take to respond, in intervals between pulses. With the recommended timeouts that is about four round trips,
/// and connecting takes two.
const RESPONSE_INTERVALS: u32 = 4;
/// For how long after the loss of the connection the voters are polled. Raft's timeouts take over from there.
const POLL_FOR: Duration = Duration::from_millis(400);
/// The same after the pulses have stopped, in intervals between them.
const POLL_INTERVALS: u32 = 12;
/// The pause between two polls, and between two attempts to connect during that time.
const POLL_PAUSE: Duration = Duration::from_millis(5);
/// The pause between two attempts to connect otherwise.
const RECONNECT_PAUSE: Duration = Duration::from_millis(500);

/// Watches the leader, and tells other voters what it has seen.
#[derive(Debug)]
pub struct Failover {
    own: Arc<Identity>,
    raft: Raft,
    db: Db,
    silence: Silence,
    /// The leader whose connection has closed and has not been opened again.
    lost: Mutex<Option<(Vote, Destination)>>,
}

/// A voter and the end of its log.
type Successor = (NodeId, Option<StoredLogId>);

/// The polls about one leader.
struct Poll<'a> {
    vote: Vote,
    leader: &'a str,
    configs: &'a [BTreeSet<NodeId>],
    /// The other voters, without the leader.
    voters: BTreeMap<NodeId, Channel>,
    /// Whom the last poll chose.
    previous: Option<Successor>,
}

impl Failover {
    pub fn new(own: Arc<Identity>, raft: Raft, db: Db) -> Arc<Self> {
        Arc::new(Self { own, raft, db, silence: Silence::default(), lost: Mutex::default() })
    }

    pub(super) fn raft(&self) -> &Raft {
        &self.raft
    }

    pub(super) fn db(&self) -> &Db {
        &self.db
    }

    pub(super) fn silence(&self) -> &Silence {
        &self.silence
    }

    /// Watches one leader after the other, until Raft ends.
    pub async fn run(self: Arc<Self>, mut roles: Roles) {
        loop {
            let seen = roles.borrow().clone();
            let changed = async {
                while roles.changed().await.is_ok() {
                    let now = roles.borrow();
                    if now.vote != seen.vote || now.membership_config != seen.membership_config {
                        return true;
                    }
                }
                false
            };
            tokio::select! {
                biased;
                is_running = changed => if !is_running { return },
                () = self.watch(seen.vote, seen.membership_config.membership()) => {}
            }
            *self.lost() = None;
        }
    }

    /// Watches the leader of `vote`, if that is another replica and this one is a voter. Never returns.
    async fn watch(&self, vote: Vote, membership: &Membership) {
        let destination = |target: NodeId| {
            let peer = membership.get_node(&target).filter(|_| target != self.own.id)?.clone();
            Some(Destination { own: self.own.clone(), target, peer, purpose: Purpose::RaftVote })
        };
        let StoredVote { node, committed, .. } = vote.into();
        let is_voter = membership.voter_ids().any(|id| id == self.own.id);
        let Some(leader) = destination(node).filter(|_| committed && is_voter) else { return pending().await };
        // These channels are not those of Raft's votes, which an older replica must not close.
        let poll = || {
            let others = membership.voter_ids().filter(|id| *id != node).filter_map(destination);
            let voters = others.map(|to| (to.target, Channel::new(to))).collect();
            Poll { vote, leader: &leader.peer.name, configs: membership.get_joint_config(), voters, previous: None }
        };
        tokio::join!(self.watch_connection(&leader, poll()), self.watch_pulses(poll()));
    }

    async fn watch_connection(&self, leader: &Destination, mut poll: Poll<'_>) {
        let (mut poll_until, mut is_logged) = (Instant::now(), false);
        loop {
            // A handshake that the leader's end has interrupted must not use up the time for polling.
            let within = if Instant::now() < poll_until { PROBE_TIMEOUT } else { Duration::MAX };
            match timeout(within, leader.clone().connect()).await.unwrap_or_else(|elapsed| Err(elapsed.into())) {
                Ok(mut connected) => {
                    *self.lost() = None;
                    // The leader sends nothing here, so this returns when the connection ends.
                    let _ = connected.reader.next().await;
                    *self.lost() = Some((poll.vote, leader.clone()));
                    (poll_until, is_logged, poll.previous) = (Instant::now() + POLL_FOR, false, None);
                }
                Err(error) if is_refusal(&error) && Instant::now() < poll_until => {
                    if !std::mem::replace(&mut is_logged, true) {
                        tracing::info!("the leader {} refuses connections: asking the other voters", poll.leader);
                    }
                    self.decide(&mut poll).await;
                }
                Err(_) => poll.previous = None,
            }
            sleep(if Instant::now() < poll_until { POLL_PAUSE } else { RECONNECT_PAUSE }).await;
        }
    }

    async fn watch_pulses(&self, mut poll: Poll<'_>) {
        let (interval, mut is_polled) = (pulses::interval(&self.raft), false);
        loop {
            self.silence.listen(interval).await;
            let is_silent = self.silence.has_evidence(poll.vote);
            if is_silent && !is_polled {
                tracing::info!("the leader {} has fallen silent: asking the other voters", poll.leader);
                let until = Instant::now() + interval * POLL_INTERVALS;
                poll.previous = None;
                while Instant::now() < until && self.silence.has_evidence(poll.vote) {
                    self.decide(&mut poll).await;
                    sleep(POLL_PAUSE).await;
                }
            }
            is_polled = is_silent;
        }
    }

    /// Polls the voters once, and nominates a successor if they agree.
    async fn decide(&self, poll: &mut Poll<'_>) {
        let chosen = successor(poll.configs, &self.poll(poll.vote, &mut poll.voters).await);
        // Two polls must agree: a voter that is still appending the leader's last entries would reject a shorter log.
        if let Some(successor) = chosen.filter(|_| chosen == poll.previous) {
            tracing::info!("a majority finds {} gone: replica {} stands for election", poll.leader, successor.0);
            self.nominate(poll.vote, successor, &mut poll.voters).await;
        }
        poll.previous = chosen;
    }

    /// The reports of the voters that still follow `vote`, this one included.
    async fn poll(&self, vote: Vote, voters: &mut BTreeMap<NodeId, Channel>) -> BTreeMap<NodeId, LeaderReport> {
        let mut requests = Vec::new();
        for (id, channel) in voters {
            requests.push(async move {
                let report =
                    self.request(channel, kind::LEADER_CHECK, StoredVote::from(vote), kind::LEADER_REPORT).await;
                (*id, report.flatten())
            });
        }
        let (mut reports, own) = tokio::join!(join_all(requests), self.report(vote));
        reports.push((self.own.id, own));
        reports.into_iter().filter_map(|(id, report)| Some((id, report?))).collect()
    }

    /// Checks on the leader of `vote` now. `None` if this replica does not follow it.
    pub(super) async fn report(&self, vote: Vote) -> Option<LeaderReport> {
        let lost = self.lost().clone().filter(|(lost, _)| *lost == vote);
        let is_gone = match lost {
            _ if self.silence.has_evidence(vote) => true,
            Some((_, leader)) => {
                matches!(timeout(PROBE_TIMEOUT, leader.connect()).await, Ok(Err(error)) if is_refusal(&error))
            }
            None => false,
        };
        let is_fit = self.db.is_fit_to_lead();
        let report = self.raft.with_raft_state(move |state| {
            let last_log_id = state.log_ids.last().copied().filter(|_| is_fit).map(Into::into);
            (*state.vote_ref() == vote).then_some(LeaderReport { is_gone, last_log_id })
        });
        timeout(self.response_timeout(), report).await.ok()?.ok()?
    }

    /// Hands over on behalf of the leader of `vote`. A replica that has voted since then ignores it. If it fails, Raft's timeouts apply.
    async fn nominate(&self, vote: Vote, (id, last_log_id): Successor, voters: &mut BTreeMap<NodeId, Channel>) {
        let transfer = || TransferLeaderRequest::new(vote, id, last_log_id.map(Into::into));
        let _ = self.raft.handle_transfer_leader(transfer()).await;
        if let Some(channel) = voters.get_mut(&id) {
            self.request::<TransferAnswer>(
                channel,
                kind::TRANSFER,
                TransferFrame::from(transfer()),
                kind::TRANSFER_ANSWER,
            )
            .await;
        }
    }

    /// A voter's response; `None` if there is none in time.
    async fn request<T: DeserializeOwned>(
        &self,
        channel: &mut Channel,
        kind: u8,
        body: impl Serialize,
        response_kind: u8,
    ) -> Option<T> {
        let mut frame = BytesMut::new();
        put_frame(&mut frame, kind, &encode(&body));
        let response = timeout(self.response_timeout(), channel.ask(&frame, response_kind)).await.ok()?.ok()?;
        decode(&response.payload).ok()
    }

    fn response_timeout(&self) -> Duration {
        pulses::interval(&self.raft) * RESPONSE_INTERVALS
    }

    fn lost(&self) -> MutexGuard<'_, Option<(Vote, Destination)>> {
        self.lost.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn is_refusal(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::ConnectionRefused
}

/// The voter to elect, if a majority of each configuration finds the leader gone. The lowest id breaks a tie, so that all who poll
/// choose the same one.
fn successor(configs: &[BTreeSet<NodeId>], reports: &BTreeMap<NodeId, LeaderReport>) -> Option<Successor> {
    let has_evidence = |id: &&NodeId| reports.get(id).is_some_and(|report| report.is_gone);
    if configs.iter().any(|config| config.iter().filter(has_evidence).count() <= config.len() / 2) {
        return None;
    }
    reports.iter().map(|(id, report)| (*id, report.last_log_id)).max_by_key(|(id, last)| (*last, Reverse(*id)))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each report is an id, whether it has evidence, and the term and index of its last entry.
    fn chosen(configs: &[&[NodeId]], reports: &[(NodeId, bool, u64, u64)]) -> Option<NodeId> {
        let configs: Vec<_> = configs.iter().map(|config| config.iter().copied().collect()).collect();
        let reports = reports.iter().map(|&(id, is_gone, term, index)| {
            (id, LeaderReport { is_gone, last_log_id: Some(StoredLogId { term, index }) })
        });
        successor(&configs, &reports.collect()).map(|(id, _)| id)
    }

    #[test]
    fn a_majority_of_each_configuration_must_have_evidence() {
        let two = [(2, true, 1, 9), (3, true, 1, 9)];
        assert_eq!(chosen(&[&[1, 2, 3]], &two), Some(2));
        assert_eq!(chosen(&[&[1, 2, 3]], &two[..1]), None, "the other is silent, or of an older version");
        assert_eq!(chosen(&[&[1, 2, 3]], &[two[0], (3, false, 1, 9)]), None);
        assert_eq!(chosen(&[&[1, 2, 3, 4]], &two), None);
        assert_eq!(chosen(&[&[1, 2, 3], &[1, 2, 4]], &two), None);
    }

    #[test]
    fn the_most_recent_log_is_chosen() {
        assert_eq!(chosen(&[&[1, 2, 3]], &[(2, true, 1, 9), (3, true, 1, 10)]), Some(3));
        assert_eq!(chosen(&[&[1, 2, 3]], &[(2, true, 1, 9), (3, true, 2, 8)]), Some(3));
    }
}
