//! Combines items into batches, so that the numbers of requests, Raft entries and disk syncs grow more slowly than the
//! number of orders. Every server that an order passes through uses this module.
//!
//! A batch is delayed only if that saves CPU time. `pace.rs` has the rule.

mod flights;
mod gather;
mod limits;
mod pace;
mod queue;

use std::{fmt, future::Future, sync::Arc};

use tokio::{
    sync::oneshot,
    time::{Instant, timeout_at},
};

use self::{
    flights::Room,
    queue::{InFlight, Next, Queue, QueuedItem, Ticket},
};
pub use self::{limits::Limits, pace::MAX_IN_FLIGHT, queue::NoResult};
use crate::timing::{Stage, Timing};

/// Sends items of type `T` in batches. Sending a batch yields one `R` for each item, or one `E` for the whole batch.
/// Cheap to clone.
///
/// The batcher's background task ends when the last clone is dropped or [`Batcher::close`] returns.
pub struct Batcher<T, R, E>(Arc<Handle<T, R, E>>);

impl<T, R, E> Clone for Batcher<T, R, E> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<T, R, E> fmt::Debug for Batcher<T, R, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = self.0.0.lock();
        f.debug_struct("Batcher")
            .field("limits", &self.0.0.limits)
            .field("waiting", &state.waiting.len())
            .field("in_flight", &state.unfinished)
            .finish()
    }
}

impl<T, R, E> Batcher<T, R, E>
where
    T: Send + 'static,
    R: Send + 'static,
    E: Clone + Send + 'static,
{
    /// Starts the batcher's task. `call` receives the items of a batch and the latest of their deadlines, and returns
    /// one result for each item, in order.
    pub fn new<F, Fut>(limits: Limits, call: F) -> Self
    where
        F: Fn(Vec<T>, Instant) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<Vec<R>, E>> + Send + 'static,
    {
        Self::start(Queue::new(limits, Room { batches: limits.in_flight, weight: usize::MAX }), call)
    }

    /// Starts a batcher as [`Batcher::new`] does, except that [`Limits::in_flight`] limits the weight in flight,
    /// measured in full batches. Up to 64 smaller batches share that weight, so that a batch need not wait for a
    /// distant server's response to an earlier batch. Batches may complete out of order. The weight in flight never
    /// exceeds the queue's limit, so a short queue still rejects overload early.
    pub fn pipelined<F, Fut>(limits: Limits, call: F) -> Self
    where
        F: Fn(Vec<T>, Instant) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<Vec<R>, E>> + Send + 'static,
    {
        let weight = limits.in_flight.saturating_mul(limits.batch).min(limits.queued);
        Self::start(Queue::new(limits, Room { batches: MAX_IN_FLIGHT, weight }), call)
    }

    fn start<F, Fut>(queue: Queue<T, R, E>, call: F) -> Self
    where
        F: Fn(Vec<T>, Instant) -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<Vec<R>, E>> + Send + 'static,
    {
        let queue = Arc::new(queue);
        tokio::spawn(send_batches(queue.clone(), call));
        Self(Arc::new(Handle(queue)))
    }

    /// Sends an item with the next batch and waits for its result until `deadline`. Dropping the future removes the
    /// item from the queue if it was not sent yet.
    ///
    /// # Errors
    /// A [`NoResult`], whose variant shows whether the item was sent.
    pub async fn run(&self, item: T, deadline: Instant) -> Result<R, NoResult<E>> {
        self.run_weighing(1, item, deadline).await
    }

    /// Sends an item as [`Batcher::run`] does. The item counts as `weight` towards the limits of the queue and the
    /// batch.
    ///
    /// # Errors
    /// A [`NoResult`], whose variant shows whether the item was sent.
    pub async fn run_weighing(&self, weight: usize, item: T, deadline: Instant) -> Result<R, NoResult<E>> {
        let (reply, result) = oneshot::channel();
        let mut ticket = self.0.0.push(QueuedItem { weight, item, deadline, reply })?;
        wait_for(&mut ticket, result, deadline).await
    }

    /// The total weight of the queued items.
    pub fn queued(&self) -> usize {
        self.0.0.lock().weight
    }

    /// The number of queued items, whatever their weight.
    pub fn queued_items(&self) -> usize {
        self.0.0.lock().waiting.len()
    }

    /// Rejects new items, and returns once every item that was already accepted has its result.
    pub async fn close(&self) {
        let queue = &*self.0.0;
        queue.shut();
        let mut finished = std::pin::pin!(queue.finished.notified());
        loop {
            finished.as_mut().enable();
            if queue.lock().is_finished() {
                return;
            }
            finished.as_mut().await;
            finished.set(queue.finished.notified());
        }
    }
}

