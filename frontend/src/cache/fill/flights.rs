//! Single flight: concurrent reads that miss the same cache key share one request to a replica, provided that the
//! request requires a revision high enough for each of them.

use std::{
    collections::HashMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use catalog_model::{Revision, protocol::Refusal};
use tokio::{
    sync::watch,
    time::{Instant, timeout_at},
};

use crate::cache::{entries::CacheKey, response::CachedValue};

type CallResult = Result<CachedValue, Refusal>;
/// Receives the result of a shared request. The value is `None` until the request has finished.
type ResultReceiver = watch::Receiver<Option<CallResult>>;

/// The requests to replicas that are in flight, at most one for each cache key. The caller limits their number.
#[derive(Debug, Default)]
pub(super) struct Flights(Mutex<Table>);

#[derive(Debug, Default)]
struct Table {
    flights: HashMap<CacheKey, Flight>,
    next_id: u64,
}

#[derive(Debug)]
struct Flight {
    /// Distinguishes this flight from a later flight for the same key.
    id: u64,
    /// The minimum revision that this flight's request requires.
    asked: Revision,
    result: ResultReceiver,
}

impl Flights {
    /// The value of `key` at revision `need` or later. Joins a suitable request in flight, or starts a new request with
    /// `fetch`.
    pub(super) async fn get<F>(
        self: &Arc<Self>,
        key: CacheKey,
        need: Revision,
        deadline: Instant,
        fetch: impl Fn(CacheKey) -> F,
    ) -> CallResult
    where
        F: Future<Output = CallResult> + Send + 'static,
    {
        loop {
            let (result, is_own) = self.join_or_start(&key, need, &fetch);
            match wait_for(result, deadline).await {
                Err(Refusal::Overloaded) => return Err(Refusal::Overloaded),
                // Retry, because a request that another read started may have failed only because of that read's
                // earlier deadline.
                Err(_) if !is_own && Instant::now() < deadline => {}
                result => return result,
            }
        }
    }

    /// Returns a receiver for the result of a suitable flight, and whether this call started that flight.
    fn join_or_start<F>(
        self: &Arc<Self>,
        key: &CacheKey,
        need: Revision,
        fetch: impl Fn(CacheKey) -> F,
    ) -> (ResultReceiver, bool)
    where
        F: Future<Output = CallResult> + Send + 'static,
    {
        let mut table = self.lock();
        if let Some(flight) = table.flights.get(key).filter(|flight| flight.asked >= need) {
            return (flight.result.clone(), false);
        }
        let id = table.next_id;
        table.next_id += 1;
        let (sender, result) = watch::channel(None);
        table.flights.insert(key.clone(), Flight { id, asked: need, result: result.clone() });
        drop(table);
        let entry = TableEntry { flights: self.clone(), key: key.clone(), id };
        let call = fetch(key.clone());
        // Run the request in its own task, because other reads wait for it even if the client that started it
        // disconnects.
        tokio::spawn(async move {
            let result = call.await;
            // Remove the flight from the table before sending its result, so that no read joins a finished flight.
            drop(entry);
            sender.send_replace(Some(result));
        });
        (result, true)
    }

    fn lock(&self) -> MutexGuard<'_, Table> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn wait_for(mut result: ResultReceiver, deadline: Instant) -> CallResult {
    match timeout_at(deadline, result.wait_for(Option::is_some)).await {
        Ok(Ok(result)) => result.clone().unwrap_or_else(lost),
        Ok(Err(_)) => lost(),
        Err(_) => Err(Refusal::Unavailable("no answer in time".to_owned())),
    }
}

fn lost() -> CallResult {
    Err(Refusal::Unavailable("the call was lost".to_owned()))
}

/// A guard that removes a flight from the table when it is dropped, even if the flight's task panics.
struct TableEntry {
    flights: Arc<Flights>,
    key: CacheKey,
    id: u64,
}

impl Drop for TableEntry {
    fn drop(&mut self) {
        let mut table = self.flights.lock();
        if table.flights.get(&self.key).is_some_and(|flight| flight.id == self.id) {
            table.flights.remove(&self.key);
        }
    }
}
