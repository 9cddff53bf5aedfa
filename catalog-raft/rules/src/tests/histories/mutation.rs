//! Changes a history: its commands, their order and grouping, its levels and its time.

use catalog_model::{
    CommandId, KeyOrigin,
    v2::{Action, Command},
};

use super::{
    command_mutation::mutate_action,
    history::{Entry, History, MAX_STEPS, Step, entries, entries_mut},
    vocabulary::Vocabulary,
};
use crate::{Level, tests::draws::Draws};

const DAY_MS: u32 = 86_400_000;
const PAUSES_MS: [u32; 9] = [1, 1_000, 2_000, 5_000, 61_000, DAY_MS, 3 * DAY_MS + 5_000, 31 * DAY_MS, u32::MAX];
/// About the year 10,000.
const LATEST_MS: u64 = 1 << 48;

pub(super) fn mutate(history: &mut History, draws: &mut Draws) {
    for _ in 0..draws.pick(&[1, 1, 2, 4]) {
        let steps = &mut history.steps;
        let at = position(steps, draws);
        match draws.below(32) {
            0..8 => insert_new_command(steps, at, draws),
            8..15 => change_command(steps, at, draws),
            15..19 => repeat_command(steps, at, draws),
            19..21 => drop(steps.drain(at..steps.len().min(at + draws.pick(&[1, 1, 2, 10, 40])))),
            21 => move_step(steps, at, draws),
            22..24 => join_entries(steps, at, draws),
            24..27 => pass_time(steps, at, draws),
            27 => set_clock(&mut steps[at..], draws),
            28 => change_level(steps, at, draws),
            29 => steps.insert(at, Step::Restart),
            30 => steps.insert(at, if draws.one_in(2) { Step::Restart } else { Step::Restore }),
            _ => history.start.has_small_limits ^= true,
        }
    }
    history.steps.truncate(MAX_STEPS);
}

/// Inserts a run of the other's steps, at the level and the time of their new place.
pub(super) fn cross(history: &mut History, other: &History, draws: &mut Draws) {
    let from = position(&other.steps, draws);
    let length = draws.pick(&[1, 2, 5, 20]);
    let mut run = Vec::from_iter(other.steps[from..].iter().take(length).cloned());
    let at = position(&history.steps, draws);
    let neighbour = entry_at(&history.steps, at, Vec::new());
    for entry in entries_mut(&mut run) {
        entry.level = neighbour.level;
        entry.time_ms = neighbour.time_ms;
    }
    history.steps.splice(at..at, run);
    history.steps.truncate(MAX_STEPS);
}

/// A place before, between or after the steps.
fn position(steps: &[Step], draws: &mut Draws) -> usize {
    draws.below(steps.len() as u64 + 1) as usize
}

fn new_id(draws: &mut Draws) -> CommandId {
    CommandId(draws.below(u32::MAX.into()).into())
}

/// An entry that changes neither the level nor the time.
fn entry_at(steps: &[Step], at: usize, commands: Vec<Command>) -> Entry {
    let neighbour = entries(&steps[..at]).next_back().or_else(|| entries(steps).next());
    let level = neighbour.map_or(Level::NEWEST, |entry| entry.level);
    let time_ms = neighbour.map_or(1, |entry| entry.time_ms);
    Entry { level, time_ms, idle_ms: 0, skipped_ms: None, commands }
}

fn insert_new_command(steps: &mut Vec<Step>, at: usize, draws: &mut Draws) {
    let Some(action) = Vocabulary::of(&steps[..at], draws).action(None) else { return };
    let origin = draws.pick(&[KeyOrigin::Made, KeyOrigin::Client]);
    let mut command = Command::new(new_id(draws), origin, 1, action);
    command.by = draws.one_in(3).then(|| "a".into());
    steps.insert(at, Step::Entry(entry_at(steps, at, vec![command])));
}

fn change_command(steps: &mut [Step], at: usize, draws: &mut Draws) {
    let (earlier, later) = steps.split_at_mut(at);
    let Some(entry) = entries_mut(later).find(|entry| !entry.commands.is_empty()) else { return };
    let which = draws.below(entry.commands.len() as u64) as usize;
    let command = &mut entry.commands[which];
    match draws.below(24) {
        0 => command.origin = draws.pick(&[KeyOrigin::Made, KeyOrigin::Client]),
        1 => command.issued_at = draws.pick(&[0, 1, 9, 1_000, u64::MAX]),
        2 => command.id = any_command(earlier, draws).map_or(command.id, |other| other.id),
        3 => drop(entry.commands.remove(which)),
        _ => mutate_action(&mut command.action, &mut Vocabulary::of(earlier, draws)),
    }
}

