//! Sends requests to front ends, and retries them until one gets a definite response.
//!
//! A write is always retried with the same idempotency key. The store remembers the outcome of a key for at least a
//! day, and of an order forever, so a retried write takes effect once.

mod attempt;
mod client;
mod hedge;
mod pages;
mod request;

use std::{
    sync::atomic::{AtomicUsize, Ordering::Relaxed},
    time::Duration,
};

use catalog_net::backoff::Backoff;
use serde::de::DeserializeOwned;
use tokio::time::{Instant, sleep};

use self::{
    attempt::Attempt,
    hedge::{Hedged, Hedges},
};
pub use self::{
    attempt::{Answer, distrust},
    client::Client,
    pages::Pages,
    request::{RequestError, StoreRequest, path_with},
};
use crate::{advice, failure::Failure, find::Cluster, output::note, problem::Problem};

/// The pause before the next round of attempts, after all front ends have been tried.
const PAUSES: Backoff = Backoff::new(Duration::from_millis(50), Duration::from_secs(1));
/// A request is retried only if at least this much time is left for the response. With less, the retry would only turn
/// "nothing was done" into "the outcome is unknown".
const TO_ANSWER: Duration = Duration::from_millis(200);

/// An HTTP client for the store's front ends, with retries and failover. It keeps connections open.
#[derive(Debug)]
pub struct Store {
    pub cluster: Cluster,
    http: Client,
    /// The index, modulo the number of front ends, of the front end to try first. It stays at the last one that
    /// responded.
    at: AtomicUsize,
    hedges: Hedges,
    timeout: Duration,
}

impl Store {
    /// Creates a client for `cluster`. `timeout` limits each request, including its retries.
    pub fn new(cluster: Cluster, timeout: Duration) -> Result<Self, Failure> {
        Ok(Self { http: Client::new(&cluster)?, cluster, at: AtomicUsize::new(0), hedges: Hedges::default(), timeout })
    }

    /// Time limit for one request, including its retries.
    pub fn timeout(&self) -> Duration {
        self.timeout
    }

    pub fn client(&self) -> &Client {
        &self.http
    }

    pub fn front(&self) -> &str {
        &self.cluster.fronts[self.at.load(Relaxed) % self.cluster.fronts.len()]
    }

    /// Switches to the next front end.
    pub fn next_front(&self) {
        self.at.fetch_add(1, Relaxed);
    }

    pub async fn read<T: DeserializeOwned>(&self, request: StoreRequest) -> Result<T, Failure> {
        self.send(&request).await.map_err(|error| self.failed(error, None))?.json()
    }

    /// Sends a read request, and parses the response. Returns `None` if the store refuses the request with a
    /// problem for which `is_expected` is true.
    pub async fn read_unless<T: DeserializeOwned>(
        &self,
        request: StoreRequest,
        is_expected: fn(&Problem) -> bool,
    ) -> Result<Option<T>, Failure> {
        match self.send(&request).await {
            Ok(answer) => answer.json().map(Some),
            Err(RequestError::Refused { problem, .. }) if is_expected(&problem) => Ok(None),
            Err(error) => Err(self.failed(error, None)),
        }
    }

