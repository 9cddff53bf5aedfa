//! A fair sale, for the tests of the checks to spoil.

use std::time::Duration;

use catalog_model::v2::{EntryKind, JournalEntry};
use jiff::Timestamp;
use uuid::Uuid;

use super::{
    super::{Findings, reports::testing::entry},
    judge,
};
use crate::history::waiting::{LimitedSale, ListRead, Pause, Place, PlaceState, PlaceView};

/// A place that joined at `revision`, with its ticket and position if it is drawn.
pub fn waiting(revision: u64, turn: Option<(u64, u64)>) -> PlaceView {
    let (ticket, position) = turn.unzip();
    PlaceView { state: PlaceState::Waiting, revision, ticket, position }
}

pub fn held(revision: u64, ticket: u64) -> PlaceView {
    PlaceView { state: PlaceState::Held, revision, ticket: Some(ticket), position: None }
}

pub fn order(revision: u64, id: u128, units: i64) -> JournalEntry {
    entry(revision, EntryKind::Order, Some(id), -units)
}

fn place(id: u128, quantity: u64, first: PlaceView, reads: &[(u64, PlaceView)]) -> Place {
    let (id, reads) = (Uuid::from_u128(id), reads.iter().map(|(at, view)| (*at, Some(*view))).collect());
    Place { id, quantity, may_time_out: false, acknowledged: Duration::ZERO, first, reads, lapsed: false }
}

/// Three units open at revision 20. The first place gets two, the second waits for a restock at 60, and the third is
/// sold out at 70.
fn judged(change: impl FnOnce(&mut LimitedSale, &mut Vec<JournalEntry>)) -> Findings {
    let late = waiting(30, Some((3, 2)));
    let places = vec![
        place(1, 2, waiting(11, None), &[(22, held(20, 1))]),
        place(2, 2, waiting(10, None), &[(22, waiting(10, Some((2, 1)))), (62, held(60, 2))]),
        place(3, 1, late, &[(61, late), (75, PlaceView { state: PlaceState::SoldOut, position: None, ..late })]),
    ];
    let time = Some(Timestamp::UNIX_EPOCH);
    let list = |revision, opens_at, opened_at| ListRead { revision, opens_at, opened_at, open_requested: false };
    let lists = vec![list(15, time, None), list(25, None, time), list(50, None, time)];
    let pauses = vec![Pause { began: [41, 42], ended: [44, 45] }];
    let mut sale = LimitedSale { item: 1, places, rejections: Vec::new(), lists, pauses, available: vec![(25, 1)] };
    let mut journal = vec![
        entry(1, EntryKind::Added, None, 3),
        entry(60, EntryKind::Adjustment, None, 1),
        order(61, 1, 2),
        order(70, 2, 2),
    ];
    change(&mut sale, &mut journal);
    judge(&[sale], &journal)
}

#[track_caller]
pub fn rejects(property: &str, spoil: impl FnOnce(&mut LimitedSale, &mut Vec<JournalEntry>)) {
    let findings = judged(spoil);
    assert!(findings.iter().any(|(name, result)| *name == property && result.is_err()), "{findings:?}");
}

#[track_caller]
pub fn accepts(change: impl FnOnce(&mut LimitedSale, &mut Vec<JournalEntry>)) {
    let findings = judged(change);
    assert!(findings.iter().all(|(_, result)| result.is_ok()), "{findings:?}");
}

#[test]
fn all_checks_look_at_a_fair_sale_and_accept_it() {
    let findings = judged(|_, _| {});
    assert!(findings.iter().all(|(_, result)| matches!(result, Ok(1..))), "{findings:?}");
}
