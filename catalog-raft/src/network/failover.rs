//! A failure detector that starts an election at once when a majority has evidence that the leader has failed.
//!
//! Raft's election timeout must be long enough for a busy leader, and never expires while heartbeats arrive, even from
//! a leader that commits nothing. So followers look for evidence instead: the leader's host refuses a probe
//! (`probes.rs`), the leader's liveness messages ("pulses") have stopped (`silence.rs`), a majority without the
//! leader would be much faster (`slowness.rs`), or the leader reports that it has run out of file descriptors, threads
//! or ports. A follower with evidence polls the other voters (`succession.rs`). The followers decide, because a sick
//! leader cannot be relied on to hand over.
//!
//! # Invariants
//!
//! - Neither a briefly busy leader nor a paused follower causes evidence: pulses have their own thread, and followers
//!   count timer ticks, not elapsed time.
//! - Nothing that happened before a leader's election counts against that leader.
//! - The election is an ordinary Raft election and no read relies on a lease, so a false alarm costs only an election.
//! - A voter that has been without a leader for long counts as having evidence against any leader. Otherwise a leader
//!   without a majority could keep its last followers from voting forever. openraft's `quorum_loss_probe_interval`
//!   would prevent that too, but it silences a leader whenever its lease runs out, which turns a short pause of the
//!   followers into an election.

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
use catalog_net::{next_tick, shortage};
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

/// After new evidence against the leader, the voters are polled every [`POLL_PAUSE`] for this long, and then once per
/// tick.
const POLL_QUICKLY_FOR: Duration = Duration::from_millis(400);
const POLL_PAUSE: Duration = Duration::from_millis(5);
/// For how long an incoming poll counts as proof that its sender has evidence against the leader.
const POLL_COUNTS_FOR: Duration = TICK.saturating_mul(2);
/// For how long after the loss of a leader a slow replica is refused pre-votes. After that, any leader is better than
/// none.
const SLOW_CANDIDATE_WAITS: Duration = Duration::from_secs(3);

/// The failure detector: monitors the leader, and shares its observations with the other voters.
#[derive(Debug)]
pub struct Failover {
    raft: Raft,
    elections: Elections,
    /// Set once this replica's data is known to be damaged.
    damage: Arc<SetOnce<String>>,
    /// Whether this replica announces itself as a preferred leader.
    is_preferred: AtomicBool,
    silence: Silence,
    progress: Progress,
    fence: Fence,
    watched: Mutex<Watched>,
    /// Notified when there may be new evidence against the leader.
    news: Arc<Notify>,
}

#[derive(Debug, Default)]
struct Watched {
    /// The vote of the monitored leader, and since when this replica has followed that leader.
    leader: Option<(Vote, Instant)>,
    slowness: Slowness,
    /// For each voter, which leader its last poll was about, and when the poll arrived.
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

    /// Probes the other replicas and monitors each leader, until Raft stops.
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

    /// Monitors the leader of `vote`, provided that this replica is a voter and not the leader itself. Never returns.
    async fn watch(&self, vote: Vote, membership: &Membership) {
        let StoredVote { node, committed, .. } = vote.into();
        let own = &self.elections.own;
        let follows = committed && node != own.id && membership.voter_ids().any(|id| id == own.id);
        let leader = match membership.get_node(&node) {
            Some(leader) if follows => leader,
            _ => return pending().await,
        };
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
            // Allow extra time on a high-latency link, where one lost packet delays the following pulses by a round
            // trip.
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

    /// The current evidence that the leader of `vote` has failed, as a phrase for the log.
    fn evidence(&self, vote: Vote) -> Option<&'static str> {
        let (_, since) = self.watched().leader.filter(|(watched, _)| *watched == vote)?;
        let link = self.links().get(StoredVote::from(vote).node);
        match link.failure {
            Some((ErrorKind::ConnectionRefused, at)) if at >= since => Some("refuses connections"),
            _ if self.silence.has_evidence(vote) => Some("has fallen silent"),
            // If the followers are no better off, the leader stays and serves the connections that it has.
            _ if link.exhausted().is_some() && self.is_fit_to_lead() => Some("has run out of a resource"),
            _ => self.watched().slowness.is_evidence().then_some("is much slower than a majority without it"),
        }
    }

    /// By how much the replica `id` is slower than a majority without it.
    fn excess(&self, id: NodeId) -> Duration {
        let link = self.links().get(id);
        let excess =
            self.pace_without(id).map_or(Duration::ZERO, |pace| pace.excess(link.delay(), link.condition.stuck));
        // Excuse a small delay that is caused by sending bulk data: the next leader would have the same delay.
        let is_excused = link.condition.is_transferring && excess <= self.elections.election_min;
        if is_excused { Duration::ZERO } else { excess }
    }

    /// The voters whose links or disks are so slow that, as leaders, they would soon be replaced.
    fn slow_voters(&self, membership: &Membership) -> BTreeSet<NodeId> {
        let Elections { own, election_min, .. } = &self.elections;
        let sync = |id| if id == own.id { self.db().syncs().recent() } else { self.links().get(id).condition.sync };
        let has_slow_disk =
            |id| is_majority(membership.get_joint_config(), |other| sync(other) * 2 + *election_min < sync(id));
        membership.voter_ids().filter(|id| has_slow_disk(*id) || self.excess(*id) > tolerance(*election_min)).collect()
    }