fn any_command<'a>(steps: &'a [Step], draws: &mut Draws) -> Option<&'a Command> {
    let commands = Vec::from_iter(entries(steps).flat_map(|entry| &entry.commands));
    (!commands.is_empty()).then(|| draws.pick(&commands))
}

/// As a retry, or as new commands, which may differ a little.
fn repeat_command(steps: &mut Vec<Step>, at: usize, draws: &mut Draws) {
    let Some(mut command) = any_command(steps, draws).cloned() else { return };
    if draws.one_in(3) {
        return steps.insert(at, Step::Entry(entry_at(steps, at, vec![command])));
    }
    if draws.one_in(2) {
        mutate_action(&mut command.action, &mut Vocabulary::of(&steps[..at], draws));
    }
    let count = if draws.one_in(50) { 101 } else { draws.pick(&[1, 1, 1, 2, 5]) };
    let copies = Vec::from_iter((0..count).map(|_| fresh_copy(&command, draws)));
    steps.insert(at, Step::Entry(entry_at(steps, at, copies)));
}

fn fresh_copy(command: &Command, draws: &mut Draws) -> Command {
    let mut copy = command.clone();
    copy.id = new_id(draws);
    match &mut copy.action {
        // A customer has only one place in a list.
        Action::Hold(hold) if hold.wait.is_some() => {
            hold.purchase.buyer.customer = Some(draws.below(1_000).to_string().into());
        }
        Action::ReportOrder(report) => report.version = report.version.saturating_add(draws.below(100)),
        _ => {}
    }
    copy
}

fn move_step(steps: &mut Vec<Step>, at: usize, draws: &mut Draws) {
    if at < steps.len() {
        let step = steps.remove(at);
        steps.insert(position(steps, draws), step);
    }
}

/// Commands of one entry read what the earlier ones have changed, before any of it is in a row.
fn join_entries(steps: &mut Vec<Step>, at: usize, draws: &mut Draws) {
    let end = steps.len().min(at + draws.pick(&[2, 2, 3, 8]));
    let commands = entries(&steps[at..end]).flat_map(|entry| entry.commands.clone()).collect();
    let joined = entry_at(steps, end, commands);
    steps.splice(at..end, [Step::Entry(joined)]);
}

fn pass_time(steps: &mut Vec<Step>, at: usize, draws: &mut Draws) {
    let pause_ms = draws.pick(&PAUSES_MS);
    let mut tick = entry_at(steps, at, Vec::new());
    match draws.below(4) {
        0 => tick.idle_ms = pause_ms,
        1 => tick.skipped_ms = Some(pause_ms),
        _ => {}
    }
    for _ in 0..draws.pick(&[1, 1, 3]) {
        steps.insert(at, Step::Entry(tick.clone()));
        for entry in entries_mut(&mut steps[at..]) {
            entry.time_ms = entry.time_ms.saturating_add(pause_ms.into()).min(LATEST_MS);
        }
    }
}

/// A leader's clock may be wrong, and Raft's own entries have no time.
fn set_clock(steps: &mut [Step], draws: &mut Draws) {
    let behind_ms = draws.pick(&PAUSES_MS).into();
    let fixed_ms = draws.pick(&[None, None, Some(0), Some(1), Some(LATEST_MS)]);
    for entry in entries_mut(steps).take(draws.pick(&[1, 3, MAX_STEPS])) {
        entry.time_ms = fixed_ms.unwrap_or(entry.time_ms.saturating_sub(behind_ms));
    }
}

fn change_level(steps: &mut [Step], at: usize, draws: &mut Draws) {
    let level = Level::of(1 + draws.below(Level::NEWEST as u64) as u8).unwrap();
    if draws.one_in(2) {
        entries_mut(&mut steps[..at]).for_each(|entry| entry.level = entry.level.min(level));
    } else {
        entries_mut(&mut steps[at..]).for_each(|entry| entry.level = entry.level.max(level));
    }
}
