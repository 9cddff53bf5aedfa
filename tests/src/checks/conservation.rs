//! On each replica and for each item: initial stock + applied changes of stock − units in the ledger = stock.

use std::collections::BTreeMap;

use super::{CheckResult, broken};
use crate::history::{Final, History, Operation, Outcome};

pub fn check(history: &History, end: &Final) -> CheckResult {
    let mut supplied = end.initial.clone();
    for write in &history.writes {
        if let (Operation::AddStock(item, delta), Outcome::Ok(_)) = (&write.operation, write.outcome) {
            *supplied.entry(*item).or_default() += delta;
        }
    }
    for replica in &end.replicas {
        let mut sold: BTreeMap<u64, i64> = BTreeMap::new();
        for (item, units) in replica.ledger.iter().flat_map(|order| &order.lines) {
            *sold.entry(*item).or_default() += i64::try_from(*units).unwrap_or(i64::MAX);
        }
        let items = supplied.keys().chain(sold.keys()).chain(replica.stock.keys());
        for item in items {
            let of = |map: &BTreeMap<u64, i64>| map.get(item).copied().unwrap_or_default();
            let (supplied, sold, stock) = (of(&supplied), of(&sold), of(&replica.stock));
            if supplied - sold != stock {
                let name = &replica.name;
                let what = format!("item {item} at {name}: {supplied} supplied, {sold} sold, {stock} in stock");
                return broken("conservation", what);
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::{super::testing::correct_history, *};

    #[test]
    fn rejects_units_that_vanish_or_appear() {
        let (history, mut end) = correct_history();
        assert_eq!(check(&history, &end), Ok(()));
        *end.replicas[2].stock.get_mut(&2).unwrap() += 1;
        assert!(check(&history, &end).is_err());
    }

    #[test]
    fn rejects_a_delta_that_took_effect_twice() {
        let (history, mut end) = correct_history();
        for replica in &mut end.replicas {
            *replica.stock.get_mut(&1).unwrap() += 5;
        }
        assert!(check(&history, &end).is_err());
    }

    #[test]
    fn rejects_a_sale_missing_from_the_ledger() {
        let (history, mut end) = correct_history();
        end.replicas[0].ledger.pop();
        assert!(check(&history, &end).is_err());
    }

    #[test]
    fn rejects_a_lost_delta_and_an_unknown_item() {
        let (mut history, end) = correct_history();
        history.writes[4].outcome = Outcome::Unknown;
        assert!(check(&history, &end).is_err());
        let (history, mut end) = correct_history();
        end.replicas[0].stock.insert(77, 1);
        assert!(check(&history, &end).is_err());
    }
}
