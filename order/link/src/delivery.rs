//! Delivers one batch: tries one order server after another, with the same order ids, until every order has a result or
//! the deadline passes. An order's outcome is unknown only if one of its attempts may have taken effect.

use std::{
    borrow::Cow,
    sync::{
        Arc,
        atomic::{AtomicU32, Ordering},
    },
    time::Duration,
};

use catalog_model::{
    Version,
    levels::NEWEST_LEVEL,
    v2::{Answer, Command, Downgrade, Outcome},
};
use catalog_net::{
    backoff::Backoff,
    timing::{Stage, Timing},
};
use futures::{StreamExt, future::join_all, stream::FuturesUnordered};
use tokio::time::{Instant, sleep_until};

use crate::{
    NotPlaced, PlaceBatch,
    attempts::{Attempt, Attempts, STUCK},
    exchange::Failure,
    servers::Servers,
    v2::{Placed, Results, encode_batch, parts_by_lines},
};

/// How long an order server is chosen last after a batch was stuck there. Its health checks are small requests, so they
/// may keep succeeding.
const AVOIDED_AFTER_STUCK: Duration = Duration::from_secs(10);
/// How long an order server is chosen last after it reported an overload.
const AVOIDED_AFTER_OVERLOAD: Duration = Duration::from_secs(1);
/// The first pause after all servers have failed; doubled each time.
const FIRST_PAUSE: Duration = Duration::from_millis(10);
/// The longest pause.
const LONGEST_PAUSE: Duration = Duration::from_millis(200);
/// No retry starts this close to the deadline. Its response could not arrive in time, so an order that is known not to
/// be placed would become unknown.
const LAST_TRY: Duration = Duration::from_millis(100);
/// An order server is asked to respond this long before the sender's deadline, so that the response still arrives in
/// time.
const HEARD_BEFORE: Duration = Duration::from_millis(50);

/// An order to deliver.
#[derive(Debug)]
pub(crate) struct Item {
    pub(crate) command: Command,
    pub(crate) tries: Tries,
}

impl Item {
    /// The command without the hints that a server of feature level `level` cannot decode. The item keeps them for its
    /// later attempts.
    fn command_for(&self, level: u8) -> Cow<'_, Command> {
        let mut command = Cow::Borrowed(&self.command);
        if level < NEWEST_LEVEL && self.command.needed_level() > level {
            Downgrade::drop_answers(command.to_mut(), level);
        }
        command
    }
}

/// The number of an order's attempts that may have taken effect, or [`Tries::WITHDRAWN`]. Shared with the caller that
/// waits for the order.
#[derive(Debug, Clone, Default)]
pub(crate) struct Tries(Arc<AtomicU32>);

impl Tries {
    const WITHDRAWN: u32 = u32::MAX;

    /// Cancels the order so that it is never sent, and returns true. Returns false if an attempt may already have taken
    /// effect.
    pub(crate) fn withdraw(&self) -> bool {
        self.0.compare_exchange(0, Self::WITHDRAWN, Ordering::AcqRel, Ordering::Acquire).is_ok()
    }

    /// Counts a new attempt. Returns false if the order was withdrawn and must not be sent.
    fn begin(&self) -> bool {
        let one_more = |tries| (tries != Self::WITHDRAWN).then_some(tries + 1);
        self.0.fetch_update(Ordering::AcqRel, Ordering::Acquire, one_more).is_ok()
    }

    /// Uncounts an attempt that turned out to have had no effect.
    fn end_without_effect(&self) {
        self.0.fetch_sub(1, Ordering::AcqRel);
    }

    fn may_have_effect(&self) -> bool {
        !matches!(self.0.load(Ordering::Acquire), 0 | Self::WITHDRAWN)
    }
}

/// Delivers a batch, and returns one result per item, in order. A large batch is split, and the returned timing is that
/// of its slowest part.
pub(crate) async fn deliver(servers: Arc<Servers>, items: Vec<Item>, deadline: Instant) -> (Results, Timing) {
    let parts = parts_by_lines(items, |item| &item.command);
    let sizes = &servers.deliveries.sizes;
    parts.iter().for_each(|part| sizes.observe(part.len() as u64));
    let delivered = parts.into_iter().map(|part| Delivery::new(servers.clone(), part, deadline).run());
    let mut parts = join_all(delivered).await.into_iter();
    let (mut results, mut timing) = parts.next().unwrap_or_default();
    for (more, of_part) in parts {
        results.extend(more);
        timing.keep_slower(of_part);
    }
    (results, timing)
}

