//! Sends requests to front ends, and repeats them until one is answered.
//!
//! A write is always repeated with the same idempotency key. The store remembers the outcome of a key for at least a
//! day, and of an order forever, so a repeated write takes effect once.

mod attempt;
mod hedge;
mod request;

use std::{
    sync::atomic::{AtomicUsize, Ordering::Relaxed},
    time::Duration,
};

use reqwest::Client;
use serde::de::DeserializeOwned;
use tokio::time::{Instant, sleep};

use self::{
    attempt::Attempt,
    hedge::{Hedged, Hedges},
};
pub use self::{
    attempt::{Answer, distrust},
    request::{RequestError, StoreRequest, path_with},
};
use crate::{advice, failure::Failure, find::Cluster, output::note};

/// Time limit for opening a connection.
const CONNECT: Duration = Duration::from_secs(2);
/// The first and the longest pause after all front ends have been tried, in milliseconds.
const PAUSES_MS: (u64, u64) = (50, 1_000);
/// A request is repeated only if at least this much time is left for the answer. With less, the retry would only turn
/// "nothing was done" into "the outcome is unknown".
const TO_ANSWER: Duration = Duration::from_millis(200);

/// A client of the store. It keeps connections open.
#[derive(Debug)]
pub struct Store {
    pub cluster: Cluster,
    http: Client,
    /// Selects the front end that is asked: the one that answered last.
    at: AtomicUsize,
    hedges: Hedges,
    timeout: Duration,
}

/// An HTTP client without proxies, redirects and retries.
pub fn client(cluster: &Cluster) -> Result<Client, Failure> {
    cluster
        .access
        .apply(Client::builder(), cluster.layout.as_ref(), cluster.scheme() == "https")?
        .no_proxy()
        .tcp_nodelay(true)
        .connect_timeout(CONNECT)
        .redirect(reqwest::redirect::Policy::none())
        .retry(reqwest::retry::never())
        .build()
        .map_err(|error| {
            let advice = match cluster.scheme() {
                "https" => "name the cluster's ca.crt with --ca, or install the system's authorities (ca-certificates)",
                _ => "run it again",
            };
            Failure::unavailable(format_args!("cannot create an HTTP client: {}; {advice}", attempt::cause(&error)))
        })
}

impl Store {
    /// `timeout`: time limit for one request, including its retries.
    pub fn new(cluster: Cluster, timeout: Duration) -> Result<Self, Failure> {
        Ok(Self { http: client(&cluster)?, cluster, at: AtomicUsize::new(0), hedges: Hedges::default(), timeout })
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

    /// Sends a request until it is answered, or no time is left. The time starts again whenever an index that it
    /// waits for has grown.
    pub async fn send(&self, request: &StoreRequest) -> Result<Answer, RequestError> {
        let mut deadline = Instant::now() + self.timeout;
        let mut indexed = None;
        let mut doubt = None;
        let mut attempts = 0;
        let mut pause = PAUSES_MS.0;
        loop {
            let left = deadline.saturating_duration_since(Instant::now());
            let attempt = self.attempt(request, left.min(self.cluster.timeout), &mut doubt).await;
            let (why, mut wait) = match attempt {
                Attempt::Answered(answer) => return Ok(Answer { doubt: doubt.is_some(), ..answer }),
                // This attempt did nothing, and the store no longer knows about the earlier one.
                Attempt::Refused(problem) if problem.code == "expired" && (doubt.is_some() || request.is_repeated) => {
                    return Err(request.without_outcome(doubt, &problem.detail));
                }
                // A token that was removed meanwhile says nothing of an earlier attempt, and neither does a block.
                Attempt::Refused(problem)
                    if matches!(&*problem.code, "token-needed" | "not-permitted" | "request-blocked")
                        && (doubt.is_some() || request.is_repeated) =>
                {
                    return Err(request.without_outcome(doubt, &advice::of(&problem)));
                }
                Attempt::Refused(problem) => {
                    return Err(RequestError::Refused { problem, doubt: doubt.is_some() || request.is_repeated });
                }
                Attempt::NotAFrontEnd(why) => return Err(request.without_outcome(doubt, &why)),
                // Waiting does not help, but another front end may have other files.
                Attempt::CertificateRefused(why) if doubt.is_none() && attempts + 1 >= self.cluster.fronts.len() => {
                    return Err(request.without_outcome(doubt, &why));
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
                // All front ends have failed. The random pause keeps clients that failed together from returning together.
                wait = wait.max(Duration::from_millis(rand::random_range(pause / 2..=pause)));
                pause = (pause * 2).min(PAUSES_MS.1);
            } else {
                wait = Duration::ZERO;
            }
            if Instant::now() + wait + TO_ANSWER >= deadline {
                return Err(request.without_outcome(doubt, &why));
            }
            sleep(wait).await;
        }
    }

    /// Asks the current front end, and the next one too if that takes long. The one whose result this is becomes the current one.
    async fn attempt(&self, request: &StoreRequest, timeout: Duration, doubt: &mut Option<String>) -> Attempt {
        let fronts = &self.cluster.fronts;
        let at = self.at.load(Relaxed);
        let front = |is_second| &fronts[(at + usize::from(is_second)) % fronts.len()];
        let send = |is_second, timeout| attempt::send(&self.http, request, front(is_second), timeout);
        let delay = hedge::delay(request.body_bytes(), timeout);
        let second = (fronts.len() > 1 && timeout > delay + TO_ANSWER).then(|| send(true, timeout - delay));
        let Hedged { attempt, is_second, other_is_open } = self.hedges.race(delay, send(false, timeout), second).await;
        if other_is_open && request.is_write() {
            *doubt = Some(format!("{}: no response came", front(!is_second)));
        }
        if is_second {
            self.at.store(at + 1, Relaxed);
        }
        attempt
    }

    /// The failure of a command whose request failed. `hint`: what to do if the outcome is unknown.
    pub fn failed(&self, error: RequestError, hint: Option<&str>) -> Failure {
        match error {
            RequestError::Refused { problem, .. } => Failure::refused(advice::of(&problem)),
            RequestError::Unavailable(why) if why.ends_with(attempt::CERTIFICATE_ADVICE) => {
                Failure::unavailable(format_args!("{why}; nothing was done"))
            }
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
