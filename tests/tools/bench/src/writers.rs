//! Drives our store and etcd with the same loops, so that only their protocols differ.

use std::{
    cell::RefCell,
    num::NonZeroU64,
    thread,
    time::{Duration, Instant},
};

use ::tests::load::stats::Stats;
use anyhow::Context;
use futures::{StreamExt, TryStreamExt, stream::FuturesUnordered};
use rand::{RngExt, SeedableRng, rngs::SmallRng};
use tokio::{sync::mpsc, time::timeout};

use crate::figure::Sample;

/// A p99 of fewer writes would be decided by one or two of them.
const MIN_ARRIVALS: u32 = 500;
/// How long the last responses may take.
const GRACE: Duration = Duration::from_secs(60);

/// A client with one write in flight. A write that is refused is an error.
pub trait Writer {
    async fn write(&mut self) -> anyhow::Result<()>;
}

/// Each writer sends its next write when it has the response. The value is writes per second.
pub async fn back_to_back(writers: &mut [impl Writer], seconds: u32) -> anyhow::Result<Sample> {
    let (began, lasts, stats) = (Instant::now(), Duration::from_secs(seconds.into()), RefCell::new(Stats::default()));
    let running = writers.iter_mut().map(async |writer| {
        while began.elapsed() < lasts {
            let sent = Instant::now();
            writer.write().await?;
            stats.borrow_mut().record_response(200, sent.elapsed());
        }
        anyhow::Ok(())
    });
    let all = running.collect::<FuturesUnordered<_>>().try_collect::<()>();
    timeout(lasts + GRACE, all).await.context("a write got no response")??;
    Ok(Sample::of(&stats.take(), began.elapsed()))
}

/// Writes arrive independently of each other and of the responses. The value is the p99 in milliseconds, counted from
/// the planned arrival, so it includes any wait for a free writer.
pub async fn at_random(free: Vec<impl Writer>, per_second: u32, seconds: u32) -> anyhow::Result<Sample> {
    on_schedule(free, schedule(per_second, (per_second * seconds).max(MIN_ARRIVALS), 1)).await
}

/// As [`at_random`], at the times of `arrivals`.
pub async fn on_schedule(
    mut free: Vec<impl Writer>,
    mut arrivals: mpsc::UnboundedReceiver<Instant>,
) -> anyhow::Result<Sample> {
    let (mut running, mut stats) = (FuturesUnordered::new(), Stats::default());
    loop {
        tokio::select! {
            Some(due) = arrivals.recv(), if !free.is_empty() => running.extend(free.pop().map(|mut writer| async move {
                timeout(GRACE, writer.write()).await.context("a write got no response")??;
                anyhow::Ok((writer, due.elapsed()))
            })),
            Some(done) = running.next() => {
                let (writer, took) = done?;
                stats.record_response(200, took);
                free.push(writer);
            }
            else => break,
        }
    }
    let ms = |quantile| stats.quantile_us(quantile) as f64 / 1e3;
    Ok(Sample { value: ms(0.99), p50_ms: Some(ms(0.5)), max_ms: Some(ms(1.0)), ..Sample::default() })
}

/// Sends the times of a Poisson process as they come, the same ones for each `seed`. tokio's timers are too coarse for
/// that.
pub fn schedule(per_second: u32, count: u32, seed: u64) -> mpsc::UnboundedReceiver<Instant> {
    let (sender, arrivals) = mpsc::unbounded_channel();
    thread::spawn(move || {
        // Best effort: by default the kernel may wake a thread 50 µs late.
        let _ = rustix::thread::set_current_timer_slack(NonZeroU64::new(1));
        let (mut rng, mut due) = (SmallRng::seed_from_u64(seed), Instant::now());
        (0..count).try_for_each(|_| {
            due += Duration::from_secs_f64(-rng.random_range(f64::MIN_POSITIVE..1.0).ln() / f64::from(per_second));
            thread::sleep(due.saturating_duration_since(Instant::now()));
            sender.send(due)
        })
    });
    arrivals
}

#[cfg(test)]
mod tests {
    use super::*;

    struct StallsOnce(Option<Duration>);

    impl Writer for StallsOnce {
        async fn write(&mut self) -> anyhow::Result<()> {
            if let Some(stall) = self.0.take() {
                tokio::time::sleep(stall).await;
            }
            Ok(())
        }
    }

    #[tokio::test]
    async fn one_stall_counts_for_all_arrivals_behind_it() {
        // All 500 are due within about 50 ms.
        let sample = at_random(vec![StallsOnce(Some(Duration::from_millis(300)))], 10_000, 0).await.unwrap();
        assert!(sample.p50_ms > Some(200.0) && Some(sample.value) >= sample.p50_ms, "{sample:?}");
    }
}
