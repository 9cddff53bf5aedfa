//! A write that is sent after another one was answered has the greater revision.

use super::{CheckResult, broken};
use crate::history::{Final, History};

pub fn check(history: &History, _: &Final) -> CheckResult {
    let decided = || history.writes.iter().filter_map(|write| Some((write, write.decided_at()?)));
    let mut by_end: Vec<_> = decided().collect();
    by_end.sort_by_key(|(write, _)| write.end);
    let mut by_start: Vec<_> = decided().collect();
    by_start.sort_by_key(|(write, _)| write.start);
    let mut answered = by_end.into_iter().peekable();
    let mut newest = None;
    for (write, revision) in by_start {
        while let Some(before) = answered.next_if(|(before, _)| before.end < write.start) {
            newest = newest.max(Some((before.1, before.0.key)));
        }
        if let Some((before, key)) = newest.filter(|(before, _)| *before >= revision) {
            return broken(
                "real_time",
                format_args!("{key} was answered at revision {before} before {write:?} was sent"),
            );
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::{super::testing::correct_history, *};
    use crate::history::Outcome;

    #[test]
    fn rejects_a_later_write_with_a_smaller_revision() {
        let (mut history, end) = correct_history();
        assert_eq!(check(&history, &end), Ok(()));
        history.writes[3].outcome = Outcome::OutOfStock(6);
        assert!(check(&history, &end).is_err());
    }
}
