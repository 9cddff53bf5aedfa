//! How long to wait after a failed attempt.

use std::time::Duration;

const FIRST: Duration = Duration::from_secs(1);
const LONGEST: Duration = Duration::from_secs(600);
/// A receiver that asks for more by mistake must not stop its events for days.
const LONGEST_ASKED: Duration = Duration::from_secs(3_600);

/// The wait after so many failures in a row, from 1.
pub(crate) fn wait(failures: u32, retry_after: Option<Duration>) -> Duration {
    let doubled = FIRST.saturating_mul(2_u32.saturating_pow(failures.saturating_sub(1))).min(LONGEST);
    doubled.mul_f64(rand::random_range(0.8..=1.0)).max(retry_after.unwrap_or_default().min(LONGEST_ASKED))
}