    /// Sends a request, and retries until it gets a definite response or the timeout expires. While the store is
    /// building an index that the request needs, the timeout restarts whenever the index makes progress.
    pub async fn send(&self, request: &StoreRequest) -> Result<Answer, RequestError> {
        let mut deadline = Instant::now() + self.timeout;
        let mut indexed = None;
        let mut doubt = None;
        let mut attempts = 0;
        let mut backoff = PAUSES;
        loop {
            let left = deadline.saturating_duration_since(Instant::now());
            let attempt = self.attempt(request, left.min(self.cluster.timeout), &mut doubt).await;
            let may_be_done = doubt.is_some() || request.is_repeated;
            let (why, mut wait) = match attempt {
                Attempt::Answered(answer) => return Ok(Answer { doubt: doubt.is_some(), ..answer }),
                Attempt::Refused(problem) if problem.is_blocked() || problem.code == "expired" && may_be_done => {
                    return Err(RequestError::Unrepeatable { problem, doubt: may_be_done });
                }
                // A refusal for a missing permission does not show whether an earlier attempt took effect: the token
                // may have been removed in between.
                Attempt::Refused(problem)
                    if matches!(&*problem.code, "token-needed" | "not-permitted") && may_be_done =>
                {
                    return Err(request.without_outcome(doubt, &advice::of(&problem)));
                }
                Attempt::Refused(problem) => {
                    return Err(RequestError::Refused { problem, doubt: may_be_done });
                }
                Attempt::NotAFrontEnd(why) => return Err(request.without_outcome(doubt, &why)),
                // Give up once every front end has been tried. Waiting does not fix a refused certificate, but another
                // front end may have different certificate files.
                Attempt::CertificateRefused(why) if doubt.is_none() && attempts + 1 >= self.cluster.fronts.len() => {
                    return Err(match request.without_outcome(doubt, &why) {
                        RequestError::Unavailable(why) => RequestError::CertificateRefused(why),
                        unknown => unknown,
                    });
                }
                Attempt::CertificateRefused(why) => (why, Duration::ZERO),
                Attempt::Indexing(percent, wait) => {
                    let why = format!("the store is indexing older orders: {percent} %");
                    if Some(percent) > indexed {
                        note(&why);
                        deadline = Instant::now() + self.timeout;
                        indexed = Some(percent);
                    }
                    (why, wait)
                }
                Attempt::NotDone(why, wait) => (why, wait),
                Attempt::Unknown(why, wait) => {
                    if request.is_write() {
                        doubt = Some(why.clone());
                    }
                    (why, wait)
                }
            };
            attempts += 1;
            self.next_front();
            if attempts % self.cluster.fronts.len() == 0 {
                // All front ends have failed. The pause is random, so that clients that failed together do not retry
                // together.
                wait = wait.max(backoff.advance().mul_f64(rand::random_range(0.5..=1.0)));
            } else {
                wait = Duration::ZERO;
            }
            if Instant::now() + wait + TO_ANSWER >= deadline {
                return Err(request.without_outcome(doubt, &why));
            }
            sleep(wait).await;
        }
    }

    /// Sends the request to the current front end, and also to the next one if the first is slow. The front end whose
    /// result is returned becomes the current one.
    async fn attempt(&self, request: &StoreRequest, timeout: Duration, doubt: &mut Option<String>) -> Attempt {
        let fronts = &self.cluster.fronts;
        let at = self.at.load(Relaxed);
        let front = |is_second| &fronts[(at + usize::from(is_second)) % fronts.len()];
        let send = |is_second, timeout| attempt::send(&self.http, request, front(is_second), timeout);
        let delay = hedge::delay(request.body_bytes(), timeout);
        let second = (fronts.len() > 1 && timeout > delay + TO_ANSWER).then(|| send(true, timeout - delay));
        let Hedged { attempt, is_second, other_is_open } = self.hedges.race(delay, send(false, timeout), second).await;
        if other_is_open && request.is_write() {
            *doubt = Some(format!("{}: no response arrived", front(!is_second)));
        }
        if is_second {
            self.at.store(at + 1, Relaxed);
        }
        attempt
    }

    /// Converts a request's error into the command's failure. `hint` tells the user what to do if the outcome is
    /// unknown.
    pub fn failed(&self, error: RequestError, hint: Option<&str>) -> Failure {
        match error {
            RequestError::Refused { problem, .. } if problem.is_closed() => Failure::unavailable(advice::of(&problem)),
            RequestError::Refused { problem, .. } | RequestError::Unrepeatable { problem, doubt: false } => {
                Failure::refused(advice::of(&problem))
            }
            RequestError::Unrepeatable { problem, doubt: true } => Failure::unknown(format_args!(
                "the outcome is unknown: {}; catalogctl orders and catalogctl journal show what took effect",
                advice::of(&problem)
            )),
            RequestError::CertificateRefused(why) => Failure::unavailable(format_args!("{why}; nothing was done")),
            RequestError::Unavailable(why) => Failure::unavailable(format_args!(
                "{why}; nothing was done in {:.0} s: check {} with catalogctl status, or wait longer with --timeout",
                self.timeout.as_secs_f64(),
                self.cluster.name
            )),
            RequestError::Unknown(why) => Failure::unknown(format_args!(
                "the outcome is unknown: {why}{}",
                hint.map(|hint| format!("; {hint}")).unwrap_or_default()
            )),
        }
    }
}
