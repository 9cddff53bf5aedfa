//! Decides when a new base (full backup) is due and which bases have expired, such that no single wrong clock causes an
//! early deletion.
//!
//! A base is uploaded each day, so the bases are a record of the days that have passed. The age of a base is the sum of
//! the intervals between the later uploads, up to now. An interval of much more than a day means a wrong clock or an
//! archiver that was down, and does not count. After such a forward jump nothing expires for a day, because the clock
//! may still be corrected.

use crate::{history::Listed, names::BaseName};

const DAY_MS: u64 = 24 * 60 * 60 * 1000;
const MAX_STEP_MS: u64 = DAY_MS * 3 / 2;

/// Whether no base was uploaded within a day of `now_ms`. A base with a time far in the future does not count as
/// recent.
pub fn base_is_due(bases: &[Listed<BaseName>], now_ms: u64) -> bool {
    bases.iter().all(|base| base.uploaded_ms().abs_diff(now_ms) >= DAY_MS)
}

/// The index of the newest base that has the right size and is at least `keep_days` old. Earlier bases, and the
/// segments up to its revision, can be deleted.
pub fn oldest_needed(bases: &[Listed<BaseName>], keep_days: u32, now_ms: u64) -> Option<usize> {
    let keep_ms = u64::from(keep_days) * DAY_MS;
    let mut age_ms = 0;
    let mut later_ms = now_ms;
    for (position, base) in bases.iter().enumerate().rev() {
        let uploaded_ms = base.uploaded_ms();
        if later_ms.abs_diff(uploaded_ms) <= MAX_STEP_MS {
            age_ms += i128::from(later_ms) - i128::from(uploaded_ms);
        } else if later_ms > uploaded_ms && age_ms < DAY_MS.into() {
            return None;
        }
        later_ms = uploaded_ms;
        if base.is_whole() && age_ms >= keep_ms.into() && now_ms.saturating_sub(uploaded_ms) >= keep_ms {
            return Some(position);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::tests::history;

    const HOUR_MS: u64 = DAY_MS / 24;
    const YEAR: u64 = 365 * 24;

    fn bases(hours: &[u64]) -> Vec<Listed<BaseName>> {
        let mut bases = history(&Vec::from_iter(1..=hours.len() as u64), &[]).bases;
        bases.iter_mut().zip(hours).for_each(|(base, hour)| base.object.modified_ms = hour * HOUR_MS);
        bases
    }

    fn needed(hours: &[u64], now: u64) -> Option<usize> {
        oldest_needed(&bases(hours), 2, now * HOUR_MS)
    }

    #[test]
    fn the_last_whole_base_before_the_kept_days_stays() {
        assert_eq!([47, 48, 71, 72].map(|now| needed(&[0, 24, 48], now)), [None, Some(0), Some(0), Some(1)]);
        let mut bases = bases(&[0, 24, 48]);
        bases[1].object.bytes = 0;
        assert_eq!(oldest_needed(&bases, 2, 72 * HOUR_MS), Some(0));
    }

    #[test]
    fn a_clock_that_is_a_year_off_expires_nothing() {
        assert_eq!(needed(&[0, 24], YEAR), None);
        assert_eq!(needed(&[0, 24, YEAR], YEAR + 1), None, "with the base that it caused");
        assert_eq!(needed(&[0, 24, 48, 72, YEAR], YEAR + 23), None, "the last of these may have had a wrong clock too");
        assert_eq!(needed(&[0, 24, 48, 72, YEAR], YEAR + 24), Some(2), "a day has really passed");
        assert_eq!(needed(&[0, 24, YEAR], 30), None, "after it is corrected");
        assert_eq!(needed(&[YEAR, YEAR + 24, 0], YEAR + 30), None, "it was behind");
        assert_eq!(needed(&[0, 24, YEAR, 48, 72, 96], 96), Some(3), "and expiry goes on");
    }

    #[test]
    fn a_base_from_the_future_does_not_stop_the_daily_ones() {
        let is_due = |hours: &[u64], now| base_is_due(&bases(hours), now * HOUR_MS);
        assert_eq!([is_due(&[0, YEAR], 23), is_due(&[0, YEAR], 24), is_due(&[0, 24, YEAR], 25)], [false, true, false]);
    }
}
