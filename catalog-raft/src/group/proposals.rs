//! Batches commands into log entries. Several entries may be in flight at once.
//!
//! # Invariants
//!
//! - Entries reach the log in the order of their times. The store's time adds up the steps forward, so two that overtook each other
//!   would make holds end early.
//! - A batch is one entry, so a refusal is true of all its submissions.
//! - An entry may name a lower level than one before it that is still in flight. The rules apply it by the higher one.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use catalog_model::{
    NodeId,
    protocol::{MAX_SUBMIT, Refusal},
    v2::{Action, Answer, Command, Secret, legacy::Downgrade},
};
use catalog_net::{
    batch::{Batcher, Limits, NoResult},
    timing::Timing,
};
use catalog_rules::{LONGEST_STEP_MS, Level};
use http_api::dev_store;
use openraft::{
    error::{ClientWriteError, ForwardReason},
    impls::ProgressResponder,
};
use tokio::{sync::Semaphore, time::Instant};

use super::{blocking::BlockList, clocks::Clocks};
use crate::{
    disk::Space,
    metrics::{Metrics, Micros},
    raft::{Batch, Commands},
    state::{Raft, State},
};

/// The weight of the commands that may wait. More are refused as overloaded.
const MAX_WAITING: usize = 32 * MAX_SUBMIT;
/// The longest entry. A follower receives it in one frame, and must be able to decode it within the frames' limit.
const MAX_ENTRY_BYTES: usize = 20 << 20;
/// The commands in flight, in full entries.
const IN_FLIGHT: usize = 2;

/// When commands arrived, and the commands.
type Submission = (Micros, Vec<Command>);
/// Answers, and the stages of their entry.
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
}

/// What an entry says of the time, so that every replica sees the same.
#[derive(Debug)]
struct EntryTime {
    clocks: Arc<Clocks>,
    idle: IdleTime,
    /// The turn to date an entry and pass it to Raft.
    turn: Semaphore,
}

/// For how many milliseconds this replica has been a working leader since it last proposed an entry.
#[derive(Debug, Default)]
pub struct IdleTime(AtomicU64);

impl IdleTime {
    /// Adds to it, and returns the sum.
    pub fn add(&self, elapsed: Duration) -> Duration {
        let ms = u64::try_from(elapsed.as_millis()).unwrap_or(0);
        Duration::from_millis(self.0.fetch_add(ms, Ordering::Relaxed) + ms)
    }

    /// Resets it, and returns the part that the time of an entry does not account for.
    pub fn take(&self) -> u32 {
        u32::try_from(self.0.swap(0, Ordering::Relaxed).saturating_sub(LONGEST_STEP_MS)).unwrap_or(u32::MAX)
    }
}

impl Proposals {
    /// Proposes through `raft` as the replica `name`, and refuses while `space` is low.
    pub fn new(
        name: &str,
        raft: Raft,
        state: Arc<State>,
        space: Arc<Space>,
        metrics: Arc<Metrics>,
        clocks: Arc<Clocks>,
        blocked: BlockList,
    ) -> Self {
        let raft = Arc::new(raft);
        let time = Arc::new(EntryTime { clocks, idle: IdleTime::default(), turn: Semaphore::new(1) });
        let elapsed = time.clone();
        let counted = metrics.clone();
        let proposer = raft.clone();
        let rules = state.clone();
        let limits = Limits { queued: MAX_WAITING, batch: MAX_SUBMIT, in_flight: IN_FLIGHT, gather: false, few: 0 };
        let waiting = Batcher::pipelined(limits, move |submissions, _deadline| {
            let time = elapsed.clone();
            let raft = proposer.clone();
            let metrics = counted.clone();
            let state = rules.clone();
            async move { propose_all(&raft, &metrics, &time, state.level(), submissions).await }
        });
        Self { raft, state, waiting, name: name.into(), space, metrics, time, blocked: blocked.into() }
    }

    /// Commits commands in order and returns their answers. One that is blocked, or needs a higher level than the group's,
    /// is refused alone, and never reaches the log.
    ///
    /// # Errors
    /// After [`Refusal::Unknown`] the commands may still take effect; after any other refusal they never will.
    pub async fn submit(&self, commands: Vec<Command>, wait: Duration) -> Result<Vec<Answer>, Refusal> {
        self.submit_timed(commands, wait).await.map(|(answers, _)| answers)
    }

