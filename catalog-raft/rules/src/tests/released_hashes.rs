//! Logs of released levels replay to the hashes that their releases gave.

use catalog_model::{
    CommandId, KeyOrigin,
    v2::{Action, Command},
};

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
