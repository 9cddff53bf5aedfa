//! The queue of a batcher: items that wait for the next batch, and a count of those in flight.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use tokio::{
    sync::{Notify, oneshot},
    time::{Instant, timeout_at},
};

/// The limits of a batcher. They count items by weight, which is 1 unless given.
#[derive(Debug, Clone, Copy)]
pub struct Limits {
    /// The maximum weight of the queue. When it is reached, new items are refused.
    pub queued: usize,
    /// The maximum weight of a batch; 0 counts as 1. A heavier item is sent alone.
    pub batch: usize,
    /// The maximum number of batches in flight; 0 counts as 1.
    pub in_flight: usize,
    /// Whether a batch waits briefly for clients that have just received their results, so that they join it. While
    /// one is in flight, another leaves only if it is full.
    pub gather: bool,
    /// While the process is short of CPU time, a batch lighter than this waits for more items until [`APART`] after the
    /// previous batch left. 0 turns this off.
    pub few: usize,
}

/// The time between two small batches while CPU time is short. Measured with one buy in twenty requests: 12 ms gave 7 %
/// more requests than 8 ms, and 16 ms no more than 12 ms.
pub const APART: Duration = Duration::from_millis(12);

/// Why an item has no result.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NoResult<E> {
    /// The queue is full. The item was never sent.
    Full,
    /// The deadline passed in the queue. The item was never sent and never will be.
    NotSent,
    /// The deadline passed while the item was in flight, or the call panicked.
    InFlight,
    /// The batch failed.
    Failed(E),
    /// The batcher is shutting down. The item was never sent.
    Closed,
}

pub(super) struct Queue<T, R, E> {
    pub limits: Limits,
    state: Mutex<State<T, R, E>>,
    /// Notified when the queue gets its first item or enough of them, and when it shuts.
    pub work: Notify,
    /// Notified when the queue is shut and no item is left.
    pub finished: Notify,
}

pub(super) struct State<T, R, E> {
    /// By order of arrival. Removing an item decides what happens to it: the task sends it, or its caller withdraws it.
    /// Items are boxed because the tree moves its entries whenever one is removed.
    pub waiting: BTreeMap<u64, Box<QueuedItem<T, R, E>>>,
    /// The total weight of `waiting`.
    pub weight: usize,
    next: u64,
    /// The weight at which to notify the task again after the first item.
    notify_at: usize,
    /// Number of items in flight.
    pub in_flight: usize,
    pub closed: bool,
}

impl<T, R, E> State<T, R, E> {
    fn is_enough(&self) -> bool {
        self.weight >= self.notify_at || self.closed
    }

    pub fn is_finished(&self) -> bool {
        self.closed && self.in_flight == 0 && self.waiting.is_empty()
    }
}

pub(super) struct QueuedItem<T, R, E> {
    pub weight: usize,
    pub item: T,
    pub deadline: Instant,
    pub reply: oneshot::Sender<Result<R, E>>,
}

impl<T, R, E> Queue<T, R, E> {
    pub fn new(limits: Limits) -> Self {
        let state = State { waiting: BTreeMap::new(), weight: 0, next: 0, notify_at: 0, in_flight: 0, closed: false };
        Self { limits, state: Mutex::new(state), work: Notify::new(), finished: Notify::new() }
    }

    pub fn lock(&self) -> MutexGuard<'_, State<T, R, E>> {
        // No caller's code runs under the lock, so the queue is consistent even if the lock is poisoned.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn push(&self, waiting: QueuedItem<T, R, E>) -> Result<Ticket<'_, T, R, E>, NoResult<E>> {
        let mut state = self.lock();
        if state.closed {
            return Err(NoResult::Closed);
        }
        if state.weight >= self.limits.queued {
            return Err(NoResult::Full);
        }
        let number = state.next;
        state.next += 1;
        let before = state.weight;
        state.weight += waiting.weight;
        let enough = state.weight >= state.notify_at && before < state.notify_at.max(1);
        state.waiting.insert(number, Box::new(waiting));
        drop(state);
        if enough {
            self.work.notify_one();
        }
        Ok(Ticket { queue: self, number, queued: true })
    }

    pub fn take_batch(&self) -> Option<Vec<Box<QueuedItem<T, R, E>>>> {
        let mut state = self.lock();
        let mut batch = Vec::with_capacity(state.waiting.len().min(self.limits.batch));
        let mut room = self.limits.batch.max(1);
        while let Some(first) = state.waiting.first_entry()
            && (batch.is_empty() || first.get().weight <= room)
        {
            let waiting = first.remove();
            state.weight -= waiting.weight;
            room = room.saturating_sub(waiting.weight);
            batch.push(waiting);
            if room == 0 {
                break;
            }
        }
        state.in_flight += batch.len();
        (!batch.is_empty()).then_some(batch)
    }

    /// Waits until the queue has the given weight or shuts. Returns false if that does not happen before `until`.
    pub async fn wait_for_weight(&self, weight: usize, until: Instant) -> bool {
        let is_enough = timeout_at(until, self.until_weight(weight)).await.is_ok();
        self.notify_at_once();
        is_enough
    }

    /// The same without a deadline. [`Queue::notify_at_once`] must follow.
    pub async fn until_weight(&self, weight: usize) {
        self.lock().notify_at = weight.min(self.limits.batch);
        while !self.lock().is_enough() {
            self.work.notified().await;
        }
    }

    /// Has the first item notify the task again.
    pub fn notify_at_once(&self) {
        self.lock().notify_at = 0;
    }

    pub fn shut(&self) {
        self.lock().closed = true;
        self.work.notify_one();
    }
}

/// An item in the state. Dropping this withdraws the item.
pub(super) struct Ticket<'a, T, R, E> {
    queue: &'a Queue<T, R, E>,
    number: u64,
    pub queued: bool,
}

impl<T, R, E> Ticket<'_, T, R, E> {
    /// Removes the item. Returns false if it was already sent.
    pub fn withdraw(&mut self) -> bool {
        self.queued = false;
        let mut state = self.queue.lock();
        let removed = state.waiting.remove(&self.number);
        state.weight -= removed.as_ref().map_or(0, |waiting| waiting.weight);
        if state.is_finished() {
            self.queue.finished.notify_waiters();
        }
        drop(state);
        removed.is_some()
    }
}

impl<T, R, E> Drop for Ticket<'_, T, R, E> {
    fn drop(&mut self) {
        if self.queued {
            self.withdraw();
        }
    }
}

/// Items in flight. Dropping this removes them from the count, also after a panic.
pub(super) struct InFlight<T, R, E> {
    pub queue: Arc<Queue<T, R, E>>,
    pub items: usize,
}

impl<T, R, E> Drop for InFlight<T, R, E> {
    fn drop(&mut self) {
        let mut state = self.queue.lock();
        state.in_flight -= self.items;
        if state.is_finished() {
            self.queue.finished.notify_waiters();
        }
    }
}
