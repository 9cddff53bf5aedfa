//! The order servers: which of them are live and near, which is next, and sending a batch to one of them.

use std::{
    sync::{
        Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};

use bytes::Bytes;
use catalog_model::{encoding::decode, v2::FIRST_LEVEL};
use catalog_net::{
    Transport,
    deliveries::Deliveries,
    next_tick,
    round_trips::{RoundTrips, nearest},
    timing::Timing,
};
use hyper::StatusCode;
use tokio::time::Instant;

use crate::{
    BATCH_PATH, BatchAnswer, Server,
    exchange::{Failure, Http},
    v2::{Placed, Results, decode_results},
};

/// How often each server is asked for its health.
const HEALTH_EVERY: Duration = Duration::from_millis(250);
/// How long a server may take to answer that.
const HEALTH_TIMEOUT: Duration = Duration::from_millis(500);
/// How long a server that could not decode a batch gets only commands of lower levels, before it is tried again.
const OUTDATED_FOR: Duration = Duration::from_secs(1);
/// Without an answer for so long, the same orders go to another server as well: the first may be stopped. It keeps
/// its try, so a cluster in the middle of an election sees each batch once a server, not again and again.
const REISSUE_AFTER: Duration = Duration::from_millis(700);
/// The same at most, where all batches take long. Each copy costs slow disks another sync.
const LATEST_REISSUE: Duration = Duration::from_millis(2_500);

/// Why a server takes no orders.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Trouble {
    /// Whether it answers all the same: it runs, and waits for a leader of the catalog, or shuts down.
    pub answers: bool,
    /// What was wrong when it was last asked.
    pub why: String,
}

#[derive(Debug)]
struct Entry {
    server: Server,
    /// `None` until it was first seen or missed.
    live: Mutex<Option<bool>>,
    /// What its health was when it was last asked for it.
    trouble: Mutex<Option<Trouble>>,
    /// Whether the log has a certificate error since it was last live.
    has_logged_certificate: AtomicBool,
    /// When it last refused a batch, and the highest level that it may know.
    outdated: Mutex<Option<(Instant, u8)>>,
    round_trips: Mutex<RoundTrips>,
}

/// All order servers of the layout.
#[derive(Debug)]
pub(crate) struct Servers {
    entries: Vec<Entry>,
    http: Http,
    turn: AtomicUsize,
    /// How long the last batches took that were decided.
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
        let turn = AtomicUsize::new(0);
        let deliveries = Deliveries::default();
        Self { entries, http: Http::new(sender, transport), turn, recent: Mutex::default(), deliveries }
    }

    pub(crate) fn len(&self) -> usize {
        self.entries.len()
    }

    /// The nearest live server that is not `excluded`, or else any such server. Equals take turns.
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

    /// The next turn.
    pub(crate) fn next_turn(&self) -> usize {
        self.turn.fetch_add(1, Ordering::Relaxed)
    }

    pub(crate) fn is_live(&self, index: usize) -> bool {
        *self.entries[index].live.lock().unwrap_or_else(PoisonError::into_inner) == Some(true)
    }

    /// The highest level that a server may know. Below [`FIRST_LEVEL`] it understands only the frozen types.
    pub(crate) fn level(&self, index: usize) -> u8 {
        let outdated = *self.entries[index].outdated.lock().unwrap_or_else(PoisonError::into_inner);
        outdated.filter(|(at, _)| at.elapsed() < OUTDATED_FOR).map_or(u8::MAX, |(_, level)| level)
    }

    pub(crate) fn view(&self) -> Vec<(Server, bool)> {
        self.entries.iter().enumerate().map(|(i, entry)| (entry.server.clone(), self.is_live(i))).collect()
    }

    /// Each server, and why it takes no orders if it does not.
    pub(crate) fn health(&self) -> Vec<(Server, Option<Trouble>)> {
        let trouble = |entry: &Entry| entry.trouble.lock().unwrap_or_else(PoisonError::into_inner).clone();
        self.entries.iter().map(|entry| (entry.server.clone(), trouble(entry))).collect()
    }

    /// Notes what was seen of a server, and logs it if that is a change.
    pub(crate) fn mark(&self, index: usize, seen: Result<(), &str>) {
        let Entry { server: Server { name, address }, live, has_logged_certificate, .. } = &self.entries[index];
        let before = live.lock().unwrap_or_else(PoisonError::into_inner).replace(seen.is_ok());
        // An earlier timeout must not hide an error that only an operator can mend.
        let is_news = |why: &str| why.contains("certificate") && !has_logged_certificate.swap(true, Ordering::Relaxed);
        match seen {
            Ok(()) if before != Some(true) => {
                has_logged_certificate.store(false, Ordering::Relaxed);
                tracing::info!(%address, "{name} is up");
            }
            Err(why) if is_news(why) || before != Some(false) => tracing::info!(%address, "{name} is down: {why}"),
            _ => {}
        }
    }

    /// Checks one server's health for ever.
    pub(crate) async fn watch(&self, index: usize) {
        loop {
            let began = Instant::now();
            let seen = self.check(index).await.inspect(|()| self.round_trips(index).record(began));
            self.mark(index, seen.as_ref().map(|_| ()).map_err(|trouble| trouble.why.as_str()));
            *self.entries[index].trouble.lock().unwrap_or_else(PoisonError::into_inner) = seen.err();
            next_tick(HEALTH_EVERY).await;
        }
    }

    async fn check(&self, index: usize) -> Result<(), Trouble> {
        match self.http.get(&self.entries[index].server, "/readyz", HEALTH_TIMEOUT).await {
            Ok(StatusCode::OK) => Ok(()),
            Ok(status) => Err(Trouble { answers: true, why: format!("not ready ({status})") }),
            Err(why) => Err(Trouble { answers: false, why }),
        }
    }

    /// Sends one batch to one server. `level` is what it takes to decode it.
    pub(crate) async fn post(
        &self,
        index: usize,
        body: Bytes,
        level: u8,
        timeout: Duration,
    ) -> Result<(Results, Option<Timing>), Failure> {
        let begun = Instant::now();
        let is_legacy = level < FIRST_LEVEL;
        let exchanged = self.http.post(&self.entries[index].server, BATCH_PATH, body, timeout).await;
        if !is_legacy && matches!(exchanged, Ok((StatusCode::BAD_REQUEST, _))) {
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
        let converted = |batch: BatchAnswer| batch.answers.into_iter().map(|result| result.map(Placed::from)).collect();
        let results =
            if is_legacy { decode(&body).map(|batch| (converted(batch), None)) } else { decode_results(&body) };
        results.map_err(|e| Failure::Lost(format!("sent an invalid response: {e}")))
    }
}
