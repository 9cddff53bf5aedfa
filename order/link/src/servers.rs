//! Tracks the health and round-trip time of each order server, chooses the server for a batch, and sends the batch.

use std::{
    sync::{
        Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};

use bytes::Bytes;
use catalog_net::{
    Transport,
    deliveries::Deliveries,
    next_tick,
    round_trips::{RoundTrips, nearest},
    timing::Timing,
};
use hyper::{Method, StatusCode};
use tokio::time::Instant;

use crate::{
    BATCH_PATH, Server,
    exchange::{Failure, Http},
    v2::{Results, decode_results},
};

/// The interval between health checks of each order server.
const HEALTH_EVERY: Duration = Duration::from_millis(250);
const HEALTH_TIMEOUT: Duration = Duration::from_millis(500);
/// After a server fails to decode a batch, it gets only commands of lower feature levels for this long. Then newer
/// commands are tried again.
const OUTDATED_FOR: Duration = Duration::from_secs(1);
/// If a batch gets no response for this long, it is also sent to another server, because the first may have stopped.
/// The first attempt stays open, so during an election each server gets the batch once, not repeatedly.
const REISSUE_AFTER: Duration = Duration::from_millis(700);
/// The upper limit of the delay before a batch is also sent to another server. The delay grows while all batches are
/// slow, because each duplicate costs slow disks another sync.
const LATEST_REISSUE: Duration = Duration::from_millis(2_500);

/// Why an order server cannot take orders.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Trouble {
    /// Whether the server still responds. If so, it is running, but is waiting for a leader or shutting down.
    pub answers: bool,
    /// The error of the last health check.
    pub why: String,
}

#[derive(Debug)]
struct Entry {
    server: Server,
    /// Whether the server is live. `None` until the first request to it succeeds or fails.
    live: Mutex<Option<bool>>,
    /// The result of the last health check. `None` if the server was healthy.
    trouble: Mutex<Option<Trouble>>,
    /// Whether a certificate error has been logged since the server was last live.
    has_logged_certificate: AtomicBool,
    /// When the server last failed to decode a batch, and the highest feature level that it may support.
    outdated: Mutex<Option<(Instant, u8)>>,
    round_trips: Mutex<RoundTrips>,
}

/// All order servers of the layout.
#[derive(Debug)]
pub(crate) struct Servers {
    entries: Vec<Entry>,
    http: Http,
    turn: AtomicUsize,
    /// How long the last two batches that got outcomes took, newest first.
    recent: Mutex<[Duration; 2]>,
    pub(crate) deliveries: Deliveries,
}

impl Servers {
    pub(crate) fn new(sender: &str, servers: Vec<Server>, transport: Transport) -> Self {
        let not_asked = || Some(Trouble { answers: false, why: "not asked yet".to_owned() });
        let entry = |server: Server| Entry {
            live: Mutex::new(None),
            trouble: Mutex::new(not_asked()),
            has_logged_certificate: AtomicBool::new(false),
            outdated: Mutex::new(None),
            round_trips: Mutex::default(),
            server,
        };
        let entries = servers.into_iter().map(entry).collect();
        let http = Http::new(sender, transport);
        Self { entries, http, turn: AtomicUsize::new(0), recent: Mutex::default(), deliveries: Deliveries::default() }
    }

    pub(crate) fn len(&self) -> usize {
        self.entries.len()
    }

    /// Returns the live server with the shortest round-trip time that is not `excluded`, or else any server that is not
    /// `excluded`. `turn` rotates among equally good servers.
    pub(crate) fn choose(&self, turn: usize, excluded: &[bool]) -> Option<usize> {
        let live = (0..self.len()).filter(|&i| !excluded[i] && self.is_live(i));
        let any = || (0..self.len()).map(|i| (turn % self.len() + i) % self.len()).find(|&i| !excluded[i]);
        nearest(live.map(|i| (i, self.round_trips(i).distance())), turn).or_else(any)
    }

    pub(crate) fn round_trips(&self, index: usize) -> MutexGuard<'_, RoundTrips> {
        self.entries[index].round_trips.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn note_decided(&self, took: Duration) {
        let mut recent = self.recent.lock().unwrap_or_else(PoisonError::into_inner);
        *recent = [took, recent[0]];
    }

    pub(crate) fn reissue_after(&self) -> Duration {
        let [last, before] = *self.recent.lock().unwrap_or_else(PoisonError::into_inner);
        (last.min(before) * 2).clamp(REISSUE_AFTER, LATEST_REISSUE)
    }

