//! A correct history of customers who hold, return and cancel. The tests of the checks then damage it.

use std::{collections::BTreeMap, time::Duration};

use uuid::Uuid;

pub(super) use super::super::testing::key;
use super::judge;
use crate::history::{
    Final, History, Item, Replica, Revision,
    selling::{Ask, Asked, Count, HoldPage, Priced, Reply, Sale, Selling, Shown, Sold, StockRead, Wanted},
};

/// The revision at a time in milliseconds.
fn revision(at: u64) -> Revision {
    10 + at / 100
}

/// Number `n` asks at `at`, in milliseconds, about hold or order `id`.
fn asked(n: u128, id: u128, customer: Option<&str>, ask: Ask, at: u64, reply: Reply) -> Asked {
    let (start, end) = (Duration::from_millis(at), Duration::from_millis(at + 10));
    let (revision, customer) = (Some(revision(at)), customer.map(str::to_owned));
    Asked { key: key(n), id: key(id), customer, ask, replaces: None, start, end, tries: 1, revision, reply }
}

fn wanted(units: u64) -> Vec<Wanted> {
    vec![Wanted { item: 101, units, max_cost: Some(70) }]
}

fn shown(units: u64, at: u64) -> Shown {
    Shown { revision: revision(at), lines: vec![Priced { item: 101, units, cost: 70 }] }
}

/// All 5 units of item 102 are held. The hold is replaced by one for 4, which cannot be replaced by one for 6.
fn replacements() -> [Asked; 3] {
    let hold = |n, units, at, replaces: Option<u128>| {
        let shown = Shown { revision: revision(at), lines: vec![Priced { item: 102, units, cost: 70 }] };
        let ask = Ask::Hold(vec![Wanted { item: 102, units, max_cost: None }], 2);
        Asked { replaces: replaces.map(key), ..asked(n, n, None, ask, at, Reply::Held(shown)) }
    };
    let reply = Reply::Refused("out-of-stock".to_owned(), Some(102));
    [hold(30, 5, 500, None), hold(31, 4, 900, Some(30)), Asked { reply, ..hold(32, 6, 1500, Some(31)) }]
}

/// Of 9 units of item 106, 3 are held. 5 are counted, the hold is bought, and then 7 are counted if there are still 2.
fn counts() -> [Asked; 4] {
    let count = |on_hand, if_on_hand: Option<u64>| {
        Ask::Count(Count { item: 106, on_hand, if_on_hand, overwrite: if_on_hand.is_none(), end_holds: false })
    };
    let shown = |at| Shown { revision: revision(at), lines: vec![Priced { item: 106, units: 3, cost: 70 }] };
    let hold = Ask::Hold(vec![Wanted { item: 106, units: 3, max_cost: None }], 2);
    [
        asked(40, 40, None, hold, 1100, Reply::Held(shown(1100))),
        asked(41, 41, None, count(5, None), 1500, Reply::Done),
        asked(42, 40, None, Ask::BuyHold, 2500, Reply::Order(shown(2500))),
        asked(43, 43, None, count(7, Some(2)), 3500, Reply::Done),
    ]
}

