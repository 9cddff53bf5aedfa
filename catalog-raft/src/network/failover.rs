//! Starts an election at once when a majority has evidence against the leader.
//!
//! Raft's election timeout must be long enough for a busy leader, and it never ends while heartbeats arrive, even from a leader that
//! commits nothing. So followers look for evidence instead: the leader's host refuses a probe (`probes.rs`), its pulses have stopped
//! (`silence.rs`), or a majority without it would be much faster (`slowness.rs`). A follower with evidence polls the other voters
//! (`succession.rs`). The followers decide, because a sick leader cannot be relied on to hand over.
//!
//! # Invariants
//!
//! - Neither a briefly busy leader nor a paused follower is evidence: pulses have a thread of their own, and followers count
//!   ticks, not time.
//! - Nothing from before a leader's election counts against it.
//! - The election is an ordinary one and no read relies on a lease, so a false alarm costs an election and nothing
//!   else.
//! - A voter that has long heard no leader counts against each one. Otherwise a leader without a majority could keep its last
//!   followers from voting for good. openraft's `quorum_loss_probe_interval` would end that too, but it silences a leader whenever
//!   its lease runs out, which turns a short pause of the followers into an election.
//! - A replica of 1.0.0 closes the connection when it is polled, and counts as a voter without evidence.

use std::{
    collections::{BTreeMap, BTreeSet},
    future::pending,
    io::ErrorKind,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
    time::Duration,
};

use catalog_model::NodeId;
use catalog_net::next_tick;
use openraft::{Instant as _, ServerState, async_runtime::watch::WatchReceiver};
use tokio::{
    sync::{Notify, SetOnce, oneshot},
    time::{Instant, sleep, timeout},
};

use super::{
    elections::Elections,
    fence::Fence,
    links::Links,
    probes,
    progress::Progress,
    pulses,
    roles::Roles,
    silence::Silence,
    slowness::{Pace, Slowness, TICK, tolerance},
    succession::{Succession, is_majority, response_timeout},
    wire::{Condition, LeaderReport},
};
use crate::{
    disk::{Db, codec::StoredVote},
    raft::{Membership, Vote},
    state::Raft,
};

/// For how long new evidence has the voters polled in quick succession. After that they are polled once a tick.
const POLL_QUICKLY_FOR: Duration = Duration::from_millis(400);
const POLL_PAUSE: Duration = Duration::from_millis(5);
/// For how long a poll shows that its sender has evidence.
const POLL_COUNTS_FOR: Duration = TICK.saturating_mul(2);
/// For how long after the loss of a leader a slow replica gets no pre-vote. After that, any leader is better than none.
const SLOW_CANDIDATE_WAITS: Duration = Duration::from_secs(3);

/// Watches the leader, and tells other voters what it has seen.
#[derive(Debug)]
pub struct Failover {
    raft: Raft,
    elections: Elections,
    /// Set once this replica's data is known to be damaged.
    damage: Arc<SetOnce<String>>,
    /// Whether this replica says that it is a preferred leader.
    is_preferred: AtomicBool,
    silence: Silence,
    progress: Progress,
    fence: Fence,
    watched: Mutex<Watched>,
    /// There may be new evidence.
    news: Arc<Notify>,
}

#[derive(Debug, Default)]
struct Watched {
    /// The leader, and since when this replica has followed it.
    leader: Option<(Vote, Instant)>,
    slowness: Slowness,
    /// About which leader each voter has last polled, and when.
    polls: BTreeMap<NodeId, (Vote, Instant)>,
}

impl Failover {
    pub fn new(raft: Raft, elections: Elections, damage: Arc<SetOnce<String>>) -> Arc<Self> {
        let (is_preferred, silence, progress, fence, watched, news) = Default::default();
        Arc::new(Self { raft, elections, damage, is_preferred, silence, progress, fence, watched, news })
    }

    pub fn raft(&self) -> &Raft {
        &self.raft
    }

    pub fn links(&self) -> &Links {
        &self.elections.own.links
    }

    pub(super) fn db(&self) -> &Db {
        &self.elections.db
    }

    pub(super) fn silence(&self) -> &Silence {
        &self.silence
    }

    pub(super) fn fence(&self) -> &Fence {
        &self.fence
    }

    /// Returns when Raft ends.
    pub async fn run(self: Arc<Self>, roles: Roles) {
        tokio::spawn(probes::run(self.elections.own.clone(), roles.clone(), self.news.clone()));
        tokio::select! {
            () = self.watch_leaders(roles) => {}
            () = self.progress.run(&self.raft, &self.elections.own.transfers) => {}
        }
    }

