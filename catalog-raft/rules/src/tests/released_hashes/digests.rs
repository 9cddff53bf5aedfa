//! Plays seeded histories that end at one level, and digests all that their entries return.

use std::collections::BTreeSet;

use catalog_model::{
    CommandId, KeyOrigin,
    encoding::encode,
    v2::{Action, Command, EntryKind, Outcome},
};
use xxhash_rust::xxh3::Xxh3;

use super::actions::Actions;
use crate::{
    Applied, Catalogue, Level, Limits,
    rows::{JournalRow, Table, read_value},
    tests::Store,
};

const ENTRIES: u64 = 70;

#[derive(Default)]
pub(super) struct Digests {
    answers: Xxh3,
    rows: Xxh3,
    events: Xxh3,
    states: Xxh3,
    /// The kinds of journal entries that were stored, and the other ways in which the histories changed stock.
    pub reached: BTreeSet<&'static str>,
}

impl Digests {
    pub fn of(level: Level, histories: u64) -> Self {
        let mut digests = Self::default();
        for number in 0..histories {
            digests.play(level, number << 8 | level as u64);
        }
        digests
    }

    /// Those of the answers, the rows, the events and the state hashes.
    pub fn texts(&self) -> [String; 4] {
        [&self.answers, &self.rows, &self.events, &self.states].map(|hasher| format!("{:016x}", hasher.digest()))
    }

    fn play(&mut self, last_level: Level, seed: u64) {
        let mut actions = Actions::new(seed);
        // With one step for each entry, commands meet items that lack their opening, or lag behind a location.
        let steps = actions.draws.pick(&[1, 500]);
        let limits = Limits { revisions: 20, records: 100, steps, ..Limits::default() };
        let mut catalogue = Catalogue::with_limits(limits);
        let mut store = Store::default();
        let earlier = (last_level as u8).saturating_sub(actions.draws.pick(&[0, 0, 0, 1, 2, 3, 5]));
        let mut level = Level::of(earlier.max(1)).unwrap();
        let upgrade_at = 3 + actions.draws.below(ENTRIES / 2);
        for index in 1..=ENTRIES {
            if index == upgrade_at {
                level = last_level;
            }
            let drawn = match index {
                1 => actions.first_items(),
                _ if index == 2 || index == upgrade_at => actions.settings(),
                _ => (0..actions.draws.below(4)).map(|_| actions.next()).collect(),
            };
            let commands = commands_of(drawn, index, level);
            let applied = catalogue.apply(index, 1_000 * index, level, &commands, &store).unwrap();
            store.write(&catalogue, &applied);
            self.add(&catalogue, &applied);
            for (command, answer) in commands.iter().zip(&applied.answers) {
                match &answer.outcome {
                    Outcome::Placed(details) | Outcome::Reported(details) => actions.orders.push(details.order.id),
                    Outcome::Held(_) => actions.holds.push(command.id),
                    _ => {}
                }
            }
            if actions.draws.one_in(40) {
                if level >= Level::Five && actions.draws.one_in(2) {
                    store.meta = store.meta.restored(level, index.into());
                }
                catalogue = store.restore_verified(limits).unwrap();
            }
        }
    }

    fn add(&mut self, catalogue: &Catalogue, applied: &Applied) {
        self.answers.update(&encode(&(&applied.answers, &applied.notes)));
        self.states.update(&catalogue.hash().to_le_bytes());
        self.events.update(&encode(&applied.event.as_ref().map(|event| &event.encoded)));
        self.events.update(&encode(&applied.stock));
        for row in &applied.rows {
            self.rows.update(&encode(&(row.table() as u8, row.key(), row.value())));
            if let (Table::Journal, Some(value)) = (row.table(), row.value()) {
                self.note_entries(&read_value(value).unwrap());
            }
        }
        self.note("hold that ran out", applied.ended_holds > 0);
        self.note("place that was served", applied.waiting.served > 0);
        self.note("pause after a restore", !applied.paused.is_empty());
    }

    fn note_entries(&mut self, row: &JournalRow) {
        for entry in &row.entries {
            self.reached.insert(entry.kind.name());
            self.note("kit", entry.lines.iter().any(|line| line.kit.is_some()));
            let is_owed = entry.kind == EntryKind::Owed;
            self.note("paid debt", is_owed && entry.lines[0].on_hand_change < 0);
            self.note("written-off debt", is_owed && entry.order.is_some() && entry.lines[0].owed_change < 0);
        }
    }

    fn note(&mut self, what: &'static str, has_happened: bool) {
        if has_happened {
            self.reached.insert(what);
        }
    }
}

/// The actions that the log of `level` can hold.
fn commands_of(actions: Vec<Action>, index: u64, level: Level) -> Vec<Command> {
    let mut commands = Vec::new();
    for action in actions.into_iter().filter(|action| action.min_level() <= level as u8) {
        let id = CommandId(u128::from(index) << 8 | commands.len() as u128);
        let origin = if index.is_multiple_of(2) { KeyOrigin::Client } else { KeyOrigin::Made };
        let command = Command::new(id, origin, index - 1, action);
        commands.push(if level < Level::Six { command.to_stored().unwrap().into() } else { command });
    }
    commands
}
