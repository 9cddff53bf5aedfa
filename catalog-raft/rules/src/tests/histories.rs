//! No log makes the rules fail. The histories of the other tests are recorded, mutated, and played again.
//!
//! `make fuzz-rules` lets libFuzzer choose what to mutate, by coverage. The test here mutates blindly, from a seed.

mod command_mutation;
#[cfg(feature = "libfuzzer")]
mod guided;
mod history;
mod mutation;
mod player;
mod recorder;
mod replay;
mod vocabulary;

use std::{
    collections::{BTreeSet, HashSet},
    panic::{AssertUnwindSafe, catch_unwind},
};

use catalog_model::{encoding::encode, v2::Command};

pub(crate) use self::recorder::record;
use self::{
    history::{History, entries},
    mutation::{cross, mutate},
    player::play,
    recorder::recorded,
    replay::shrink,
    vocabulary::kind,
};
use super::{absent_random, draws::Draws, extremes, merchant};

/// Each mutant is made of the one before. After these, the next history begins, because little of this one works.
const GENERATIONS: usize = 10;
/// Playing a mutant takes much longer than making it.
const MUTATIONS: usize = 3;
/// Low enough for any seed.
const MIN_KINDS: usize = 10;

fn setting(name: &str, default: u64) -> u64 {
    std::env::var(name).map_or(default, |text| text.parse().unwrap())
}

fn seeded_histories(seed: u64) -> Vec<History> {
    recorded(|| {
        for seed in seed..seed + 2 {
            extremes::run(seed);
            merchant::trade_with_all_habits(seed);
            merchant::careless::trade_carelessly(seed);
            absent_random::run_seed(seed);
        }
    })
}

#[test]
fn no_mutated_history_fails() {
    let seed = setting("TESTS_SEED", 1);
    let histories = seeded_histories(seed);
    let commands = histories.iter().flat_map(|history| entries(&history.steps)).flat_map(|entry| &entry.commands);
    let recorded_actions: HashSet<_> = commands.map(|command| encode(&command.action)).collect();
    let mut kinds = BTreeSet::new();
    let mut note_effect = |command: &Command| {
        if !recorded_actions.contains(&encode(&command.action)) {
            kinds.insert(kind(&command.action));
        }
    };
    let mut draws = Draws(seed);
    for original in histories.iter().cycle().take(setting("PROPTEST_CASES", 30) as usize) {
        let mut history = original.clone();
        cross(&mut history, &histories[draws.below(histories.len() as u64) as usize], &mut draws);
        for _ in 0..GENERATIONS {
            (0..MUTATIONS).for_each(|_| mutate(&mut history, &mut draws));
            let played = catch_unwind(AssertUnwindSafe(|| play(&history, &mut note_effect)));
            assert!(played.is_ok(), "with TESTS_SEED={seed}:\n{}", shrink(&history));
        }
    }
    println!("made-up commands of {} kinds took effect: {kinds:?}", kinds.len());
    assert!(kinds.len() >= MIN_KINDS, "the mutations have stopped making sense");
}
