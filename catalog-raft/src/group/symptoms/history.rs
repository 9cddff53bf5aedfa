//! The results of one link's probes in the last minute. A link that loses packets fails often but briefly, so only its
//! history reveals the problem.

use std::{collections::VecDeque, time::Duration};

/// The interval at which each link's state is sampled.
pub const CHECK: Duration = Duration::from_millis(250);
/// The number of samples that are kept per link: one minute.
const WINDOW: usize = 240;
/// A link that has been good, or bad, for this many consecutive samples is steady and does not count as unreliable.
const STEADY: usize = 80;
/// A link counts as unreliable only after at least this many separate runs of bad samples.
const MIN_SPELLS: usize = 3;
/// A lost probe weighs as much as this many late probes. A link is unreliable if its probes are lost a tenth of the
/// time.
const LOST_WEIGHT: usize = 4;
const UNRELIABLE: usize = LOST_WEIGHT * WINDOW / 10;

/// The state of a link's newest probe.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Probe {
    Good,
    Late,
    /// The probe got no response, or was as late as a packet that TCP had to retransmit.
    Lost,
}

#[derive(Debug, Default)]
pub struct History(VecDeque<Probe>);

impl History {
    pub fn record(&mut self, probe: Probe) {
        self.0.truncate(WINDOW - 1);
        self.0.push_front(probe);
    }

    /// The share of bad samples in percent, if the link is unreliable.
    pub fn unreliable(&self) -> Option<usize> {
        let bad = self.0.iter().filter(|probe| **probe != Probe::Good).count();
        (self.weight() >= UNRELIABLE).then(|| 100 * bad / self.0.len())
    }

    /// Whether the link is well below the threshold for being unreliable. The margin is needed because the links of a
    /// sick machine do not all reach the threshold at the same moment.
    pub fn is_sound(&self) -> bool {
        self.weight() < UNRELIABLE / 3
    }

    /// The total weight of the runs of bad samples, without the worst run, so that one outage and a few outliers do not
    /// make a link unreliable.
    fn weight(&self) -> usize {
        let samples = Vec::from_iter(self.0.iter().map(|probe| match probe {
            Probe::Good => 0,
            Probe::Late => 1,
            Probe::Lost => LOST_WEIGHT,
        }));
        let spells = || samples.chunk_by(|one, next| (*one == 0) == (*next == 0));
        let mut bad = Vec::from_iter(spells().map(|spell| spell.iter().sum::<usize>()).filter(|weight| *weight > 0));
        if bad.len() < MIN_SPELLS || spells().next().is_some_and(|newest| newest.len() >= STEADY) {
            return 0;
        }
        bad.sort_unstable();
        bad.iter().rev().skip(1).sum()
    }
}

#[cfg(test)]
mod tests {
    use super::{
        Probe::{Good, Late, Lost},
        *,
    };

    fn after(spells: &[(Probe, usize)]) -> Option<usize> {
        let mut history = History::default();
        for (probe, samples) in spells {
            (0..*samples).for_each(|_| history.record(*probe));
        }
        history.unreliable()
    }

    #[test]
    fn a_link_that_is_often_bad_is_unreliable() {
        assert_eq!(after(&[(Good, 6), (Lost, 2)].repeat(50)), Some(25), "packet loss");
        assert_eq!(after(&[(Good, 2), (Late, 3)].repeat(50)), Some(60), "a throttled processor");
        assert_eq!(after(&[(Good, 40), (Lost, 40)].repeat(3)), Some(50), "it comes and goes");
    }

    #[test]
    fn outliers_single_outages_and_steady_states_are_not() {
        assert_eq!(after(&[(Good, 38), (Lost, 2)].repeat(50)), None);
        assert_eq!(after(&[(Good, 6), (Late, 2)].repeat(50)), None);
        assert_eq!(after(&[(Good, 40), (Lost, 40)].repeat(2)), None);
        assert_eq!(after(&[(Lost, 2), (Good, 9), (Lost, 2), (Good, 9), (Lost, 70), (Good, 1)]), None);
        for steady in [Good, Lost] {
            assert_eq!(after(&[[(Good, 2), (Lost, 2)].repeat(50), vec![(steady, STEADY)]].concat()), None);
        }
    }
}
