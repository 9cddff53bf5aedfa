//! Sends the parts of an import, several at a time. Each is recorded durably before it is sent, and its outcome after.

use std::{
    io,
    time::{Duration, Instant},
};

use futures::{StreamExt, stream::FuturesUnordered};
use http_api::json::PreviewRequest;
use import_plan::{
    BatchSize, ITEMS_PATH,
    record::{Done, Event, Sent},
};
use indicatif::ProgressBar;

use super::{
    parts::{Part, Parts},
    record_file::{RecordFile, not_written},
    refusals,
    saved_plan::Summary,
};
use crate::{
    advice,
    failure::Failure,
    http::{Answer, RequestError, Store, StoreRequest},
    warnings,
};

/// Why a part has no outcome. The store's own message advises a new key, which an import does not let the user choose.
const EXPIRED: &str = "a part of the file is too old for duplicate detection, and may have taken effect";

/// Why sending has stopped.
#[derive(Debug)]
pub enum Stop {
    /// The store has refused a part, and would refuse it again.
    Refused(String),
    /// Running the same command again can help.
    Interrupted(Failure),
    /// Something else must be put right first, which the failure names.
    Failed(Failure),
}

pub struct Sender<'a> {
    pub store: &'a Store,
    pub record: &'a mut RecordFile,
    /// The plan that is being sent. `None` if parts are only repeated to learn their outcome, so that nothing is sent
    /// in place of a refused one.
    pub plan: Option<&'a Summary>,
    pub bar: &'a ProgressBar,
    /// The most parts in flight.
    pub most: usize,
}

