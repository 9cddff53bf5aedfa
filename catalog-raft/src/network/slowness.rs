//! Decides when to replace a leader that is still running: when a majority without it would be much faster.
//!
//! The rule ignores the cause. Delay, jitter, a slow link, lost large packets and a starved processor all show in the
//! round-trip time of a probe, or in the time for which the leader has been unable to commit.
//!
//! # Invariants
//!
//! - The comparison is relative, so a slowdown of all replicas causes no election.
//! - If successive leaders are all slow, the cause is the load. So each further leader is tolerated four times as long.

use std::time::Duration;

use super::links::Link;

/// The interval at which the leader's speed is sampled.
pub(super) const TICK: Duration = Duration::from_millis(250);
/// The slowness score at which a leader should be replaced: five consecutive `GRAVE` samples, or twenty `MILD` samples.
const LIMIT: u32 = 20;
const GRAVE: u32 = 4;
const MILD: u32 = 1;
/// How much a good sample lowers the slowness score. It does not reset the score, because with jitter some probes are
/// fast.
const GOOD: u32 = 2;
/// After this many consecutive good samples, the leader counts as healthy, and the score and the backoff are reset.
const RECOVERED: u32 = 12;
/// The limit on the backoff's exponent. At the limit, a slow leader is tolerated for 21 minutes.
const MAX_SLOW_LEADERS: u32 = 5;

/// How fast this replica could work with a majority.
#[derive(Debug, Clone, Copy)]
pub(super) struct Pace {
    round_trip: Duration,
    commit: Duration,
}

impl Pace {
    /// The pace that this replica could reach with the nearest `needed` of the links `others`. `None` if too few of
    /// those replicas are healthy.
    pub fn of(others: impl Iterator<Item = Link>, needed: usize, own_sync: Duration) -> Option<Self> {
        let mut fit: Vec<_> = others.filter(|link| link.failure.is_none() && link.condition.is_fit).collect();
        fit.sort_by_cached_key(Link::delay);
        let nearest = fit.get(..needed)?;
        let round_trip = nearest.last()?.delay();
        let sync = nearest.iter().map(|link| link.condition.sync).fold(own_sync, Duration::max);
        Some(Self { round_trip, commit: round_trip + sync })
    }

    /// By how much a replica's `round_trip`, or the time for which it has been `stuck` without a commit, exceeds what
    /// this pace explains. The margin allows for a commit that waits for an earlier sync.
    pub fn excess(self, round_trip: Duration, stuck: Duration) -> Duration {
        round_trip.saturating_sub(self.round_trip * 2).max(stuck.saturating_sub(self.commit * 3))
    }
}

/// How much slower than the other replicas a leader may be without counting as slow: 40 ms by default. Zones of one
/// region differ by much less.
pub fn tolerance(election_min: Duration) -> Duration {
    election_min / 5
}

/// A follower's score of how slow its leader is.
#[derive(Debug, Default)]
pub(super) struct Slowness {
    score: u32,
    good_in_a_row: u32,
    /// How many consecutive leaders before the current leader were slow.
    slow_leaders: u32,
}

impl Slowness {
    pub fn observe(&mut self, excess: Duration, election_min: Duration) {
        if excess > tolerance(election_min) {
            self.good_in_a_row = 0;
            self.score = self.limit().min(self.score + if excess > election_min { GRAVE } else { MILD });
        } else if self.good_in_a_row < RECOVERED {
            self.good_in_a_row += 1;
            self.score = self.score.saturating_sub(GOOD);
        } else {
            self.score = 0;
            self.slow_leaders = 0;
        }
    }

    pub fn is_evidence(&self) -> bool {
        self.score >= self.limit()
    }

    pub fn next_leader(&mut self) {
        let slow_leaders = MAX_SLOW_LEADERS.min(self.slow_leaders + u32::from(self.is_evidence()));
        *self = Self { slow_leaders, ..Self::default() };
    }

    fn limit(&self) -> u32 {
        LIMIT * 4_u32.pow(self.slow_leaders)
    }
}

#[cfg(test)]
mod tests {
    use super::{
        super::{links::Links, wire::Condition},
        *,
    };

    const fn ms(ms: u64) -> Duration {
        Duration::from_millis(ms)
    }

    /// After how many observations of the repeated `excesses` there is evidence.
    fn ticks(slowness: &mut Slowness, excesses: &[u64]) -> Option<usize> {
        let found = excesses.iter().cycle().take(10_000).position(|excess| {
            slowness.observe(ms(*excess), ms(200));
            slowness.is_evidence()
        });
        slowness.next_leader();
        found.map(|index| index + 1)
    }

    #[test]
    fn graver_slowness_is_evidence_sooner_and_hiccups_never_are() {
        let cases: [(&[u64], _); 5] = [
            (&[300], Some(5)),
            (&[60], Some(20)),
            (&[300, 0], Some(17)),
            (&[40], None),
            (&[900, 900, 0, 0, 0, 0], None),
        ];
        for (excesses, wanted) in cases {
            assert_eq!(ticks(&mut Slowness::default(), excesses), wanted, "{excesses:?}");
        }
    }

    #[test]
    fn elections_that_do_not_help_become_rare() {
        let mut slowness = Slowness::default();
        let leaders = [300, 300, 300, 0, 300].map(|excess| ticks(&mut slowness, &[excess]));
        assert_eq!(leaders, [Some(5), Some(20), Some(80), None, Some(5)]);
    }

    #[test]
    fn only_what_a_fit_majority_would_do_better_is_an_excess() {
        let excess = |(round_trip, sync, is_fit), (leader, stuck)| {
            let links = Links::default();
            links.received(3, ms(round_trip), Condition { is_fit, sync: ms(sync), ..Condition::default() });
            Some(Pace::of([links.get(3)].into_iter(), 1, ms(1))?.excess(ms(leader), ms(stuck)).as_millis())
        };
        assert_eq!(excess((1, 1, true), (120, 0)), Some(118));
        assert_eq!(excess((1, 1, true), (1, 500)), Some(494), "it responds, but commits nothing");
        assert_eq!(excess((150, 1, true), (150, 250)), Some(0), "all are far apart");
        assert_eq!(excess((1, 1_000, true), (1, 2_000)), Some(0), "a follower's disk holds it up");
        assert_eq!(excess((1, 1, false), (900, 900)), None);
    }
}
