//! An order is refused only if an item of it can have been out of stock at that revision.

use super::{CheckResult, broken, replay::Replay};
use crate::history::{Final, History, Operation, Outcome};

pub fn check(history: &History, end: &Final) -> CheckResult {
    let replay = Replay::of(history, end);
    for write in &history.writes {
        let Outcome::OutOfStock(revision) = write.outcome else { continue };
        let short = |item, units: i64| units > replay.least_within(item, revision);
        let was_short = match &write.operation {
            Operation::AddStock(item, delta) => short(*item, -delta),
            Operation::SetCost(..) => false,
            _ => write.units().into_iter().any(|(item, units)| short(item, i64::try_from(units).unwrap_or(i64::MAX))),
        };
        if !was_short {
            return broken("no_false_refusal", format_args!("there was enough for {write:?}"));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::{super::testing::correct_history, *};

    #[test]
    fn rejects_a_refusal_with_enough_in_stock() {
        let (mut history, end) = correct_history();
        assert_eq!(check(&history, &end), Ok(()));
        history.writes[3].outcome = Outcome::OutOfStock(9);
        assert!(check(&history, &end).is_err());
        history.writes[3].operation = Operation::AddStock(1, -6);
        assert_eq!(check(&history, &end), Ok(()));
        history.writes[3].operation = Operation::AddStock(1, -4);
        assert!(check(&history, &end).is_err());
    }
}
