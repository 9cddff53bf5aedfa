//! Logs of released levels replay to the hashes that their releases gave.

pub(super) mod actions;
mod digests;

use catalog_model::{
    CommandId, KeyOrigin,
    v2::{Action, Command, EntryKind},
};

use self::digests::Digests;
use super::{
    Level, Limits, Replica, add,
    warehouse::{location, shipments},
    warehouse_random::{CODES, KINDS, REPEAT, RESTORE, SELLS, action, correction},
};

/// A digest of all states that fixed histories go through, with commands below `kinds`.
fn digest(level: Level, kinds: u8) -> String {
    let mut draws = (0_u64..).map(|n| xxhash_rust::xxh3::xxh3_64(&n.to_le_bytes()));
    let mut below = |bound: u64| draws.next().unwrap() % bound;
    let mut digest = 0_u128;
    for _ in 0..200 {
        let mut replica = Replica::new(Limits::default());
        replica.newest = level;
        let mut actions: Vec<Action> = vec![add(None, "t").into(), add(None, "t").into(), shipments(true)];
        actions.extend((1..4).map(|one| location(CODES[one], Some(SELLS[one]), 2)));
        let mut orders = vec![CommandId(0)];
        for at in 0..100 {
            let step = (below(kinds.into()) as u8, 1 + below(2), below(9), [(); 2].map(|()| below(4) as usize), 0);
            let earlier = orders[orders.len().saturating_sub(1 + below(3) as usize)];
            let drawn = || if step.0 > RESTORE { correction(step, earlier, earlier) } else { action(step, earlier) };
            let action = actions.get(at).cloned().unwrap_or_else(drawn);
            let command = Command::new(CommandId(at as u128), KeyOrigin::Client, replica.next() - 1, action);
            let outcome = replica.apply(1 + 500 * at as u64, std::slice::from_ref(&command)).answers.remove(0).outcome;
            orders.extend((command.action.takes_units() && outcome.took_effect()).then_some(command.id));
            digest = digest.rotate_left(1) ^ replica.catalogue.hash();
        }
    }
    format!("{digest:032x}")
}

/// The digest is the one that the rules of release 1.1.0 give.
#[test]
fn histories_of_level_7_keep_their_hashes() {
    assert_eq!(digest(Level::Seven, REPEAT), "60ca05ab129cc1e2f8274af89a483a9b");
}

/// The digest is the one that the rules of release 1.2.0 give.
#[test]
fn histories_of_level_8_keep_their_hashes() {
    assert_eq!(digest(Level::Eight, KINDS), "ce0b203f3fadb42decdacbd4f61caff1");
}

/// For each level: the number of histories, and the digests of their answers, rows, events and state hashes. The rules
/// of release 1.4.0 gave them, and those of 1.5.0 the last. If one differs, the rules of a released level have changed:
/// never record it again.
const RECORDED: [(Level, u64, [&str; 4]); 11] = [
    (Level::One, 30, ["1961a27134cf1e25", "cdc3095ca8849b5c", "baca50e18ad56ed6", "a783d668744b40a9"]),
    (Level::Two, 30, ["740784947ddaf30c", "8c1b1ef578ea07d3", "6eff564e72e27f6f", "f55e2723e8b0cedf"]),
    (Level::Three, 30, ["c03ebccac1cd22d3", "6694d322a5c81791", "b0c09e37596f3c24", "d58aa0685928bd7d"]),
    (Level::Four, 60, ["1cbc5845fb76f554", "d8b8f05d114d8be7", "24629108197cc53c", "c4f0502bfd4e7912"]),
    (Level::Five, 60, ["0a7ca17300720711", "a2984d5916f60437", "66668279f6484ff1", "ee7f256f3207df81"]),
    (Level::Six, 200, ["0ebc749937909557", "d579de45597479dd", "878415f426275004", "fa3e5b0c08722af7"]),
    (Level::Seven, 600, ["fc2e4ad0bf71c9c6", "50ef7a6425c5bbf1", "3bdeef9e188e039e", "fe922e3c4c1157d8"]),
    (Level::Eight, 600, ["4b5177dc7371e33a", "fd1c9c25953fdb16", "3d4ba308df9ce278", "2f60db12a2b04098"]),
    (Level::Nine, 1000, ["faf1ac40d11bc9ad", "d1d245e7f5702d93", "7c81915b078fe6f9", "e7c478d4437289e5"]),
    (Level::Ten, 1500, ["24cba38647409f1e", "248d868d6254740f", "76da9ffbb7e1041f", "499ac78cff8b6507"]),
    (Level::Eleven, 1500, ["d6a09a944b1456e7", "945ddb3207745e65", "80c0645e35e62692", "df5d5d541220293b"]),
];

#[test]
fn histories_of_each_level_keep_their_answers_rows_events_and_hashes() {
    let mut reached = std::collections::BTreeSet::new();
    for (level, histories, recorded) in RECORDED {
        let mut digests = Digests::of(level, histories);
        assert_eq!(digests.texts(), recorded, "{level:?}");
        reached.append(&mut digests.reached);
    }
    let kinds = EntryKind::ALL.iter().filter(|kind| **kind <= EntryKind::Warning).map(|kind| kind.name());
    let others =
        ["hold that ran out", "place that was served", "pause after a restore", "kit", "paid debt", "written-off debt"];
    assert_eq!(reached, kinds.chain(others).collect());
}
