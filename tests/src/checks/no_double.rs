//! The ledger has no order twice, no order that no client sent, and no refused order. A repeated write gets the first
//! answer again, from any server.

use std::collections::{HashMap, HashSet};

use super::{CheckResult, broken, ledgers};
use crate::history::{Final, History, Outcome};

pub fn check(history: &History, end: &Final) -> CheckResult {
    let writes: HashMap<_, _> = history.writes.iter().map(|write| (write.key, write)).collect();
    if writes.len() != history.writes.len() {
        return broken("no_double", "the history itself has a key twice");
    }
    for repeat in &history.repeats {
        match writes.get(&repeat.key) {
            Some(write) if write.outcome == repeat.outcome => {}
            first => return broken("no_double", format_args!("{repeat:?} differs from the first answer: {first:?}")),
        }
    }
    for (whose, ledger) in ledgers(end) {
        let mut seen = HashSet::new();
        for order in ledger {
            if !seen.insert(order.key) {
                return broken("no_double", format_args!("twice in the ledger of {whose}: {order:?}"));
            }
            let Some(write) = writes.get(&order.key).filter(|write| write.is_order()) else {
                return broken("no_double", format_args!("in the ledger of {whose}, sent by no client: {order:?}"));
            };
            if matches!(write.outcome, Outcome::OutOfStock(_) | Outcome::Refused) {
                return broken("no_double", format_args!("refused, and yet in the ledger of {whose}: {write:?}"));
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::{
        super::testing::{correct_history, key, spoil_ledgers},
        *,
    };

    #[test]
    fn rejects_another_answer_to_a_repetition() {
        let (mut history, end) = correct_history();
        history.repeats[0].outcome = Outcome::Ok(9);
        assert!(check(&history, &end).is_err());
    }

    #[test]
    fn rejects_an_order_placed_twice() {
        let (history, mut end) = correct_history();
        assert_eq!(check(&history, &end), Ok(()));
        spoil_ledgers(&mut end, |ledger| ledger.push(ledger[0].clone()));
        assert!(check(&history, &end).is_err());
    }

    #[test]
    fn rejects_an_order_that_no_client_sent() {
        let (history, mut end) = correct_history();
        spoil_ledgers(&mut end, |ledger| ledger[0].key = key(99));
        assert!(check(&history, &end).is_err());
    }

    #[test]
    fn rejects_an_order_that_was_refused() {
        // Keys 4 and 7: out of stock, and refused by a server.
        for refused in [4, 7] {
            let (history, mut end) = correct_history();
            let mut order = end.ledger[0].clone();
            order.key = key(refused);
            end.replicas[2].ledger.push(order);
            assert!(check(&history, &end).is_err(), "{refused}");
        }
    }
}
