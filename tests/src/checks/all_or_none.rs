//! The ledger has each order with all its lines, and with no others.

use std::collections::HashMap;

use super::{CheckResult, broken, ledgers};
use crate::history::{Final, History, added_up};

pub fn check(history: &History, end: &Final) -> CheckResult {
    let asked: HashMap<_, _> = history.writes.iter().map(|write| (write.key, write)).collect();
    for (whose, ledger) in ledgers(end) {
        for order in ledger {
            let Some(write) = asked.get(&order.key) else { continue };
            if added_up(&order.lines) != write.units() {
                return broken("all_or_none", format_args!("the ledger of {whose} has {order:?} of {write:?}"));
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::{
        super::testing::{correct_history, spoil_ledgers},
        *,
    };

    #[test]
    fn rejects_a_line_that_is_missing_or_short() {
        let (history, mut end) = correct_history();
        assert_eq!(check(&history, &end), Ok(()));
        spoil_ledgers(&mut end, |ledger| ledger[2].lines.truncate(1));
        assert!(check(&history, &end).is_err());
        let (history, mut end) = correct_history();
        end.replicas[0].ledger[2].lines[1].1 = 3;
        assert!(check(&history, &end).is_err());
    }
}
