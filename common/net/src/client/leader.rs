//! Delivers a request to the leader: follows redirects, pauses between attempts, and abandons an unresponsive replica
//! once another replica is the leader.

use std::{pin::pin, time::Duration};

use catalog_model::{
    NodeId,
    protocol::{self, Refusal},
    v2::{Request, Response},
};
use tokio::time::{Instant, sleep_until, timeout_at};

use super::{
    Error, Shared, connection::NotSent, leadership::Leadership, millis_until, pause_between_tries, relay::poll_until,
};
use crate::{
    route::{Route, Witness},
    timing::{Stage, Timing},
};

/// How long an attempt may spend on connecting before it tries another replica.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(300);
/// If a request has no response after this time, the client polls all replicas to check who the leader is.
const SLOW_ANSWER: Duration = Duration::from_millis(100);
/// The interval between two polls for the current leader while a request has no response.
const PROBE_PAUSE: Duration = Duration::from_millis(25);
/// How many redirects in a row are followed without a pause.
const MAX_REDIRECTS: u32 = 3;
/// The minimum time left, in milliseconds, for starting another attempt. A later attempt could time out, and so turn a
/// definite "nothing was done" into an unknown outcome.
const MIN_WAIT_MS: u32 = 50;

/// Sends a control request (neither a write nor a read) to the leader, and retries as [`ask`] does.
pub(super) async fn control(
    shared: &Shared,
    request: protocol::Request,
    deadline: Instant,
) -> Result<protocol::Response, Error> {
    let response = ask(shared, &mut Request::Control(request), None, deadline, &mut Timing::default()).await?;
    Ok(response.into_control())
}

/// Sends `request` to the leader, and retries until `deadline`. The returned response is never a refusal. If the
/// request submits commands, `timing` receives the time spent in each stage.
///
/// # Errors
/// [`Error::Refused`] only if no attempt can have taken effect; otherwise [`Error::Unknown`].
pub(super) async fn ask(
    shared: &Shared,
    request: &mut Request,
    witness: Option<Witness>,
    deadline: Instant,
    timing: &mut Timing,
) -> Result<Response, Error> {
    let began = Instant::now();
    let mut is_retry = false;
    let mut search = LeaderSearch::new(shared, witness, deadline);
    let min_wait = MIN_WAIT_MS.min(millis_until(deadline) / 4);
    while Instant::now() < deadline {
        let wait = millis_until(deadline);
        if wait < min_wait {
            sleep_until(deadline).await;
            break;
        }
        set_wait(request, wait);
        let started = Instant::now();
        let mut report = None;
        let tried = search.attempt(request, &mut report).await;
        if let Request::Submit { .. } = request {
            let answered = matches!(tried, Attempt::Answered(Response::Submitted(_)));
            let took = started.elapsed();
            shared.deliveries.tried(took, answered);
            let attempt = tried.timing(report, took);
            if is_retry {
                timing.extend(&attempt);
            } else {
                *timing = attempt;
            }
        }
        match search.next_step(tried) {
            Next::Done(result) => {
                if is_retry {
                    timing.fill(search.obstacle(), began.elapsed());
                }
                if matches!(result, Err(Error::Refused(Refusal::Overloaded))) {
                    timing.full_queue = Some(Stage::LeaderQueue);
                }
                return result;
            }
            Next::Now(target) => search.target = target,
            Next::AfterPause(target) => {
                pause_between_tries(deadline).await;
                search.resume(target);
            }
        }
        is_retry = true;
    }
    timing.fill(search.obstacle(), began.elapsed());
    Err(search.fail(Refusal::Unavailable(search.why.clone())))
}

fn set_wait(request: &mut Request, wait: u32) {
    match request {
        Request::Submit { wait_ms, .. }
        | Request::Read { wait_ms, .. }
        | Request::Control(protocol::Request::ReadIndex { wait_ms }) => *wait_ms = wait,
        Request::Control(_) => {}
    }
}

struct LeaderSearch<'a> {
    shared: &'a Shared,
    witness: Option<Witness>,
    deadline: Instant,
    /// The leader and the term that the client knew when the search for the leader began.
    known_before: Leadership,
    /// Whether the last replica that responded with `NotLeader` knew of no leader.
    is_leaderless: bool,
    /// The index of the replica to try.
    target: usize,
    /// Whether an earlier attempt may have reached a leader without returning a result, so that it may have taken
    /// effect.
    maybe_reached: bool,
    redirects: u32,
    /// How many replicas in a row could not be reached.
    unreached_in_a_row: usize,
    /// The last replica that could not be reached.
    last_unreached: Option<usize>,
    why: String,
}

/// The result of one attempt.
#[expect(clippy::large_enum_variant, reason = "a box would cost an allocation for every response")]
enum Attempt {
    Answered(Response),
    NotReached(String),
    TooLong(NotSent),
    /// The request was sent, but the connection broke or went silent before the response arrived.
    Lost,
    /// The replica that was to relay the request to the leader did not forward it.
    NotRelayed,
    /// Another replica became the leader during the attempt.
    Superseded {
        leader: usize,
        was_sent: bool,
    },
    OutOfTime,
}

