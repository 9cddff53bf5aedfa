//! Updates the indexes of orders, the journal and sales in the background, shortly after the state changes.

use std::{
    sync::{Arc, Weak},
    time::Duration,
};

use catalog_model::Revision;
use catalog_rules::{
    reports::{IndexBatch, is_erased},
    rows::{RowWrite, Table},
};
use server_kit::bulk::CommitRate;
use tokio::{
    sync::{Notify, watch},
    time::timeout,
};

use super::{DiskTables, or_fatal};
use crate::{
    disk::db::batch_of,
    state::{NOT_POISONED, State, column_family, put_rows},
    threads,
};

/// The pause between two rounds of indexing. While the commit rate is high and no query waits, a round indexes only one
/// batch.
const PAUSE: Duration = Duration::from_secs(2);
/// While the store is being written to, a small backlog is indexed only once in this many rounds, because each batch
/// rewrites the sales totals.
const SHORT_TAIL_ROUNDS: u32 = 15;
/// The maximum number of customer index rows per write, since writes to the log have to wait for it.
const ROWS_PER_WRITE: usize = 1024;
/// When the indexer has caught up, it flushes the sales table's write buffer if that has more rows than this.
const MAX_BUFFERED_SUMS: u64 = 10_000;

/// A handle to the indexer's task, which ends when the state is dropped. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub struct Indexer {
    wanted: Arc<Notify>,
    stepped: watch::Sender<()>,
}

impl Indexer {
    /// Starts the only indexer of `state`.
    pub fn start(state: &Arc<State>) -> Self {
        let indexer = Self::default();
        tokio::spawn(indexer.clone().run(Arc::downgrade(state), state.watch_buffer().progress()));
        indexer
    }

    /// Makes the indexer catch up without pauses, and returns after its next batch.
    pub async fn hurry(&self) {
        let mut stepped = self.stepped.subscribe();
        self.wanted.notify_one();
        // `changed` cannot fail, since `self` holds the sender.
        let _ = stepped.changed().await;
    }

    async fn run(self, state: Weak<State>, applied: watch::Receiver<Revision>) {
        let applied = || *applied.borrow();
        let mut rate = CommitRate::new(applied());
        let mut previous = applied();
        for round in (0..SHORT_TAIL_ROUNDS).cycle() {
            let is_urgent = timeout(PAUSE, self.wanted.notified()).await.is_ok();
            let target = applied();
            let is_quiet = std::mem::replace(&mut previous, target) == target;
            loop {
                let Some(state) = state.upgrade() else { return };
                if state.db.space().is_low() {
                    break;
                }
                let takes_short_tail = is_urgent || is_quiet || round == 0;
                let step = threads::run_blocking(move || state.index_step(is_urgent, takes_short_tail)).await;
                // An error means that the runtime is shutting down, or that the step has panicked, which ends the
                // process.
                let Ok(reached) = step else { return };
                self.stepped.send_replace(());
                if (rate.is_high(applied()) && !is_urgent) || reached.is_none_or(|reached| reached >= target) {
                    break;
                }
            }
        }
    }
}

impl State {
    /// Indexes one batch, if one is due, and returns its last revision.
    pub(super) fn index_step(&self, is_urgent: bool, takes_short_tail: bool) -> Option<Revision> {
        let tables = self.tables().ok()?;
        if !takes_short_tail && !tables.reports().is_far_behind() && !tables.reports().has_older_gaps() {
            return None;
        }
        let compute = || or_fatal(tables.reports().next_batch());
        let batch = if is_urgent { compute() } else { threads::at_low_priority(compute) };
        let reached = batch.and_then(|batch| self.write_index(&tables, &batch));
        drop(tables);
        if takes_short_tail && !is_urgent {
            self.flush_sums();
        }
        reached
    }

    /// Flushes the sales table if its write buffer is large. Each batch rewrites the same totals, and queries must skip
    /// all their old versions until a flush drops them.
    fn flush_sums(&self) {
        let db = self.db.raw();
        let sales = self.db.cf(column_family(Table::Sales));
        let buffered = db.property_int_value_cf(sales, "rocksdb.num-entries-active-mem-table");
        if buffered.is_ok_and(|rows| rows > Some(MAX_BUFFERED_SUMS))
            && !self.db.space().is_low()
            && let Err(error) = self.db.flush(column_family(Table::Sales), false)
        {
            tracing::warn!("the index of sales could not be flushed: {error}: check the disk");
        }
    }

    /// Writes an index batch that was computed from `source`, and returns its revision. `None` if a snapshot has
    /// replaced the state since, or the disk is almost full.
    pub(super) fn write_index(&self, source: &DiskTables<'_>, batch: &IndexBatch) -> Option<Revision> {
        let customers = batch.customers.chunks(ROWS_PER_WRITE).map(|rows| (rows, true));
        for (rows, are_customers) in customers.chain([(&batch.rows[..], false)]) {
            // This lock keeps erasures and snapshot installations from reaching the disk between the checks and the
            // write.
            let writing = self.unwritten.lock().expect(NOT_POISONED);
            let now =
                self.tables().ok().filter(|now| now.generation == source.generation && !self.db.space().is_low())?;
            let may_be_erased = are_customers && now.applied.state.erased_at != source.applied.state.erased_at;
            let mut write = batch_of(rows.iter().map(RowWrite::size));
            let kept = rows.iter().filter(|row| !(may_be_erased && or_fatal(is_erased(&now, row))));
            put_rows(&self.db, &mut write, kept);
            self.db.write(write);
            drop(writing);
            // Yield, because the lock is not fair and the state machine may be waiting for it.
            std::thread::yield_now();
        }
        Some(batch.revision)
    }
}
