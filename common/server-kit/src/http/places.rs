//! Limits the number of open connections. At the limit, the connection that has been idle longest makes room for a new
//! one, so that idle clients cannot keep out those who want to buy.

use std::{
    cmp::Reverse,
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use rustix::process::{Resource, getrlimit};
use tokio::time::Instant;

use super::{Limits, idle::Activity};
use crate::memory::Usage;

/// The memory budgeted for each connection. An idle connection uses about 19 KiB without TLS.
const CONNECTION_BYTES: u64 = 32 << 10;
/// The minimum interval between two searches for idle connections, because each search looks at all connections.
const SEARCH_EVERY: Duration = Duration::from_millis(20);

type Taken = Arc<Mutex<BTreeMap<u64, Activity>>>;

/// The open connections of one listener.
#[derive(Debug)]
pub(super) struct Places {
    limits: Limits,
    taken: Taken,
    next: u64,
    /// The connections that the last search found idle, each with the time from which it may be closed. The connection
    /// that has been idle longest is last.
    idle: Vec<(Instant, u64)>,
    next_search: Instant,
}

/// One connection's place, which is free again when this value is dropped.
#[derive(Debug)]
pub(super) struct Place {
    taken: Taken,
    number: u64,
    pub activity: Activity,
}

impl Places {
    pub fn new(limits: Limits) -> Self {
        let connections = limits.connections.min(memory_limit(Usage::now()));
        let limits = Limits { connections, ..limits };
        Self { limits, taken: Taken::default(), next: 0, idle: Vec::new(), next_search: Instant::now() }
    }

    /// How many connections may be open now. The limit on open files can be changed while the server runs.
    pub fn limit(&self) -> usize {
        let files = getrlimit(Resource::Nofile).current.and_then(|files| usize::try_from(files).ok());
        self.limits.connections.min(files.unwrap_or(usize::MAX) / 4 * self.limits.quarters_of_files)
    }

    pub fn is_full(&self) -> bool {
        lock(&self.taken).len() >= self.limit()
    }

    /// A place for a new connection. `None` if all places are in use by connections that are not idle.
    pub fn take(&mut self) -> Option<Place> {
        if !self.make_room(self.limit()) {
            return None;
        }
        self.next += 1;
        let activity = Activity::new();
        lock(&self.taken).insert(self.next, activity.clone());
        Some(Place { taken: self.taken.clone(), number: self.next, activity })
    }

    /// Closes at least one idle connection, if there is any. Other files may have used up the descriptors, or the limit
    /// may have been lowered.
    pub fn free_a_descriptor(&mut self) {
        let open = lock(&self.taken).len();
        self.make_room(self.limit().min(open));
    }

    /// Closes idle connections until fewer than `limit` are open, and returns whether that has succeeded.
    fn make_room(&mut self, limit: usize) -> bool {
        let mut taken = lock(&self.taken);
        while taken.len() >= limit {
            let Some((from, number)) = self.idle.pop() else {
                let now = Instant::now();
                if now < self.next_search {
                    return false;
                }
                self.next_search = now + SEARCH_EVERY;
                let idle = taken.iter().filter_map(|(number, activity)| Some((activity.closable_from()?, *number)));
                self.idle.extend(idle.filter(|(from, _)| *from <= now));
                self.idle.sort_unstable_by_key(|idle| Reverse(*idle));
                if !self.idle.is_empty() {
                    self.next_search = now;
                }
                continue;
            };
            // The connection may have ended or been used since the search.
            if taken.get(&number).is_some_and(|activity| activity.closable_from() == Some(from))
                && let Some(activity) = taken.remove(&number)
            {
                activity.close_when_idle();
            }
        }
        true
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        lock(&self.taken).remove(&self.number);
    }
}

fn lock(taken: &Taken) -> MutexGuard<'_, BTreeMap<u64, Activity>> {
    taken.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The number of connections that fit into half of the cgroup's memory limit. The kernel kills a server that exceeds
/// the memory limit.
pub(super) fn memory_limit(usage: Option<Usage>) -> usize {
    usage.and_then(|usage| usize::try_from(usage.limit / 2 / CONNECTION_BYTES).ok()).unwrap_or(usize::MAX)
}

#[cfg(test)]
mod tests {
    use std::future::pending;

    use futures::FutureExt;
    use tokio::time::advance;

    use super::*;

    const LONG: Duration = Duration::from_secs(3_600);

    fn places(connections: usize) -> Places {
        Places::new(Limits { connections, quarters_of_files: 3, head: LONG })
    }

    fn is_closed(place: &Place) -> bool {
        place.activity.drive(pending::<()>(), LONG).now_or_never().is_some()
    }

    #[tokio::test(start_paused = true)]
    async fn the_connection_that_has_been_idle_longest_makes_room() {
        let mut places = places(4);
        let open = [(); 4].map(|()| places.take().unwrap());
        let _streaming = open[0].activity.begin_answer();
        for at in [2, 1, 3] {
            drop(open[at].activity.begin_answer());
            advance(Duration::from_secs(1)).await;
        }
        let mut newcomers = vec![places.take().unwrap()];
        assert_eq!(open.each_ref().map(is_closed), [false, false, true, false]);
        // A connection that is used again is no longer next, although the last search has found it.
        drop(open[1].activity.begin_answer());
        newcomers.push(places.take().unwrap());
        assert_eq!([0, 1, 3].map(|at| is_closed(&open[at])), [false, false, true]);
        assert!(places.take().is_none(), "all others are busy, new, or just used");
    }

    #[tokio::test(start_paused = true)]
    async fn a_lack_of_descriptors_closes_an_idle_connection_below_the_limit_too() {
        let mut places = places(9);
        let open = [(); 2].map(|()| places.take().unwrap());
        advance(Duration::from_secs(2)).await;
        places.free_a_descriptor();
        assert_eq!(open.each_ref().map(is_closed), [true, false]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_new_connection_gets_time_for_its_first_request() {
        let mut places = places(1);
        let silent = places.take().unwrap();
        advance(Duration::from_millis(900)).await;
        assert!(places.take().is_none() && !is_closed(&silent));
        advance(Duration::from_millis(200)).await;
        assert!(places.take().is_some() && is_closed(&silent));
    }

    #[tokio::test(start_paused = true)]
    async fn a_request_that_arrives_as_its_connection_is_chosen_is_answered() {
        let mut places = places(1);
        let old = places.take().unwrap();
        advance(Duration::from_secs(2)).await;
        let _new = places.take().unwrap();
        let answering = old.activity.begin_answer();
        let mut driven = Box::pin(old.activity.drive(pending::<()>(), LONG));
        assert!(tokio::time::timeout(Duration::from_secs(5), &mut driven).await.is_err());
        drop(answering);
        assert_eq!(tokio::time::timeout(Duration::from_secs(5), driven).await, Ok(None));
    }
}