    async fn watch_leaders(&self, mut roles: Roles) {
        loop {
            let seen = roles.borrow().clone();
            let changed =
                roles.wait_for(|now| now.vote != seen.vote || now.membership_config != seen.membership_config);
            tokio::select! {
                biased;
                changed = changed => if changed.is_err() { return },
                () = self.watch(seen.vote, seen.membership_config.membership()) => {}
            }
            let mut watched = self.watched();
            watched.leader = None;
            watched.slowness.next_leader();
        }
    }

    /// Watches the leader of `vote`, if that is another replica and this one is a voter. Never returns.
    async fn watch(&self, vote: Vote, membership: &Membership) {
        let (StoredVote { node, committed, .. }, own) = (vote.into(), &self.elections.own);
        let follows = committed && node != own.id && membership.voter_ids().any(|id| id == own.id);
        let Some(leader) = membership.get_node(&node).filter(|_| follows) else { return pending().await };
        let since = Instant::now();
        self.watched().leader = Some((vote, since));
        let polls = async {
            loop {
                self.news.notified().await;
                let Some(evidence) = self.evidence(vote) else { continue };
                tracing::info!("the leader {} {evidence}: asking the other voters", leader.name);
                let began = Instant::now();
                let mut succession = Succession::new(&self.raft, own, vote, &leader.name, membership);
                while self.evidence(vote).is_some() {
                    let slow = self.slow_voters(membership);
                    succession.decide(self.report(vote), &slow, || self.close_fence(vote)).await;
                    sleep(if began.elapsed() < POLL_QUICKLY_FOR { POLL_PAUSE } else { TICK }).await;
                }
            }
        };
        tokio::join!(polls, self.count_pulses(vote), self.observe_slowness(node, since));
    }

    async fn count_pulses(&self, vote: Vote) {
        loop {
            // On a long link, one lost packet holds up the pulses behind it for a round trip.
            self.silence.listen(pulses::interval(&self.raft) + self.links().to_majority() / 3).await;
            if self.silence.has_evidence(vote) {
                self.news.notify_one();
            }
        }
    }

    async fn observe_slowness(&self, leader: NodeId, since: Instant) {
        loop {
            next_tick(TICK).await;
            let excess =
                if self.elections.is_under_way() { Duration::ZERO } else { self.excess(leader).min(since.elapsed()) };
            self.watched().slowness.observe(excess, self.elections.election_min);
            self.news.notify_one();
        }
    }

