//! Distributes reads among the nearest reachable replicas, and retries a failed read at the next replica.

use std::{io, sync::Arc, time::Duration};

use catalog_model::{
    NodeId, Revision,
    encoding::encode,
    protocol::{Envelope, ReadAt, Refusal},
    v2::{Data, REQUEST, ReadAnswer, ReadScope, Request, Response},
    wire::decode_response,
};
use tokio::{
    sync::mpsc,
    time::{Instant, timeout_at},
};

use super::{Error, Shared, link::ReplicaLink, links::bit, millis_until, pause_between_tries};
use crate::{
    frame::{Connected, Purpose, connect_over, write_frame},
    round_trips::nearest,
};

/// The timeout of a read at one replica, after which the next replica is tried. For a long response, the timeout
/// restarts while bytes keep arriving.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(1);
/// How long a replica is the last choice for reads after it has refused a read or failed to respond to one.
const AVOIDED_FOR: Duration = Duration::from_secs(1);
/// The cap on the backoff between two rounds of trying all replicas, as a number of short pauses. The backoff grows by
/// one pause per round, because all replicas may still be starting.
const MAX_PAUSES: u32 = 8;
/// Extra time for a response to arrive after the time limit that was sent to the replica.
const GRACE: Duration = Duration::from_millis(50);
/// The maximum number of list parts that are buffered until the caller receives them.
const PART_BUFFER: usize = 4;
/// How long the caller may take to accept the next part of a long list before the read is abandoned.
const READER_TIMEOUT: Duration = Duration::from_secs(10);
/// The maximum time without any data from the replica after the first part of a list.
const PART_TIMEOUT: Duration = Duration::from_secs(5);
/// The id of the only request on the connection of a long list.
const LIST_ID: u64 = 1;

pub(super) async fn read(
    shared: &Shared,
    replica: Option<NodeId>,
    scope: &ReadScope,
    at: ReadAt,
    deadline: Instant,
) -> Result<ReadAnswer, Error> {
    let mut attempts = ReadAttempts::new(shared, replica, deadline)?;
    if matches!(scope, ReadScope::PastStock(_)) {
        // A replica keeps its work between the pages of such a report, and each other replica would repeat that work.
        attempts.turn = 0;
    }
    while let Some(link) = attempts.next().await {
        match read_from(link, scope, at, attempts.until(), deadline).await {
            Ok((revision, data)) => return Ok(ReadAnswer { revision, replica: link.replica.id, data }),
            Err(refusal) => attempts.failed(link, refusal)?,
        }
    }
    Err(Error::Refused(attempts.why))
}

pub(super) async fn read_parts(
    shared: &Shared,
    replica: Option<NodeId>,
    scope: &ReadScope,
    at: ReadAt,
    deadline: Instant,
) -> Result<(ReadAnswer, mpsc::Receiver<Result<Data, Error>>), Error> {
    let mut attempts = ReadAttempts::new(shared, replica, deadline)?;
    while let Some(link) = attempts.next().await {
        let until = attempts.until();
        let first = timeout_at(deadline + GRACE, PartStream::open(shared, link, scope, at, until)).await;
        match first.unwrap_or_else(|_| Err(no_answer(link))) {
            Ok((stream, data, last)) => {
                let answer = ReadAnswer { revision: stream.revision, replica: link.replica.id, data };
                let (parts, receiver) = mpsc::channel(PART_BUFFER);
                if !last {
                    tokio::spawn(stream.forward(parts));
                }
                return Ok((answer, receiver));
            }
            Err(refusal) => attempts.failed(link, refusal)?,
        }
    }
    Err(Error::Refused(attempts.why))
}

/// Chooses the replica for each attempt of a read. A replica that the caller named is tried once. Otherwise the
/// reachable voters are tried, nearest first, then the other voters, and then all of them again after a pause.
struct ReadAttempts<'a> {
    shared: &'a Shared,
    named: Option<usize>,
    deadline: Instant,
    /// The round-robin counter of this read, which selects among equally near replicas.
    turn: usize,
    /// A bit mask of the replicas that were already tried in the current round.
    asked: u64,
    rounds: u32,
    done: bool,
    why: Refusal,
}

impl<'a> ReadAttempts<'a> {
    fn new(shared: &'a Shared, replica: Option<NodeId>, deadline: Instant) -> Result<Self, Error> {
        let index_of = |id| shared.links.index_of(id).ok_or_else(|| Error::Refused(no_such_replica(id)));
        let named = replica.map(index_of).transpose()?;
        Ok(Self {
            shared,
            named,
            deadline,
            turn: if named.is_none() { shared.next_turn() } else { 0 },
            asked: 0,
            rounds: 0,
            done: false,
            why: Refusal::Unavailable("no replica was asked in time".to_owned()),
        })
    }

