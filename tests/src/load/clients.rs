//! Concurrent clients of one server. They run on their own thread, so that only the server can delay them.
//!
//! In a closed loop, each client sends its next request when the previous response arrives, so a stall delays only one
//! request per client. In an open loop, requests follow a fixed schedule, and latency is measured from the scheduled
//! time.

use std::{
    rc::Rc,
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{
            AtomicBool, AtomicU64,
            Ordering::{Relaxed, SeqCst},
        },
    },
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};

use anyhow::{anyhow, ensure};
use rand::{SeedableRng, rngs::SmallRng};
use tokio::{
    sync::Notify,
    task::LocalSet,
    time::{sleep, timeout},
};

use super::{connection::Connection, mix::Requests, pace::Pace, stats::Stats};

/// Delay after a failed connection attempt, and before a retry.
const RETRY_DELAY: Duration = Duration::from_millis(5);
/// Timeout of one attempt, for clients that retry.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(15);
/// How long [`Clients::finish`] waits for requests in flight.
const FINISH_TIMEOUT: Duration = Duration::from_secs(60);
/// Limit on recorded requests per interval.
const MAX_RECORDED: usize = 100_000;

#[derive(Debug)]
pub struct Plan {
    /// `host:port`.
    pub address: String,
    pub requests: Requests,
    /// Each client has one connection, with at most one request in flight.
    pub clients: u32,
    /// Requests per second in an open loop; `None` for a closed loop.
    pub rate: Option<u32>,
    /// Whether to resend a request, byte for byte, until it gets a 2xx response.
    pub retries: bool,
    /// Record the successful requests that took at least this long.
    pub record_from: Option<Duration>,
    pub seed: u64,
}

impl Plan {
    /// A closed loop without retries.
    pub fn new(address: impl Into<String>, requests: Requests, clients: u32) -> Self {
        Self { address: address.into(), requests, clients, rate: None, retries: false, record_from: None, seed: 1 }
    }
}

/// A successful request, kept because of [`Plan::record_from`].
#[derive(Debug, Clone)]
pub struct Recorded {
    /// The bytes that were sent.
    pub request: Vec<u8>,
    /// When it was first sent, or in an open loop scheduled.
    pub since: Instant,
    /// The response's `X-Revision`, or 0.
    pub revision: u64,
}

/// What the clients measured in a period of time.
#[derive(Debug)]
pub struct Interval {
    pub began: Instant,
    pub stats: Stats,
    /// The longest time without a 2xx response.
    pub pause: Duration,
    /// When that pause ended; `None` if it is still going on.
    pub resumed: Option<Instant>,
    pub recorded: Vec<Recorded>,
    last_success: Instant,
}

impl Interval {
    fn new(began: Instant) -> Self {
        let (stats, recorded) = Default::default();
        Self { began, stats, pause: Duration::ZERO, resumed: None, recorded, last_success: began }
    }

    fn record_success(&mut self, now: Instant) {
        let pause = now.saturating_duration_since(self.last_success);
        if pause > self.pause {
            (self.pause, self.resumed) = (pause, Some(now));
        }
        self.last_success = now;
    }
}

/// Running clients. Dropping this stops them and abandons requests in flight.
#[derive(Debug)]
pub struct Clients {
    shared: Arc<Shared>,
    thread: Option<JoinHandle<()>>,
}

#[derive(Debug)]
struct Shared {
    interval: Mutex<Interval>,
    pace: Option<Arc<Pace>>,
    outstanding: AtomicU64,
    /// Set when no new request may start.
    stopping: AtomicBool,
    shutdown: Notify,
}

