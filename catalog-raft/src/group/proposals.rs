//! Batches commands into log entries. Several entries may be in flight at once.
//!
//! # Invariants
//!
//! - Entries reach the log in the order of their timestamps. The store's time is the sum of all forward steps between
//!   timestamps, so reordered entries would make holds expire early.
//! - A batch is one entry, so a refusal applies to all submissions in the batch.
//! - An entry's work is bounded, because a replica sends and answers no heartbeat while it applies one. A request with
//!   more work becomes several entries, one after the other, so that other requests get their turn in between.
//! - An entry may carry a lower feature level than an earlier entry that is still in flight. The rules then use the
//!   higher level.
//! - A command that has lost its hints to suit the feature level is committed before this leader raises that level.
//!   The new rules would refuse it for lacking them.
//! - No entry is written below [`Level::OLDEST_LIVE`], so the first entry raises an older store to that level.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use catalog_model::{
    CommandId, KeyOrigin, NodeId,
    protocol::{MAX_SUBMIT, Refusal},
    v2::{Action, Answer, Command, Downgrade, Secret},
};
use catalog_net::{
    batch::{Batcher, Limits, NoResult},
    timing::Timing,
};
use catalog_rules::{LONGEST_STEP_MS, Level};
use http_api::dev_store;
use openraft::{
    async_runtime::watch::WatchReceiver,
    error::{ClientWriteError, ForwardReason},
    impls::ProgressResponder,
};
use tokio::{
    sync::Semaphore,
    time::{Instant, timeout_at},
};

use super::{blocking::BlockList, clocks::Clocks};
use crate::{
    disk::Space,
    metrics::{Metrics, Micros},
    raft::{Batch, Commands},
    state::{Raft, State},
};

/// The maximum total work of the queued commands. Further commands are refused as overloaded.
const MAX_WAITING: usize = 32 * MAX_SUBMIT;
/// The maximum size of a log entry. A follower receives an entry in one frame, so it must fit the frame size limit.
const MAX_ENTRY_BYTES: usize = 20 << 20;
/// Limits the commands in flight to the equivalent of this many full entries.
const IN_FLIGHT: usize = 2;
/// The maximum number of submissions that rely on the current feature level at once. Further ones wait.
const LEVEL_PERMITS: u32 = MAX_WAITING as u32;

/// The commands of one request, with their time of arrival.
type Submission = (Micros, Vec<Command>);
/// The answers to a request's commands, and how long each stage of their log entry took.
type Committed = (Vec<Answer>, Timing);

/// Proposes commands to the log. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Proposals {
    raft: Arc<Raft>,
    state: Arc<State>,
    waiting: Batcher<Submission, Committed, Refusal>,
    name: Arc<str>,
    space: Arc<Space>,
    metrics: Arc<Metrics>,
    time: Arc<EntryTime>,
    blocked: Arc<BlockList>,
    /// A submission that is adapted to the feature level has one permit until it is committed. A rise takes them all.
    steady_level: Arc<Semaphore>,
}

/// The sources of the time information in log entries. The time is in the entry so that all replicas apply the same
/// time.
#[derive(Debug)]
struct EntryTime {
    clocks: Arc<Clocks>,
    idle: IdleTime,
    /// Held while an entry is timestamped and passed to Raft, so that entries reach the log in timestamp order.
    turn: Semaphore,
}

/// For how many milliseconds this replica has been a working leader since it last proposed an entry.
#[derive(Debug, Default)]
pub struct IdleTime(AtomicU64);

impl IdleTime {
    /// Adds `elapsed` to the idle time, and returns the total.
    pub fn add(&self, elapsed: Duration) -> Duration {
        let ms = u64::try_from(elapsed.as_millis()).unwrap_or(0);
        Duration::from_millis(self.0.fetch_add(ms, Ordering::Relaxed) + ms)
    }

    /// Resets the idle time, and returns the milliseconds that exceed what an entry's timestamp can advance the store's
    /// time by.
    pub fn take(&self) -> u32 {
        u32::try_from(self.0.swap(0, Ordering::Relaxed).saturating_sub(LONGEST_STEP_MS)).unwrap_or(u32::MAX)
    }
}

