//! The promises about holds, stock counts, prices, returns, cancellations and limits. Each check says how much it has
//! looked at, since one that found nothing to look at proves nothing.

use std::collections::BTreeMap;

use super::Violation;
use crate::history::{Final, History};

pub mod cancel;
pub mod conservation;
pub mod counts;
pub mod holds;
pub mod holds_end;
pub mod holds_last;
mod levels;
pub mod limits;
mod lives;
pub mod no_false_refusal;
pub mod price_guard;
pub mod repeats;
pub mod replaced;
pub mod returns;
pub mod same_everywhere;
#[cfg(test)]
mod testing;
mod times;

use lives::Facts;

/// How much a check has looked at, or what is broken.
type Judged = Result<u64, Violation>;

type Check = fn(&Facts<'_>) -> Judged;

/// All checks, by the names that a report has them under.
const ALL: [(&str, Check); 13] = [
    ("conservation", conservation::check),
    ("counts", counts::check),
    ("replaced", replaced::check),
    ("holds", holds::check),
    ("holds_last", holds_last::check),
    ("holds_end", holds_end::check),
    ("no_false_refusal", no_false_refusal::check),
    ("returns", returns::check),
    ("cancel", cancel::check),
    ("limits", limits::check),
    ("price_guard", price_guard::check),
    ("no_double", repeats::check),
    ("replicas_agree", same_everywhere::check),
];

/// The broken promises, and how much each check has looked at. Both are empty if no customer held anything.
pub fn judge(history: &History, end: &Final) -> (Vec<Violation>, BTreeMap<&'static str, u64>) {
    let (mut violations, mut judged) = (Vec::new(), BTreeMap::new());
    if history.selling.asked.is_empty() {
        return (violations, judged);
    }
    let facts = Facts::of(history, end);
    for (name, check) in ALL {
        match check(&facts) {
            Ok(count) => _ = judged.insert(name, count),
            Err(violation) => violations.push(violation),
        }
    }
    (violations, judged)
}

#[cfg(test)]
mod tests {
    use super::{judge, testing::correct};

    #[test]
    fn a_correct_history_has_no_violations_and_is_looked_at_by_all_checks() {
        let (history, end) = correct();
        let (violations, judged) = judge(&history, &end);
        assert_eq!(violations, []);
        assert!(judged.len() == super::ALL.len() && judged.values().all(|count| *count > 0), "{judged:?}");
    }
}
