//! Group commit: one fdatasync serves all waiting requests. Only after the sync has returned is the mark (`mark.rs`)
//! updated and are the callers notified. A failed sync ends the process.

#[cfg_attr(feature = "simulation", path = "flusher/simulated.rs")]
mod threaded;

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
    time::Duration,
};

use openraft::storage::IOFlushed;
use server_kit::metrics::Histogram;
use tokio::{sync::oneshot, time::Instant};

use self::threaded::Worker;
use super::mark::MarkFile;
use crate::{
    disk::db::{Db, fatal},
    metrics::Point,
    raft::{LogId, TypeConfig, Vote},
};

/// The maximum number of requests that one sync serves. The queue itself is unbounded, because a sender that blocked on
/// a hung disk would stall the runtime. It cannot grow for long: a stalled follower accepts no entries, and a stalled
/// leader hands over.
const QUEUE: usize = 4096;
/// A sync that takes longer than this is logged, because it approaches the election timeouts.
const SLOW_SYNC: Duration = Duration::from_millis(100);

/// A request for a sync.
pub enum Flush {
    /// Entries were appended up to `last`.
    Append {
        last: LogId,
        /// Called when the appended entries are durable.
        callback: IOFlushed<TypeConfig>,
    },
    Vote {
        vote: Vote,
        /// Notified when the vote is durable.
        done: oneshot::Sender<()>,
    },
    /// The entries after `after` are about to be truncated, so the mark of synced entries must be lowered.
    Lower {
        /// The last entry that remains after the truncation.
        after: Option<LogId>,
        /// Notified when the lowered mark of synced entries is durable.
        done: oneshot::Sender<()>,
    },
    /// Everything written before this request must become durable.
    Barrier {
        /// Notified when all earlier writes are durable.
        done: oneshot::Sender<()>,
    },
}

/// Statistics of the disk syncs since startup.
#[derive(Debug)]
pub struct FlushStats {
    largest: AtomicU64,
    sizes: Histogram,
    times: Histogram,
}

impl Default for FlushStats {
    fn default() -> Self {
        Self { largest: AtomicU64::new(0), sizes: Histogram::sizes(), times: Histogram::times() }
    }
}

impl FlushStats {
    /// The most requests served by one sync.
    pub fn largest(&self) -> u64 {
        self.largest.load(Relaxed)
    }

    /// The histogram of the number of requests per sync.
    pub fn sizes(&self) -> &Histogram {
        &self.sizes
    }

    pub fn times(&self) -> &Histogram {
        &self.times
    }

    fn count(&self, requests: usize, time: Duration) {
        self.largest.fetch_max(requests as u64, Relaxed);
        self.sizes.observe(requests as u64);
        self.times.time(time);
    }
}

/// Sends sync requests to a background worker. Dropping the flusher waits until all pending requests are served.
#[derive(Debug)]
pub struct Flusher {
    worker: Worker,
    stats: Arc<FlushStats>,
}

impl Flusher {
    /// Starts the worker that syncs. From now on only that worker writes the `mark` file.
    pub fn start(db: Db, mark: MarkFile) -> std::io::Result<Self> {
        let stats = Arc::new(FlushStats::default());
        let worker = Worker::start(Syncing::new(db, mark, Arc::clone(&stats)))?;
        Ok(Self { worker, stats })
    }

    pub fn send(&self, flush: Flush) {
        if !self.worker.send(flush) {
            // The worker ends only when this handle is dropped, or by a panic. Without it, nothing can be made durable.
            fatal("the flusher is gone", &"the thread that syncs the disk has panicked; report this bug");
        }
    }

    /// Sends the sync request that `flush` builds, and waits until it is served.
    pub async fn wait(&self, flush: impl FnOnce(oneshot::Sender<()>) -> Flush) {
        let (done, waiter) = oneshot::channel();
        self.send(flush(done));
        if waiter.await.is_err() {
            fatal("the flusher is gone", &"the thread that syncs the disk has panicked; report this bug");
        }
    }

    pub fn stats(&self) -> &Arc<FlushStats> {
        &self.stats
    }
}

/// The worker's state. It serves each batch of requests by calling [`Syncing::sync`] and then [`Syncing::notify`].
struct Syncing {
    db: Db,
    mark: MarkFile,
    stats: Arc<FlushStats>,
}

impl Syncing {
    fn new(db: Db, mark: MarkFile, stats: Arc<FlushStats>) -> Self {
        Self { db, mark, stats }
    }

