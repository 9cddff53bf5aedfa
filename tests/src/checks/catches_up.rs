//! A replica catches up within twice the time that its link needs for the data.

use super::{CheckResult, broken};
use crate::{
    history::{CatchUp, Final, History},
    net::sending_time,
};

pub fn check(history: &History, _: &Final) -> CheckResult {
    for &CatchUp { target, rate, took, grace } in &history.catch_ups {
        let bytes = history.imports.iter().filter(|batch| batch.revision <= target).map(|batch| batch.bytes).sum();
        if bytes == 0 {
            return broken("catches_up", "nothing was imported while the replica was down");
        }
        let needed = sending_time(bytes, rate);
        if took.is_none_or(|took| took > needed * 2 + grace) {
            let result = took.map_or_else(|| "did not catch up".to_owned(), |took| format!("took {took:.1?}"));
            return broken(
                "catches_up",
                format_args!("its link needs {needed:.1?} for {bytes} bytes, but a replica {result}"),
            );
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::history::ImportedBatch;

    #[test]
    fn allows_twice_the_time_of_the_missed_batches() {
        let passes = |target, seconds: Option<u64>| {
            let imports = [5, 6, 7].map(|revision| ImportedBatch { revision, bytes: 2_000 }).into();
            let catch_up =
                CatchUp { target, rate: 1_000, took: seconds.map(Duration::from_secs), grace: Duration::ZERO };
            check(&History { imports, catch_ups: vec![catch_up], ..History::default() }, &Final::default()).is_ok()
        };
        assert!(passes(6, Some(8)));
        assert!(!passes(6, Some(9)));
        assert!(!passes(6, None));
        assert!(!passes(4, Some(0)));
    }
}
