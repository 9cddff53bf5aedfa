//! The measurements of each link to another replica, taken by `probes.rs`. Timeouts and the leader's failure detector
//! are based on them.

use std::{
    collections::BTreeMap,
    io::ErrorKind,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use catalog_model::NodeId;
use catalog_net::shortage::Resource;
use tokio::time::Instant;

use super::wire::Condition;

/// The upper limit on the round-trip time that is used to compute timeouts.
const LONGEST_ROUND_TRIP: Duration = Duration::from_secs(1);
/// The round trips of a request on a new connection: TCP, TLS, our handshake, and the request itself.
const ROUND_TRIPS_PER_REQUEST: u32 = 4;

#[derive(Debug, Default)]
pub struct Links(Mutex<BTreeMap<NodeId, Link>>);

/// The measurements of the link to one replica.
#[derive(Debug, Clone, Copy, Default)]
pub struct Link {
    /// The last three round-trip times, newest first.
    recent: [Duration; 3],
    /// The shortest round trip since this process started.
    pub best: Option<Duration>,
    /// When the oldest unanswered probe was started.
    waiting_since: Option<Instant>,
    /// How and when the last probe failed. `None` if it succeeded.
    pub failure: Option<(ErrorKind, Instant)>,
    /// When a handshake last stalled, unless a probe has succeeded since.
    pub stalled_at: Option<Instant>,
    /// The health that the other replica reported in its last response to a probe.
    pub(super) condition: Condition,
}

impl Link {
    /// The median of the last three round-trip times, which ignores a single outlier.
    pub fn round_trip(&self) -> Duration {
        let mut sorted = self.recent;
        sorted.sort_unstable();
        sorted[1]
    }

    /// What the other replica has run out of, if it has answered the last probe.
    pub fn exhausted(&self) -> Option<Resource> {
        if self.failure.is_none() { self.condition.exhausted() } else { None }
    }

    /// The latest round-trip time, or the age of an unanswered probe if that is longer.
    pub fn delay(&self) -> Duration {
        self.recent[0].max(self.waiting_since.map_or(Duration::ZERO, |since| since.elapsed()))
    }
}

impl Links {
    pub fn get(&self, id: NodeId) -> Link {
        self.lock().get(&id).copied().unwrap_or_default()
    }

    /// The median round-trip time to the replica `id`, capped for use in a timeout.
    pub fn round_trip(&self, id: NodeId) -> Duration {
        self.get(id).round_trip().min(LONGEST_ROUND_TRIP)
    }

    /// The round-trip time to the farthest replica of the nearest majority, capped for use in a timeout. If fewer
    /// replicas respond, the farthest of those counts.
    pub fn to_majority(&self) -> Duration {
        let links = self.lock();
        let responding = links.values().filter(|link| link.failure.is_none() && link.best.is_some());
        let mut round_trips: Vec<_> = responding.map(Link::round_trip).collect();
        round_trips.sort_unstable();
        round_trips.truncate(links.len().div_ceil(2));
        round_trips.pop().unwrap_or_default().min(LONGEST_ROUND_TRIP)
    }

    /// The recent sync time of the slowest disk among the fastest replicas that form a majority with this replica.
    pub fn sync_of_majority(&self) -> Duration {
        let links = self.lock();
        let syncs = links.values().filter(|link| link.failure.is_none()).map(|link| link.condition.sync);
        let is_enough = |sync: &Duration| syncs.clone().filter(|other| other <= sync).count() * 2 >= links.len();
        syncs.clone().filter(is_enough).min().unwrap_or_default()
    }

    /// The timeout for a request to the replica `id`: `nearby`, the timeout on a local network, extended for the link's
    /// round-trip time.
    pub fn timeout(&self, id: NodeId, nearby: Duration) -> Duration {
        nearby + self.round_trip(id) * ROUND_TRIPS_PER_REQUEST
    }

    /// Sets an estimated round-trip time, which is used until the first probe returns.
    pub fn estimate(&self, id: NodeId, round_trip: Duration) {
        self.lock().entry(id).or_default().recent = [round_trip; 3];
    }

    pub(super) fn sent(&self, id: NodeId) {
        self.lock().entry(id).or_default().waiting_since.get_or_insert_with(Instant::now);
    }

    pub(super) fn received(&self, id: NodeId, round_trip: Duration, condition: Condition) {
        let mut links = self.lock();
        let link = links.entry(id).or_default();
        let [last, before, _] = if link.best.is_some() { link.recent } else { [round_trip; 3] };
        let best = Some(link.best.map_or(round_trip, |best| best.min(round_trip)));
        *link = Link { recent: [round_trip, last, before], best, condition, ..Link::default() };
    }

    pub(super) fn failed(&self, id: NodeId, how: ErrorKind) {
        self.lock().entry(id).or_default().failure = Some((how, Instant::now()));
    }

    pub(super) fn stalled(&self, id: NodeId) {
        self.lock().entry(id).or_default().stalled_at = Some(Instant::now());
    }

    pub(super) fn retain(&self, is_member: impl Fn(&NodeId) -> bool) {
        self.lock().retain(|id, _| is_member(id));
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<NodeId, Link>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slow_disk_counts_only_if_a_majority_needs_it() {
        let links = Links::default();
        for (id, ms) in [(2, 900), (3, 1)] {
            links.received(id, Duration::ZERO, Condition { sync: Duration::from_millis(ms), ..Condition::default() });
        }
        assert_eq!(links.sync_of_majority().as_millis(), 1);
        links.failed(3, ErrorKind::ConnectionRefused);
        assert_eq!(links.sync_of_majority().as_millis(), 900);
    }

    #[test]
    fn timeouts_grow_and_shrink_with_the_round_trip_but_ignore_an_outlier() {
        let links = Links::default();
        let after = |ms| {
            links.received(2, Duration::from_millis(ms), Condition::default());
            links.timeout(2, Duration::from_millis(100)).as_millis()
        };
        assert_eq!(
            [1, 900, 1, 1, 150, 150, 2_500, 2_500, 1, 1].map(after),
            [104, 104, 104, 104, 104, 700, 700, 4_100, 4_100, 104]
        );
    }
}
