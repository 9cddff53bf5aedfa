//! Hedging: sends a request to a second front end too when the first is slow, so that a dead machine does not cost a
//! whole timeout.

use std::{
    pin::pin,
    sync::atomic::{AtomicU32, Ordering::Relaxed},
    time::Duration,
};

use futures::future::{Either, select};
use tokio::time::timeout;

use super::attempt::Attempt;

const HEDGE_AFTER: Duration = Duration::from_millis(250);
/// A request with a larger body is hedged later. It may be slow only because bandwidth is low, and a duplicate would
/// then delay orders on the same link.
const LARGE_BODY: usize = 16 << 10;
/// The budget for hedging: on average, at most one in this many requests is sent to a second front end.
const COST: u32 = 10;
/// The most consecutive requests that may be sent to a second front end.
const BURST: u32 = 3;

/// Returns how long to wait for the first front end before sending the request to a second one.
pub(super) fn delay(body_bytes: usize, timeout: Duration) -> Duration {
    if body_bytes > LARGE_BODY { HEDGE_AFTER.max(timeout / 2) } else { HEDGE_AFTER }
}

/// Rate-limits hedged (duplicate) requests, so that they add little load to an overloaded store.
#[derive(Debug, Default)]
pub(super) struct Hedges {
    debt: AtomicU32,
}

pub(super) struct Hedged {
    pub attempt: Attempt,
    pub is_second: bool,
    /// Whether the other attempt, whose result is not returned, may have taken effect.
    pub other_is_open: bool,
}

impl Hedges {
    /// Runs `first`, and also `second` if `first` takes longer than `delay` and the hedging budget allows it. Returns
    /// the first definite result, or else the result that arrives last.
    pub async fn race(
        &self,
        delay: Duration,
        first: impl Future<Output = Attempt>,
        second: Option<impl Future<Output = Attempt>>,
    ) -> Hedged {
        let alone = |attempt| Hedged { attempt, is_second: false, other_is_open: false };
        let _ = self.debt.fetch_update(Relaxed, Relaxed, |debt| debt.checked_sub(1));
        let mut first = pin!(first);
        if let Ok(attempt) = timeout(delay, &mut first).await {
            return alone(attempt);
        }
        let borrow = |debt| Some(debt + COST).filter(|debt| *debt <= COST * BURST);
        let second = match second {
            Some(second) if self.debt.fetch_update(Relaxed, Relaxed, borrow).is_ok() => second,
            _ => return alone(first.await),
        };
        let second = pin!(second);
        let (attempt, is_second, other) = match select(first, second).await {
            Either::Left((attempt, other)) => (attempt, false, Either::Left(other)),
            Either::Right((attempt, other)) => (attempt, true, Either::Right(other)),
        };
        if decides(&attempt, is_second) {
            return Hedged { attempt, is_second, other_is_open: true };
        }
        Hedged { other_is_open: matches!(attempt, Attempt::Unknown(..)), attempt: other.await, is_second: !is_second }
    }
}

fn decides(attempt: &Attempt, is_second: bool) -> bool {
    match attempt {
        Attempt::Answered(_) => true,
        // The second front end's refusal is not final if it lacks the token: the first front end may have the token,
        // and be carrying out the request.
        Attempt::Refused(problem) if is_second => !matches!(&*problem.code, "token-needed" | "not-permitted"),
        Attempt::Refused(_) => true,
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use std::future::pending;

    use tokio::time::{Instant, sleep};

    use super::{super::Answer, *};

    async fn responds_after(ms: u64) -> Attempt {
        sleep(Duration::from_millis(ms)).await;
        let (headers, body) = Default::default();
        Attempt::Answered(Answer { revision: None, headers, body, doubt: false })
    }

    #[tokio::test(start_paused = true)]
    async fn a_silent_front_end_costs_a_quarter_of_a_second_and_leaves_doubt() {
        let began = Instant::now();
        let hedged = Hedges::default().race(HEDGE_AFTER, pending(), Some(responds_after(10))).await;
        assert!(hedged.is_second && hedged.other_is_open);
        assert_eq!(began.elapsed().as_millis(), 260);
    }

    #[tokio::test(start_paused = true)]
    async fn a_failed_second_attempt_does_not_end_the_first() {
        let refused = async { Attempt::NotDone(String::new(), Duration::ZERO) };
        let hedged = Hedges::default().race(HEDGE_AFTER, responds_after(900), Some(refused)).await;
        assert!(matches!(hedged, Hedged { attempt: Attempt::Answered(_), is_second: false, other_is_open: false }));
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_store_gets_a_tenth_more_requests() {
        let (hedges, mut doubled) = (Hedges::default(), 0);
        for _ in 0..200 {
            doubled +=
                u32::from(hedges.race(HEDGE_AFTER, responds_after(900), Some(responds_after(900))).await.other_is_open);
        }
        assert_eq!(doubled, 22);
    }

    #[tokio::test(start_paused = true)]
    async fn a_large_body_is_sent_twice_only_after_half_of_its_timeout() {
        for (bytes, took_ms, is_doubled) in [(200, 900, true), (100_000, 900, false), (100_000, 4_000, true)] {
            let delay = delay(bytes, Duration::from_secs(6));
            let hedged = Hedges::default().race(delay, responds_after(took_ms), Some(responds_after(10))).await;
            assert_eq!(hedged.is_second, is_doubled, "{bytes} bytes in {took_ms} ms");
        }
    }
}