    /// Advances the round-robin counter, and returns its previous value.
    pub(crate) fn next_turn(&self) -> usize {
        self.turn.fetch_add(1, Ordering::Relaxed)
    }

    pub(crate) fn is_live(&self, index: usize) -> bool {
        *self.entries[index].live.lock().unwrap_or_else(PoisonError::into_inner) == Some(true)
    }

    /// Returns the highest feature level that a server may support.
    pub(crate) fn level(&self, index: usize) -> u8 {
        let outdated = *self.entries[index].outdated.lock().unwrap_or_else(PoisonError::into_inner);
        outdated.filter(|(at, _)| at.elapsed() < OUTDATED_FOR).map_or(u8::MAX, |(_, level)| level)
    }

    pub(crate) fn view(&self) -> Vec<(Server, bool)> {
        self.entries.iter().enumerate().map(|(i, entry)| (entry.server.clone(), self.is_live(i))).collect()
    }

    /// Returns each order server, with the reason if it cannot take orders.
    pub(crate) fn health(&self) -> Vec<(Server, Option<Trouble>)> {
        let trouble = |entry: &Entry| entry.trouble.lock().unwrap_or_else(PoisonError::into_inner).clone();
        self.entries.iter().map(|entry| (entry.server.clone(), trouble(entry))).collect()
    }

    /// Records whether a request to a server succeeded, and logs when the server goes up or down.
    pub(crate) fn mark(&self, index: usize, seen: Result<(), &Failure>) {
        let Entry { server: Server { name, address }, live, has_logged_certificate, .. } = &self.entries[index];
        let before = live.lock().unwrap_or_else(PoisonError::into_inner).replace(seen.is_ok());
        // Log a certificate error even if the server is already marked as down, because only an operator can fix it.
        let is_news = |why: &Failure| {
            matches!(why, Failure::Certificate(_)) && !has_logged_certificate.swap(true, Ordering::Relaxed)
        };
        match seen {
            Ok(()) if before != Some(true) => {
                has_logged_certificate.store(false, Ordering::Relaxed);
                tracing::info!(%address, "{name} is up");
            }
            Err(why) if is_news(why) || before != Some(false) => tracing::info!(%address, "{name} is down: {why}"),
            _ => {}
        }
    }

    /// Checks one server's health periodically. Never returns.
    pub(crate) async fn watch(&self, index: usize) {
        loop {
            let began = Instant::now();
            let status = self.http.get(&self.entries[index].server, "/readyz", HEALTH_TIMEOUT).await;
            let answers = status.is_ok();
            let seen = status.and_then(|status| match status {
                StatusCode::OK => Ok(()),
                _ => Err(Failure::NoEffect(format!("not ready ({status}): see this order server's log and /readyz"))),
            });
            if seen.is_ok() {
                self.round_trips(index).record(began);
            }
            self.mark(index, seen.as_ref().copied());
            let trouble = seen.err().map(|why| Trouble { answers, why: why.to_string() });
            *self.entries[index].trouble.lock().unwrap_or_else(PoisonError::into_inner) = trouble;
            next_tick(HEALTH_EVERY).await;
        }
    }

    /// Sends one batch to one server. `level` is the feature level that the server needs to decode the batch.
    pub(crate) async fn post(
        &self,
        index: usize,
        body: Bytes,
        level: u8,
        timeout: Duration,
    ) -> Result<(Results, Option<Timing>), Failure> {
        let begun = Instant::now();
        let exchanged = self.http.request(Method::POST, &self.entries[index].server, BATCH_PATH, body, timeout).await;
        if level > 0 && matches!(exchanged, Ok((StatusCode::BAD_REQUEST, _))) {
            *self.entries[index].outdated.lock().unwrap_or_else(PoisonError::into_inner) =
                Some((Instant::now(), level - 1));
            return Err(Failure::Encoding);
        }
        let answered = matches!(exchanged, Ok((StatusCode::OK, _)));
        self.deliveries.tried(begun.elapsed(), answered);
        let (status, body) = exchanged?;
        if status != StatusCode::OK {
            let why = format!("answered {status}");
            let no_effect = status.is_client_error() || status == StatusCode::SERVICE_UNAVAILABLE;
            return Err(if no_effect { Failure::NoEffect(why) } else { Failure::Lost(why) });
        }
        decode_results(&body).map_err(|e| Failure::Lost(format!("sent an invalid response: {e}")))
    }
}
