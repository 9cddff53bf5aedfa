//! Searches for an order of concurrent operations that explains their answers: the algorithm of Wing and Gong ("Testing
//! and verifying concurrent objects", 1993) with the cache of Lowe ("Testing for linearizability", 2017), as in
//! Porcupine.
//!
//! An operation can come next if it was sent before any remaining operation was answered. The search remembers each
//! state it has tried, with the set of placed operations. A set is the sum of random 128-bit numbers, one per
//! operation, so two sets are confused with a chance of about 2^-100.

use std::{collections::HashSet, hash::Hash, time::Duration};

use rand::{RngExt, SeedableRng, rngs::StdRng};

pub(super) trait Model: Copy + Eq + Hash + std::fmt::Debug {
    /// An operation with its answer.
    type Action: std::fmt::Debug;

    /// The object after `action`, if that answer is possible.
    fn after(&self, action: &Self::Action) -> Option<Self>;
}

/// An operation with its times.
#[derive(Debug, Clone)]
pub(super) struct Op<D> {
    pub start: Duration,
    /// When it was answered. An unanswered operation may take effect at any time or never.
    pub end: Option<Duration>,
    /// Its likely position. Candidates are tried in this order.
    pub hint: (u64, u64),
    pub action: D,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Found {
    Order,
    /// There is no order. The text describes the longest attempt.
    None(String),
    /// The search needs more steps than allowed.
    Undecided,
}

/// A placed operation, and the state before it.
struct Placed<M> {
    op: usize,
    before: M,
}

/// The remaining operations by start, as a linked list.
struct Waiting {
    next: Vec<usize>,
    prev: Vec<usize>,
}

impl Waiting {
    /// A list of `count` operations. The index `count` is the end of the list.
    fn new(count: usize) -> Self {
        let around = |at: usize| if at == 0 { count } else { at - 1 };
        Self { next: (1..=count).chain([0]).collect(), prev: (0..=count).map(around).collect() }
    }

    fn remove(&mut self, op: usize) {
        let (prev, next) = (self.prev[op], self.next[op]);
        self.next[prev] = next;
        self.prev[next] = prev;
    }

    fn put_back(&mut self, op: usize) {
        let (prev, next) = (self.prev[op], self.next[op]);
        self.next[prev] = op;
        self.prev[next] = op;
    }
}

/// Searches for an order of `ops` that begins with `initial`, in at most `budget` steps.
pub(super) fn search<M: Model>(initial: M, ops: &[Op<M::Action>], budget: usize) -> Found {
    let mut order: Vec<&Op<M::Action>> = ops.iter().collect();
    order.sort_by_key(|op| op.start);
    let mut waiting = Waiting::new(order.len());
    let mut rng = StdRng::seed_from_u64(0);
    let names: Vec<u128> = order.iter().map(|_| rng.random()).collect();
    let mut unanswered = order.iter().filter(|op| op.end.is_some()).count();
    let (mut state, mut set) = (initial, 0_u128);
    let mut tried = HashSet::new();
    let mut placed: Vec<Placed<M>> = Vec::new();
    let mut deepest = (0, String::new());
    // The last candidate tried at this depth.
    let mut after: Option<((u64, u64), usize)> = None;
    for _ in 0..budget {
        if unanswered == 0 {
            return Found::Order;
        }
        match candidate(&order, &waiting, after) {
            Some(op) => {
                after = Some((order[op].hint, op));
                let Some(next) = state.after(&order[op].action) else { continue };
                let next_set = set.wrapping_add(names[op]);
                if !tried.insert((next_set, next)) {
                    continue;
                }
                placed.push(Placed { op, before: state });
                waiting.remove(op);
                unanswered -= usize::from(order[op].end.is_some());
                (state, set, after) = (next, next_set, None);
            }
            None => {
                if placed.len() >= deepest.0 {
                    let first = order.get(waiting.next[order.len()]);
                    deepest = (placed.len(), format!("{} placed, {state:?}, then {first:?}", placed.len()));
                }
                let Some(Placed { op, before }) = placed.pop() else { return Found::None(deepest.1) };
                waiting.put_back(op);
                unanswered += usize::from(order[op].end.is_some());
                (state, set, after) = (before, set.wrapping_sub(names[op]), Some((order[op].hint, op)));
            }
        }
    }
    Found::Undecided
}

/// The next candidate after `after`, in the order of hints.
fn candidate<D>(order: &[&Op<D>], waiting: &Waiting, after: Option<((u64, u64), usize)>) -> Option<usize> {
    let mut first_answer = Duration::MAX;
    let mut best = None;
    let mut at = waiting.next[order.len()];
    while at != order.len() && order[at].start <= first_answer {
        let key = (order[at].hint, at);
        if after.is_none_or(|after| key > after) && best.is_none_or(|best| key < best) {
            best = Some(key);
        }
        first_answer = first_answer.min(order[at].end.unwrap_or(Duration::MAX));
        at = waiting.next[at];
    }
    best.map(|(_, at)| at)
}

#[cfg(test)]
mod tests;