impl Attempt {
    /// The stage timings of this attempt. For a failed attempt, the unexplained time is left out, and is later
    /// attributed to the stage from [`LeaderSearch::obstacle`].
    fn timing(&self, report: Option<Timing>, took: Duration) -> Timing {
        let mut timing = report.unwrap_or_default();
        match self {
            Self::Answered(Response::Submitted(submitted)) => {
                timing = Timing::of_call(report, Stage::LeaderNetwork, took);
                timing.leader = submitted.leader;
            }
            Self::OutOfTime => timing.fill(Stage::NoResponse, took),
            _ => {}
        }
        timing
    }
}

#[allow(clippy::large_enum_variant, reason = "nearly every value is the large one")]
enum Next {
    Done(Result<Response, Error>),
    Now(usize),
    AfterPause(usize),
}

impl<'a> LeaderSearch<'a> {
    fn new(shared: &'a Shared, witness: Option<Witness>, deadline: Instant) -> Self {
        let known_before = *shared.leadership.borrow();
        let leader = known_before.leader.and_then(|id| shared.links.index_of(id));
        Self {
            shared,
            witness,
            deadline,
            known_before,
            is_leaderless: false,
            target: leader.unwrap_or_else(|| shared.links.in_turn(shared.next_turn()).next().unwrap_or(0)),
            maybe_reached: false,
            redirects: 0,
            unreached_in_a_row: 0,
            last_unreached: None,
            why: "no leader was found".to_owned(),
        }
    }

    /// The stage to which the time spent on retries is attributed: an election if the leader changed or was unknown,
    /// otherwise a retry.
    fn obstacle(&self) -> Stage {
        let known = *self.shared.leadership.borrow();
        let has_changed = known.term != self.known_before.term || known.leader != self.known_before.leader;
        if has_changed || self.is_leaderless { Stage::Election } else { Stage::LeaderRetry }
    }

    async fn attempt(&self, request: &Request, report: &mut Option<Timing>) -> Attempt {
        let link = self.shared.links.at(self.target);
        if link.has_lost_entries() {
            return Attempt::NotReached("it leads, but has lost committed entries".to_owned());
        }
        let Some(relay) = self.shared.relay_for(self.target, request) else {
            return self.exchange(self.target, self.witness.map(Route::From), request, report).await;
        };
        let id = link.replica.id;
        let failed = match self.exchange(relay, Some(Route::To(id)), request, report).await {
            Attempt::Answered(Response::Refused(Refusal::NotLeader { leader })) if leader == Some(id) => {
                Attempt::NotRelayed
            }
            Attempt::NotReached(_) => Attempt::NotRelayed,
            Attempt::Answered(Response::Refused(Refusal::Unknown)) | Attempt::Lost => Attempt::Lost,
            other => return other,
        };
        self.shared.links.at(relay).set_relay_failed(id);
        failed
    }

    /// Sends the request to the replica with index `receiver`, which is the presumed leader or a relay, and waits for
    /// the result.
    async fn exchange(
        &self,
        receiver: usize,
        route: Option<Route>,
        request: &Request,
        report: &mut Option<Timing>,
    ) -> Attempt {
        let link = self.shared.links.at(receiver);
        let has_better_way =
            || link.is_cut() && (receiver != self.target || self.shared.relay_for(self.target, request).is_some());
        let mut superseded = pin!(self.superseded());
        let timeout = self.deadline.min(Instant::now() + CONNECT_TIMEOUT);
        let opened = tokio::select! {
            biased;
            opened = timeout_at(timeout, link.open()) => opened,
            leader = &mut superseded => return Attempt::Superseded { leader, was_sent: false },
        };
        let connection = match opened {
            Ok(Ok(connection)) => connection,
            Ok(Err(why)) => return Attempt::NotReached(why.to_string()),
            Err(_) => return Attempt::NotReached("it does not answer".to_owned()),
        };
        let mut pending = match connection.send_by(route, request) {
            Ok(pending) => pending,
            Err(error @ NotSent::TooLong(_)) => return Attempt::TooLong(error),
            Err(error) => return Attempt::NotReached(error.to_string()),
        };
        let attempt = tokio::select! {
            biased;
            answer = pending.answer() => answer.map_or(Attempt::Lost, Attempt::Answered),
            leader = &mut superseded => Attempt::Superseded { leader, was_sent: true },
            () = sleep_until(self.deadline) => Attempt::OutOfTime,
            () = poll_until(has_better_way), if self.shared.uses_relays() => Attempt::Lost,
        };
        *report = pending.timing();
        attempt
    }

