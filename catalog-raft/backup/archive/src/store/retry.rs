//! Decides when a failed request to a bucket is retried, and reports progress to the user meanwhile.

use std::{
    fmt,
    sync::{Mutex, PoisonError},
    time::Duration,
};

use tokio::time::{Instant, sleep};

/// For how long a recovery or a drill (a trial recovery) retries a request by default.
pub const RETRY_SECONDS: u64 = 300;
/// The pauses before the two quick retries. They are used for callers that have their own retry loop, such as the
/// archiver.
const BRIEF_PAUSES: [Duration; 2] = [Duration::from_millis(100), Duration::from_secs(1)];
/// The longest pause between attempts when retrying up to a time limit. The pause doubles until it reaches this value.
const MAX_PAUSE: Duration = Duration::from_secs(5);
const REPORT_INTERVAL: Duration = Duration::from_secs(5);

/// Marks the error of a request whose attempts all failed for temporary reasons. It does not mean that the archive is
/// damaged.
#[derive(Debug)]
pub struct Unavailable(Duration);

impl fmt::Display for Unavailable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the bucket has been unavailable for {} s", self.0.as_secs())
    }
}

/// A callback that shows a progress message to the user.
type Report = fn(&str);

#[derive(Debug, Default)]
pub(super) struct Retries {
    lasting: Option<(Duration, Report)>,
    /// When progress was last reported. Concurrent requests share this time, so that they do not each print a line.
    reported_at: Mutex<Option<Instant>>,
}

impl Retries {
    pub fn lasting(limit: Duration, report: Report) -> Self {
        Self { lasting: Some((limit, report)), ..Self::default() }
    }

    pub fn begin(&self) -> Attempts<'_> {
        Attempts { retries: self, failures: 0, began: Instant::now() }
    }

    /// Awaits `work`. If progress is being reported, prints every few seconds that it is still waiting for `what`.
    pub async fn reporting<T>(&self, what: &str, work: impl Future<Output = T>) -> T {
        let began = Instant::now();
        let report = async {
            loop {
                sleep(REPORT_INTERVAL).await;
                self.report(format_args!("waiting for {what}, {} s so far", began.elapsed().as_secs()));
            }
        };
        if self.lasting.is_none() {
            return work.await;
        }
        tokio::select! {
            done = work => done,
            () = report => unreachable!("reporting never ends"),
        }
    }

    fn report(&self, line: fmt::Arguments<'_>) {
        let mut reported_at = self.reported_at.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((_, report)) = self.lasting
            && reported_at.is_none_or(|at| at.elapsed() >= REPORT_INTERVAL)
        {
            *reported_at = Some(Instant::now());
            report(&line.to_string());
        }
    }
}

/// Counts and times the failed attempts of one request.
pub(super) struct Attempts<'a> {
    retries: &'a Retries,
    failures: u32,
    began: Instant,
}

impl Attempts<'_> {
    /// Pauses before the next attempt.
    ///
    /// # Errors
    /// `failure`, marked as [`Unavailable`], if no attempt is left.
    pub async fn failed(&mut self, failure: anyhow::Error) -> anyhow::Result<()> {
        let elapsed = self.began.elapsed();
        let pause = match self.retries.lasting {
            None => BRIEF_PAUSES.get(self.failures as usize).copied(),
            Some((limit, _)) => limit.checked_sub(elapsed).map(|left| {
                self.retries.report(format_args!("{failure:#}; retrying for up to {} s more", left.as_secs()));
                BRIEF_PAUSES[0].saturating_mul(2_u32.saturating_pow(self.failures)).min(MAX_PAUSE)
            }),
        };
        sleep(pause.ok_or_else(|| failure.context(Unavailable(elapsed)))?).await;
        self.failures += 1;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use anyhow::anyhow;

    use super::*;

    /// How many attempts fail, and for how many seconds.
    async fn until_given_up(retries: Retries) -> (u32, u64) {
        let (mut attempts, began) = (retries.begin(), Instant::now());
        loop {
            if let Err(error) = attempts.failed(anyhow!("503")).await {
                assert!(error.is::<Unavailable>());
                return (attempts.failures + 1, began.elapsed().as_secs());
            }
        }
    }

    #[tokio::test(start_paused = true)]
    async fn retries_back_off_until_their_limit() {
        assert_eq!(until_given_up(Retries::default()).await, (3, 1));
        assert_eq!(until_given_up(Retries::lasting(Duration::from_secs(300), |_| ())).await, (66, 301));
    }
}
