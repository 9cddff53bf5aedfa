//! Damaged rows: reading them gives an error or a valid state, never a panic or a huge allocation.

use fuzzing::{claimed_by, frugal, fuzz, fuzz_values, made, spoil, spoilings};
use proptest::{collection::vec, prelude::*};

use catalog_model::{Order, Revision, Version};
use serde::{Serialize, de::DeserializeOwned};

use super::{
    super::rows::{
        DedupRecord, Hashes, IdempotencyKeyRecords, Meta, MetaBefore, StoredHold, Table, decode, encode_onto, item_key,
        read_dedup, read_idempotency_keys, read_item_key, read_revision_key, read_version_key, revision_key,
        version_key,
    },
    Limits, Restore, Row, hash_of_items,
};

fn fuzz_row<T: Serialize + DeserializeOwned + PartialEq + std::fmt::Debug>(target: &str) {
    fuzz_values(target, made::<T>(), written, |bytes| decode::<T>(bytes).ok());
}

fn written<T: Serialize>(value: &T) -> Vec<u8> {
    let mut bytes = Vec::new();
    encode_onto(&mut bytes, value);
    bytes
}

#[test]
fn fuzz_rows() {
    fuzz_row::<Row>("items' rows");
    fuzz_row::<Vec<Order>>("orders' rows");
    fuzz_row::<Version>("rows of orders' ids");
    fuzz_row::<Vec<(u32, DedupRecord)>>("rows of the dedup window");
    let read_filled = |bytes: &[u8]| read_idempotency_keys(bytes).ok();
    let filled = made::<IdempotencyKeyRecords>().prop_filter("a row has a record", |row| !row.records.is_empty());
    fuzz_values("rows of records kept for a day", filled, written, read_filled);
    fuzz_row::<Revision>("rows of ids kept for a day");
    let holds = made::<(StoredHold, bool, Option<u32>)>().prop_map(|(hold, released, grace_seconds)| StoredHold {
        released,
        grace_seconds,
        ..hold
    });
    fuzz_values("rows with optional fields", holds, written, |bytes| decode::<StoredHold>(bytes).ok());
    fuzz_row::<Meta>("counts beside the rows");
    fuzz_row::<MetaBefore>("counts beside the rows in older formats");
}

#[test]
fn fuzz_keys() {
    fuzz_values("keys of items", any::<u64>(), |n| item_key(*n).to_vec(), |key| read_item_key(key).ok());
    fuzz_values(
        "keys of dedup records",
        any::<u64>(),
        |n| revision_key(*n).to_vec(),
        |key| read_revision_key(key).ok(),
    );
    fuzz_values("keys of orders", made(), |version| version_key(*version).to_vec(), |key| read_version_key(key).ok());
}

/// A snapshot of random rows, each of them readable, is either refused or gives a catalogue with the hash that it
/// claims.
#[test]
fn fuzz_restored_states() {
    let rows = (
        vec((any::<u16>(), made::<Row>()), 0..4),
        vec(vec(made::<Order>(), 0..3), 0..4),
        vec((any::<u16>(), vec(made::<(u32, DedupRecord)>(), 0..3)), 0..4),
        vec((any::<u16>(), made::<IdempotencyKeyRecords>()), 0..4),
    );
    let inputs = (rows, any::<u64>(), made::<Meta>(), any::<bool>(), spoilings());
    fuzz(
        "restored states",
        inputs,
        |((items, orders, records, idempotency_keys), applied, mut meta, honest, spoilings)| {
            let mut restore =
                Restore::with_limits(Limits { revisions: 10, records: 3, ..Limits::default() }, meta.horizon);
            let mut hashes = Hashes::default();
            let (mut kept, mut placed) = (Vec::new(), Vec::new());
            let numbers: Vec<_> = items.iter().map(|(number, _)| u64::from(*number)).collect();
            let (mut count, mut remembered) = (0, 0);
            for (number, mut row) in items {
                let number = u64::from(number);
                if let Row::Live(item) = &mut row {
                    item.item_number = number;
                }
                let (key, value) = (item_key(number), spoil(written(&row), &spoilings));
                if frugal(claimed_by(value.len()), || restore.item(&key, &value)).is_ok() {
                    kept.push((key.to_vec(), value));
                }
            }
            for mut row in orders {
                // Let most lines be of existing items.
                for line in row.iter_mut().flat_map(|order| &mut order.lines) {
                    let at = usize::try_from(line.item_number).unwrap_or(0);
                    line.item_number = numbers.get(at % 5).copied().unwrap_or(line.item_number);
                }
                let key = version_key(row.first().map_or(Version { revision: applied, n: 0 }, |order| order.version));
                let value = spoil(written(&row), &spoilings);
                if let Ok(orders) = frugal(claimed_by(value.len()), || restore.orders(&key, &value)) {
                    hashes.add(Table::Orders, &key, &value);
                    count += orders.len() as u64;
                    remembered += orders.iter().filter(|order| order.version.revision >= meta.horizon).count() as u64;
                    placed.extend(orders);
                }
            }
            for (revision, row) in records {
                let (key, value) = (revision_key(revision.into()), spoil(written(&row), &spoilings));
                if frugal(claimed_by(value.len()), || restore.dedup(&key, &value)).is_ok() {
                    hashes.add(Table::Dedup, &key, &value);
                    remembered += read_dedup(&value).expect("it decoded before").len() as u64;
                }
            }
            let (mut keys, mut oldest) = (0, None);
            for (revision, row) in idempotency_keys {
                let revision = u64::from(revision);
                let (key, value) = (revision_key(revision), spoil(written(&row), &spoilings));
                if frugal(claimed_by(value.len()), || restore.idempotency_keys(&key, &value)).is_ok() {
                    hashes.add(Table::IdempotencyKeys, &key, &value);
                    let row = read_idempotency_keys(&value).expect("it decoded before");
                    keys += row.records.len() as u64;
                    remembered += if revision >= meta.horizon { row.records.len() as u64 } else { 0 };
                    oldest.get_or_insert((revision, row.age_ms));
                }
            }
            hashes.items = hash_of_items(kept.iter().map(|(key, value)| (key, value)), &placed, meta.horizon);
            if honest {
                (meta.orders, meta.hashes, meta.remembered) = (count, hashes, remembered);
                (meta.idempotency_keys.keys, meta.idempotency_keys.oldest) = (keys, oldest);
            }
            if let Ok(catalogue) = restore.verified(applied, &meta) {
                assert_eq!(catalogue.meta().hashes, hashes);
            }
        },
    );
}
