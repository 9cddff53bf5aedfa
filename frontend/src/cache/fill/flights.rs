//! Single flight: several reads that miss the same key share one call to a replica, if it asks for a state that is new
//! enough for all of them.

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
/// `None` until the call has ended.
type ResultReceiver = watch::Receiver<Option<CallResult>>;

/// The calls under way, at most one for each key. The caller bounds their number.
#[derive(Debug, Default)]
pub(super) struct Flights(Mutex<Table>);

#[derive(Debug, Default)]
struct Table {
    flights: HashMap<CacheKey, Flight>,
    next_id: u64,
}

#[derive(Debug)]
struct Flight {
    /// Tells it from a later flight with the same key.
    id: u64,
    /// The least revision that it asks for.
    asked: Revision,
    result: ResultReceiver,
}

impl Flights {
    /// The value of `key` in a state at least as new as `need`, from a call under way or from a new one, which `fetch` makes.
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
                // The call of another read may have failed because of its earlier deadline.
                Err(_) if !is_own && Instant::now() < deadline => {}
                result => return result,
            }
        }
    }

    /// The result of the flight to wait for, and whether it was started here.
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
        // The call has its own task, because other reads wait for it even if the client that started it goes away.
        tokio::spawn(async move {
            let result = call.await;
            // Remove the flight before its result is sent: nobody may join a flight that has ended.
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

/// Removes a flight from the table when it is dropped, so also if its task panics.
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
