//! What commands write to the journal, and edits that must not overwrite each other.

use catalog_model::{
    Line,
    v2::{
        Action, Cancellation,
        EntryKind::{self, *},
        Outcome, Return, Withdrawal,
    },
};

use super::{
    Store,
    answers::track_with_count,
    rows::{self, JournalRow, Table},
    shop::{Shop, buy, count, edit, edit_profile, hold},
};

/// The kind and the `on_hand_change` of each entry of an item, in order.
pub(super) fn history(store: &Store, item: u64) -> Vec<(EntryKind, i64)> {
    let mut entries = Vec::new();
    for (key, value) in store.rows(Table::Journal) {
        let version = rows::read_version_key(key).unwrap();
        for entry in rows::read_value::<JournalRow>(value).unwrap().entries {
            let lines = entry.lines.iter().filter(|line| line.item_number == item);
            entries.extend(lines.map(|line| (version, (entry.kind, line.on_hand_change))));
        }
    }
    for order in store.orders().iter().filter(|order| order.version.revision >= store.meta.journal.since) {
        let sign = -i64::from(!store.extras(order.version).unstocked.contains(&item));
        let lines = order.lines.iter().filter(|line| line.item_number == item);
        entries.extend(lines.map(|line| (order.version, (Order, sign * line.quantity.cast_signed()))));
    }
    entries.sort_by_key(|(version, _)| *version);
    entries.into_iter().map(|(_, entry)| entry).collect()
}

#[test]
fn each_movement_has_one_entry_and_holds_have_none() {
    let mut shop = Shop::new(&[9]);
    let (order, held) = (shop.ok(buy(&[(1, 4)])), shop.ok(hold(&[(1, 2)])));
    for restock in [true, false] {
        shop.ok(Action::Return(Return::new(order, vec![Line { item_number: 1, quantity: 1 }], restock)));
    }
    for _ in 0..2 {
        shop.ok(Action::Cancel(Cancellation::new(order)));
    }
    shop.ok(edit(1, |patch| (patch.cost, patch.add_quantity) = (Some(11), Some(-3))));
    shop.ok(count(&[(1, 7)], false));
    shop.ok(edit_profile(1, |profile| profile.tracked = Some(false)));
    shop.ok(buy(&[(1, 50)]));
    shop.ok(track_with_count(1, &["main"], 7));
    shop.ok(Action::WithdrawItem(Withdrawal::new(1, None)));
    shop.ok(Action::BuyHold { hold: held });
    let (kinds, changes): (Vec<_>, Vec<_>) = history(&shop.replica.store, 1).into_iter().unzip();
    assert_eq!(
        kinds,
        [
            Added,
            Order,
            EntryKind::Return,
            EntryKind::Return,
            Cancel,
            Price,
            Adjustment,
            Count,
            Order,
            Count,
            Count,
            Withdrawn,
            Order
        ]
    );
    assert_eq!(changes, [9, -4, 1, 0, 2, 0, -3, 2, 0, 0, 0, -7, 0]);
}

#[test]
fn a_reason_is_checked_and_belongs_to_the_request() {
    let mut shop = Shop::new(&[9]);
    let order = shop.ok(buy(&[(1, 4)]));
    let because = |reason: &str| {
        let mut units = Return::new(order, Vec::new(), true);
        units.reason = Some(reason.into());
        Action::Return(units)
    };
    assert_eq!(shop.act(because(&"x".repeat(256))), Outcome::Invalid);
    assert_eq!(shop.act(edit(1, |patch| patch.reason = Some("nothing".into()))), Outcome::Invalid);
    let id = shop.ok(because("too small"));
    assert_eq!(shop.send(id, because("too large")), Outcome::KeyReused);
    let (_, row) = shop.replica.store.rows(Table::Journal).last().unwrap();
    assert_eq!(rows::read_value::<JournalRow>(row).unwrap().reason.as_deref(), Some("too small"));
}

#[test]
fn an_edit_is_stopped_by_another_edit_and_not_by_a_sale() {
    let mut shop = Shop::new(&[9]);
    let reprice = |cost| {
        edit(1, |patch| {
            patch.cost = Some(cost);
            patch.if_unchanged.get_or_insert_default().cost = Some(10);
        })
    };
    shop.ok(buy(&[(1, 1)]));
    shop.ok(reprice(11));
    assert_eq!(shop.act(reprice(12)), Outcome::EditConflict { item_number: 1 });
}
