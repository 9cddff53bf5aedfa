//! Decides how long a batch waits for more items.
//!
//! **After a batch returns.** Clients that send again after each answer fall into two groups: one is in flight while
//! the other waits. Each batch is then half as large as it could be, at the same cost. So the next batch waits for the
//! clients that have just received their results, as group commit does in databases (PostgreSQL's `commit_delay`,
//! MySQL's `binlog_group_commit_sync_delay`), and the groups merge. It waits up to twice as long as the previous batch
//! took: on a busy machine, a third of the clients need more than once that time. If the clients do not return, waits
//! become rare.
//!
//! **While CPU time is short.** A process that mostly answers other requests would send one small batch after another,
//! and the work for them would take time from everything else. So small batches leave at intervals of [`APART`].

use std::time::Duration;

use tokio::time::Instant;

use super::{
    load::Load,
    queue::{APART, Queue, QueuedItem},
};

/// The longest wait for clients to return.
const MAX_WAIT: Duration = Duration::from_millis(10);
/// How many batches skip the wait after one in vain: at first, and at most. The number doubles each time.
const SKIPS: (u32, u32) = (4, 1024);

/// The previous batch, and whether waiting has been worthwhile.
#[derive(Debug)]
pub(super) struct Delay {
    /// Weight of the previous batch, and when it left.
    last_weight: usize,
    last_left: Instant,
    /// How many batches still skip the wait, and how many will after the next wait in vain.
    skips: u32,
    next_skips: u32,
    load: Load,
}

impl Delay {
    pub fn new() -> Self {
        Self { last_weight: 0, last_left: Instant::now(), skips: 0, next_skips: SKIPS.0, load: Load::default() }
    }

    /// Records the batch that leaves.
    pub fn record_batch<T, R, E>(&mut self, batch: &[Box<QueuedItem<T, R, E>>]) {
        self.last_weight = batch.iter().map(|waiting| waiting.weight).sum();
        self.last_left = Instant::now();
    }

    /// Waits before the next batch is taken from the queue.
    pub async fn wait<T, R, E>(&mut self, queue: &Queue<T, R, E>) {
        if queue.limits.gather
            && let Some(max_wait) = self.max_wait(self.last_left.elapsed())
        {
            let wanted = queue.lock().weight + self.last_weight;
            let all_came = queue.wait_for_weight(wanted, Instant::now() + max_wait).await;
            let any_delayed = queue.lock().weight > 0;
            self.record_wait(all_came, any_delayed);
        }
        if queue.limits.few > 0 && self.load.is_high() {
            queue.wait_for_weight(queue.limits.few, self.last_left + APART).await;
        }
    }

    /// How long to wait after a batch that took `took`; `None` to skip the wait.
    fn max_wait(&mut self, took: Duration) -> Option<Duration> {
        if self.skips > 0 {
            self.skips -= 1;
            return None;
        }
        Some((took * 2).min(MAX_WAIT))
    }

    /// Records whether all expected items came, and whether the wait delayed any item.
    fn record_wait(&mut self, all_came: bool, any_delayed: bool) {
        if all_came {
            self.next_skips = SKIPS.0;
        } else if any_delayed {
            self.skips = self.next_skips;
            self.next_skips = (self.next_skips * 2).min(SKIPS.1);
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::sync::oneshot;

    use super::{
        super::queue::{Limits, Ticket},
        *,
    };

    const FEW: usize = 8;
    const AN_HOUR: Duration = Duration::from_secs(3600);

    fn queue() -> Queue<usize, usize, ()> {
        let limits = Limits { queued: 100, batch: 64, in_flight: 1, gather: false, few: FEW };
        Queue::new(limits)
    }

    fn push(queue: &Queue<usize, usize, ()>, items: usize) -> Vec<Ticket<'_, usize, usize, ()>> {
        let waiting =
            |item| QueuedItem { weight: 1, item, deadline: Instant::now() + AN_HOUR, reply: oneshot::channel().0 };
        (0..items).map(|item| queue.push(waiting(item)).unwrap_or_else(|_| panic!("there is room"))).collect()
    }

    /// The previous batch leaves in an hour, so a test that waits for the interval would not end.
    fn delay(is_high: bool) -> Delay {
        Delay { last_left: Instant::now() + AN_HOUR, load: Load::fixed(is_high), ..Delay::new() }
    }

    #[tokio::test]
    async fn a_small_batch_waits_while_the_load_is_high() {
        let queue = queue();
        let _few = push(&queue, FEW - 1);
        let mut delay = Delay { last_left: Instant::now(), ..delay(true) };
        delay.wait(&queue).await;
        assert!(Instant::now() >= delay.last_left + APART);
    }

    #[tokio::test]
    async fn the_wait_ends_with_enough_items_or_when_the_queue_shuts() {
        let (filled, shut) = (queue(), queue());
        let _few = (push(&filled, FEW - 1), push(&shut, FEW - 1));
        let more = async {
            let last = push(&filled, 1);
            shut.shut();
            last
        };
        let (mut first, mut second) = (delay(true), delay(true));
        tokio::join!(first.wait(&filled), second.wait(&shut), more);
    }

    #[tokio::test]
    async fn a_small_batch_leaves_at_once_while_the_load_is_low() {
        let queue = queue();
        let _few = push(&queue, 1);
        delay(false).wait(&queue).await;
    }

    #[test]
    fn waits_in_vain_become_rare() {
        let took = Duration::from_millis(3);
        let mut delay = Delay::new();
        let mut waits = Vec::new();
        for batch in 0..5_000 {
            if let Some(max_wait) = delay.max_wait(took) {
                assert_eq!(max_wait, took * 2);
                waits.push(batch);
                delay.record_wait(false, true);
            }
        }
        assert_eq!(waits, [0, 5, 14, 31, 64, 129, 258, 515, 1_028, 2_053, 3_078, 4_103]);
        while delay.max_wait(took).is_none() {}
        delay.record_wait(true, true);
        assert_eq!(delay.max_wait(Duration::from_secs(1)), Some(MAX_WAIT));
        // Nothing was delayed, so this wait was not in vain.
        delay.record_wait(false, false);
        assert!(delay.max_wait(took).is_some());
    }
}
