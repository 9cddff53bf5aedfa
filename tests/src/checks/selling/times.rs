//! What clients can know of the store's time and revisions, between what they sent and what they were answered.

use std::time::Duration;

use crate::history::{History, Revision, selling::Ask};

/// The store's time goes on by at most this much from one entry to the next, whatever a clock says.
const LONGEST_STEP: Duration = Duration::from_secs(2);
/// Holds last that much longer than asked, so that one jump of a clock ends none early.
pub(super) const SLACK: Duration = Duration::from_secs(2);
/// A pause without any acknowledged write that may be due to a leader that is missing.
const PAUSE: Duration = Duration::from_millis(300);
/// How late the greatest term of the replicas is known.
const TERM_LATE: Duration = Duration::from_millis(1500);
/// How long after a majority of the clocks was set the leader may follow them.
const AGREED_WITHIN: Duration = Duration::from_millis(1500);

/// When clients learnt of which revision, and what happened to clocks.
#[derive(Debug)]
pub(super) struct Times<'a> {
    history: &'a History,
    /// When writes were answered, sorted, with the greatest revision known by then.
    answered: Vec<(Duration, Revision)>,
    /// How long no write was answered, up to each of these.
    paused: Vec<Duration>,
    /// When writes were sent, sorted, with the least revision of those sent from then on.
    sent: Vec<(Duration, Revision)>,
}

impl<'a> Times<'a> {
    pub fn of(history: &'a History) -> Self {
        let plain = history.writes.iter().filter_map(|write| Some((write.start, write.end, write.decided_at()?)));
        let (mut answered, mut sent): (Vec<_>, Vec<_>) =
            plain.map(|(start, end, revision)| ((end, revision), (start, revision))).unzip();
        for asked in history.selling.asked.iter().filter(|asked| asked.is_decided()) {
            let Some(revision) = asked.revision else { continue };
            answered.push((asked.end, revision));
            // The others may be answered with what an earlier request did.
            if matches!(asked.ask, Ask::Hold(..) | Ask::Order(_) | Ask::SetCost(..) | Ask::AddStock(..))
                && asked.replaces.is_none()
            {
                sent.push((asked.start, revision));
            }
        }
        super::super::greatest_by_then(&mut answered);
        let (mut last, mut sum) = (Duration::ZERO, Duration::ZERO);
        let paused = answered.iter().map(|(end, _)| {
            sum += pause(last, *end);
            last = *end;
            sum
        });
        let paused = paused.collect();
        sent.sort_unstable();
        let mut least = Revision::MAX;
        for (_, revision) in sent.iter_mut().rev() {
            least = least.min(*revision);
            *revision = least;
        }
        Self { history, answered, paused, sent }
    }

    /// A revision that was there by `at`.
    pub fn reached(&self, at: Duration) -> Revision {
        let before = self.answered.partition_point(|(end, _)| *end < at);
        before.checked_sub(1).map_or(0, |last| self.answered[last].1)
    }

    /// A revision that has all that had happened by `at`.
    pub fn complete_from(&self, at: Duration) -> Revision {
        let before = self.sent.partition_point(|(start, _)| *start <= at);
        self.sent.get(before).map_or(Revision::MAX, |(_, revision)| *revision)
    }

    /// How much the store's time may lack of the time between two moments: nobody may have led, or a clock was set
    /// back.
    pub fn may_lack(&self, from: Duration, to: Duration) -> Duration {
        let first = self.answered.partition_point(|(end, _)| *end <= from);
        let after = self.answered.partition_point(|(end, _)| *end < to);
        let paused = if first < after {
            let within = self.paused[after - 1] - self.paused[first];
            pause(from, self.answered[first].0) + within + pause(self.answered[after - 1].0, to)
        } else {
            pause(from, to)
        };
        paused + LONGEST_STEP * self.jumps(from, to)
    }

    /// How much earlier than asked a hold may end that lives from `from` on and has ended by `to`.
    pub fn may_be_early(&self, from: Duration, to: Duration) -> Duration {
        (LONGEST_STEP * self.jumps(from, to)).saturating_sub(SLACK)
    }

    /// How often the clock of the leader may have jumped: because it was set, or because another replica leads whose
    /// clock differs.
    fn jumps(&self, from: Duration, to: Duration) -> u32 {
        let clocks = &self.history.selling.clocks;
        let steps = clocks.iter().filter(|step| step.start <= to && step.end + AGREED_WITHIN >= from).count();
        let differed = clocks.iter().rev().find(|step| step.end < from).is_some_and(|step| step.differs);
        let changes = if steps > 0 || differed { self.terms_between(from, to) } else { 0 };
        u32::try_from(steps as u64 + changes).unwrap_or(u32::MAX)
    }

    fn terms_between(&self, from: Duration, to: Duration) -> u64 {
        let terms = &self.history.selling.terms;
        let before = terms.iter().take_while(|(at, _)| *at + TERM_LATE < from).map(|(_, term)| *term).max();
        let after = terms.iter().find(|(at, _)| *at > to + TERM_LATE).or(terms.last()).map(|(_, term)| *term);
        after.unwrap_or(0).saturating_sub(before.unwrap_or(0))
    }
}

/// The time between two acknowledgements, if it is so long that the leader may have been missing.
fn pause(from: Duration, to: Duration) -> Duration {
    let pause = to.saturating_sub(from);
    if pause > PAUSE { pause } else { Duration::ZERO }
}

#[cfg(test)]
mod tests {
    use super::{super::testing::correct, *};
    use crate::history::selling::Reply;

    #[test]
    fn only_decided_requests_show_that_the_time_went_on() {
        let (from, to) = (Duration::from_secs(5), Duration::from_secs(13));
        let may_lack = |reply: Reply| {
            let (mut history, _) = correct();
            for asked in history.selling.asked.iter_mut().filter(|asked| (from..to).contains(&asked.start)) {
                asked.reply = reply.clone();
            }
            Times::of(&history).may_lack(from, to)
        };
        let refused = Reply::Refused("out-of-stock".to_owned(), None);
        assert_eq!([refused, Reply::Undone].map(may_lack), [Duration::ZERO, to - from]);
    }
}