impl Proposals {
    /// Creates the proposer of the replica `name`. It refuses commands while disk space is low.
    pub fn new(name: &str, raft: Raft, state: Arc<State>, clocks: Arc<Clocks>, blocked: BlockList) -> Self {
        let space = state.db().space().clone();
        let metrics = state.db().metrics().clone();
        let raft = Arc::new(raft);
        let time = Arc::new(EntryTime { clocks, idle: IdleTime::default(), turn: Semaphore::new(1) });
        let shared = (raft.clone(), metrics.clone(), time.clone(), state.clone());
        let limits = Limits { queued: MAX_WAITING, batch: MAX_SUBMIT, in_flight: IN_FLIGHT, gather: false };
        let waiting = Batcher::pipelined(limits, move |submissions, _deadline| {
            let (raft, metrics, time, state) = shared.clone();
            async move { propose_all(&raft, &metrics, &time, state.level(), submissions).await }
        });
        let steady_level = Arc::new(Semaphore::new(LEVEL_PERMITS as usize));
        Self { raft, state, waiting, name: name.into(), space, metrics, time, blocked: blocked.into(), steady_level }
    }

    /// Commits commands in order and returns their answers. A command that is blocked, or needs a higher feature level
    /// than the group's, is refused individually and never reaches the log. Hints that the group's level lacks are
    /// dropped.
    ///
    /// # Errors
    /// After [`Refusal::Unknown`] the commands may still take effect; after any other refusal they never will.
    pub async fn submit(&self, commands: Vec<Command>, wait: Duration) -> Result<Vec<Answer>, Refusal> {
        self.submit_timed(commands, wait).await.map(|(answers, _)| answers)
    }

    /// Like [`Proposals::submit`], but also returns how long each stage of the log entry took.
    pub async fn submit_timed(&self, mut commands: Vec<Command>, wait: Duration) -> Result<Committed, Refusal> {
        if commands.is_empty() || commands.len() > MAX_SUBMIT {
            return Err(Refusal::Invalid(format!("{} commands in one request, not 1 to {MAX_SUBMIT}", commands.len())));
        }
        if self.space.is_low() {
            return Err(Refusal::Unavailable(format!("{}: {}", self.name, self.space)));
        }
        for command in &mut commands {
            match &mut command.action {
                Action::Open(opening) => opening.seed = rand::random(),
                Action::ChangeWebhook(change) => change.secret = change.secret.map(|_| Secret(rand::random())),
                _ => {}
            }
        }
        let deadline = Instant::now() + wait;
        let level = self.state.level() as u8;
        if commands.iter().all(|command| command.needed_level() <= level) && !self.blocked.has_any_of(&commands) {
            return self.commit(commands, deadline).await;
        }
        let Ok(_permit) = timeout_at(deadline, self.steady_level.acquire()).await else {
            return Err(Refusal::Unavailable("the upgrade was not finished in time".to_owned()));
        };
        // Commit an empty entry first. A follower or a new leader may not yet have applied an upgrade of the feature
        // level, or an earlier attempt of a blocked order. A replica that has committed an entry has applied both.
        // During an upgrade, every order of a checkout's token has a hint, and must not pay for that entry. A leader
        // that has applied an entry of its own knows the level, and the commit of the orders confirms that it leads.
        let refuses_none =
            commands.iter().all(|command| command.action.min_level() <= level) && !self.blocked.has_any_of(&commands);
        if !(refuses_none && self.has_applied_own_entry()) {
            self.commit(Vec::new(), deadline).await.map_err(|refusal| match refusal {
                Refusal::Unknown => Refusal::Unavailable("the group's state could not be confirmed in time".to_owned()),
                other => other,
            })?;
        }
        let level = self.state.level() as u8;
        let blocked = self.blocked.remove_from(&mut commands, &self.state);
        let downgrade = Downgrade::to_level(&mut commands, level);
        let (answers, timing) =
            if commands.is_empty() { Committed::default() } else { self.commit(commands, deadline).await? };
        let revision = self.state.applied();
        Ok((blocked.complete(downgrade.complete(answers, revision), revision), timing))
    }

