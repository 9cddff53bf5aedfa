//! While a majority of the machines is healthy and connected, each order and read succeeds in time on each of them.

use super::{CheckResult, broken};
use crate::history::{Final, History, Visit};

pub fn check(history: &History, _: &Final) -> CheckResult {
    match slowest(history) {
        Some(Visit { what, front, start, took, within }) if took > within => broken(
            "serves_during",
            format_args!("at {start:.1?}, {what} took {took:.1?} at frontend-{}; {within:?} are allowed", front + 1),
        ),
        _ => Ok(()),
    }
}

/// The slowest request on the machines that must serve.
pub fn slowest(history: &History) -> Option<&Visit> {
    history
        .visits
        .iter()
        .filter(|visit| !history.excused.contains(&(visit.front as u64 + 1)))
        .max_by_key(|visit| visit.took)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::{super::testing::correct_history, *};

    #[test]
    fn only_an_excused_machine_may_be_late() {
        let (mut history, end) = correct_history();
        let (start, within) = (Duration::ZERO, Duration::from_secs(3));
        let visit =
            |(front, seconds)| Visit { what: "an order", front, start, took: Duration::from_secs(seconds), within };
        history.visits = [(0, 3), (1, 30), (1, 9), (2, 1)].map(visit).into();
        assert!(check(&history, &end).unwrap_err().what.contains("30.0s at frontend-2"));
        history.excused = vec![2];
        assert_eq!(check(&history, &end), Ok(()));
        history.visits.push(visit((2, 4)));
        assert!(check(&history, &end).unwrap_err().what.contains("4.0s at frontend-3"));
    }
}
