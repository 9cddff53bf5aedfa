//! While one machine is sick, each order and read succeeds in time at the front ends of all others.

use std::cmp::Reverse;

use super::{CheckResult, broken};
use crate::history::{Final, History, Visit};

pub fn check(history: &History, _: &Final) -> CheckResult {
    match slowest(history) {
        Some(Visit { what, front, start, took, within }) if took > within => broken(
            "serves_during",
            format_args!(
                "at {start:.1?}, {what} took {took:.1?} at frontend-{}, and another front end was slower; {within:?} are allowed",
                front + 1
            ),
        ),
        _ => Ok(()),
    }
}

/// The slowest request, leaving out the front end that did worst.
pub fn slowest(history: &History) -> Option<&Visit> {
    let mut visits: Vec<_> = history.visits.iter().collect();
    visits.sort_by_key(|visit| Reverse(visit.took));
    let sick = visits.first()?.front;
    visits.into_iter().find(|visit| visit.front != sick)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::{super::testing::correct_history, *};

    #[test]
    fn only_one_front_end_may_be_late() {
        let (mut history, end) = correct_history();
        let (start, within) = (Duration::ZERO, Duration::from_secs(3));
        let visit =
            |(front, seconds)| Visit { what: "an order", front, start, took: Duration::from_secs(seconds), within };
        history.visits = [(0, 3), (1, 30), (1, 9), (2, 1)].map(visit).into();
        assert_eq!(check(&history, &end), Ok(()));
        history.visits.push(visit((2, 4)));
        assert!(check(&history, &end).unwrap_err().what.contains("4.0s at frontend-3"));
    }
}