struct Delivery {
    servers: Arc<Servers>,
    items: Vec<Item>,
    results: Vec<Option<Result<Placed, NotPlaced>>>,
    deadline: Instant,
    /// The round-robin counter that chooses between servers with equal round-trip times.
    turn: usize,
    /// For each server, whether an attempt of this batch is in flight there.
    under_way: Vec<bool>,
    /// For each server, whether it has failed this batch since the last backoff pause.
    failed: Vec<bool>,
    /// The server to which the batch was first sent, and when.
    first_try: Option<(usize, Instant)>,
    backoff: Backoff,
    /// When to start the next attempt. `None` if no further attempt is planned.
    next_try: Option<Instant>,
    /// The most recent error, which is reported for orders that end up not placed.
    why: String,
    attempts: Attempts,
}

/// A finished attempt: the server's index, the start time, the indexes of the orders that were sent, and the response.
type Back = (usize, Instant, Vec<usize>, Result<(Results, Option<Timing>), Failure>);

impl Delivery {
    fn new(servers: Arc<Servers>, items: Vec<Item>, deadline: Instant) -> Self {
        let count = servers.len();
        let now = Instant::now();
        Self {
            turn: servers.next_turn(),
            results: items.iter().map(|_| None).collect(),
            servers,
            items,
            deadline,
            under_way: vec![false; count],
            failed: vec![false; count],
            first_try: None,
            backoff: Backoff::new(FIRST_PAUSE, LONGEST_PAUSE),
            next_try: Some(now),
            attempts: Attempts::new(now),
            why: "there is no order server".to_owned(),
        }
    }

    async fn run(mut self) -> (Results, Timing) {
        let mut tries = FuturesUnordered::new();
        while self.results.iter().any(Option::is_none) && Instant::now() < self.deadline {
            if self.next_try.is_some_and(|at| at <= Instant::now()) {
                tries.extend(self.begin_try());
            }
            if self.next_try.is_none() && tries.is_empty() {
                break;
            }
            let wake = self.next_try.map_or(self.deadline, |at| at.min(self.deadline));
            tokio::select! {
                Some(back) = tries.next(), if !tries.is_empty() => self.end_try(back),
                () = sleep_until(wake) => {}
            }
        }
        let timing = self.attempts.timing(self.under_way.iter().position(|is_silent| *is_silent), Instant::now());
        let Self { items, results, why, .. } = self;
        let unanswered = |item: &Item| match item.tries.may_have_effect() {
            true => NotPlaced::Unknown,
            false => NotPlaced::Unavailable(why.clone()),
        };
        let results = results.into_iter().zip(&items);
        (results.map(|(result, item)| result.unwrap_or_else(|| Err(unanswered(item)))).collect(), timing)
    }

    /// Starts an attempt that sends the unanswered orders to the next server. Returns `None` if no server is left to
    /// try, or if no order can be sent to the chosen server.
    fn begin_try(&mut self) -> Option<impl Future<Output = Back> + use<>> {
        self.next_try = None;
        let excluded: Vec<bool> = self.under_way.iter().zip(&self.failed).map(|(a, b)| *a || *b).collect();
        let server = self.servers.choose(self.turn, &excluded)?;
        let known = self.servers.level(server);
        // The store may need a command's hints, so it loses them only if no live server could pass them on.
        let best = if known < NEWEST_LEVEL { self.best_level(server) } else { known };
        if best < NEWEST_LEVEL {
            self.refuse_unsupported(best);
        }
        let mut sent = Vec::with_capacity(self.items.len());
        for (i, (item, result)) in self.items.iter().zip(&mut self.results).enumerate() {
            if known < NEWEST_LEVEL && item.command_for(best).needed_level() > known {
                continue;
            }
            if result.is_none() && item.tries.begin() {
                sent.push(i);
            } else if result.is_none() {
                *result = Some(Err(NotPlaced::Unavailable(self.why.clone())));
            }
        }
        if sent.is_empty() {
            // The remaining orders need a feature level that this server lacks, so try another server.
            self.failed[server] = true;
            self.plan_next_try();
            return None;
        }
        let now = Instant::now();
        let timeout = self.deadline.saturating_duration_since(now);
        let wait = timeout - HEARD_BEFORE.min(timeout / 4);
        let wait_ms = u32::try_from(wait.as_millis()).unwrap_or(u32::MAX);
        let commands: Vec<_> = sent.iter().map(|&i| self.items[i].command_for(best)).collect();
        let level = commands.iter().map(|command| command.needed_level()).fold(0, u8::max);
        let body = encode_batch(&PlaceBatch { commands: commands.iter().map(AsRef::as_ref).collect(), wait_ms });
        let servers = self.servers.clone();
        self.under_way[server] = true;
        self.next_try = Some(now + servers.reissue_after());
        self.first_try.get_or_insert((server, now));
        Some(async move { (server, now, sent, servers.post(server, body.into(), level, timeout).await) })
    }

