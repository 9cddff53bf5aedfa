//! Limits the share of a server that expensive reads can use: they run on low-priority threads behind a bounded queue.
//!
//! Thread priority alone does not protect orders. It has no effect between containers, and each response also takes
//! time on the threads that send and receive it. So while the store commits many writes, the low-priority threads also
//! sleep for most of the time.

use std::{
    sync::{Arc, Mutex, PoisonError, mpsc},
    thread,
    time::Duration,
};

use catalog_model::{
    Revision,
    protocol::Refusal,
    v2::{ReadScope, SaleFilter},
};
use rustix::time::{ClockId, clock_gettime};
use tokio::{
    sync::{Semaphore, oneshot},
    time::{Instant, timeout_at},
};

/// A page of up to this many rows counts as a cheap read, unless it needs a search or disk access.
pub const SHORT_PAGE: usize = 100;
/// The maximum number of expensive reads that are queued or running. Further reads are refused as overloaded.
const MAX_QUEUED: usize = 256;
/// While it is throttled, a thread for expensive reads works for only 1/`SHARE` of the time.
const SHARE: u32 = 8;
/// The most idle time that is deducted from a thread's next sleep, so that occasional reads never wait.
const MAX_CREDIT: Duration = Duration::from_millis(40);
/// The longest time that a thread sleeps after one job.
const MAX_REST: Duration = Duration::from_millis(200);
/// The writes per second at or above which even a single reader is throttled.
const HIGH_RATE: f64 = 500.0;
/// The rate at or above which background work gives way, and so do expensive reads that queue behind each other.
const MODERATE_RATE: f64 = 50.0;
/// The shortest interval over which a rate is measured.
const RATE_WINDOW: Duration = Duration::from_millis(100);

/// Whether a read is expensive. Expensive reads are searches, long lists, counts, lists that are sorted or filtered
/// without an index, reads from disk (orders, the journal and sales), and the change feed, which may scan all items.
pub fn is_bulk(scope: &ReadScope) -> bool {
    match scope {
        ReadScope::Items(query) if query.fuzzy || query.products.is_some() || query.lookup.is_some() => true,
        ReadScope::Items(query) => match &query.numbers {
            Some(numbers) => numbers.len() > SHORT_PAGE,
            None if query.sku.is_some() || query.skus.is_some() => false,
            None => {
                query.words.is_some()
                    || query.sort.is_some()
                    || query.in_stock
                    || query.max_quantity.is_some()
                    || query.on_sale == SaleFilter::OffSale
                    || query.limit.is_none_or(|limit| limit as usize > SHORT_PAGE)
            }
        },
        ReadScope::Orders(_)
        | ReadScope::Journal(_)
        | ReadScope::Sales(_)
        | ReadScope::PastStock(_)
        | ReadScope::Changes(_)
        | ReadScope::ErasurePreview(_)
        | ReadScope::ItemSummary(_) => true,
        _ => false,
    }
}

type Job = Box<dyn FnOnce() + Send>;

/// A thread pool that runs expensive reads in arrival order. Cheap to clone; the threads end when the last clone is
/// dropped.
#[derive(Debug, Clone)]
pub struct BulkPool {
    jobs: mpsc::Sender<Job>,
    places: Arc<Semaphore>,
}

impl BulkPool {
    /// Starts one thread for every two processors. `writes` returns a count of the store's writes, from which
    /// their rate is measured. A count of commits would not do, because a busy store commits large batches.
    ///
    /// # Panics
    /// If the operating system cannot start a thread.
    pub fn start(writes: impl Fn() -> u64 + Clone + Send + 'static) -> Self {
        let processors = thread::available_parallelism().map_or(1, usize::from);
        Self::with_threads(if cfg!(feature = "simulation") { 0 } else { processors.div_ceil(2) }, writes)
    }

    fn with_threads(threads: usize, writes: impl Fn() -> u64 + Clone + Send + 'static) -> Self {
        let (jobs, queue) = mpsc::channel();
        let queue = Arc::new(Mutex::new(queue));
        let places = Arc::new(Semaphore::new(MAX_QUEUED));
        for _ in 0..threads {
            let queue = queue.clone();
            let places = places.clone();
            let writes = writes.clone();
            let thread = thread::Builder::new().name("bulk-reads".to_owned());
            thread.spawn(move || serve(&queue, &places, writes)).expect("a thread for expensive reads");
        }
        Self { jobs, places }
    }

    /// Runs `work`, which must take no lock that writes need.
    ///
    /// # Errors
    /// [`Refusal::Overloaded`] if the queue is full, or the work is not done by `deadline`.
    pub async fn run<T: Send + 'static>(
        &self,
        deadline: Instant,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Refusal> {
        let place = self.places.clone().try_acquire_owned().map_err(|_| Refusal::Overloaded)?;
        let done = self.resume(move || {
            let _place = place;
            work()
        });
        timeout_at(deadline, done).await.map_err(|_| Refusal::Overloaded)
    }

    /// Runs `work`, which renders a response of `rows` rows: directly for a short response, in the pool for a long one.
    ///
    /// # Errors
    /// As [`BulkPool::run`].
    pub async fn render<T: Send + 'static>(
        &self,
        rows: usize,
        deadline: Instant,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Refusal> {
        if rows <= SHORT_PAGE { Ok(work()) } else { self.run(deadline, work).await }
    }

