//! A correct history that the tests of the checks then damage.

use std::{collections::BTreeMap, time::Duration};

use uuid::Uuid;

use crate::history::{
    Final, History, LedgerOrder, Listing, Operation, Outcome, Read, Repeat, Replica, Sample, WatchRecord, Write,
    selling::{Selling, Sold},
};

pub(super) fn key(n: u128) -> Uuid {
    Uuid::from_u128(n)
}

/// A write. `start` and `end` are in milliseconds.
pub(super) fn write(n: u128, operation: Operation, start: u64, end: u64, outcome: Outcome) -> Write {
    let (start, end) = (Duration::from_millis(start), Duration::from_millis(end));
    Write { key: key(n), operation, start, end, tries: 1, front: 0, outcome }
}

/// Item 1 has 3 units at first, item 2 has 10. Two buys and an order of both items succeed. The next buy finds item 1
/// sold out. Then 5 units are added and one is bought. One buy is refused by a server. Item 2 gets a new cost at the
/// revision of the order.
pub(super) fn correct_history() -> (History, Final) {
    let read = |item, start, revision, quantity| Read {
        item,
        start: Duration::from_millis(start),
        end: Duration::from_millis(start + 2),
        revision,
        quantity,
        cost: if item == 2 && revision >= 6 { 7 } else { item * 10 },
        front: 0,
        linearizable: true,
    };
    let history = History {
        writes: vec![
            write(1, Operation::Buy(1), 0, 10, Outcome::Ok(5)),
            write(2, Operation::Buy(1), 0, 11, Outcome::Ok(5)),
            write(3, Operation::Order(vec![(2, 1), (1, 1), (2, 3)]), 20, 30, Outcome::Ok(6)),
            write(4, Operation::Buy(1), 40, 50, Outcome::OutOfStock(7)),
            write(5, Operation::AddStock(1, 5), 60, 70, Outcome::Ok(8)),
            write(6, Operation::Buy(1), 65, 80, Outcome::Ok(9)),
            write(7, Operation::Buy(2), 65, 66, Outcome::Refused),
            write(8, Operation::SetCost(2, 7), 20, 30, Outcome::Ok(6)),
        ],
        reads: vec![read(1, 12, 5, 1), read(1, 35, 7, 0), read(2, 40, 6, 6), read(1, 90, 9, 4), read(2, 95, 6, 6)],
        listings: vec![Listing {
            of: vec![1, 2],
            start: Duration::from_millis(91),
            end: Duration::from_millis(94),
            revision: 9,
            books: vec![(1, 4, 10), (2, 6, 7)],
            front: 0,
            linearizable: true,
        }],
        repeats: vec![Repeat { key: key(1), server: "frontend-2".to_owned(), outcome: Outcome::Ok(5) }],
        watched: vec![vec![
            WatchRecord::From(4),
            WatchRecord::Changes(5, vec![(1, 1, 10)]),
            WatchRecord::Changes(6, vec![(1, 0, 10), (2, 6, 7)]),
            WatchRecord::Resumed(6),
            WatchRecord::Bookmark(7),
            WatchRecord::Changes(8, vec![(1, 5, 10)]),
            WatchRecord::Changes(9, vec![(1, 4, 10)]),
        ]],
        samples: ["catalog-1", "catalog-2"]
            .map(|name| Sample { name: name.to_owned(), applied: 7, state_hash: "77aa".to_owned() })
            .to_vec(),
        unexpected: Vec::new(),
        unserved: Vec::new(),
        refused: 1,
        unknown: 0,
        selling: Selling::default(),
        ..History::default()
    };
    let order = |n, revision, lines: &[(u64, u64)]| LedgerOrder { key: key(n), revision, lines: lines.to_vec() };
    let ledger =
        vec![order(1, 5, &[(1, 1)]), order(2, 5, &[(1, 1)]), order(3, 6, &[(1, 1), (2, 4)]), order(6, 9, &[(1, 1)])];
    let replica = |name: &str| Replica {
        name: name.to_owned(),
        applied: 9,
        state_hash: "9f0c".to_owned(),
        stock: BTreeMap::from([(1, 4), (2, 6)]),
        costs: BTreeMap::from([(1, 10), (2, 7)]),
        ledger: ledger.clone(),
        sold: Sold::default(),
    };
    let replicas = ["catalog-1", "catalog-2", "catalog-3"].map(replica).to_vec();
    let (initial, costs) = (BTreeMap::from([(1, 3), (2, 10)]), BTreeMap::from([(1, 10), (2, 20)]));
    (history, Final { initial, costs, ledger, replicas, ..Final::default() })
}

/// Damages all ledgers in the same way.
pub(super) fn spoil_ledgers(end: &mut Final, spoil: impl Fn(&mut Vec<LedgerOrder>)) {
    spoil(&mut end.ledger);
    for replica in &mut end.replicas {
        spoil(&mut replica.ledger);
    }
}
