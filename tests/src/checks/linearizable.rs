//! For each item, one order of all writes and linearizable reads explains all answers, and each takes effect between
//! its request and its answer. Revisions in answers only guide the search; they prove nothing.
//!
//! An order of several lines counts as a separate purchase of each item. That all lines take effect together is the
//! property `all_or_none`. If such an order is refused, it is unknown which item was short, so it is left out.

use std::collections::BTreeMap;

use super::{CheckResult, broken, replay};
use crate::history::{Final, History, Item, Operation, Outcome};

mod search;

use search::{Found, Model, Op, search};

/// Most steps of the search for one item. They take a few seconds. An undecided search is a violation too.
const BUDGET: usize = 20_000_000;

/// Position of reads among the operations of one revision: last, because a read sees the whole revision.
const LOOKS: u64 = 5;

/// The state of an item as clients see it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
struct Book {
    stock: i64,
    cost: u64,
}

/// An operation on an item, with its answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Action {
    /// Units taken, or added if negative, and whether it succeeded.
    Take(i64, bool),
    SetCost(u64),
    Look(Book),
}

impl Model for Book {
    type Action = Action;

    fn after(&self, action: &Action) -> Option<Self> {
        match *action {
            Action::Take(units, true) if units <= self.stock => Some(Self { stock: self.stock - units, ..*self }),
            Action::Take(units, false) if units > self.stock => Some(*self),
            Action::Take(..) => None,
            Action::SetCost(cost) => Some(Self { cost, ..*self }),
            Action::Look(book) => (book == *self).then_some(*self),
        }
    }
}

pub fn check(history: &History, end: &Final) -> CheckResult {
    for (item, ops) in by_item(history, end) {
        let Some(stock) = end.initial.get(&item).copied() else { continue };
        let initial = Book { stock, cost: end.costs.get(&item).copied().unwrap_or_default() };
        match search(initial, &ops, BUDGET) {
            Found::Order => {}
            Found::None(deepest) => {
                let ops = ops.len();
                return broken(
                    "linearizable",
                    format_args!(
                        "no order of the {ops} operations on item {item} explains their answers; as far as could be: {deepest}"
                    ),
                );
            }
            Found::Undecided => {
                let ops = ops.len();
                return broken(
                    "linearizable",
                    format_args!("undecided for the {ops} operations on item {item} after {BUDGET} steps"),
                );
            }
        }
    }
    Ok(())
}

fn by_item(history: &History, end: &Final) -> BTreeMap<Item, Vec<Op<Action>>> {
    let mut ops: BTreeMap<Item, Vec<Op<Action>>> = BTreeMap::new();
    let replay = replay::Replay::of(history, end);
    let placed: BTreeMap<_, _> = end.ledger.iter().map(|order| (order.key, order.revision)).collect();
    let last = history.writes.iter().map(|write| write.end).chain(history.looks().map(|read| read.end)).max();
    for write in &history.writes {
        // An unknown write may have taken effect at any time or never. For orders, the ledger tells.
        let (revision, granted, end) = match write.outcome {
            Outcome::Ok(revision) => (revision, true, Some(write.end)),
            Outcome::OutOfStock(revision) => (revision, false, Some(write.end)),
            Outcome::Refused => continue,
            Outcome::Unknown => match placed.get(&write.key) {
                Some(revision) => (*revision, true, last),
                None if write.is_order() => continue,
                None => (u64::MAX, true, None),
            },
        };
        let items = write.items();
        if !granted && items.len() > 1 {
            continue;
        }
        for item in items {
            let action = match &write.operation {
                Operation::SetCost(_, cost) => Action::SetCost(*cost),
                Operation::AddStock(_, delta) => Action::Take(-delta, granted),
                _ => Action::Take(i64::try_from(write.units()[&item]).unwrap_or(i64::MAX), granted),
            };
            // Likely order within a revision: additions, purchases, refusals, new costs, and last the cost that a later
            // read saw.
            let place = match action {
                Action::Take(units, true) => u64::from(units > 0),
                Action::Take(..) => 2,
                Action::SetCost(cost) => 3 + u64::from(replay.seen_cost(item, revision) == Some(cost)),
                Action::Look(_) => LOOKS,
            };
            ops.entry(item).or_default().push(Op { start: write.start, end, hint: (revision, place), action });
        }
    }
    for read in history.looks().filter(|read| read.linearizable) {
        let action = Action::Look(Book { stock: read.quantity, cost: read.cost });
        let hint = (replay.changed_last(read.item, read.revision), LOOKS);
        ops.entry(read.item).or_default().push(Op { start: read.start, end: Some(read.end), hint, action });
    }
    ops
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::{
        super::testing::{correct_history, key, write},
        *,
    };
    use crate::history::LedgerOrder;

    #[test]
    fn rejects_a_linearizable_read_of_the_past() {
        let (mut history, end) = correct_history();
        assert_eq!(check(&history, &end), Ok(()));
        // The answer of a lagging replica. The write of revision 9 was acknowledged at 80 ms.
        (history.reads[3].revision, history.reads[3].quantity) = (8, 5);
        assert!(check(&history, &end).is_err());
        history.reads[3].linearizable = false;
        assert_eq!(check(&history, &end), Ok(()));
    }

    #[test]
    fn rejects_a_purchase_of_what_was_sold_out() {
        let (mut history, end) = correct_history();
        history.writes[3].outcome = Outcome::Ok(7);
        assert!(check(&history, &end).is_err());
    }

    #[test]
    fn rejects_a_refusal_when_there_was_enough() {
        let (mut history, end) = correct_history();
        // Sent before the five units were added, it could be right. Sent later it cannot.
        history.writes[5].outcome = Outcome::OutOfStock(9);
        history.writes[5].start = Duration::from_millis(75);
        history.reads.clear();
        assert!(check(&history, &end).is_err());
    }

    #[test]
    fn an_unknown_write_may_have_taken_effect_late_or_never() {
        let (mut history, end) = correct_history();
        history.writes.push(write(20, Operation::AddStock(1, 2), 100, 110, Outcome::Unknown));
        assert_eq!(check(&history, &end), Ok(()));
        let mut late = history.reads[3];
        (late.start, late.end, late.quantity) = (Duration::from_millis(900), Duration::from_millis(910), 6);
        history.reads.push(late);
        assert_eq!(check(&history, &end), Ok(()));
        // Once a read has seen it, later reads must see it too.
        (late.start, late.end, late.quantity) = (Duration::from_millis(920), Duration::from_millis(930), 4);
        history.reads.push(late);
        assert!(check(&history, &end).is_err());
    }

    #[test]
    fn an_unknown_order_took_effect_if_it_was_placed_and_not_otherwise() {
        let (mut history, mut end) = correct_history();
        history.writes.push(write(21, Operation::Buy(1), 100, 110, Outcome::Unknown));
        assert_eq!(check(&history, &end), Ok(()));
        let mut seen = history.reads[3];
        (seen.start, seen.end, seen.quantity) = (Duration::from_millis(120), Duration::from_millis(130), 3);
        history.reads.push(seen);
        assert!(check(&history, &end).is_err(), "it was not placed, and yet seen");
        end.ledger.push(LedgerOrder { key: key(21), revision: 10, lines: vec![(1, 1)] });
        assert_eq!(check(&history, &end), Ok(()));
        // There was stock all the time, so this refusal is wrong.
        history.writes.push(write(22, Operation::Buy(1), 100, 140, Outcome::OutOfStock(11)));
        assert!(check(&history, &end).is_err());
    }
}