    /// The highest feature level that a live server may support. The `chosen` server counts as live, since it may have
    /// started after its last health check.
    fn best_level(&self, chosen: usize) -> u8 {
        let live = (0..self.servers.len()).filter(|i| *i == chosen || self.servers.is_live(*i));
        live.map(|i| self.servers.level(i)).fold(0, u8::max)
    }

    /// Fails the commands that need a feature level above `best`, which no live server supports. Waiting for such a
    /// server would delay the orders queued behind them.
    fn refuse_unsupported(&mut self, best: u8) {
        for (item, result) in self.items.iter().zip(&mut self.results) {
            let level = item.command_for(best).needed_level();
            if result.is_none() && level > best {
                let version = Version { revision: item.command.issued_at, n: 0 };
                let answer = Answer { version, outcome: Outcome::UpgradeRequired { level } };
                *result = Some(if item.tries.may_have_effect() {
                    Err(NotPlaced::Unknown)
                } else {
                    Ok(Placed { leader: 0, answer })
                });
            }
        }
    }

    fn end_try(&mut self, (server, began, sent, result): Back) {
        self.under_way[server] = false;
        self.failed[server] = true;
        let result = result.and_then(|(answers, report)| match answers.len() == sent.len() {
            true => Ok((answers, report)),
            false => Err(Failure::Lost("responded with the wrong number of results".to_owned())),
        });
        match result {
            Ok((answers, report)) => {
                let took = began.elapsed();
                let has_decided = answers.iter().any(Result::is_ok);
                if has_decided {
                    self.note_decided(server, began, took);
                }
                let mut timing = Timing::of_call(report, Stage::OrderServer, took);
                timing.order_server = server.try_into().ok();
                let is_first = self.first_try == Some((server, began));
                let has_overtaken = self.first_try.is_some_and(|(first, _)| self.under_way[first]);
                self.attempts.add(Attempt { timing, began, took, is_first, has_decided, has_overtaken });
                if answers.iter().any(|answer| matches!(answer, Err(NotPlaced::Overloaded))) {
                    self.servers.round_trips(server).avoid_for(AVOIDED_AFTER_OVERLOAD);
                }
                self.take_answers(sent, answers);
            }
            Err(Failure::Encoding) => {
                self.failed[server] = false;
                sent.iter().for_each(|&i| self.items[i].tries.end_without_effect());
            }
            Err(failure) => {
                self.why = failure.to_string();
                self.servers.mark(server, Err(&failure));
                if matches!(failure, Failure::NoEffect(_) | Failure::Certificate(_)) {
                    sent.iter().for_each(|&i| self.items[i].tries.end_without_effect());
                }
            }
        }
        self.plan_next_try();
    }

    fn note_decided(&self, server: usize, began: Instant, took: Duration) {
        self.servers.note_decided(took);
        if let Some((first, _)) = self.first_try.filter(|(first, at)| *first != server && began - *at > took + STUCK) {
            self.servers.round_trips(first).avoid_for(AVOIDED_AFTER_STUCK);
        }
    }

    fn take_answers(&mut self, sent: Vec<usize>, answers: Vec<Result<Placed, NotPlaced>>) {
        // After an overload, retry only if another live server is left: it may have room, but a server that is down is
        // not worth waiting for.
        let other = (0..self.servers.len()).any(|i| self.servers.is_live(i) && !self.under_way[i] && !self.failed[i]);
        for (i, answer) in sent.into_iter().zip(answers) {
            let tries = &self.items[i].tries;
            let is_closed = matches!(&answer, Ok(placed) if matches!(placed.answer.outcome, Outcome::Closed(_)));
            if is_closed || matches!(answer, Err(NotPlaced::Overloaded | NotPlaced::Unavailable(_))) {
                tries.end_without_effect();
            }
            match answer {
                // The store does not remember this refusal, so another attempt may still pass once it has reopened.
                Ok(_) if is_closed && tries.may_have_effect() => {}
                Ok(placed) => self.results[i] = Some(Ok(placed)),
                Err(NotPlaced::Overloaded) if !other && !tries.may_have_effect() => {
                    self.results[i].get_or_insert(Err(NotPlaced::Overloaded));
                }
                Err(NotPlaced::Overloaded | NotPlaced::Unknown) => {}
                Err(NotPlaced::Unavailable(why)) => self.why = why,
            }
        }
    }

    fn plan_next_try(&mut self) {
        let now = Instant::now();
        let all_failed = self.failed.iter().zip(&self.under_way).all(|(failed, under_way)| *failed || *under_way);
        let at = if all_failed {
            self.failed.fill(false);
            now + self.backoff.advance()
        } else {
            now
        };
        self.next_try = (at + LAST_TRY < self.deadline).then_some(at);
    }
}
