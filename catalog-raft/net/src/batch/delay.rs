//! Decides how long a batch waits for more items.
//!
//! **After a batch returns.** Clients that send again after each answer fall into two groups: one is in flight while
//! the other waits. Each batch is then half as large as it could be, at the same cost. So the next batch waits for the
//! clients that have just received their results, as group commit does in databases (PostgreSQL's `commit_delay`,
//! MySQL's `binlog_group_commit_sync_delay`), and the groups merge. It waits up to twice as long as the previous batch
//! took: on a busy machine, a third of the clients need more than once that time.
//!
//! Shoppers who arrive at random also fill a batch that waits, but gain nothing. They differ in that more of them arrive
//! while that batch is in flight. Such a wait was in vain, and makes waits rare.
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
/// How many batches skip the wait after one in vain: at least, and at most.
const SKIPS: (u32, u32) = (2, 1024);
/// So many batches in a row must have had company before one waits. A burst after a stall is no pool of clients.
const CROWDED_BATCHES: u32 = 8;

/// The previous batch, and whether waiting has been worthwhile.
#[derive(Debug)]
pub(super) struct Delay {
    /// Weight of the previous batch, and when it left.
    last_weight: usize,
    last_left: Instant,
    /// The weight that it waited for, if it did.
    last_wanted: Option<usize>,
    crowded: u32,
    /// How many batches still skip the wait, and how many will after the next wait in vain.
    skips: u32,
    next_skips: u32,
    load: Load,
}

impl Delay {
    pub fn new() -> Self {
        let (last_weight, last_wanted, crowded, skips, load) = Default::default();
        Self { last_weight, last_left: Instant::now(), last_wanted, crowded, skips, next_skips: SKIPS.0, load }
    }

    /// Records the batch that leaves.
    pub fn record_batch<T, R, E>(&mut self, batch: &[Box<QueuedItem<T, R, E>>]) {
        self.last_weight = batch.iter().map(|waiting| waiting.weight).sum();
        self.last_left = Instant::now();
    }

    /// Waits before the next batch is taken from the queue.
    pub async fn wait<T, R, E>(&mut self, queue: &Queue<T, R, E>) {
        let queued = queue.lock().weight;
        if queue.limits.gather
            && let Some(wanted) = self.wanted(queued)
        {
            queue.wait_for_weight(wanted, Instant::now() + max_wait(self.last_left.elapsed())).await;
        }
        if queue.limits.few > 0 && self.load.is_high() {
            queue.wait_for_weight(queue.limits.few, self.last_left + APART).await;
        }
    }

    /// The weight to wait for, if any, after `queued` arrived while the previous batch was in flight.
    fn wanted(&mut self, queued: usize) -> Option<usize> {
        if let Some(wanted) = self.last_wanted.take() {
            let is_pool = self.last_weight * 4 >= wanted * 3 && queued * 4 < self.last_weight;
            if is_pool {
                self.next_skips = (self.next_skips / 2).max(SKIPS.0);
            } else {
                (self.skips, self.next_skips) = (self.next_skips, (self.next_skips * 4).min(SKIPS.1));
            }
        }
        let clients = queued + self.last_weight;
        self.crowded = if clients > 1 { self.crowded.saturating_add(1) } else { 0 };
        self.last_wanted = (self.skips == 0 && self.crowded >= CROWDED_BATCHES).then_some(clients);
        self.skips = self.skips.saturating_sub(1);
        self.last_wanted
    }
}

/// How long to wait after a batch that `took` so long.
fn max_wait(took: Duration) -> Duration {
    (took * 2).min(MAX_WAIT)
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
    fn a_wait_is_bounded() {
        assert_eq!(max_wait(Duration::from_millis(3)), Duration::from_millis(6));
        assert_eq!(max_wait(Duration::from_secs(1)), MAX_WAIT);
    }

    #[test]
    fn waits_in_vain_become_rare() {
        let mut delay = Delay { last_weight: 5, ..Delay::new() };
        let waits: Vec<_> = (0..3_000).filter(|_| delay.wanted(5).is_some()).collect();
        assert_eq!(waits, [7, 10, 19, 52, 181, 694, 1_719, 2_744]);
        while delay.wanted(0).is_none() {}
        assert!((0..100).all(|_| delay.wanted(0) == Some(5)), "now all clients travel together");
    }
}
