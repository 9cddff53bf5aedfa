//! A watcher receives all changes in order and once, with all changes of a revision together. A resumed stream
//! continues where it broke. A bookmark does not overtake a change.

use std::collections::BTreeMap;

use super::{CheckResult, broken, replay::Replay};
use crate::history::{Final, History, Item, Revision, WatchRecord, selling::is_held};

pub fn check(history: &History, end: &Final) -> CheckResult {
    let replay = Replay::of(history, end);
    for (watcher, records) in history.watched.iter().enumerate() {
        let mut position = None;
        for record in records {
            position = step(&replay, position, record).or_else(|what| {
                broken("watch", format_args!("watcher {watcher} at {position:?} received {record:?}: {what}"))
            })?;
        }
    }
    Ok(())
}

/// The position after `record`. `None` while the stream promises nothing.
fn step(replay: &Replay, position: Option<Revision>, record: &WatchRecord) -> Result<Option<Revision>, String> {
    match (record, position) {
        (WatchRecord::From(revision), _) => Ok(Some(*revision)),
        (WatchRecord::Compacted, _) => Ok(None),
        (_, None) => Ok(None),
        (WatchRecord::Resumed(after), Some(position)) if *after != position => {
            Err("it had asked for another".to_owned())
        }
        (WatchRecord::Resumed(_), position) => Ok(position),
        (WatchRecord::Changes(revision, _) | WatchRecord::Bookmark(revision), Some(position))
            if *revision < position =>
        {
            Err("that is behind it".to_owned())
        }
        (WatchRecord::Bookmark(revision), Some(position)) => {
            nothing_within(replay, position, *revision)?;
            Ok(Some(*revision))
        }
        (WatchRecord::Changes(revision, _), Some(position)) if *revision == position => {
            Err("for a second time".to_owned())
        }
        (WatchRecord::Changes(revision, changes), Some(position)) => {
            nothing_within(replay, position, *revision - 1)?;
            all_of(replay, *revision, changes)?;
            Ok(Some(*revision))
        }
    }
}

fn nothing_within(replay: &Replay, from: Revision, upto: Revision) -> Result<(), String> {
    match replay.changes(from, upto).first_key_value() {
        None => Ok(()),
        Some((revision, items)) => Err(format!("revision {revision} changed {items:?} and is missing")),
    }
}

fn all_of(replay: &Replay, revision: Revision, changes: &[(Item, i64, u64)]) -> Result<(), String> {
    let mut received: BTreeMap<Item, (i64, u64)> =
        changes.iter().map(|(item, stock, cost)| (*item, (*stock, *cost))).collect();
    if received.len() != changes.len() {
        return Err("an item twice".to_owned());
    }
    // The end of a hold is told here, and to no client.
    received.retain(|item, _| !is_held(*item));
    let changed = replay.changes(revision - 1, revision).remove(&revision).unwrap_or_default();
    if !changed.iter().eq(received.keys()) {
        return Err(format!("{changed:?} changed"));
    }
    for (item, (stock, cost)) in received {
        if replay.stock_at(item, revision) != stock || !replay.may_cost(item, revision, cost) {
            return Err(format!(
                "the stock of {item} was {} then, or its cost another",
                replay.stock_at(item, revision)
            ));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::{super::testing::correct_history, *};

    #[test]
    fn rejects_missing_repeated_partial_late_and_wrong_changes() {
        let (history, end) = correct_history();
        assert_eq!(check(&history, &end), Ok(()));
        let spoils: [fn(&mut Vec<WatchRecord>); 9] = [
            |records| drop(records.remove(1)),
            |records| drop(records.remove(5)),
            |records| records.insert(2, records[1].clone()),
            |records| records.swap(1, 2),
            |records| records[2] = WatchRecord::Changes(6, vec![(1, 0, 10)]),
            |records| records[1] = WatchRecord::Changes(5, vec![(1, 2, 10)]),
            |records| records[4] = WatchRecord::Bookmark(8),
            |records| records[3] = WatchRecord::Resumed(5),
            |records| records[2] = WatchRecord::Changes(6, vec![(1, 0, 10), (2, 6, 20)]),
        ];
        for (at, spoil) in spoils.iter().enumerate() {
            let mut history = history.clone();
            spoil(&mut history.watched[0]);
            assert!(check(&history, &end).is_err(), "{at}");
        }
    }

    #[test]
    fn allows_a_gap_after_compaction() {
        let (mut history, end) = correct_history();
        history.watched[0].splice(1..4, [WatchRecord::From(6)]);
        assert_eq!(check(&history, &end), Ok(()));
    }
}
