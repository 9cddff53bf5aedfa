//! Polls for a condition until it holds or a timeout expires.

use std::{
    future::Future,
    time::{Duration, Instant},
};

/// How long most conditions may take. Generous, because the machine may be busy.
pub const TIMEOUT: Duration = Duration::from_secs(30);
const POLL: Duration = Duration::from_millis(20);

/// Calls `look` until it returns `Ok`, and returns that.
pub async fn try_eventually<T, E, F, Fut>(what: &str, timeout: Duration, mut look: F) -> anyhow::Result<T>
where
    E: std::fmt::Display,
    F: FnMut() -> Fut,
    Fut: Future<Output = Result<T, E>>,
{
    let give_up = Instant::now() + timeout;
    loop {
        match look().await {
            Ok(found) => return Ok(found),
            Err(missing) if Instant::now() >= give_up => {
                anyhow::bail!("{what}: not within {:.1} s: {missing:#}", timeout.as_secs_f64())
            }
            Err(_) => tokio::time::sleep(POLL).await,
        }
    }
}

/// As [`try_eventually`] with [`TIMEOUT`], but panics.
///
/// # Panics
/// When the time is over.
pub async fn eventually<T, E, F, Fut>(what: &str, look: F) -> T
where
    E: std::fmt::Display,
    F: FnMut() -> Fut,
    Fut: Future<Output = Result<T, E>>,
{
    match try_eventually(what, TIMEOUT, look).await {
        Ok(found) => found,
        Err(error) => panic!("{error}"),
    }
}

/// As [`eventually`], for work whose duration depends on the machine: the timeout starts again whenever `progress`
/// returns a higher number.
///
/// # Panics
/// When there has been no progress for [`TIMEOUT`].
pub async fn while_progressing<T, E: std::fmt::Display>(
    what: &str,
    mut progress: impl AsyncFnMut() -> u64,
    mut look: impl AsyncFnMut() -> Result<T, E>,
) -> T {
    let mut best = (0, Instant::now());
    loop {
        let missing = match look().await {
            Ok(found) => return found,
            Err(missing) => missing,
        };
        let reached = progress().await;
        if reached > best.0 {
            best = (reached, Instant::now());
        }
        assert!(best.1.elapsed() < TIMEOUT, "{what}: no progress beyond {} for {TIMEOUT:?}: {missing:#}", best.0);
        tokio::time::sleep(POLL).await;
    }
}