    /// What speaks against the leader of `vote` at this moment.
    fn evidence(&self, vote: Vote) -> Option<&'static str> {
        let (_, since) = self.watched().leader.filter(|(watched, _)| *watched == vote)?;
        match self.links().get(StoredVote::from(vote).node).failure {
            Some((ErrorKind::ConnectionRefused, at)) if at >= since => Some("refuses connections"),
            _ if self.silence.has_evidence(vote) => Some("has fallen silent"),
            _ => self.watched().slowness.is_evidence().then_some("is much slower than a majority without it"),
        }
    }

    /// By how much the replica `id` is slower than a majority without it.
    fn excess(&self, id: NodeId) -> Duration {
        let link = self.links().get(id);
        let excess =
            self.pace_without(id).map_or(Duration::ZERO, |pace| pace.excess(link.delay(), link.condition.stuck));
        // The short queue of a transfer would move to the next leader.
        let is_excused = link.condition.is_transferring && excess <= self.elections.election_min;
        if is_excused { Duration::ZERO } else { excess }
    }

    /// The voters that would soon be replaced as leaders, for their links or their disks.
    fn slow_voters(&self, membership: &Membership) -> BTreeSet<NodeId> {
        let Elections { own, election_min, .. } = &self.elections;
        let sync = |id| if id == own.id { self.db().syncs().recent() } else { self.links().get(id).condition.sync };
        let has_slow_disk =
            |id| is_majority(membership.get_joint_config(), |other| sync(other) * 2 + *election_min < sync(id));
        membership.voter_ids().filter(|id| has_slow_disk(*id) || self.excess(*id) > tolerance(*election_min)).collect()
    }

    fn is_fit_to_lead(&self) -> bool {
        self.db().is_fit_to_lead() && self.damage.get().is_none()
    }

    fn pace_without(&self, left_out: NodeId) -> Option<Pace> {
        let members = self.raft.metrics().borrow_watched().membership_config.clone();
        let others = members.voter_ids().filter(|id| ![left_out, self.elections.own.id].contains(id));
        let pace = Pace::of(
            others.map(|id| self.links().get(id)),
            members.voter_ids().count() / 2,
            self.db().syncs().recent(),
        );
        pace.filter(|_| self.db().is_fit_to_lead())
    }

    /// For how long this replica has led without committing, if its followers' disks and distance do not explain that.
    pub fn stuck_for(&self) -> Option<Duration> {
        let stuck = self.progress.stuck_for();
        let pace = self.pace_without(self.elections.own.id)?;
        (pace.excess(Duration::ZERO, stuck) > self.elections.election_min).then_some(stuck)
    }

    /// The response to a probe.
    pub(super) fn condition(&self) -> Condition {
        Condition {
            is_fit: self.is_fit_to_lead(),
            sync: self.db().syncs().recent(),
            stuck: self.progress.stuck_for(),
            is_preferred: self.is_preferred.load(Relaxed),
            is_transferring: self.elections.own.transfers.is_active(),
        }
    }

    pub fn set_preferred(&self, is_preferred: bool) {
        self.is_preferred.store(is_preferred, Relaxed);
    }

    /// Whether a replica has said that it is a preferred leader.
    pub fn is_preferred(&self, id: NodeId) -> bool {
        if id == self.elections.own.id {
            self.is_preferred.load(Relaxed)
        } else {
            self.links().get(id).condition.is_preferred
        }
    }

    /// Whether another replica would give no evidence against itself as the leader, and its disk is not much slower than this one's.
    pub fn could_lead(&self, id: NodeId) -> bool {
        let link = self.links().get(id);
        let tolerance = tolerance(self.elections.election_min);
        let has_good_disk = link.condition.is_fit && link.condition.sync <= self.db().syncs().recent() * 2 + tolerance;
        link.failure.is_none() && has_good_disk && self.excess(id) <= tolerance
    }

    /// Whether `candidate` may have a pre-vote that Raft would grant.
    pub(super) fn admits(&self, candidate: NodeId) -> bool {
        let contact = self.raft.metrics().borrow_watched().last_leader_contact;
        let can_choose = contact.is_some_and(|at| at.elapsed() < SLOW_CANDIDATE_WAITS);
        let is_passed_over = can_choose && self.excess(candidate) > tolerance(self.elections.election_min);
        !is_passed_over && !self.elections.is_under_way()
    }

    /// The response to another follower's poll. Only those with evidence poll, so an election is near if they are a majority.
    pub(super) async fn respond_to_poll(&self, sender: NodeId, vote: Vote) -> Option<LeaderReport> {
        let members = self.raft.metrics().borrow_watched().membership_config.clone();
        self.watched().polls.retain(|_, (_, at)| at.elapsed() < POLL_COUNTS_FOR);
        self.watched().polls.insert(sender, (vote, Instant::now()));
        let has_polled = |id| self.watched().polls.get(&id).is_some_and(|(about, _)| *about == vote);
        let agrees = |id| id == self.elections.own.id || has_polled(id);
        if self.evidence(vote).is_some() && is_majority(members.membership().get_joint_config(), agrees) {
            self.close_fence(vote);
        }
        self.report(vote).await
    }

    /// For long enough that the successor can be nominated, and ask for votes.
    fn close_fence(&self, vote: Vote) {
        self.fence.close(vote, self.elections.election_min / 2 + self.elections.step() * 2);
    }

    /// Whether this replica has neither heard a leader nor voted for longer than an election should take to begin.
    fn is_leaderless(&self) -> bool {
        let long = Duration::from_millis(self.raft.config().election_timeout_max) * 2;
        let metrics = self.raft.metrics().borrow_watched().clone();
        metrics.state != ServerState::Leader
            && metrics.last_leader_contact.is_none_or(|at| at.elapsed() > long)
            && self.elections.log.last_vote().is_none_or(|(at, _)| at.elapsed() > long)
            && !self.elections.is_under_way()
    }

    /// What this replica knows of the leader of `vote`. `None` if it has moved on to another leader or election.
    async fn report(&self, vote: Vote) -> Option<LeaderReport> {
        let leaderless_at = Some(self.elections.log.term_voted()).filter(|_| self.is_leaderless());
        let is_gone = leaderless_at.is_some() || self.evidence(vote).is_some();
        let is_fit = self.is_fit_to_lead();
        // `with_raft_state` would log an error for each timeout.
        let (sender, report) = oneshot::channel();
        let request = self.raft.external_request(move |state| {
            let follows = *state.vote_ref() == vote;
            // Raft has a later term than the disk while it saves a vote.
            let is_leaderless = leaderless_at == Some(StoredVote::from(*state.vote_ref()).term);
            let last_log_id = state.log_ids.last().copied().filter(|_| is_fit && follows).map(Into::into);
            let _ = sender.send((follows || is_leaderless).then_some(LeaderReport { is_gone, last_log_id }));
        });
        timeout(response_timeout(&self.raft), async { tokio::join!(request, report).1 }).await.ok()?.ok()?
    }

    fn watched(&self) -> MutexGuard<'_, Watched> {
        self.watched.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
