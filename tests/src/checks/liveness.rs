//! After the faults all servers serve in time, all writes have a known outcome, and no client got an unexpected answer.
//! The other checks need known outcomes.

use super::{CheckResult, broken};
use crate::history::{
    Final, History, Outcome,
    selling::{Ask, Reply},
};

pub fn check(history: &History, _: &Final) -> CheckResult {
    if let Some(unserved) = history.unserved.first() {
        return broken("liveness", format_args!("{unserved} (and {} more)", history.unserved.len() - 1));
    }
    if let Some(unexpected) = history.unexpected.first() {
        return broken("liveness", format_args!("{unexpected} (and {} more)", history.unexpected.len() - 1));
    }
    let cancelled =
        |id| history.selling.asked.iter().any(|asked| asked.id == id && asked.ask == Ask::Cancel && asked.is_decided());
    let mut unsettled = history.selling.asked.iter().filter(|asked| asked.reply == Reply::Unknown);
    if let Some(asked) = unsettled.find(|asked| !cancelled(asked.id)) {
        return broken("liveness", format_args!("unknown after all: {asked:?}"));
    }
    let mut unknown = history.writes.iter().filter(|write| write.outcome == Outcome::Unknown);
    match unknown.next() {
        None => Ok(()),
        Some(write) => broken("liveness", format_args!("unknown after all: {write:?} (and {} more)", unknown.count())),
    }
}

#[cfg(test)]
mod tests {
    use super::{super::testing::correct_history, *};

    #[test]
    fn rejects_unknown_outcomes_and_unexpected_answers() {
        let (mut history, end) = correct_history();
        assert_eq!(check(&history, &end), Ok(()));
        history.writes[2].outcome = Outcome::Unknown;
        assert!(check(&history, &end).is_err());
        let (mut history, end) = correct_history();
        history.unserved.push("order-1 did not serve".to_owned());
        assert!(check(&history, &end).is_err());
        let (mut history, end) = correct_history();
        history.unexpected.push("status 500".to_owned());
        assert!(check(&history, &end).is_err());
    }
}
