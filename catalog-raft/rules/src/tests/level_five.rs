//! At level 5 this program must decide and store exactly as release `8f07379` does, because both share a group during
//! an upgrade.

use catalog_model::{Action, Command, CommandId, Existing, KeyOrigin, Line, NewItem, encoding::encode};
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use super::{
    Level, Limits, Replica, add, change, order,
    selling::{limit, purchase},
    withdraw,
};

/// What [`digest`] returns when it runs on the sources of `8f07379`.
const RELEASED_DIGEST: u64 = 1_880_432_400_021_161_504;

/// The `n`-th command of a fixed, pseudo-random log.
fn nth_command(n: u64, born: u64) -> Command {
    let draw = |which: u64, below: u64| xxh3_64_with_seed(&n.to_be_bytes(), which) % below;
    let (item, units) = (1 + n / 60 + draw(0, 3), 1 + draw(1, 3));
    let earlier = CommandId(n.saturating_sub(1 + draw(2, 9)).into());
    let wanted = purchase(&[(item, units)], [None, Some("ada"), Some("bob")][draw(3, 3) as usize]);
    let row = NewItem { item_number: item, title: "T".into(), topic: "t".into(), cost: units, quantity: 9 };
    let action = match draw(4, 24) {
        0 => order(&[(item, units)]),
        1..=2 => Action::Buy(wanted),
        3..=9 => Action::Hold { purchase: wanted, seconds: 1 + draw(5, 12) as u32 },
        10..=12 => Action::BuyHold { hold: earlier },
        13 => Action::ExtendHold { hold: earlier, seconds: 5 },
        14 => Action::ReleaseHold { hold: earlier },
        15 => Action::Return { order: earlier, lines: vec![], restock: units > 1 },
        16 => Action::Return { order: earlier, lines: vec![Line { item_number: item, quantity: 1 }], restock: true },
        17 => Action::Cancel { order: earlier },
        18 => change(item, draw(5, 9) as i64 - 3),
        19 => limit(item, (units > 1).then_some(units * 2)),
        20 if units == 1 => withdraw(1 + n / 60),
        20 => add(Some(item), "t"),
        _ => Action::ImportItems { items: vec![row], existing: Existing::Update },
    };
    Command { id: CommandId(n.into()), origin: [KeyOrigin::Made, KeyOrigin::Client][draw(6, 2) as usize], born, action }
}

/// A hash over the outcomes and state hashes of that log with retries, and of the hour after it.
fn digest() -> u64 {
    let mut replica = Replica::new(Limits { revisions: 6, holds: 12, lasts_ms: 30_000, ..Limits::default() });
    replica.newest = Level::Five;
    let mut digest = 0;
    for index in 3..2_400 {
        let entry =
            [nth_command(2 * index, index - 3), nth_command(2 * index + 1, index - 3), nth_command(2 * index - 5, 0)];
        let applied = replica.entry_at(index * 2_000, if index < 500 { &entry } else { &[] });
        let outcomes: Vec<_> = applied.answers.iter().map(|answer| &answer.outcome).collect();
        digest = xxh3_64(&encode(&(digest, outcomes, replica.catalogue.meta())));
    }
    assert!(replica.catalogue.orders() > 40, "the log sells: {}", replica.catalogue.orders());
    digest
}

#[test]
fn the_rules_of_level_five_are_those_of_the_release() {
    assert_eq!(digest(), RELEASED_DIGEST);
}
