//! Clients of one server, on a thread of their own, so that nothing but the server can make them wait. Must not know what
//! happens to the server meanwhile.
//!
//! In the closed loop every client sends its next request when the last one is answered: a stalled server is seen by as many
//! requests as there are clients. In the open loop requests are due at their times, whatever the server does, and their times
//! count from then.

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

/// Before a client tries again that was refused, or could not reach the server.
const RETRY: Duration = Duration::from_millis(5);
/// How long a client waits for an answer that insists on one, before it asks again.
const TIMEOUT: Duration = Duration::from_secs(15);
/// How long clients may take to end what they have begun.
const END_TIMEOUT: Duration = Duration::from_secs(60);
/// The most answers that are remembered.
const MOST_REMEMBERED: usize = 100_000;

#[derive(Debug)]
pub struct Plan {
    /// `host:port`.
    pub address: String,
    pub requests: Requests,
    /// Each has a connection of its own, with at most one request outstanding.
    pub clients: u32,
    /// Requests that are due a second; none in the closed loop.
    pub rate: Option<u32>,
    /// Whether a request is sent again, byte for byte, until it is answered by a status of 200 to 299.
    pub insists: bool,
    /// Answers are remembered that took at least so long.
    pub remembers: Option<Duration>,
    pub seed: u64,
}

impl Plan {
    /// A closed loop that counts refusals and goes on.
    pub fn new(address: impl Into<String>, requests: Requests, clients: u32) -> Self {
        Self { address: address.into(), requests, clients, rate: None, insists: false, remembers: None, seed: 1 }
    }
}

/// An answer that was remembered.
#[derive(Debug, Clone)]
pub struct Remembered {
    /// What was asked, as it went on the wire.
    pub request: Vec<u8>,
    /// When it was sent first, or due.
    pub since: Instant,
    /// The answer's `X-Revision`, or 0.
    pub revision: u64,
}

/// What clients saw in a stretch of time.
#[derive(Debug)]
pub struct Stretch {
    pub began: Instant,
    pub stats: Stats,
    /// The longest time without a good answer, one of a status of 200 to 299.
    pub pause: Duration,
    /// When that ended, if it did.
    pub resumed: Option<Instant>,
    pub remembered: Vec<Remembered>,
    last: Instant,
}

impl Stretch {
    fn new(began: Instant) -> Self {
        let (stats, remembered) = Default::default();
        Self { began, stats, pause: Duration::ZERO, resumed: None, remembered, last: began }
    }

    fn good(&mut self, now: Instant) {
        let pause = now.saturating_duration_since(self.last);
        if pause > self.pause {
            (self.pause, self.resumed) = (pause, Some(now));
        }
        self.last = now;
    }
}

/// Clients at work. They end when this is dropped, whatever they have begun.
#[derive(Debug)]
pub struct Clients {
    shared: Arc<Shared>,
    thread: Option<JoinHandle<()>>,
}

#[derive(Debug)]
struct Shared {
    stretch: Mutex<Stretch>,
    pace: Option<Arc<Pace>>,
    /// Requests that were begun and have no answer yet.
    outstanding: AtomicU64,
    /// No more requests are begun.
    over: AtomicBool,
    gone: Notify,
}