/// Of 20 units of item 101, Ada holds 2 and buys them, and 1 is held and released. Cleo holds 3 for 2 s and forgets
/// them. Bob buys 2 and returns 1. One order is cancelled after it was placed, another one before. 30 units are
/// refused.
pub(super) fn correct() -> (History, Final) {
    let out_of_stock = || Reply::Refused("out-of-stock".to_owned(), Some(101));
    let mut all = vec![
        asked(20, 20, None, Ask::SetLimit(101, 4), 0, Reply::Done),
        asked(1, 1, Some("ada"), Ask::Hold(wanted(2), 2), 100, Reply::Held(shown(2, 100))),
        asked(2, 2, None, Ask::Hold(wanted(1), 2), 300, Reply::Held(shown(1, 300))),
        asked(11, 1, Some("ada"), Ask::BuyHold, 500, Reply::Order(shown(2, 500))),
        asked(12, 2, None, Ask::Release, 700, Reply::Done),
        asked(3, 3, Some("cleo"), Ask::Hold(wanted(3), 2), 900, Reply::Held(shown(3, 900))),
        asked(4, 4, Some("bob"), Ask::Order(wanted(2)), 1100, Reply::Order(shown(2, 1100))),
        asked(14, 4, None, Ask::Return(vec![(101, 1)], true), 1300, Reply::Order(shown(2, 1100))),
        asked(5, 5, None, Ask::Order(wanted(1)), 1500, Reply::Order(shown(1, 1500))),
        asked(15, 5, None, Ask::Cancel, 1700, Reply::Order(shown(1, 1500))),
        asked(17, 7, None, Ask::Cancel, 2100, Reply::Done),
        asked(7, 7, None, Ask::Order(wanted(1)), 2300, Reply::Refused("cancelled".to_owned(), None)),
        asked(6, 6, None, Ask::Order(wanted(30)), 14_100, out_of_stock()),
    ];
    // Somebody always changes something, so there is a leader all the time.
    let costs = (0..100_u64).map(|n| asked(1000 + u128::from(n), 0, None, Ask::SetCost(102, n), n * 200, Reply::Done));
    all.extend(costs.chain(replacements()).chain(counts()));
    let page = |at: u64, ids: &[u128]| HoldPage {
        start: Duration::from_millis(at),
        end: Duration::from_millis(at + 10),
        revision: revision(at),
        after: Uuid::nil(),
        upto: Uuid::max(),
        ids: ids.iter().map(|id| key(*id)).collect(),
    };
    let stock = |at, available, held| StockRead {
        server: "frontend-1".to_owned(),
        item: 101,
        revision: revision(at),
        available,
        held,
    };
    let selling = Selling {
        asked: all,
        repeats: vec![(key(6), out_of_stock())],
        pages: vec![page(2000, &[3, 31, 40]), page(15_000, &[])],
        stocks: vec![stock(2000, 14, 3), stock(14_500, 17, 0), StockRead { item: 106, ..stock(2000, 2, 3) }],
        ..Selling::default()
    };
    let sale = |id, customer: Option<&str>, units, at, returned: &[(Item, u64)]| Sale {
        id: key(id),
        revision: revision(at),
        customer: customer.map(str::to_owned),
        lines: shown(units, at).lines,
        returned: returned.iter().copied().collect(),
    };
    let sales = vec![
        sale(1, Some("ada"), 2, 500, &[]),
        sale(4, Some("bob"), 2, 1100, &[(101, 1)]),
        sale(5, None, 1, 1500, &[(101, 1)]),
        Sale { lines: vec![Priced { item: 106, units: 3, cost: 70 }], ..sale(40, None, 3, 2500, &[]) },
    ];
    let sold = Sold {
        sales: sales.clone(),
        holds: Vec::new(),
        stock: BTreeMap::from([(101, (17, 0)), (102, (5, 0)), (106, (7, 0))]),
    };
    let replica = |name: &str| Replica {
        name: name.to_owned(),
        applied: 300,
        state_hash: String::new(),
        stock: BTreeMap::new(),
        costs: BTreeMap::new(),
        ledger: Vec::new(),
        sold: sold.clone(),
    };
    let replicas = ["catalog-1", "catalog-2", "catalog-3"].map(replica).to_vec();
    let end = Final { replicas, held: BTreeMap::from([(101, 20), (102, 5), (106, 9)]), sales, ..Final::default() };
    (History { selling, ..History::default() }, end)
}

/// The request with key number `n`.
pub(super) fn request(history: &mut History, n: u128) -> &mut Asked {
    history.selling.asked.iter_mut().find(|asked| asked.key == key(n)).expect("it was sent")
}

/// The order with this id, as the front end shows it.
pub(super) fn sale_of(end: &mut Final, id: Uuid) -> &mut Sale {
    end.sales.iter_mut().find(|sale| sale.id == id).expect("it was sold")
}

fn is_broken(property: &str, spoil: impl Fn(&mut History, &mut Final)) -> bool {
    let (mut history, mut end) = correct();
    spoil(&mut history, &mut end);
    judge(&history, &end).0.iter().any(|violation| violation.property == property)
}

/// Asserts that a property is broken after some damage.
#[track_caller]
pub(super) fn rejects(property: &str, spoil: impl Fn(&mut History, &mut Final)) {
    assert!(is_broken(property, spoil), "{property} is not broken");
}

/// Asserts that a property holds after some change.
#[track_caller]
pub(super) fn accepts(property: &str, spoil: impl Fn(&mut History, &mut Final)) {
    assert!(!is_broken(property, spoil), "{property} is broken");
}