    /// Runs `work` in the pool, bypassing the queue limit. This is for later parts of a response that has already
    /// started and so cannot be refused. The caller must limit the number of such responses.
    ///
    /// # Panics
    /// If `work` panics.
    pub async fn resume<T: Send + 'static>(&self, work: impl FnOnce() -> T + Send + 'static) -> T {
        let (done, result) = oneshot::channel();
        let job = Box::new(move || {
            if !done.is_closed() {
                let _ = done.send(work());
            }
        });
        // In a simulation the pool has no threads, so the job runs here.
        if let Err(mpsc::SendError(job)) = self.jobs.send(job) {
            job();
        }
        result.await.expect("a read does not panic")
    }
}

fn serve(queue: &Mutex<mpsc::Receiver<Job>>, places: &Semaphore, writes: impl Fn() -> u64) {
    // If the priority cannot be lowered, the sleeps between jobs still limit the load.
    crate::priority::lower();
    let next = || queue.lock().unwrap_or_else(PoisonError::into_inner).recv();
    let cpu_time = || Duration::try_from(clock_gettime(ClockId::ThreadCPUTime)).unwrap_or_default();
    let mut throttle = Throttle::new(writes());
    let mut rested_at = Instant::now();
    let mut used = cpu_time();
    while let Ok(job) = next() {
        job();
        let before = std::mem::replace(&mut used, cpu_time());
        if throttle.applies(writes(), places.available_permits() < MAX_QUEUED) {
            let now = Instant::now();
            rested_at = end_of_rest(rested_at, now, used.saturating_sub(before));
            thread::sleep(rested_at.saturating_duration_since(now));
        }
    }
}

/// Decides whether a thread rests after a job. One reader leaves gaps in which orders pass, but several leave none.
struct Throttle {
    moderate: CommitRate,
    high: CommitRate,
}

impl Throttle {
    fn new(writes: u64) -> Self {
        Self { moderate: CommitRate::new(writes), high: CommitRate::with_threshold(HIGH_RATE, writes) }
    }

    fn applies(&mut self, writes: u64, has_other_reads: bool) -> bool {
        let is_moderate = self.moderate.is_high(writes);
        self.high.is_high(writes) || (is_moderate && has_other_reads)
    }
}

/// Returns when a thread may start its next job, after a job that took `used` of processor time. `previous` is this
/// function's result for the previous job.
fn end_of_rest(previous: Instant, now: Instant, used: Duration) -> Instant {
    let credit = now.saturating_duration_since(previous).min(MAX_CREDIT);
    (now + used * SHARE - credit).min(now + MAX_REST)
}

/// Measures whether the store commits so many writes per second that background work should yield.
#[derive(Debug)]
pub struct CommitRate {
    threshold: f64,
    since: Instant,
    count: u64,
    is_high: bool,
}

impl CommitRate {
    /// Starts measuring for background work, from the store's current `revision`.
    pub fn new(revision: Revision) -> Self {
        Self::with_threshold(MODERATE_RATE, revision)
    }

    fn with_threshold(threshold: f64, count: u64) -> Self {
        Self { threshold, since: Instant::now(), count, is_high: false }
    }

    /// Whether the rate was high in the last measured interval. `count` is the current value of what is measured.
    pub fn is_high(&mut self, count: u64) -> bool {
        let elapsed = self.since.elapsed();
        if elapsed >= RATE_WINDOW {
            let is_high = count.saturating_sub(self.count) as f64 >= self.threshold * elapsed.as_secs_f64();
            *self = Self { is_high, ..Self::with_threshold(self.threshold, count) };
        }
        self.is_high
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};

    use futures::FutureExt;

    use super::*;

    #[tokio::test]
    async fn reads_beyond_the_queue_are_refused_and_abandoned_ones_cost_nothing() {
        let (pool, later) = (BulkPool::with_threads(1, || 0), Instant::now() + Duration::from_secs(600));
        let (release, blocked) = mpsc::channel::<()>();
        let mut first = Box::pin(pool.resume(move || blocked.recv()));
        assert!(first.as_mut().now_or_never().is_none());
        let runs = Arc::new(AtomicUsize::new(0));
        let counted = |deadline| {
            let runs = runs.clone();
            pool.run(deadline, move || runs.fetch_add(1, SeqCst))
        };
        assert_eq!(counted(Instant::now()).await, Err(Refusal::Overloaded), "not done in time");
        for _ in 1..MAX_QUEUED {
            assert_eq!(counted(later).now_or_never(), None);
        }
        assert_eq!(counted(later).now_or_never(), Some(Err(Refusal::Overloaded)));
        drop(release);
        pool.resume(|| ()).await;
        assert_eq!(counted(later).await, Ok(0));
    }

    #[test]
    fn constant_work_gets_its_share_and_occasional_work_never_waits() {
        let (began, used) = (Instant::now(), Duration::from_millis(2));
        let mut rested_at = began;
        for _ in 0..100 {
            rested_at = end_of_rest(rested_at, rested_at + used, used);
        }
        assert_eq!(rested_at - began, used * 100 * SHARE);
        let later = rested_at + Duration::from_secs(60);
        assert!(end_of_rest(rested_at, later, used) <= later);
        assert_eq!(end_of_rest(rested_at, later, Duration::from_secs(1)), later + MAX_REST);
    }

    #[tokio::test(start_paused = true)]
    async fn a_hundred_orders_a_second_throttle_several_readers_but_not_a_single_one() {
        let mut throttle = Throttle::new(1000);
        for (writes, expected) in [(1010, [false; 2]), (1110, [false, true]), (2000, [true; 2]), (2000, [false; 2])] {
            tokio::time::advance(Duration::from_secs(1)).await;
            assert_eq!([false, true].map(|has_other_reads| throttle.applies(writes, has_other_reads)), expected);
        }
    }
}