/// Whether a request may be in flight beside one that came before it: both only add items, or only change them.
fn kind(request: &PreviewRequest) -> Option<bool> {
    (request.path == ITEMS_PATH).then(|| request.body.get().contains(r#""existing":"update""#))
}

impl Sender<'_> {
    /// Sends all `parts`. Fewer are in flight while the network is slow. After a failure no further part is sent.
    pub async fn send(&mut self, mut parts: Parts) -> Result<(), Stop> {
        let store = self.store;
        let mut under_way = FuturesUnordered::new();
        let mut kind_under_way = None;
        let mut size = BatchSize::new();
        let mut bytes_in_flight = 0;
        let mut stopped: Option<(u64, Stop)> = None;
        loop {
            let mut begun = Vec::new();
            while stopped.is_none() && under_way.len() + begun.len() < self.most {
                let is_idle = under_way.len() + begun.len() == 0;
                let Some(bytes) = size.bytes_beside(bytes_in_flight) else { break };
                let Some(part) = parts.next(bytes).map_err(|error| self.unreadable(&error))? else { break };
                let own_kind = kind(&part.sent.request);
                if !is_idle && (own_kind.is_none() || own_kind != kind_under_way) {
                    parts.put_first(part);
                    break;
                }
                kind_under_way = own_kind;
                if !part.is_repeated {
                    self.append(Event::Sent(part.sent.clone()))?;
                }
                if part.sent.request.lines.is_empty() && !part.sent.left_out.is_empty() {
                    self.finish(&part.sent, Done::default())?;
                    continue;
                }
                bytes_in_flight += part.sent.request.body.get().len();
                begun.push((part, bytes_in_flight));
            }
            // One sync serves both the parts about to be sent and the outcomes since the last.
            self.record.sync().map_err(|error| Stop::Failed(not_written(&self.record.path, &error)))?;
            under_way.extend(begun.into_iter().map(|(part, bytes)| send_once(store, part, bytes)));
            let Some((part, result, bytes, took)) = under_way.next().await else { break };
            bytes_in_flight -= part.sent.request.body.get().len();
            if part.sent.request.path == ITEMS_PATH {
                size.record(bytes, took);
            }
            let number = part.sent.part;
            if let Err(stop) = self.take(part, result, &mut parts).await {
                // Report the first refusal in the file, because the user has to act on it.
                let rank = |number: u64, stop: &Stop| (!matches!(stop, Stop::Refused(_)), number);
                if stopped.as_ref().is_none_or(|(earlier, known)| rank(number, &stop) < rank(*earlier, known)) {
                    stopped = Some((number, stop));
                }
            }
        }
        stopped.map_or(Ok(()), |(_, stop)| Err(stop))
    }

    /// Records the result of a part.
    async fn take(&mut self, part: Part, result: Result<Answer, RequestError>, parts: &mut Parts) -> Result<(), Stop> {
        let Part { sent, is_repeated } = part;
        let unknown = |why: &str| Stop::Interrupted(Failure::unknown(why));
        let stop = match result {
            Ok(answer) => {
                self.bar.suspend(|| warnings::print(&answer));
                let done = answer.json().map_err(|_| unknown("the response could not be parsed"))?;
                return self.finish(&sent, done);
            }
            Err(RequestError::Unknown(why)) => return Err(unknown(&why)),
            Err(RequestError::Unrepeatable { problem, doubt }) if problem.is_blocked() => {
                let failure =
                    self.store.failed(RequestError::Unrepeatable { problem, doubt: doubt || is_repeated }, None);
                if doubt || is_repeated {
                    return Err(Stop::Failed(failure));
                }
                Stop::Failed(failure)
            }
            Err(RequestError::Unrepeatable { .. }) => return Err(unknown(EXPIRED)),
            // The part took too long to arrive. If it is sent again, the store treats it as a new one.
            Err(RequestError::Refused { problem, doubt }) if problem.code == "expired" && (doubt || is_repeated) => {
                return Err(unknown(EXPIRED));
            }
            // These refusals come before the store looks at the key, so they say nothing of an earlier attempt.
            Err(RequestError::Refused { problem, doubt }) if problem.is_denied() && (doubt || is_repeated) => {
                return Err(unknown(&problem.detail));
            }
            Err(RequestError::Refused { problem, .. }) if problem.code == "expired" || problem.is_closed() => {
                Stop::Interrupted(Failure::unavailable(advice::of(&problem)))
            }
            Err(RequestError::Refused { problem, .. }) => {
                if is_repeated
                    && refusals::is_own_conflict(self.store, &sent.request, &problem)
                        .await
                        .map_err(Stop::Interrupted)?
                {
                    return self.finish(&sent, Done::default());
                }
                self.append(Event::NotDone { part: sent.part })?;
                let Some(plan) = self.plan else { return Ok(()) };
                let Some(sent) = refusals::remainder(&sent, &problem, plan.skips_withdrawn) else {
                    return Err(Stop::Refused(refusals::describe(
                        &sent.request,
                        &problem,
                        &self.record.record.header.name,
                        &plan.places,
                    )));
                };
                parts.put_first(Part { sent, is_repeated: false });
                return Ok(());
            }
            Err(error) if is_repeated => return Err(unknown(&error.into_detail())),
            Err(error) => Stop::Interrupted(Failure::unavailable(error.into_detail())),
        };
        self.append(Event::NotDone { part: sent.part })?;
        Err(stop)
    }

    fn finish(&mut self, sent: &Sent, done: Done) -> Result<(), Stop> {
        self.bar.inc(sent.rows);
        self.append(Event::Done(Done { part: sent.part, ..done }))
    }

    fn append(&mut self, event: Event) -> Result<(), Stop> {
        self.record.append(event).map_err(|error| Stop::Failed(not_written(&self.record.path, &error)))
    }

    fn unreadable(&self, error: &io::Error) -> Stop {
        let name = &self.record.record.header.name;
        Stop::Failed(Failure::refused(format_args!(
            "the saved plan of {name} cannot be read: {error}; start over with --restart"
        )))
    }
}

/// `bytes` is the size of this part and of those in flight before it.
async fn send_once(store: &Store, part: Part, bytes: usize) -> (Part, Result<Answer, RequestError>, usize, Duration) {
    let began = Instant::now();
    let result =
        store.send(&StoreRequest::planned(&part.sent.request, &part.sent.key).repeated(part.is_repeated)).await;
    (part, result, bytes, began.elapsed())
}