    /// Syncs everything written so far. `requests` is how many requests this serves.
    fn sync(&mut self, requests: usize) {
        let started = Instant::now();
        self.db.sync();
        let time = started.elapsed();
        self.stats.count(requests, time);
        if time > SLOW_SYNC {
            tracing::warn!(
                millis = time.as_millis(),
                requests,
                "a sync of the disk was slow: check the disk if this recurs"
            );
        }
    }

    /// Records the synced entries and votes in the mark file, then notifies the senders of `batch`.
    fn notify(&mut self, batch: &mut Vec<Flush>) {
        let running = self.db.syncs().begin();
        if let Err(error) = update_mark(&mut self.mark, batch) {
            fatal("a write of the mark failed", &error);
        }
        drop(running);
        let appended = batch.iter().rev().find_map(|flush| match flush {
            Flush::Append { last, .. } => Some(last.index),
            _ => None,
        });
        if let Some(last) = appended {
            self.db.metrics().stages.reached(Point::Synced, last);
        }
        batch.drain(..).for_each(notify);
    }
}

/// Applies the requests of a synced `batch` to the mark file, in order.
fn update_mark(file: &mut MarkFile, batch: &[Flush]) -> std::io::Result<()> {
    let mut mark = file.mark();
    for flush in batch {
        match flush {
            Flush::Append { last, .. } => mark.log = Some((*last).into()),
            Flush::Vote { vote, .. } => mark.vote = Some((*vote).into()),
            Flush::Lower { after, .. } => {
                file.write(mark)?;
                file.lower(after.map(Into::into))?;
                mark = file.mark();
            }
            Flush::Barrier { .. } => {}
        }
    }
    file.write(mark)
}

fn notify(flush: Flush) {
    match flush {
        Flush::Append { callback, .. } => callback.io_completed(Ok(())),
        // The caller may have stopped waiting, so a failed send is fine.
        Flush::Vote { done, .. } | Flush::Lower { done, .. } | Flush::Barrier { done } => _ = done.send(()),
    }
}

#[cfg(test)]
mod tests {
    use openraft::type_config::TypeConfigExt;

    use super::{super::mark::Mark, *};

    fn id(term: u64, index: u64) -> LogId {
        LogId::new_term_index(term, index)
    }

    fn append(last: LogId) -> Flush {
        Flush::Append { last, callback: IOFlushed::noop() }
    }

    /// Serves the waiting requests, and returns the counters and the mark.
    fn run_over(dir: &std::path::Path, waiting: Vec<Flush>) -> (Arc<FlushStats>, Mark) {
        let db = Db::open(dir).unwrap();
        let (sender, receiver) = std::sync::mpsc::sync_channel(waiting.len());
        waiting.into_iter().for_each(|flush| sender.send(flush).ok().unwrap());
        drop(sender);
        let stats = Arc::new(FlushStats::default());
        threaded::run(Syncing::new(db, MarkFile::open(dir, true).unwrap(), Arc::clone(&stats)), &receiver);
        (stats, MarkFile::open(dir, false).unwrap().mark())
    }

    #[tokio::test]
    async fn one_sync_serves_all_waiting_requests() {
        let dir = tempfile::tempdir().unwrap();
        let (told, done) = TypeConfig::oneshot();
        let (vote_told, vote_done) = oneshot::channel();
        let vote = Vote::new(2, 1);
        let mut waiting: Vec<Flush> = (0..100).map(|index| append(id(1, index))).collect();
        waiting.push(Flush::Append { last: id(1, 100), callback: IOFlushed::signal(told) });
        waiting.push(Flush::Vote { vote, done: vote_told });
        let (stats, mark) = run_over(dir.path(), waiting);
        assert_eq!((stats.times().count(), stats.sizes().sum(), stats.largest()), (1, 102.0, 102));
        assert_eq!(mark, Mark { log: Some(id(1, 100).into()), vote: Some(vote.into()) });
        done.await.unwrap().unwrap();
        vote_done.await.unwrap();
    }

    #[test]
    fn earlier_appends_do_not_raise_a_lowered_mark() {
        let dir = tempfile::tempdir().unwrap();
        let lower = |after| Flush::Lower { after, done: oneshot::channel().0 };
        let (_, mark) = run_over(dir.path(), vec![append(id(1, 5)), append(id(1, 9)), lower(Some(id(1, 3)))]);
        assert_eq!(mark.log, Some(id(1, 3).into()));
        let (_, mark) = run_over(dir.path(), vec![lower(Some(id(1, 2))), append(id(2, 3))]);
        assert_eq!(mark.log, Some(id(2, 3).into()));
    }
}
