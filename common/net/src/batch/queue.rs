//! The queue of a batcher: the items that wait for the next batch, and the batches in flight.

use std::{
    collections::{BTreeMap, VecDeque},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use tokio::{
    sync::{Notify, oneshot},
    time::Instant,
};

use super::{
    flights::{Flights, Room, Wait},
    limits::Limits,
    pace::MAX_IN_FLIGHT,
};

/// The number of recent batches whose send times are kept: enough for all batches in flight, plus as many later batches
/// that completed before them.
const DEPARTURES: usize = 2 * MAX_IN_FLIGHT;

/// Why a batcher could not return a result for an item.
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
    /// Notified when the next batch may be ready to send, and when the queue is closed.
    pub work: Notify,
    /// Notified when the queue is closed and every item has its result.
    pub finished: Notify,
}

pub(super) struct State<T, R, E> {
    /// The queued items, in order of arrival. Whoever removes an item owns it: either the batcher's task sends it, or
    /// its caller withdraws it. Items are boxed because the tree moves its entries on every removal.
    pub waiting: BTreeMap<u64, Box<QueuedItem<T, R, E>>>,
    /// The total weight of `waiting`.
    pub weight: usize,
    next: u64,
    /// The queued weight at which adding an item wakes up the batcher's task.
    notify_at: usize,
    flights: Flights,
    /// For each recent batch: the sequence number of its first item, and the time when it was sent.
    departures: VecDeque<(u64, Instant)>,
    /// The number of batches that were sent and whose callers have no results yet.
    pub unfinished: usize,
    pub closed: bool,
}

impl<T, R, E> State<T, R, E> {
    pub fn is_finished(&self) -> bool {
        self.closed && self.unfinished == 0 && self.waiting.is_empty()
    }
}

/// What the batcher's task does next.
pub(super) enum Next<T, R, E> {
    Send(Vec<Box<QueuedItem<T, R, E>>>, InFlight<T, R, E>),
    /// Wait for a notification on [`Queue::work`], at most until this time if one is given.
    Wait(Option<Instant>),
    End,
}

pub(super) struct QueuedItem<T, R, E> {
    pub weight: usize,
    pub item: T,
    pub deadline: Instant,
    pub reply: oneshot::Sender<Result<R, E>>,
}

impl<T, R, E> Queue<T, R, E> {
    pub fn new(limits: Limits, room: Room) -> Self {
        let limits = Limits { batch: limits.batch.max(1), ..limits };
        let flights = Flights::new(limits, room);
        let state = State {
            waiting: BTreeMap::new(),
            weight: 0,
            next: 0,
            notify_at: 0,
            flights,
            departures: VecDeque::new(),
            unfinished: 0,
            closed: false,
        };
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
        state.weight += waiting.weight;
        state.waiting.insert(number, Box::new(waiting));
        if state.weight >= state.notify_at {
            state.notify_at = usize::MAX;
            drop(state);
            self.work.notify_one();
        }
        Ok(Ticket { queue: self, number, queued: true })
    }

    /// Removes the next batch from the queue if it may be sent now. Otherwise returns how long to wait, or that the
    /// queue has ended.
    pub fn next(self: &Arc<Self>) -> Next<T, R, E> {
        let mut state = self.lock();
        let now = Instant::now();
        let (notify_at, next) = match state.flights.wait(state.weight, now) {
            _ if state.waiting.is_empty() => (0, if state.closed { Next::End } else { Next::Wait(None) }),
            Some(Wait::ForRoom) => (usize::MAX, Next::Wait(None)),
            Some(Wait::ForMoreItems(weight, until)) if !state.closed => (weight, Next::Wait(Some(until))),
            _ => (usize::MAX, self.take_batch(&mut state, now)),
        };
        state.notify_at = notify_at;
        next
    }

    fn take_batch(self: &Arc<Self>, state: &mut State<T, R, E>, now: Instant) -> Next<T, R, E> {
        let mut batch = Vec::with_capacity(state.waiting.len().min(self.limits.batch));
        if state.departures.len() == DEPARTURES {
            state.departures.pop_front();
        }
        if let Some((first, _)) = state.waiting.first_key_value() {
            state.departures.push_back((*first, now));
        }
        let mut weight = 0;
        while weight < self.limits.batch
            && let Some(first) = state.waiting.first_entry()
            && (batch.is_empty() || weight + first.get().weight <= self.limits.batch)
        {
            weight += first.get().weight;
            batch.push(first.remove());
        }
        state.weight -= weight;
        let weight = weight.min(self.limits.batch);
        state.flights.leave(weight, now);
        state.unfinished += 1;
        Next::Send(batch, InFlight { queue: self.clone(), weight, left: Some(now) })
    }

    pub fn shut(&self) {
        self.lock().closed = true;
        self.work.notify_one();
    }
}

/// A caller's handle for its queued item. Dropping the ticket removes the item from the queue, unless it was already
/// sent.
pub(super) struct Ticket<'a, T, R, E> {
    queue: &'a Queue<T, R, E>,
    number: u64,
    pub queued: bool,
}

impl<T, R, E> Ticket<'_, T, R, E> {
    /// When the item's batch was sent; `None` if that batch is no longer in the list of recent batches.
    pub fn sent_at(&self) -> Option<Instant> {
        self.queue.lock().departures.iter().rfind(|(first, _)| *first <= self.number).map(|(_, left)| *left)
    }

    /// Removes the item. Returns false if it was already sent.
    pub fn withdraw(&mut self) -> bool {
        self.queued = false;
        let mut state = self.queue.lock();
        let removed = state.waiting.remove(&self.number);
        state.weight -= removed.as_ref().map_or(0, |waiting| waiting.weight);
        if state.is_finished() {
            self.queue.finished.notify_waiters();
        }
        if removed.is_some() && state.waiting.is_empty() {
            // Wake the batcher's task: it may be waiting for a batch to complete, and a completed batch does not notify
            // it while the queue is empty.
            self.queue.work.notify_one();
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

/// A guard for a batch in flight. Dropping the guard marks the batch as finished, even after a panic.
pub(super) struct InFlight<T, R, E> {
    queue: Arc<Queue<T, R, E>>,
    weight: usize,
    /// When the batch was sent; `None` once its response has been recorded.
    left: Option<Instant>,
}

impl<T, R, E> InFlight<T, R, E> {
    /// Records that the batch's call has completed, which frees its in-flight slot for the next batch.
    pub fn land(&mut self) {
        let Some(left) = self.left.take() else { return };
        let state = &mut *self.queue.lock();
        state.flights.land(self.weight, left, state.weight, Instant::now());
        if !state.waiting.is_empty() {
            self.queue.work.notify_one();
        }
    }
}

impl<T, R, E> Drop for InFlight<T, R, E> {
    fn drop(&mut self) {
        self.land();
        let mut state = self.queue.lock();
        state.unfinished -= 1;
        if state.is_finished() {
            self.queue.finished.notify_waiters();
        }
    }
}
