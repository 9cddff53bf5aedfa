//! What an item takes of a replica's memory after an import, with its part of the indexes.

use std::{io, sync::Arc};

use catalog_model::{
    CommandId, Existing, KeyOrigin, Order, OrderId, Revision,
    v2::{Action, Command, NewItem, ProfilePatch},
};
use catalog_rules::{Catalogue, IdempotencyKeyRow, Ledger, Level, rows::Table};

use crate::is_within;

const BATCHES: u64 = 30;
const BATCH: u64 = 1_000;

/// Rows are on disk, and so do not count.
struct NoRows;

impl Ledger for NoRows {
    fn order(&self, _: OrderId) -> io::Result<Option<Arc<Order>>> {
        Ok(None)
    }

    fn idempotency_keys(&self, _: CommandId) -> io::Result<Option<IdempotencyKeyRow>> {
        Ok(None)
    }

    fn idempotency_keys_from(&self, _: Revision) -> io::Result<Option<IdempotencyKeyRow>> {
        Ok(None)
    }

    fn selling(&self, _: Table, _: &[u8]) -> io::Result<Option<Vec<u8>>> {
        Ok(None)
    }
}

fn bare(number: u64) -> NewItem {
    let title = format!("A book of some length: {number}");
    NewItem::new(Some(number), title.into(), format!("Topic_{}", number % 100).into(), 50, 10)
}

fn with_profile(number: u64) -> NewItem {
    let mut profile = ProfilePatch::default();
    profile.sku = Some(Some(format!("SHIRT-{number}").into()));
    profile.product = Some(Some(format!("shirt-{}", number / 4).into()));
    profile.options = Some(vec![("Colour".into(), "Blue".into()), ("Size".into(), "M".into())]);
    let attribute = |name: &str| (name.into(), Some("x".repeat(80).into()));
    profile.attributes = ["description", "image", "tags", "vendor"].map(attribute).into();
    let mut item = bare(number);
    item.profile = Some(profile.into());
    item
}

/// The bytes that one item keeps, and the allocations that a hundred keep.
fn memory_of(item: fn(u64) -> NewItem) -> (u64, u64) {
    let mut catalogue = Catalogue::new();
    let kept = allocation_counter::measure(|| {
        for batch in 0..BATCHES {
            let items = (1..=BATCH).map(|row| item(batch * BATCH + row)).collect();
            let import = Action::ImportItems { items, existing: Existing::Refuse };
            let command = Command::new(CommandId::new(), KeyOrigin::Client, batch, import);
            catalogue.apply(batch + 1, 1, Level::NEWEST, &[command], &NoRows).unwrap();
        }
    });
    let items = catalogue.items().len();
    assert_eq!(items, BATCHES * BATCH);
    (kept.bytes_current.unsigned_abs() / items, kept.count_current.unsigned_abs() * 100 / items)
}

#[test]
fn a_bare_item_stays_within_its_memory() {
    let (bytes, allocations) = memory_of(bare);
    assert!(is_within(bytes, 240) && is_within(allocations, 128), "{bytes} bytes, {allocations} allocations");
}

#[test]
fn an_item_with_a_profile_stays_within_its_memory() {
    let (bytes, allocations) = memory_of(with_profile);
    assert!(is_within(bytes, 915) && is_within(allocations, 590), "{bytes} bytes, {allocations} allocations");
}
