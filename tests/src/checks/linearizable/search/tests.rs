//! Compares the search with one that tries all orders, on small random histories, correct and wrong ones.

use super::*;

/// A counter that cannot fall below zero.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
struct Counter(i64);

#[derive(Debug, Clone, Copy)]
enum Action {
    Take(bool),
    Look(i64),
}

impl Model for Counter {
    type Action = Action;
    fn after(&self, action: &Action) -> Option<Self> {
        match action {
            Action::Take(granted) if *granted != (self.0 > 0) => None,
            Action::Take(true) => Some(Self(self.0 - 1)),
            Action::Take(false) => Some(*self),
            Action::Look(seen) => (*seen == self.0).then_some(*self),
        }
    }
}

const MS: Duration = Duration::from_millis(1);

fn op(start: u32, end: Option<u32>, hint: u64, action: Action) -> Op<Action> {
    Op { start: MS * start, end: end.map(|end| MS * end), hint: (hint, 0), action }
}

fn exists(state: Counter, left: &[Op<Action>]) -> bool {
    if left.iter().all(|op| op.end.is_none()) {
        return true;
    }
    (0..left.len()).any(|at| {
        let first = left.iter().filter_map(|op| op.end).min().unwrap_or(Duration::MAX);
        let mut rest = left.to_vec();
        let op = rest.remove(at);
        op.start <= first && state.after(&op.action).is_some_and(|next| exists(next, &rest))
    })
}

/// A history of a real counter. Each operation takes effect between its request and its answer.
fn real(rng: &mut StdRng, count: usize) -> Vec<Op<Action>> {
    let mut moments: Vec<u32> = (0..count).map(|_| rng.random_range(10..60)).collect();
    moments.sort_unstable();
    let mut state = Counter(rng.random_range(0..4));
    let initial = state;
    let mut ops = Vec::new();
    for (at, moment) in moments.into_iter().enumerate() {
        let action = if rng.random() { Action::Take(state.0 > 0) } else { Action::Look(state.0) };
        state = state.after(&action).expect("it was answered by the state");
        let end = rng.random_bool(0.9).then(|| moment + rng.random_range(0..12));
        ops.push(op(moment - rng.random_range(0..10), end, at as u64, action));
    }
    ops.push(op(0, Some(1), 0, Action::Look(initial.0)));
    ops
}

#[test]
fn finds_an_order_if_and_only_if_there_is_one() {
    let (mut yes, mut no) = (0, 0);
    for seed in 0..4000 {
        let mut rng = StdRng::seed_from_u64(seed);
        let count = rng.random_range(1..7);
        let mut ops = real(&mut rng, count);
        let Action::Look(initial) = ops[ops.len() - 1].action else { unreachable!("the last one looks") };
        assert_eq!(search(Counter(initial), &ops, usize::MAX), Found::Order, "seed {seed}: {ops:?}");
        // A wrong answer, and wrong hints.
        let at = rng.random_range(0..ops.len());
        ops[at].action = match ops[at].action {
            Action::Take(granted) => Action::Take(!granted),
            Action::Look(seen) => Action::Look(seen + rng.random_range(-1..2)),
        };
        ops.iter_mut().for_each(|op| op.hint.0 = rng.random_range(0..5));
        let expected = exists(Counter(initial), &ops);
        assert_eq!(search(Counter(initial), &ops, usize::MAX) == Found::Order, expected, "seed {seed}: {ops:?}");
        *(if expected { &mut yes } else { &mut no }) += 1;
    }
    assert!(yes > 500 && no > 500, "{yes} with an order, {no} without: neither is tried enough");
}

#[test]
fn reports_a_search_that_exceeds_its_budget() {
    // Forty concurrent operations, and a read of an impossible stock.
    let mut ops: Vec<_> = (0..40).map(|at| op(0, Some(100), at, Action::Take(true))).collect();
    ops.push(op(0, Some(100), 50, Action::Look(-1)));
    assert_eq!(search(Counter(100), &ops, 1000), Found::Undecided);
}

#[test]
fn copes_with_a_long_history_of_one_object() {
    let clients = 64;
    let ops: Vec<_> = (0..100_000_u32)
        .map(|at| {
            let action =
                if at % 5 == 4 { Action::Look(i64::from(80_000 - at / 5 * 4 - 4)) } else { Action::Take(true) };
            op(at, Some(at + clients), u64::from(at), action)
        })
        .collect();
    assert_eq!(search(Counter(80_000), &ops, 1_000_000), Found::Order);
}
