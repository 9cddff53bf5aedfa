//! Shows a failing history, without the steps and commands that the failure does not need.

use std::panic;

use super::{
    history::{History, Step},
    player::play,
};

fn fails(history: &History) -> bool {
    // Shrinking would print hundreds of panics.
    let hook = panic::take_hook();
    panic::set_hook(Box::new(|_| {}));
    let result = panic::catch_unwind(|| play(history, |_| {}));
    panic::set_hook(hook);
    result.is_err()
}

pub(super) fn shrink(history: &History) -> History {
    let mut smallest = history.clone();
    loop {
        let Some(smaller) = smaller_ones(&smallest).find(fails) else { return smallest };
        smallest = smaller;
    }
}

fn smaller_ones(history: &History) -> impl Iterator<Item = History> {
    (0..history.steps.len()).rev().flat_map(move |at| {
        let mut without_step = history.clone();
        let commands = match without_step.steps.remove(at) {
            Step::Entry(entry) => entry.commands.len(),
            Step::Restart | Step::Restore => 0,
        };
        let without_command = move |which| {
            let mut smaller = history.clone();
            if let Step::Entry(entry) = &mut smaller.steps[at] {
                entry.commands.remove(which);
            }
            smaller
        };
        std::iter::once(without_step).chain((0..commands).map(without_command))
    })
}

#[test]
#[ignore = "for make fuzz-rules INPUT=FILE"]
fn the_given_history_plays() {
    let file = std::env::var("RULES_HISTORY").expect("RULES_HISTORY names a file");
    let mut history = History::read(&std::fs::read(file).unwrap());
    if fails(&history) {
        history = shrink(&history);
        println!("{history}");
    }
    play(&history, |_| {});
}
