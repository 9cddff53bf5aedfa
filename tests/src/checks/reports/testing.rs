//! Correct books, for the tests of the checks to spoil.

use std::collections::BTreeMap;

use catalog_model::{
    Buyer, CommandId, Line, Order, OrderLine, Version,
    v2::{
        ChannelOrder, Cursor, EntryKind, ItemSales, JournalEntry, JournalLine, OrderDetails, OrderQuery, Sales, Sum,
        Totals,
    },
};
use serde_json::{Value, json};
use uuid::Uuid;

use super::judge;
use crate::history::reports::{Consumed, ErasedOrder, OfficeHistory, Reports};

/// An entry about item 1, which costs 10. Its time is its revision.
pub fn entry(revision: u64, kind: EntryKind, order: Option<u128>, change: i64) -> JournalEntry {
    let cursor = Cursor { version: Version { revision, n: 0 }, step: 0 };
    let mut entry =
        JournalEntry::new(cursor, revision, kind, vec![JournalLine::new(1, change.unsigned_abs(), change, 10)]);
    entry.order = order.map(CommandId);
    entry
}

/// An order of two units, one of which came back.
fn order(revision: u64, id: u128) -> OrderDetails {
    let lines = vec![OrderLine { item_number: 1, title: "Book".into(), quantity: 2, unit_cost: 10 }];
    let order = Order { id: CommandId(id), version: Version { revision, n: 0 }, time_ms: revision, lines };
    OrderDetails::new(order.into(), Buyer::default(), vec![Line { item_number: 1, quantity: 1 }])
}

/// The first order is returned at once, and it is erased. The second is returned in the next period. The third is a
/// channel's, which has lowered its price from 12.
pub fn correct() -> (OfficeHistory, Reports) {
    let mut journal = vec![
        entry(1, EntryKind::Opening, None, 10),
        entry(2, EntryKind::Order, Some(1), -2),
        entry(3, EntryKind::Return, Some(1), 1),
        entry(6, EntryKind::Order, Some(2), -2),
        entry(12, EntryKind::Return, Some(2), 1),
        entry(13, EntryKind::Order, Some(3), -2),
        entry(14, EntryKind::Correction, Some(3), 0),
    ];
    journal[5].lines[0].unit_cost = 12;
    journal[6].lines[0].corrected = -4;
    let mut orders = vec![order(2, 1), order(6, 2), order(13, 3)];
    orders[0].erased = true;
    orders[2].returned.clear();
    orders[2].reported = Some(Box::new(ChannelOrder::new(2, Vec::new())));
    let erased = ErasedOrder {
        id: Uuid::from_u128(1),
        request: Value::Null,
        placed: json!({"revision": 2, "customer": "ada", "note": "A gift"}),
        retries: vec![json!({"revision": 2, "erased": true})],
    };
    let consumed = journal.iter().map(Consumed::from).collect();
    let sum = |units| Sum { units, amount: units * 10 };
    let totals = |units, amount, returned| Totals { sold: Sum { units, amount }, returned: sum(returned) };
    let items = vec![ItemSales::new(1, totals(6, 64, 2))];
    let mut sales = Sales::new(vec![totals(4, 40, 1), totals(2, 24, 1)], items, false);
    sales.corrected = vec![0, -4];
    sales.items[0].corrected = -4;
    let reports = Reports {
        name: "catalog".to_owned(),
        journal,
        orders,
        on_hand: BTreeMap::from([(1, 6)]),
        filtered: vec![(OrderQuery::new(None, 10, false), vec![CommandId(1), CommandId(2), CommandId(3)])],
        bounds_ms: vec![0, 10, 20],
        sales,
        whole_kit_sales: Sales::new(Vec::new(), Vec::new(), false),
    };
    (OfficeHistory { consumed, erased: vec![erased], ..OfficeHistory::default() }, reports)
}

/// Asserts that `property` objects once the history, or the second of two replicas, is spoilt.
#[track_caller]
pub fn rejects(property: &str, spoil: impl FnOnce(&mut OfficeHistory, &mut Reports)) {
    let (mut history, reports) = correct();
    let mut replicas = [reports.clone(), reports];
    spoil(&mut history, &mut replicas[1]);
    let findings = judge(&history, &replicas);
    assert!(findings.iter().any(|(name, result)| *name == property && result.is_err()), "{findings:?}");
}

#[test]
fn all_checks_look_at_correct_reports_and_accept_them() {
    let (history, reports) = correct();
    let findings = judge(&history, &[reports.clone(), reports]);
    assert!(findings.iter().all(|(_, result)| matches!(result, Ok(1..))), "{findings:?}");
}