impl<T, R, E> Batcher<T, (R, Timing), E> {
    /// Sends an item as [`Batcher::run_weighing`] does, for batch calls that return a [`Timing`]. Copies that timing
    /// into `timing`, and attributes the rest of the elapsed time to the stage `queue`.
    #[doc(hidden)]
    pub async fn run_timed(
        &self,
        weight: usize,
        item: T,
        deadline: Instant,
        queue: Stage,
        timing: &mut Timing,
    ) -> Result<R, NoResult<E>> {
        let began = Instant::now();
        let (reply, result) = oneshot::channel();
        let mut ticket = self.0.0.push(QueuedItem { weight, item, deadline, reply }).inspect_err(|why| {
            timing.full_queue = matches!(why, NoResult::Full).then_some(queue);
        })?;
        let result = wait_for(&mut ticket, result, deadline).await;
        match &result {
            Ok((_, of_call)) => *timing = *of_call,
            Err(NoResult::NotSent) => {}
            Err(_) => timing.add(Stage::NoResponse, ticket.sent_at().unwrap_or(began).elapsed()),
        }
        timing.fill(queue, began.elapsed());
        result.map(|(result, _)| result)
    }
}

async fn wait_for<T, R, E>(
    ticket: &mut Ticket<'_, T, R, E>,
    mut result: oneshot::Receiver<Result<R, E>>,
    deadline: Instant,
) -> Result<R, NoResult<E>> {
    let answered = match timeout_at(deadline, &mut result).await {
        Ok(answered) => answered.ok(),
        Err(_) if ticket.withdraw() => return Err(NoResult::NotSent),
        Err(_) => result.try_recv().ok(),
    };
    ticket.queued = false;
    match answered {
        Some(Ok(result)) => Ok(result),
        Some(Err(error)) => Err(NoResult::Failed(error)),
        None => Err(NoResult::InFlight),
    }
}

/// The queue's owner, shared by all clones of a [`Batcher`]. Dropping it closes the queue, which ends the batcher's
/// task.
struct Handle<T, R, E>(Arc<Queue<T, R, E>>);

impl<T, R, E> Drop for Handle<T, R, E> {
    fn drop(&mut self) {
        self.0.shut();
    }
}

async fn send_batches<T, R, E, F, Fut>(queue: Arc<Queue<T, R, E>>, call: F)
where
    T: Send + 'static,
    R: Send + 'static,
    E: Clone + Send + 'static,
    F: Fn(Vec<T>, Instant) -> Fut + Send + Sync + 'static,
    Fut: Future<Output = Result<Vec<R>, E>> + Send + 'static,
{
    loop {
        let (batch, in_flight) = match queue.next() {
            Next::Send(batch, in_flight) => (batch, in_flight),
            Next::Wait(Some(until)) => {
                drop(timeout_at(until, queue.work.notified()).await);
                continue;
            }
            Next::Wait(None) => {
                queue.work.notified().await;
                continue;
            }
            Next::End => return,
        };
        let mut deadline = batch[0].deadline;
        let mut items = Vec::with_capacity(batch.len());
        let mut replies = Vec::with_capacity(batch.len());
        for waiting in batch {
            deadline = deadline.max(waiting.deadline);
            let QueuedItem { item, reply, .. } = *waiting;
            items.push(item);
            replies.push(reply);
        }
        tokio::spawn(finish(call(items, deadline), replies, in_flight));
    }
}

async fn finish<T, R, E: Clone>(
    call: impl Future<Output = Result<Vec<R>, E>>,
    replies: Vec<oneshot::Sender<Result<R, E>>>,
    mut in_flight: InFlight<T, R, E>,
) {
    let results = call.await;
    // Let the next batch be sent before the callers of this batch are woken up.
    in_flight.land();
    // Sending a result fails only if its caller has stopped waiting, so those errors are ignored.
    match results {
        Ok(results) => {
            assert_eq!(results.len(), replies.len(), "a call returns one result for each item");
            for (reply, result) in replies.into_iter().zip(results) {
                let _gone = reply.send(Ok(result));
            }
        }
        Err(error) => {
            for reply in replies {
                let _gone = reply.send(Err(error.clone()));
            }
        }
    }
}

#[cfg(test)]
mod slow_disk_tests;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod timing_tests;
