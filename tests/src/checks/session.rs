//! A read shows stock and cost of the revision that it names. It is not older than what the same front end had answered
//! or acknowledged about the item before. A list shows each item once, all at one revision.

use std::{collections::BTreeMap, time::Duration};

use super::{CheckResult, broken, greatest_by_then, replay::Replay};
use crate::history::{Final, History, Item, Outcome, Read, Revision};

pub fn check(history: &History, end: &Final) -> CheckResult {
    for listing in &history.listings {
        let mut items: Vec<Item> = listing.books.iter().map(|(item, ..)| *item).collect();
        items.sort_unstable();
        if items != listing.of {
            return broken("session", format_args!("a list without an item, or with one too much: {listing:?}"));
        }
    }
    let replay = Replay::of(history, end);
    let known = Known::of(history);
    for read in history.looks() {
        let (item, revision) = (read.item, read.revision);
        let stock = replay.stock_at(item, revision);
        if stock != read.quantity {
            return broken("session", format_args!("there were {stock} in stock then: {read:?}"));
        }
        if !replay.may_cost(item, revision, read.cost) {
            return broken("session", format_args!("it had another cost then: {read:?}"));
        }
        // A cached answer may name an earlier revision if the item has not changed since.
        if let Some(floor) = known.before(&read)
            && replay.changed(item, revision, floor)
        {
            return broken("session", format_args!("revision {floor} was known before {read:?} began"));
        }
    }
    Ok(())
}

/// For each front end and item, the greatest revision told to a client at each moment.
#[derive(Debug)]
pub struct Known(BTreeMap<(usize, Item), Vec<(Duration, Revision)>>);

impl Known {
    /// Collects what front ends told their clients.
    pub fn of(history: &History) -> Self {
        let mut known: BTreeMap<(usize, Item), Vec<(Duration, Revision)>> = BTreeMap::new();
        for write in &history.writes {
            let Some(revision) = write.decided_at() else { continue };
            let items = write.items();
            // It is unknown which of the items was out of stock.
            if items.len() > 1 && !matches!(write.outcome, Outcome::Ok(_)) {
                continue;
            }
            for item in items {
                known.entry((write.front, item)).or_default().push((write.end, revision));
            }
        }
        for read in history.looks() {
            known.entry((read.front, read.item)).or_default().push((read.end, read.revision));
        }
        known.values_mut().for_each(|moments| greatest_by_then(moments));
        Self(known)
    }

    /// The revision that the read's front end had told about the item before the read began.
    pub fn before(&self, read: &Read) -> Option<Revision> {
        let known = self.0.get(&(read.front, read.item))?;
        let before = known.partition_point(|(answered, _)| *answered < read.start);
        before.checked_sub(1).map(|last| known[last].1)
    }
}

#[cfg(test)]
mod tests {
    use super::{super::testing::correct_history, *};

    type Book = (Item, i64, u64);

    #[test]
    fn rejects_a_stock_that_never_was() {
        let (mut history, end) = correct_history();
        assert_eq!(check(&history, &end), Ok(()));
        history.reads[3].quantity = 5;
        assert!(check(&history, &end).is_err());
    }

    #[test]
    fn rejects_a_list_with_wrong_items_or_of_several_revisions() {
        let spoils: [fn(&mut Vec<Book>); 4] = [
            |books| books.truncate(1),
            |books| books.push((2, 6, 7)),
            |books| books[1] = (2, 10, 20),
            |books| books[0] = (1, 5, 10),
        ];
        for spoil in spoils {
            let (mut history, end) = correct_history();
            spoil(&mut history.listings[0].books);
            assert!(check(&history, &end).is_err(), "{:?}", history.listings);
        }
    }

    #[test]
    fn rejects_a_list_older_than_an_acknowledged_write() {
        let (mut history, end) = correct_history();
        (history.listings[0].revision, history.listings[0].books[0].1) = (8, 5);
        assert!(check(&history, &end).is_err());
        history.listings[0].front = 1;
        assert_eq!(check(&history, &end), Ok(()));
    }

    #[test]
    fn rejects_a_cost_that_never_was() {
        let (mut history, end) = correct_history();
        history.reads[2].cost = 20;
        assert!(check(&history, &end).is_err());
    }

    #[test]
    fn other_front_ends_may_answer_older_revisions() {
        let (mut history, end) = correct_history();
        (history.reads[3].revision, history.reads[3].quantity) = (8, 5);
        history.reads[3].front = 1;
        assert_eq!(check(&history, &end), Ok(()));
    }

    #[test]
    fn rejects_a_stock_older_than_an_acknowledged_write() {
        let (mut history, end) = correct_history();
        (history.reads[3].revision, history.reads[3].quantity) = (8, 5);
        assert!(check(&history, &end).is_err());
    }

    #[test]
    fn rejects_a_stock_older_than_one_shown_before() {
        let (mut history, end) = correct_history();
        history.writes[5].end = Duration::from_millis(500);
        assert_eq!(check(&history, &end), Ok(()));
        let mut older = history.reads[3];
        (older.start, older.revision, older.quantity) = (Duration::from_millis(100), 8, 5);
        history.reads.push(older);
        assert!(check(&history, &end).is_err());
    }
}