    /// Whether this replica is the leader, and has applied an entry of its term, and so all earlier entries.
    pub(super) fn has_applied_own_entry(&self) -> bool {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        metrics.state.is_leader() && metrics.last_applied.is_some_and(|id| id.leader_id.term == metrics.current_term)
    }

    async fn commit(&self, mut commands: Vec<Command>, deadline: Instant) -> Result<Committed, Refusal> {
        let work = self.state.work_of(&commands);
        let mut committed = Committed::default();
        loop {
            let (count, weight) = first_entry(&work[committed.0.len()..]);
            let rest = commands.split_off(count);
            match self.commit_entry(commands, weight, deadline).await {
                Ok(entry) if committed.0.is_empty() => committed = entry,
                Ok((answers, timing)) => {
                    committed.0.extend(answers);
                    committed.1.extend(&timing);
                }
                Err(refusal) if committed.0.is_empty() => return Err(refusal),
                // Any other refusal would claim that the earlier entries had no effect.
                Err(_) => return Err(Refusal::Unknown),
            }
            if rest.is_empty() {
                return Ok(committed);
            }
            commands = rest;
        }
    }

    async fn commit_entry(
        &self,
        commands: Vec<Command>,
        weight: usize,
        deadline: Instant,
    ) -> Result<Committed, Refusal> {
        let submission = (self.metrics.stages.now(), commands);
        self.waiting.run_weighing(weight.max(1), submission, deadline).await.map_err(|reason| match reason {
            NoResult::Full => Refusal::Overloaded,
            NoResult::NotSent => Refusal::Unavailable("not proposed by the deadline".to_owned()),
            NoResult::InFlight => Refusal::Unknown,
            NoResult::Failed(refusal) => refusal,
            NoResult::Closed => Refusal::Unavailable("this replica is shutting down".to_owned()),
        })
    }

    /// Proposes an empty entry, which only advances the store's time. A failure is harmless, as the next entry advances
    /// it too.
    pub async fn pass_time(&self) {
        if !self.space.is_low()
            && let Err(refusal) = self.propose_empty(self.state.level(), None).await
        {
            tracing::debug!(%refusal, "an empty entry that advances the store's time was not committed");
        }
    }

    /// Makes sure that another entry is applied, with other requests' commands or else empty. Returns whether that
    /// happened within `wait`.
    pub async fn next_entry(&self, wait: Duration) -> bool {
        !self.space.is_low() && self.commit(Vec::new(), Instant::now() + wait).await.is_ok()
    }

    /// Raises the group's feature level to `level`, and returns once this replica has applied the change. In a new
    /// group, that entry also decides the group's id.
    ///
    /// # Errors
    /// See [`Proposals::submit`].
    pub async fn raise(&self, level: Level) -> Result<(), Refusal> {
        let _permits = self.steady_level.acquire_many(LEVEL_PERMITS).await.expect("the semaphore is never closed");
        let commands = if self.state.is_unused() { founding_commands() } else { Vec::new() };
        propose(&self.raft, &self.metrics, &self.time, level, commands, None).await.map(drop)
    }

    /// Advances the clock of a dev store by `skipped_ms`, and returns once the entry that records the skip is applied.
    pub async fn skip(&self, skipped_ms: u64) -> Result<(), Refusal> {
        self.propose_empty(self.state.level(), Some(skipped_ms)).await
    }

    async fn propose_empty(&self, level: Level, skipped_ms: Option<u64>) -> Result<(), Refusal> {
        propose(&self.raft, &self.metrics, &self.time, level, Vec::new(), skipped_ms).await.map(drop)
    }

    /// The leader's idle time, which the next entry will report.
    pub fn idle_time(&self) -> &IdleTime {
        &self.time.idle
    }

    /// The timestamp that an entry would get now.
    pub async fn time_ms(&self) -> u64 {
        self.time.clocks.agreed_ms().await
    }

    /// The number of queued submissions.
    pub fn waiting(&self) -> usize {
        self.waiting.queued_items()
    }

    /// Stops accepting submissions, and returns when all accepted submissions are answered.
    pub async fn close(&self) {
        self.waiting.close().await;
    }
}