impl Shared {
    fn with<T>(&self, act: impl FnOnce(&mut Stretch) -> T) -> T {
        act(&mut self.stretch.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

impl Clients {
    /// Starts them.
    ///
    /// # Panics
    /// When the system has no room for a thread's runtime.
    pub fn start(plan: Plan) -> Self {
        let now = Instant::now();
        let shared = Arc::new(Shared {
            stretch: Mutex::new(Stretch::new(now)),
            pace: plan.rate.map(|rate| Pace::start(now, rate.into())),
            outstanding: AtomicU64::new(0),
            over: AtomicBool::new(false),
            gone: Notify::new(),
        });
        let of_thread = shared.clone();
        // One thread: the generator takes as little as it can from the servers beside it.
        let thread = thread::spawn(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
            let (plan, set) = (Rc::new(plan), LocalSet::new());
            for place in 0..u64::from(plan.clients) {
                set.spawn_local(client(plan.clone(), of_thread.clone(), place));
            }
            let runtime = runtime.expect("a runtime of one thread can be made");
            set.block_on(&runtime, of_thread.gone.notified());
        });
        Self { shared, thread: Some(thread) }
    }

    /// Begins a stretch of time at `now`, and tells of the one before.
    pub fn turn(&self, now: Instant) -> Stretch {
        let mut before = self.shared.with(|stretch| std::mem::replace(stretch, Stretch::new(now)));
        let going_on = now.saturating_duration_since(before.last);
        if going_on > before.pause {
            (before.pause, before.resumed) = (going_on, None);
        }
        before
    }

    /// Requests of an open loop that are due and that no client was free for.
    pub fn waiting(&self) -> u64 {
        self.shared.pace.as_ref().map_or(0, |pace| pace.waiting())
    }

    /// Requests without an answer so far.
    pub fn outstanding(&self) -> u64 {
        self.shared.outstanding.load(SeqCst)
    }

    /// Lets each client end what it has begun, and tells of the last stretch.
    pub async fn finish(mut self) -> anyhow::Result<Stretch> {
        self.shared.over.store(true, SeqCst);
        let began = Instant::now();
        while self.outstanding() > 0 {
            ensure!(began.elapsed() < END_TIMEOUT, "{} requests are never answered", self.outstanding());
            sleep(Duration::from_millis(1)).await;
        }
        self.end()?;
        Ok(self.turn(Instant::now()))
    }

    fn end(&mut self) -> anyhow::Result<()> {
        self.shared.gone.notify_one();
        if let Some(pace) = &self.shared.pace {
            pace.end();
        }
        self.thread.take().map_or(Ok(()), |thread| thread.join().map_err(|_| anyhow!("the clients panicked")))
    }
}

impl Drop for Clients {
    fn drop(&mut self) {
        // Whoever drops them has no use for how they ended.
        let _ = self.end();
    }
}

async fn client(plan: Rc<Plan>, shared: Arc<Shared>, place: u64) {
    let mut rng = SmallRng::seed_from_u64(plan.seed.wrapping_mul(0x9E37_79B9_7F4A_7C15).wrapping_add(place));
    let (mut request, mut open) = (Vec::new(), None);
    loop {
        let due = match &shared.pace {
            Some(pace) => Some(pace.take().await),
            None => None,
        };
        plan.requests.next(&mut rng, &mut request);
        // Counted before the look at `over`: whoever sets that and then sees none outstanding knows that none is begun.
        shared.outstanding.fetch_add(1, SeqCst);
        if !shared.over.load(SeqCst) {
            let since = due.unwrap_or_else(Instant::now);
            while !ask(&plan, &shared, &mut open, &request, since).await && plan.insists {
                sleep(RETRY).await;
            }
        }
        shared.outstanding.fetch_sub(1, SeqCst);
        if shared.over.load(Relaxed) {
            return;
        }
    }
}

/// Sends a request once, and counts what comes of it. Returns whether that was a good answer.
async fn ask(plan: &Plan, shared: &Shared, open: &mut Option<Connection>, request: &[u8], since: Instant) -> bool {
    let connection = match &mut *open {
        Some(connection) => connection,
        none => match Connection::open(&plan.address).await {
            Ok(connection) => none.insert(connection),
            Err(_) => {
                shared.with(|stretch| stretch.stats.broken += 1);
                sleep(RETRY).await;
                return false;
            }
        },
    };
    let asked = connection.ask(request);
    // A timer for each request would cost those who only measure.
    let answer = if plan.insists { timeout(TIMEOUT, asked).await.ok().transpose() } else { asked.await.map(Some) };
    let now = Instant::now();
    let (is_good, keeps) = shared.with(|stretch| {
        let Ok(Some(answer)) = answer else {
            stretch.stats.broken += 1;
            return (false, false);
        };
        let is_good = (200..300).contains(&answer.status);
        stretch.stats.answered(answer.status, now.saturating_duration_since(since));
        stretch.stats.cached(answer.hit);
        if is_good {
            stretch.good(now);
            let long = plan.remembers.is_some_and(|least| now.saturating_duration_since(since) >= least);
            if long && stretch.remembered.len() < MOST_REMEMBERED {
                let revision = answer.revision.unwrap_or_default();
                stretch.remembered.push(Remembered { request: request.to_vec(), since, revision });
            }
        }
        (is_good, answer.keeps)
    });
    if !keeps {
        *open = None;
    }
    is_good
}

#[cfg(test)]
mod tests;