    fn has_sound_disk(&self) -> bool {
        self.db().is_fit_to_lead() && self.damage.get().is_none()
    }

    fn is_fit_to_lead(&self) -> bool {
        self.has_sound_disk() && shortage::exhausted().is_none()
    }

    fn pace_without(&self, left_out: NodeId) -> Option<Pace> {
        let members = self.raft.metrics().borrow_watched().membership_config.clone();
        let others = members.voter_ids().filter(|id| ![left_out, self.elections.own.id].contains(id));
        let links = others.map(|id| self.links().get(id));
        let pace = Pace::of(links, members.voter_ids().count() / 2, self.db().syncs().recent())?;
        self.db().is_fit_to_lead().then_some(pace)
    }

    /// For how long this replica has led without committing, if its followers' disks and distance do not explain that.
    pub fn stuck_for(&self) -> Option<Duration> {
        let stuck = self.progress.stuck_for();
        let pace = self.pace_without(self.elections.own.id)?;
        (pace.excess(Duration::ZERO, stuck) > self.elections.election_min).then_some(stuck)
    }

    /// This replica's health, which is sent in response to a probe.
    pub(super) fn condition(&self) -> Condition {
        Condition {
            is_fit: self.has_sound_disk(),
            sync: self.db().syncs().recent(),
            stuck: self.progress.stuck_for(),
            is_preferred: self.is_preferred.load(Relaxed),
            is_transferring: self.elections.own.transfers.is_active(),
            exhausted: shortage::exhausted().map_or(0, |resource| resource as u8 + 1),
        }
    }

    pub fn set_preferred(&self, is_preferred: bool) {
        self.is_preferred.store(is_preferred, Relaxed);
    }

    /// Whether the replica `id` has announced itself as a preferred leader.
    pub fn is_preferred(&self, id: NodeId) -> bool {
        if id == self.elections.own.id {
            self.is_preferred.load(Relaxed)
        } else {
            self.links().get(id).condition.is_preferred
        }
    }

    /// Whether the replica `id` would make a good leader: it is reachable, lacks no resource, is not slow enough to be
    /// replaced, and its disk is not much slower than this replica's.
    pub fn could_lead(&self, id: NodeId) -> bool {
        let link = self.links().get(id);
        let tolerance = tolerance(self.elections.election_min);
        let has_good_disk = link.condition.is_fit && link.condition.sync <= self.db().syncs().recent() * 2 + tolerance;
        link.failure.is_none() && link.exhausted().is_none() && has_good_disk && self.excess(id) <= tolerance
    }

    /// Whether to grant `candidate` a pre-vote that Raft has approved. False during another election, and briefly for a
    /// slow candidate.
    pub(super) fn admits(&self, candidate: NodeId) -> bool {
        let contact = self.raft.metrics().borrow_watched().last_leader_contact;
        let can_choose = contact.is_some_and(|at| at.elapsed() < SLOW_CANDIDATE_WAITS);
        let is_passed_over = can_choose && self.excess(candidate) > tolerance(self.elections.election_min);
        !is_passed_over && !self.elections.is_under_way()
    }

    /// Responds to another follower's poll about the leader of `vote`. Only followers with evidence poll, so once a
    /// majority has polled, an election is imminent and the leader's entries are held back.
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

    /// Holds back the entries of the leader of `vote` for long enough that a successor can be nominated and request
    /// votes.
    fn close_fence(&self, vote: Vote) {
        self.fence.close(vote, self.elections.election_min / 2 + self.elections.step() * 2);
    }

    /// Whether this replica has neither heard from a leader nor voted for longer than it should take an election to
    /// begin.
    fn is_leaderless(&self) -> bool {
        let long = Duration::from_millis(self.raft.config().election_timeout_max) * 2;
        let metrics = self.raft.metrics().borrow_watched().clone();
        metrics.state != ServerState::Leader
            && metrics.last_leader_contact.is_none_or(|at| at.elapsed() > long)
            && self.elections.log.last_vote().is_none_or(|(at, _)| at.elapsed() > long)
            && !self.elections.is_under_way()
    }

    /// This replica's report on the leader of `vote`. `None` if this replica has moved on to another leader or
    /// election.
    async fn report(&self, vote: Vote) -> Option<LeaderReport> {
        let term = self.elections.log.term_voted();
        let leaderless_at = self.is_leaderless().then_some(term);
        let is_gone = leaderless_at.is_some() || self.evidence(vote).is_some();
        let is_fit = self.is_fit_to_lead();
        // Use `external_request`, because `with_raft_state` would log an error for each timeout.
        let (sender, report) = oneshot::channel();
        let request = self.raft.external_request(move |state| {
            let follows = *state.vote_ref() == vote;
            // Compare the terms, because Raft has a later term than the disk while it is saving a new vote.
            let is_leaderless = leaderless_at == Some(StoredVote::from(*state.vote_ref()).term);
            let last_log_id = if is_fit && follows { state.log_ids.last().copied().map(Into::into) } else { None };
            let _ = sender.send((follows || is_leaderless).then_some(LeaderReport { is_gone, last_log_id }));
        });
        timeout(response_timeout(&self.raft), async { tokio::join!(request, report).1 }).await.ok()?.ok()?
    }

    fn watched(&self) -> MutexGuard<'_, Watched> {
        self.watched.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