/// The commands of the entry from which a new group derives its id: one that does nothing, but has a unique id. Without
/// it, two stores that are founded in the same millisecond would accept each other's cursors and entity tags.
pub(crate) fn founding_commands() -> Vec<Command> {
    vec![Command::new(CommandId::new(), KeyOrigin::Made, 0, Action::LoadItems { items: Vec::new() })]
}

/// How many of the commands with this `work` fit into one entry, and their total work. The first always fits.
fn first_entry(work: &[usize]) -> (usize, usize) {
    let mut total = 0;
    for (count, one) in work.iter().enumerate() {
        if count > 0 && total + one > MAX_SUBMIT {
            return (count, total);
        }
        total += one;
    }
    (work.len(), total)
}

/// Proposes `submissions` in one log entry, and returns the answers to each submission.
async fn propose_all(
    raft: &Raft,
    metrics: &Metrics,
    time: &EntryTime,
    level: Level,
    submissions: Vec<Submission>,
) -> Result<Vec<Committed>, Refusal> {
    let lengths: Vec<_> = submissions.iter().map(|(_, commands)| commands.len()).collect();
    let mut gathered = Vec::with_capacity(lengths.iter().sum());
    for (arrived, mut commands) in submissions {
        metrics.stages.taken(arrived);
        gathered.append(&mut commands);
    }
    let (answers, timing) = propose(raft, metrics, time, level, gathered, None).await?;
    let mut answers = answers.into_iter();
    Ok(lengths.into_iter().map(|length| (answers.by_ref().take(length).collect(), timing)).collect())
}

/// Proposes one entry and waits until it is applied.
async fn propose(
    raft: &Raft,
    metrics: &Metrics,
    time: &EntryTime,
    level: Level,
    commands: Vec<Command>,
    skipped_ms: Option<u64>,
) -> Result<Committed, Refusal> {
    let count = commands.len();
    let taken = metrics.stages.now();
    let turn = time.turn.acquire().await.expect("the semaphore is never closed");
    // Move the clock while holding `turn`, so that the first entry with the later timestamp also reports the skip.
    if let Some(skipped_ms) = skipped_ms {
        dev_store::move_clock_to(dev_store::ahead_ms() + skipped_ms);
    }
    let time_ms = time.clocks.agreed_ms().await;
    let content = Commands { time_ms, commands, idle_ms: time.idle.take(), skipped_ms };
    let batch = Batch::encode(level.max(Level::OLDEST_LIVE), &content);
    if batch.0.len() > MAX_ENTRY_BYTES {
        return Err(Refusal::Invalid(format!("{} bytes in one log entry, beyond {MAX_ENTRY_BYTES}", batch.0.len())));
    }
    let (responder, result) = ProgressResponder::complete_only();
    // The error can be ignored: if Raft has stopped, it drops the responder, which is handled below.
    let _ended = raft.client_write_ff(batch, Some(responder)).await;
    drop(turn);
    let Ok(result) = result.await else {
        tracing::warn!("a proposal of {count} commands has an unknown outcome: Raft has ended");
        return Err(Refusal::Unknown);
    };
    match result {
        Ok(response) if response.data.0.len() == count => {
            let mut timing = Timing::default();
            if count > 0 {
                metrics.commands.observe(count as u64);
                timing = metrics.stages.answered(response.log_id.index, taken);
            }
            Ok((response.data.0, timing))
        }
        Ok(response) => {
            tracing::error!("the rules gave {} answers to {count} commands: report this bug", response.data.0.len());
            Err(Refusal::Unknown)
        }
        // openraft returns this error only for commands that were never appended.
        Err(ClientWriteError::ForwardToLeader(forward)) if forward.reason == ForwardReason::LeaseExpired => {
            // This replica still leads, so the client should retry here: looking for another leader would take longer.
            Err(Refusal::Unavailable("too few replicas answer the leader".to_owned()))
        }
        Err(ClientWriteError::ForwardToLeader(forward)) => {
            Err(Refusal::NotLeader { leader: forward.leader_id.filter(|leader: &NodeId| *leader != *raft.node_id()) })
        }
        Err(error) => {
            tracing::warn!("a proposal of {count} commands has an unknown outcome: {error}");
            Err(Refusal::Unknown)
        }
    }
}