    async fn next(&mut self) -> Option<&'a Arc<ReplicaLink>> {
        let links = &self.shared.links;
        loop {
            if self.done || Instant::now() >= self.deadline {
                return None;
            }
            if let Some(named) = self.named {
                self.done = true;
                return Some(links.at(named));
            }
            let is_left = |index: &usize| self.asked & bit(*index) == 0;
            let is_live = |index: &usize| links.at(*index).is_live();
            let is_current = |index: &usize| links.at(*index).is_responsive() && !links.at(*index).is_lagging();
            let current = links.in_turn(0).filter(is_left).filter(is_live).filter(is_current);
            let near = nearest(current.map(|index| (index, links.at(index).round_trips().distance())), self.turn);
            let mut left = links.in_turn(self.turn).filter(is_left);
            if let Some(index) = near.or_else(|| left.clone().find(is_live)).or_else(|| left.next()) {
                self.asked |= bit(index);
                return Some(links.at(index));
            }
            self.rounds = MAX_PAUSES.min(self.rounds + 1);
            for _ in 0..self.rounds {
                pause_between_tries(self.deadline).await;
            }
            self.asked = 0;
        }
    }

    /// When the current attempt must end.
    fn until(&self) -> Instant {
        if self.named.is_some() { self.deadline } else { self.deadline.min(Instant::now() + ATTEMPT_TIMEOUT) }
    }

    /// Records why an attempt failed. Returns an error if the request is invalid, because retrying it is pointless.
    fn failed(&mut self, link: &ReplicaLink, refusal: Refusal) -> Result<(), Error> {
        if matches!(refusal, Refusal::Invalid(_)) {
            return Err(Error::Refused(refusal));
        }
        link.round_trips().avoid_for(AVOIDED_FOR);
        // Keep `Overloaded` as the reported reason: the last attempt usually just times out, which is less informative.
        if self.why != Refusal::Overloaded {
            self.why = refusal;
        }
        Ok(())
    }
}

async fn read_from(
    link: &Arc<ReplicaLink>,
    scope: &ReadScope,
    at: ReadAt,
    until: Instant,
    deadline: Instant,
) -> Result<(Revision, Data), Refusal> {
    let connection = timeout_at(until, link.open())
        .await
        .map_err(|_| no_answer(link))?
        .map_err(|why| unavailable(link, &why.to_string()))?;
    let request = Request::Read { scope: scope.clone(), at, wait_ms: millis_until(until) };
    let mut pending = connection.send(&request).map_err(|why| unavailable(link, &why.to_string()))?;
    let mut until = deadline.min(until + GRACE);
    loop {
        match timeout_at(until, pending.answer()).await {
            Ok(Some(Response::Read { revision, data, .. })) => return Ok((revision, data)),
            Ok(Some(Response::Refused(refusal))) => return Err(refusal),
            Ok(Some(_)) => return Err(unavailable(link, "it sent an unexpected answer")),
            Ok(None) => return Err(unavailable(link, "the connection was lost")),
            Err(_) => {
                if !pending.has_advanced() || until >= deadline {
                    return Err(no_answer(link));
                }
                until = deadline.min(Instant::now() + ATTEMPT_TIMEOUT);
            }
        }
    }
}

/// A list that arrives in parts over its own connection, so that a slow reader does not delay other requests.
struct PartStream {
    connected: Connected,
    revision: Revision,
}

impl PartStream {
    async fn open(
        shared: &Shared,
        link: &ReplicaLink,
        scope: &ReadScope,
        at: ReadAt,
        until: Instant,
    ) -> Result<(Self, Data, bool), Refusal> {
        let fail = |error: io::Error| unavailable(link, &error.to_string());
        let hello = shared.options.hello(link.replica.id, Purpose::Client);
        let connecting = connect_over(&shared.transport, &link.replica.address, &hello, ATTEMPT_TIMEOUT);
        let mut connected = timeout_at(until + GRACE, connecting).await.map_err(|_| no_answer(link))?.map_err(fail)?;
        let body = Request::Read { scope: scope.clone(), at, wait_ms: millis_until(until) };
        write_frame(&mut connected.writer, REQUEST, &encode(&Envelope { id: LIST_ID, body })).await.map_err(fail)?;
        let silence = until.saturating_duration_since(Instant::now()) + GRACE;
        let (revision, data, last) = part(&mut connected, silence).await?;
        Ok((Self { connected, revision }, data, last))
    }

    async fn forward(mut self, parts: mpsc::Sender<Result<Data, Error>>) {
        loop {
            let (item, ended) = match part(&mut self.connected, PART_TIMEOUT).await {
                Ok((revision, data, last)) if revision == self.revision => (Ok(data), last),
                Ok(_) => (Err(Refusal::Unavailable("the parts have different revisions".to_owned())), true),
                Err(refusal) => (Err(refusal), true),
            };
            // Stop if the receiver was dropped, or is so slow that it would block the replica.
            if parts.send_timeout(item.map_err(Error::Refused), READER_TIMEOUT).await.is_err() || ended {
                return;
            }
        }
    }
}

async fn part(connected: &mut Connected, silence: Duration) -> Result<(Revision, Data, bool), Refusal> {
    let broken = |why: String| Refusal::Unavailable(format!("replica {}: {why}", connected.id));
    loop {
        let frame = connected.reader.next_unless_silent(silence).await.map_err(|error| broken(error.to_string()))?;
        let frame = frame.ok_or_else(|| broken("the connection was closed".to_owned()))?;
        let response = decode_response(frame.kind, &frame.payload).map_err(|error| broken(error.to_string()))?;
        match response.body {
            // A response with another id is a keep-alive.
            _ if response.id != LIST_ID => {}
            Response::Read { revision, data, last } => return Ok((revision, data, last)),
            Response::Refused(refusal) => return Err(refusal),
            _ => return Err(broken("it sent an unexpected answer".to_owned())),
        }
    }
}

pub(super) fn no_such_replica(id: NodeId) -> Refusal {
    Refusal::Invalid(format!("there is no replica {id}: use the id of a current member of the group"))
}

fn unavailable(link: &ReplicaLink, why: &str) -> Refusal {
    Refusal::Unavailable(format!("{}: {why}", link.replica.name))
}

fn no_answer(link: &ReplicaLink) -> Refusal {
    unavailable(link, "no answer in time")
}
