//! Measures what kits add to `Catalogue::apply`. Each entry has one order, so no two orders share a kit's update.

use catalog_model::{
    Action, Command, CommandId, ItemNumber, KeyOrigin, Line,
    v2::{self, MAX_KITS_OF_PART, MAX_PARTS, NewItem, NewPart, ProfilePatch},
};
use catalog_rules::{Applied, Catalogue, Level};
use criterion::{BatchSize, Criterion};

use crate::apply::{ITEMS, Nothing, stocked};

const FIRST_KIT: ItemNumber = ITEMS + 1;

fn apply(catalog: &mut Catalogue, mut command: v2::Command) -> Applied {
    command.issued_at = catalog.applied();
    let index = catalog.applied() + 1;
    let applied =
        catalog.apply(index, index, Level::NEWEST, &[command], &Nothing).expect("nothing is read from a disk");
    assert!(applied.answers[0].outcome.took_effect(), "{:?}", applied.answers);
    applied
}

/// Each kit has one unit of each of the first items, so every sale of item 1 changes the quantities of all kits.
fn with_kits(kits: usize, parts: usize) -> Catalogue {
    let mut catalog = stocked(ITEMS);
    let mut profile = ProfilePatch::default();
    profile.parts = Some((1..).take(parts).map(|part| NewPart::new(part, 1)).collect());
    for number in (FIRST_KIT..).take(kits) {
        let mut kit = NewItem::new(Some(number), format!("Kit {number}").into(), "kits".into(), 1799, 0);
        kit.profile = Some(profile.clone().into());
        apply(&mut catalog, v2::Command::new(CommandId::new(), KeyOrigin::Made, 0, v2::Action::AddItem(kit)));
    }
    catalog
}

fn order(item_number: ItemNumber) -> v2::Command {
    let action = Action::PlaceOrder { lines: vec![Line { item_number, quantity: 1 }] };
    Command { id: CommandId::new(), origin: KeyOrigin::Made, born: 0, action }.into()
}

pub fn bench(c: &mut Criterion) {
    let mut group = c.benchmark_group("apply");
    let mut measure = |name: String, mut catalog: Catalogue, item| {
        group.bench_function(name, |b| {
            b.iter_batched(|| order(item), |command| apply(&mut catalog, command), BatchSize::SmallInput);
        });
    };
    for kits in [0, MAX_KITS_OF_PART] {
        measure(format!("kits/an item in {kits} kits"), with_kits(kits, 2), 1);
    }
    for parts in [2, MAX_PARTS] {
        measure(format!("kits/a kit of {parts} parts"), with_kits(1, parts), FIRST_KIT);
    }
    group.finish();
}
