//! Measures `Catalogue::apply` with entries of buys: of one popular item, and spread over many.

use std::{io, sync::Arc};

use catalog_model::{Action, Command, CommandId, KeyOrigin, NewItem, Order, OrderId, Revision};
use catalog_rules::{Catalogue, IdempotencyKeyRow, Ledger, Level};
use criterion::{BatchSize, Criterion, Throughput};

use crate::buys;

/// Items in a catalogue, and in one too large for the CPU's cache.
pub const ITEMS: u64 = 10_000;
const MANY: u64 = 1_000_000;
/// Units of each item: more than are ever bought here.
const STOCK: u64 = 1 << 50;

/// The ids made here are all within the window, so the ledger is never read.
pub struct Nothing;

impl Ledger for Nothing {
    fn order(&self, _: OrderId) -> io::Result<Option<Arc<Order>>> {
        Ok(None)
    }

    fn idempotency_keys(&self, _: CommandId) -> io::Result<Option<IdempotencyKeyRow>> {
        Ok(None)
    }

    fn idempotency_keys_from(&self, _: Revision) -> io::Result<Option<IdempotencyKeyRow>> {
        Ok(None)
    }

    fn selling(&self, _: catalog_rules::rows::Table, _: &[u8]) -> io::Result<Option<Vec<u8>>> {
        Ok(None)
    }
}

pub fn stocked(items: u64) -> Catalogue {
    let item = |n: u64| NewItem {
        item_number: n,
        title: format!("Book {n} of a shop").into(),
        topic: format!("topic_{}", n % 100).into(),
        cost: 5,
        quantity: STOCK,
    };
    let action = Action::LoadItems { items: (1..=items).map(item).collect() };
    let load = Command { id: CommandId::new(), origin: KeyOrigin::Made, born: 0, action };
    let mut catalog = Catalogue::new();
    catalog.apply(1, 1, Level::NEWEST, &[load.into()], &Nothing).expect("nothing is read from a disk");
    catalog
}

pub fn bench(c: &mut Criterion) {
    let mut group = c.benchmark_group("apply");
    for (kind, items) in [("hot", 1), ("uniform", ITEMS), ("uniform of many", MANY)] {
        for count in [1, 64, 256] {
            let mut catalog = stocked(items.max(ITEMS));
            group.throughput(Throughput::Elements(count as u64));
            group.bench_function(format!("{kind}/{count} buys"), |b| {
                b.iter_batched(
                    || buys(count, items, 1),
                    |mut commands| {
                        let index = catalog.applied() + 1;
                        // As if the proposer had just read the leader's revision.
                        commands.iter_mut().for_each(|command| command.issued_at = index - 1);
                        let applied = catalog.apply(index, index, Level::NEWEST, &commands, &Nothing);
                        applied.expect("nothing is read from a disk")
                    },
                    BatchSize::SmallInput,
                );
            });
        }
    }
    group.finish();
}
