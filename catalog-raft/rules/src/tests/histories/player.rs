//! Applies a history as replicas would. What no leader or front end could have written is corrected first.

use std::collections::BTreeMap;

use catalog_model::{
    CommandId, KeyOrigin, Revision,
    v2::{Action, Command},
};

use super::history::{Entry, History, Step};
use crate::{
    Applied, Catalogue, Level, Limits,
    tests::{Store, reconcile::assert_reconciles},
};

struct Player {
    limits: Limits,
    catalogue: Catalogue,
    restarted: Option<Catalogue>,
    store: Store,
    /// The latest revision at which each id can have been made.
    issued: BTreeMap<CommandId, Revision>,
}

/// Tells `took_effect` of each command that did.
///
/// # Panics
/// If the rules panic or return an error, if their rows do not restore, if a restart changes a result,
/// or if the books do not reconcile.
pub(super) fn play(history: &History, mut took_effect: impl FnMut(&Command)) {
    let limits = history.start.limits();
    let catalogue = Catalogue { group: history.start.has_fixed_group.into(), ..Catalogue::with_limits(limits) };
    let mut player = Player { limits, catalogue, restarted: None, store: Store::default(), issued: BTreeMap::new() };
    for step in &history.steps {
        match step {
            Step::Entry(entry) => player.apply(entry, &mut took_effect),
            Step::Restart | Step::Restore if player.store.applied == 0 => {}
            Step::Restart => player.restarted = Some(player.store.restore(limits).expect("a replica can start")),
            Step::Restore => player.restore_backup(),
        }
    }
    if player.store.applied > 0 {
        let restored = player.store.restore_verified(limits).expect("a snapshot can be installed");
        assert_eq!(restored.meta(), player.catalogue.meta(), "the state in a snapshot");
        assert_reconciles(&player.store);
    }
}

impl Player {
    fn apply(&mut self, entry: &Entry, took_effect: &mut impl FnMut(&Command)) {
        let commands = self.proposed(entry);
        let applied = apply(&mut self.catalogue, entry, &commands, &self.store);
        if let Some(restarted) = &mut self.restarted {
            let again = apply(restarted, entry, &commands, &self.store);
            assert_eq!(again.answers, applied.answers, "the answers after a restart");
            assert_eq!(restarted.meta(), self.catalogue.meta(), "the state after a restart");
        }
        self.store.write(&self.catalogue, &applied);
        for (command, answer) in commands.iter().zip(&applied.answers) {
            if answer.outcome.took_effect() {
                took_effect(command);
            }
        }
    }

    fn proposed(&mut self, entry: &Entry) -> Vec<Command> {
        let known = entry.commands.iter().filter(|command| command.action.min_level() <= entry.level as u8);
        let mut commands = Vec::from_iter(known.cloned());
        for command in &mut commands {
            self.date(command);
            if entry.level < Level::Six {
                *command = command.to_stored().expect("the log of a level can hold its commands").into();
            }
        }
        commands
    }

    /// The rules trust that an id which a server has made is in no command from before its revision.
    fn date(&mut self, command: &mut Command) {
        let applied = self.catalogue.applied();
        command.issued_at = (applied + 1).saturating_add_signed(command.issued_at.cast_signed().wrapping_neg());
        let issued = *self.issued.entry(command.id).or_insert(applied + 1);
        if command.origin == KeyOrigin::Made && issued <= applied {
            command.issued_at = command.issued_at.min(issued);
        }
        if let Action::Cancel(cancellation) = &command.action {
            self.issued.entry(cancellation.order).or_insert(applied + 1);
        }
    }

    fn restore_backup(&mut self) {
        let meta = self.store.meta;
        self.store.meta = meta.restored(meta.level, meta.hashes.sum().max(1));
        self.catalogue = self.store.restore_verified(self.limits).expect("a backup can be restored");
        self.restarted = None;
    }
}

fn apply(catalogue: &mut Catalogue, entry: &Entry, commands: &[Command], store: &Store) -> Applied {
    // Entries of earlier levels have no room for these.
    if entry.level >= Level::Six {
        catalogue.idle(entry.idle_ms);
        if let Some(skipped_ms) = entry.skipped_ms.filter(|_| commands.is_empty() && entry.time_ms > 0) {
            catalogue.skip(skipped_ms.into());
        }
    }
    let index = catalogue.applied() + 1;
    catalogue.apply(index, entry.time_ms, entry.level, commands, store).expect("the rows are as they were written")
}
