//! The bytes that the unfinished requests of one listener may have together, in their heads and bodies.
//!
//! When the budget is used up, the request that has made no progress for longest is evicted. Refusing newcomers instead
//! would let stalled clients keep everybody else out, and making them wait could leave all requests half received.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    task::{Context, Poll, Waker},
};

use super::MAX_BODY;

/// The size of a budget, in bytes as they were received.
const TOTAL: usize = 32 << 20;
/// The part of a budget that requests longer than [`MAX_BODY`] cannot take, so that imports leave room for orders.
const RESERVE: usize = 4 << 20;
/// A head or body of up to this many bytes needs no share: the limit on connections bounds those. Shares also grow in
/// steps of this size, so that a trickle of single bytes does not count as progress.
pub const FREE: usize = 8 << 10;

/// One listener's budget. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub struct Budget(Arc<Mutex<Shares>>);

#[derive(Debug, Default)]
struct Shares {
    used: usize,
    /// Counts up with each new share and each growth. Its values serve as ids and as times.
    clock: u64,
    /// The shares that have not been evicted, by id.
    held: BTreeMap<u64, Held>,
}

#[derive(Debug, Default)]
struct Held {
    bytes: usize,
    /// When the share last grew. `None` if evicting it would free nothing, because it is empty or complete.
    grown: Option<u64>,
    waker: Option<Waker>,
}

/// The part of a [`Budget`] that one head or body takes, until this value is dropped.
#[derive(Debug)]
pub struct Share {
    budget: Budget,
    id: u64,
}

impl Budget {
    /// Opens an empty share.
    pub fn share(&self) -> Share {
        let mut shares = self.lock();
        shares.clock += 1;
        let id = shares.clock;
        shares.held.insert(id, Held::default());
        Share { budget: self.clone(), id }
    }

    fn lock(&self) -> MutexGuard<'_, Shares> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Shares {
    fn remove(&mut self, id: u64) -> Option<Waker> {
        let held = self.held.remove(&id)?;
        self.used -= held.bytes;
        held.waker
    }

    fn stalled_longest(&self) -> Option<u64> {
        self.held.iter().filter_map(|(id, held)| Some((held.grown?, *id))).min().map(|(_, id)| id)
    }
}

impl Share {
    /// Grows the share to at least `bytes`, and evicts other shares to make room. If that is not enough, this share is
    /// evicted.
    pub fn grow_to(&self, bytes: usize) {
        let bytes = bytes.next_multiple_of(FREE);
        let shares = &mut *self.budget.lock();
        let Some(held) = shares.held.get_mut(&self.id).filter(|held| held.bytes < bytes) else { return };
        shares.clock += 1;
        shares.used += bytes - held.bytes;
        held.bytes = bytes;
        held.grown = Some(shares.clock);
        let limit = if bytes > MAX_BODY { TOTAL - RESERVE } else { TOTAL };
        while shares.used > limit
            && let Some(id) = shares.stalled_longest()
        {
            if let Some(waker) = shares.remove(id) {
                waker.wake();
            }
        }
    }

    /// Protects the share from eviction, because its request has arrived and may already take effect.
    pub(super) fn complete(&self) {
        if let Some(held) = self.budget.lock().held.get_mut(&self.id) {
            held.grown = None;
        }
    }

    /// Ready once the share has been evicted. Its holder must then free the bytes at once.
    pub fn poll_evicted(&self, cx: &Context<'_>) -> Poll<()> {
        let mut shares = self.budget.lock();
        let Some(held) = shares.held.get_mut(&self.id) else { return Poll::Ready(()) };
        held.waker = Some(cx.waker().clone());
        Poll::Pending
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        let _waker = self.budget.lock().remove(self.id);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const QUARTER: usize = (TOTAL - RESERVE) / 4;

    fn grown(budget: &Budget, bytes: usize) -> Share {
        let share = budget.share();
        share.grow_to(bytes);
        share
    }

    fn is_evicted(share: &Share) -> bool {
        share.poll_evicted(&Context::from_waker(Waker::noop())).is_ready()
    }

    #[test]
    fn the_share_that_has_stalled_longest_makes_room_although_it_trickles() {
        let budget = Budget::default();
        let empty = budget.share();
        let shares = [QUARTER / 2, QUARTER - 9, QUARTER, QUARTER].map(|bytes| grown(&budget, bytes));
        shares[0].grow_to(QUARTER);
        shares[1].grow_to(QUARTER - 8);
        let newcomer = grown(&budget, QUARTER);
        assert_eq!(shares.each_ref().map(is_evicted), [false, true, false, false]);
        assert!(!is_evicted(&newcomer) && !is_evicted(&empty));
    }

    #[test]
    fn complete_requests_stay_and_leave_room_for_orders() {
        let budget = Budget::default();
        let imports = [QUARTER; 4].map(|bytes| grown(&budget, bytes));
        imports.iter().for_each(Share::complete);
        assert!(is_evicted(&grown(&budget, MAX_BODY + 1)));
        assert!(!is_evicted(&grown(&budget, MAX_BODY)));
        assert!(!imports.iter().any(is_evicted));
        drop(imports);
        assert!(!is_evicted(&grown(&budget, TOTAL - RESERVE)));
    }
}
