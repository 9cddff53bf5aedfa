//! What one replica spends on an entry, part by part: `make microbench`. Without network and Raft, and without a disk
//! unless the name of a benchmark says so.

mod apply;
mod codec;
mod kits;
mod log_store;
mod search;

use catalog_model::{Action, Command, CommandId, KeyOrigin, Line, Revision, v2};
use criterion::{criterion_group, criterion_main};

/// Buys of one unit each, of random items below `items`, under new ids.
fn buys(count: usize, items: u64, born: Revision) -> Vec<v2::Command> {
    let buy = |_| {
        let id = CommandId::new();
        // The low half of an id is random.
        let lines = vec![Line { item_number: 1 + id.0 as u64 % items, quantity: 1 }];
        Command { id, origin: KeyOrigin::Made, born, action: Action::PlaceOrder { lines } }.into()
    };
    (0..count).map(buy).collect()
}

criterion_group!(benches, apply::bench, kits::bench, codec::bench, log_store::bench, search::bench);
criterion_main!(benches);
