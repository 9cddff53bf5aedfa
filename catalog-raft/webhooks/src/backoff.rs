//! Computes how long to wait after a failed delivery of a webhook.

use std::time::Duration;

use catalog_net::backoff::Backoff;

const FIRST: Duration = Duration::from_secs(1);
const LONGEST: Duration = Duration::from_secs(600);
/// The longest `Retry-After` that is honoured, so that a mistaken value does not stop a receiver's events for days.
const LONGEST_ASKED: Duration = Duration::from_secs(3_600);

/// The pause after `failures` consecutive failures, counted from 1. It doubles with each failure, has jitter, and
/// honours the receiver's `Retry-After`.
pub(crate) fn wait(failures: u32, retry_after: Option<Duration>) -> Duration {
    let doubled = Backoff::new(FIRST, LONGEST).after(failures);
    doubled.mul_f64(rand::random_range(0.8..=1.0)).max(retry_after.unwrap_or_default().min(LONGEST_ASKED))
}