    /// As [`Proposals::submit`], with the stages of the entry.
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
        if commands.iter().all(|command| command.action.min_level() <= level) && !self.blocked.has_any_of(&commands) {
            return self.commit(commands, deadline).await;
        }
        // A follower or a new leader may not have applied the rise of the level, or an earlier attempt of a blocked
        // order. A replica that has committed an entry has applied both.
        self.commit(Vec::new(), deadline).await.map_err(|refusal| match refusal {
            Refusal::Unknown => Refusal::Unavailable("the group's state could not be confirmed in time".to_owned()),
            other => other,
        })?;
        let level = self.state.level() as u8;
        commands.iter_mut().for_each(|command| command.action.drop_hints_above(level));
        let blocked = self.blocked.remove_from(&mut commands, &self.state);
        let downgrade = Downgrade::to_level(&mut commands, level);
        let (answers, timing) =
            if commands.is_empty() { Committed::default() } else { self.commit(commands, deadline).await? };
        let revision = self.state.applied();
        Ok((blocked.complete(downgrade.complete(answers, revision), revision), timing))
    }

    async fn commit(&self, commands: Vec<Command>, deadline: Instant) -> Result<Committed, Refusal> {
        // A command that carries many items weighs more than one.
        let weight = commands.iter().map(|command| command.action.weight()).sum::<usize>().max(1);
        let submission = (self.metrics.stages.now(), commands);
        self.waiting.run_weighing(weight, submission, deadline).await.map_err(|reason| match reason {
            NoResult::Full => Refusal::Overloaded,
            NoResult::NotSent => Refusal::Unavailable("not proposed by the deadline".to_owned()),
            NoResult::InFlight => Refusal::Unknown,
            NoResult::Failed(refusal) => refusal,
            NoResult::Closed => Refusal::Unavailable("this replica is shutting down".to_owned()),
        })
    }

    /// Proposes an entry without commands: it only tells the time. If it fails, the next one does.
    pub async fn pass_time(&self) {
        if !self.space.is_low()
            && let Err(refusal) = self.propose_empty(self.state.level(), None).await
        {
            tracing::debug!(%refusal, "an entry that tells the time was not committed");
        }
    }

    /// Returns whether another entry was applied within `wait`: one with the commands of others, or else an empty one.
    pub async fn next_entry(&self, wait: Duration) -> bool {
        !self.space.is_low() && self.commit(Vec::new(), Instant::now() + wait).await.is_ok()
    }

    /// Has this and all later entries applied by the rules of `level`. Returns when that is so here.
    ///
    /// # Errors
    /// See [`Proposals::submit`].
    pub async fn raise(&self, level: Level) -> Result<(), Refusal> {
        self.propose_empty(level, None).await
    }

    /// Moves the clock of a dev store ahead, and returns when the entry that says so is applied.
    pub async fn skip(&self, skipped_ms: u64) -> Result<(), Refusal> {
        self.propose_empty(self.state.level(), Some(skipped_ms)).await
    }

    async fn propose_empty(&self, level: Level, skipped_ms: Option<u64>) -> Result<(), Refusal> {
        propose(&self.raft, &self.metrics, &self.time, level, Vec::new(), skipped_ms).await.map(drop)
    }

    /// The time that the next entry reports.
    pub fn idle_time(&self) -> &IdleTime {
        &self.time.idle
    }

    /// The time that the next entry would have.
    pub async fn time_ms(&self) -> u64 {
        self.time.clocks.agreed_ms().await
    }

    /// The number of submissions that wait.
    pub fn waiting(&self) -> usize {
        self.waiting.queued_items()
    }

    /// Accepts no more submissions, and returns when all accepted ones are answered.
    pub async fn close(&self) {
        self.waiting.close().await;
    }
}

/// Proposes submissions in one entry, and returns the answers of each.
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
    // Within the turn, so that the first entry with the later date is the one that reports the skip.
    if let Some(skipped_ms) = skipped_ms {
        dev_store::move_clock_to(dev_store::ahead_ms() + skipped_ms);
    }
    let time_ms = time.clocks.agreed_ms().await;
    let batch = Batch::encode(level, &Commands { time_ms, commands, idle_ms: time.idle.take(), skipped_ms });
    if batch.0.len() > MAX_ENTRY_BYTES {
        return Err(Refusal::Invalid(format!("{} bytes in one log entry, beyond {MAX_ENTRY_BYTES}", batch.0.len())));
    }
    let (responder, result) = ProgressResponder::complete_only();
    // If Raft has ended, it drops the responder.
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
            let found = response.data.0.len();
            tracing::error!("{found} answers to {count} commands");
            Err(Refusal::Unknown)
        }
        // openraft returns this error only for commands that were never appended.
        Err(ClientWriteError::ForwardToLeader(forward)) if forward.reason == ForwardReason::LeaseExpired => {
            // This replica still leads. The client should wait for it, since looking for another leader would take longer.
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
