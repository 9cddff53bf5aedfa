//! Measures the round-trip times to servers, and chooses among the nearest servers.

use std::time::Duration;

use tokio::time::Instant;

/// The minimum time for which the shortest round trip is remembered. A busy machine rarely delays every health check
/// for this long.
const MEMORY: Duration = Duration::from_secs(5);
/// The number of round trips to measure before a server's distance counts as known. The first samples include
/// connecting, possibly to a machine that is still starting its servers.
const MIN_SAMPLES: u32 = 8;
/// Two servers count as equally near if their round-trip times differ by at most this much, or by at most a quarter.
const EQUAL_WITHIN: Duration = Duration::from_millis(1);
/// The extra latency that load may add to a server's health checks before the server counts as farther away.
const TOLERATED_DELAY: Duration = Duration::from_millis(25);

/// The minimum of recently measured durations. A measurement is remembered for one to two times `memory`, and always
/// until a later measurement is recorded.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Shortest {
    memory: Duration,
    /// The start of the current measuring period, the minimum duration in that period, and the minimum in the previous
    /// period.
    periods: Option<(Instant, Duration, Duration)>,
}

impl Shortest {
    pub fn new(memory: Duration) -> Self {
        Self { memory, periods: None }
    }

    /// Records the duration `time`, and returns the shortest recent duration, which may be `time` itself.
    pub fn record(&mut self, time: Duration, now: Instant) -> Duration {
        let (began, current, before) = match self.periods {
            Some((began, current, before)) if now - began < self.memory => (began, current.min(time), before),
            Some((_, current, _)) => (now, time, current),
            None => (now, time, time),
        };
        self.periods = Some((began, current, before));
        current.min(before)
    }

    pub fn get(&self) -> Option<Duration> {
        self.periods.map(|(_, current, before)| current.min(before))
    }
}

/// The round trips of the health checks of one server.
#[derive(Debug, Clone, Copy)]
pub struct RoundTrips {
    shortest: Shortest,
    last: [Duration; 3],
    samples: u32,
    avoided_until: Option<Instant>,
}

impl Default for RoundTrips {
    fn default() -> Self {
        Self { shortest: Shortest::new(MEMORY), last: [Duration::ZERO; 3], samples: 0, avoided_until: None }
    }
}

impl RoundTrips {
    /// Records the round trip of a successful health check that started at `began` and ended now.
    pub fn record(&mut self, began: Instant) {
        let now = Instant::now();
        self.shortest.record(now - began, now);
        self.last = [now - began, self.last[0], self.last[1]];
        self.samples = self.samples.saturating_add(1);
    }

    /// Makes the server the last choice for a while, however quickly it responds to checks.
    pub fn avoid_for(&mut self, time: Duration) {
        self.avoided_until = self.avoided_until.max(Some(Instant::now() + time));
    }

    /// The expected round-trip time of a request to the server. A server that was slow in all recent health checks
    /// counts as far away.
    pub fn distance(&self) -> Distance {
        if self.avoided_until.is_some_and(|until| Instant::now() < until) {
            return Distance::Avoided;
        }
        let standing = self.last.into_iter().min().unwrap_or_default().saturating_sub(TOLERATED_DELAY);
        match self.shortest.get() {
            Some(shortest) if self.samples >= MIN_SAMPLES => Distance::Measured(shortest.max(standing)),
            _ => Distance::Unknown,
        }
    }
}

/// How far away a server is, by round-trip time. A smaller value is the better choice.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Distance {
    /// The server's measured round-trip time.
    Measured(Duration),
    /// The server has had too few health checks for a measurement. It shares requests with the nearest servers.
    Unknown,
    /// The server recently failed a request or was overloaded, so it is the last choice.
    Avoided,
}

impl Distance {
    /// Whether a server at this distance is as good a choice as a server at the distance `nearest`.
    pub fn is_as_near_as(self, nearest: Self) -> bool {
        match (self, nearest) {
            (Self::Measured(own), Self::Measured(nearest)) => own <= nearest + EQUAL_WITHIN.max(nearest / 4),
            (Self::Avoided, nearest) => nearest == Self::Avoided,
            _ => true,
        }
    }
}

/// Chooses one of the nearest `servers`, using the round-robin counter `turn` to rotate among equally near servers.
pub fn nearest<T>(servers: impl Iterator<Item = (T, Distance)>, turn: usize) -> Option<T> {
    let mut servers: smallvec::SmallVec<[(T, Distance); 8]> = servers.collect();
    let best = servers.iter().map(|(_, distance)| *distance).min()?;
    servers.retain(|(_, distance)| distance.is_as_near_as(best));
    Some(servers.swap_remove(turn % servers.len()).0)
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    /// Checks the servers for `checks` quarters of a second, with these round trips in milliseconds.
    async fn check(servers: &mut [RoundTrips; 3], checks: u32, round_trips: [u64; 3]) {
        for _ in 0..checks {
            advance(Duration::from_millis(250)).await;
            for (server, ms) in servers.iter_mut().zip(round_trips) {
                server.record(Instant::now() - Duration::from_millis(ms));
            }
        }
    }

    fn chosen(servers: &[RoundTrips; 3]) -> Vec<usize> {
        (0..4).filter_map(|turn| nearest(servers.iter().map(RoundTrips::distance).enumerate(), turn)).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn equally_near_servers_take_turns_and_far_ones_get_none() {
        let cases = [([0, 1, 0], [0, 1, 2, 0]), ([2, 0, 2], [1; 4]), ([20, 80, 24], [0, 2, 0, 2])];
        for (round_trips, wanted) in cases {
            let mut servers = [RoundTrips::default(); 3];
            check(&mut servers, MIN_SAMPLES - 1, round_trips).await;
            assert_eq!(chosen(&servers), [0, 1, 2, 0], "too early to tell");
            check(&mut servers, 1, round_trips).await;
            assert_eq!(chosen(&servers), wanted, "{round_trips:?}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_near_server_loses_its_preference_while_it_is_slow_or_avoided() {
        let mut servers = [RoundTrips::default(); 3];
        let stages = [(8, 0, 0), (2, 300, 0), (1, 0, 0), (8, 15, 0), (3, 60, 1), (1, 0, 0), (41, 15, 1), (1, 0, 0)];
        for (checks, own, wanted) in stages {
            check(&mut servers, checks, [own, 2, 20]).await;
            assert_eq!(chosen(&servers), [wanted; 4], "after {checks} checks of {own} ms");
        }
        servers[0].avoid_for(Duration::from_secs(1));
        assert_eq!(chosen(&servers), [1; 4]);
        servers.iter_mut().for_each(|server| server.avoid_for(Duration::from_millis(1)));
        assert_eq!(chosen(&servers), [0, 1, 2, 0], "any server is better than none");
        check(&mut servers, 4, [0, 2, 20]).await;
        assert_eq!(chosen(&servers), [0; 4]);
    }
}