    /// Waits until a replica other than the target is the leader, and returns its index. A newly elected leader counts
    /// immediately, because the target's machine may be down while its connection still looks open. A leader that was
    /// already known counts only after the target has not responded for [`SLOW_ANSWER`]. If that knowledge was
    /// outdated, the request is later sent to the target again with the same command ids.
    async fn superseded(&self) -> usize {
        let mut leadership = self.shared.leadership.subscribe();
        let before = *leadership.borrow_and_update();
        let mut look_at = Instant::now() + SLOW_ANSWER;
        let mut is_asked = false;
        loop {
            let is_late = timeout_at(look_at, leadership.changed()).await.is_err();
            let known = *leadership.borrow_and_update();
            let is_new = (known.term, known.elected) != (before.term, before.elected);
            match known.elected.and_then(|id| self.shared.links.index_of(id)) {
                Some(leader) if leader != self.target && (is_new || is_asked) => return leader,
                _ => {}
            }
            if is_late {
                self.shared.check_now.notify_waiters();
                is_asked = true;
                look_at = Instant::now() + PROBE_PAUSE;
            }
        }
    }

    fn next_step(&mut self, tried: Attempt) -> Next {
        if !matches!(tried, Attempt::NotReached(_)) {
            self.unreached_in_a_row = 0;
            self.last_unreached = self.last_unreached.filter(|last_unreached| *last_unreached != self.target);
        }
        match tried {
            Attempt::Answered(Response::Refused(refusal)) => self.handle_refusal(refusal),
            Attempt::Answered(response) => {
                self.shared.set_leader(Some(self.shared.links.at(self.target).replica.id));
                Next::Done(Ok(response))
            }
            Attempt::NotReached(why) => {
                self.why = format!("{}: {why}", self.shared.links.at(self.target).replica.name);
                self.last_unreached = Some(self.target);
                self.unreached_in_a_row += 1;
                let none_reached = self.unreached_in_a_row.is_multiple_of(self.shared.links.count());
                if none_reached { Next::AfterPause(self.next_replica()) } else { Next::Now(self.next_replica()) }
            }
            Attempt::TooLong(error) => Next::Done(Err(self.fail(Refusal::Invalid(error.to_string())))),
            Attempt::NotRelayed => Next::Now(self.target),
            Attempt::Lost => {
                self.maybe_reached = true;
                Next::AfterPause(self.target)
            }
            Attempt::Superseded { leader, was_sent } => {
                self.maybe_reached |= was_sent;
                Next::Now(leader)
            }
            Attempt::OutOfTime => {
                self.maybe_reached = true;
                Next::Done(Err(Error::Unknown))
            }
        }
    }

    fn handle_refusal(&mut self, refusal: Refusal) -> Next {
        match refusal {
            Refusal::NotLeader { leader } => self.handle_redirect(leader),
            Refusal::Unavailable(why) => {
                self.why = why;
                Next::AfterPause(self.next_replica())
            }
            Refusal::Overloaded if self.maybe_reached => Next::AfterPause(self.target),
            Refusal::Unknown => {
                self.maybe_reached = true;
                Next::AfterPause(self.target)
            }
            refusal @ (Refusal::Overloaded | Refusal::Invalid(_)) => Next::Done(Err(self.fail(refusal))),
        }
    }

    fn handle_redirect(&mut self, leader: Option<NodeId>) -> Next {
        self.is_leaderless = leader.is_none();
        let named = leader.and_then(|id| self.shared.links.index_of(id));
        if leader.is_some() && named.is_none() {
            // The named leader is a replica that this client does not know yet, so refresh the group's members now.
            self.shared.check_now.notify_waiters();
        }
        // The redirect is outdated if it names the responding replica itself, or a replica that was just unreachable.
        let Some(named) = named.filter(|named| *named != self.target && Some(*named) != self.last_unreached) else {
            if self.shared.leader() == Some(self.shared.links.at(self.target).replica.id) {
                self.shared.set_leader(None);
            }
            return Next::AfterPause(self.next_replica());
        };
        self.shared.set_leader(leader);
        self.redirects += 1;
        if self.redirects.is_multiple_of(MAX_REDIRECTS + 1) { Next::AfterPause(named) } else { Next::Now(named) }
    }

    /// The index of the replica to try after the current target.
    fn next_replica(&self) -> usize {
        self.shared.links.next_after(self.target)
    }

    /// Chooses the replica to try after a pause: the leader if one has become known, otherwise `target`.
    fn resume(&mut self, target: usize) {
        self.last_unreached = self.last_unreached.filter(|unreached| self.shared.detour_to(*unreached).is_none());
        let leader = self.shared.leader().and_then(|id| self.shared.links.index_of(id));
        self.target = match leader {
            Some(leader) if leader != self.target && Some(leader) != self.last_unreached => leader,
            _ => target,
        };
    }

    fn fail(&self, refusal: Refusal) -> Error {
        if self.maybe_reached { Error::Unknown } else { Error::Refused(refusal) }
    }
}