impl Shared {
    fn with<T>(&self, update: impl FnOnce(&mut Interval) -> T) -> T {
        update(&mut self.interval.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

impl Clients {
    /// Starts the clients on a new thread, which panics if it cannot create its runtime.
    pub fn start(plan: Plan) -> Self {
        let now = Instant::now();
        let shared = Arc::new(Shared {
            interval: Mutex::new(Interval::new(now)),
            pace: plan.rate.map(|rate| Pace::start(now, rate.into())),
            outstanding: AtomicU64::new(0),
            stopping: AtomicBool::new(false),
            shutdown: Notify::new(),
        });
        let thread_shared = shared.clone();
        // A single thread leaves as much CPU as possible to the servers.
        let thread = thread::spawn(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
            let (plan, set) = (Rc::new(plan), LocalSet::new());
            for index in 0..u64::from(plan.clients) {
                set.spawn_local(client(plan.clone(), thread_shared.clone(), index));
            }
            let runtime = runtime.expect("cannot create the clients' runtime");
            set.block_on(&runtime, thread_shared.shutdown.notified());
        });
        Self { shared, thread: Some(thread) }
    }

    /// Ends the current interval at `now` and returns it. A new one begins.
    pub fn take_interval(&self, now: Instant) -> Interval {
        let mut before = self.shared.with(|interval| std::mem::replace(interval, Interval::new(now)));
        let current_pause = now.saturating_duration_since(before.last_success);
        if current_pause > before.pause {
            (before.pause, before.resumed) = (current_pause, None);
        }
        before
    }

    /// Open-loop requests that are due but unsent, because no client was free.
    pub fn waiting(&self) -> u64 {
        self.shared.pace.as_ref().map_or(0, |pace| pace.waiting())
    }

    /// Requests in flight.
    pub fn outstanding(&self) -> u64 {
        self.shared.outstanding.load(SeqCst)
    }

    /// Waits for the requests in flight, stops the clients, and returns the last interval.
    pub async fn finish(mut self) -> anyhow::Result<Interval> {
        self.shared.stopping.store(true, SeqCst);
        let began = Instant::now();
        while self.outstanding() > 0 {
            ensure!(began.elapsed() < FINISH_TIMEOUT, "timed out waiting for {} responses", self.outstanding());
            sleep(Duration::from_millis(1)).await;
        }
        self.end()?;
        Ok(self.take_interval(Instant::now()))
    }

    fn end(&mut self) -> anyhow::Result<()> {
        self.shared.shutdown.notify_one();
        if let Some(pace) = &self.shared.pace {
            pace.end();
        }
        self.thread.take().map_or(Ok(()), |thread| thread.join().map_err(|_| anyhow!("the clients panicked")))
    }
}

impl Drop for Clients {
    fn drop(&mut self) {
        // A caller that needs the result uses `finish`.
        let _ = self.end();
    }
}

async fn client(plan: Rc<Plan>, shared: Arc<Shared>, index: u64) {
    let mut rng = SmallRng::seed_from_u64(plan.seed.wrapping_mul(0x9E37_79B9_7F4A_7C15).wrapping_add(index));
    let (mut request, mut open) = (Vec::new(), None);
    loop {
        let due = match &shared.pace {
            Some(pace) => Some(pace.take().await),
            None => None,
        };
        plan.requests.next(&mut rng, &mut request);
        // Increment before checking `stopping`: once `finish` has set the flag and read zero, no request can start.
        shared.outstanding.fetch_add(1, SeqCst);
        if !shared.stopping.load(SeqCst) {
            let since = due.unwrap_or_else(Instant::now);
            while !send_once(&plan, &shared, &mut open, &request, since).await && plan.retries {
                sleep(RETRY_DELAY).await;
            }
        }
        shared.outstanding.fetch_sub(1, SeqCst);
        if shared.stopping.load(Relaxed) {
            return;
        }
    }
}

/// Sends a request once and counts the outcome. Returns whether the response was 2xx.
async fn send_once(
    plan: &Plan,
    shared: &Shared,
    open: &mut Option<Connection>,
    request: &[u8],
    since: Instant,
) -> bool {
    let connection = match &mut *open {
        Some(connection) => connection,
        none => match Connection::open(&plan.address).await {
            Ok(connection) => none.insert(connection),
            Err(_) => {
                shared.with(|interval| interval.stats.broken += 1);
                sleep(RETRY_DELAY).await;
                return false;
            }
        },
    };
    let exchange = connection.ask(request);
    // A timer per request costs CPU, so only clients that retry have one.
    let response =
        if plan.retries { timeout(ATTEMPT_TIMEOUT, exchange).await.ok().transpose() } else { exchange.await.map(Some) };
    let now = Instant::now();
    let (is_success, keep_alive) = shared.with(|interval| {
        let Ok(Some(response)) = response else {
            interval.stats.broken += 1;
            return (false, false);
        };
        let is_success = (200..300).contains(&response.status);
        interval.stats.record_response(response.status, now.saturating_duration_since(since));
        interval.stats.record_cache_status(response.hit);
        if is_success {
            interval.record_success(now);
            let is_slow = plan.record_from.is_some_and(|threshold| now.saturating_duration_since(since) >= threshold);
            if is_slow && interval.recorded.len() < MAX_RECORDED {
                let revision = response.revision.unwrap_or_default();
                interval.recorded.push(Recorded { request: request.to_vec(), since, revision });
            }
        }
        (is_success, response.keeps)
    });
    if !keep_alive {
        *open = None;
    }
    is_success
}

#[cfg(test)]
mod tests;
