//! The layout's `blocked_requests`: commands that the leader refuses before it proposes them, because the rules would
//! panic on them. The rules never see the list, so replicas with different lists cannot diverge.

use std::collections::BTreeSet;

use catalog_model::{
    CommandId, Version,
    v2::{Action, Answer, Blocked, Command, Outcome},
};
use catalog_rules::fingerprint_of;

use crate::state::State;

#[derive(Debug, Default)]
pub struct BlockList {
    ids: BTreeSet<CommandId>,
    /// Fingerprints of blocked commands' content. Ids are not enough: a customer who clicks again sends the same basket
    /// under a new id.
    fingerprints: BTreeSet<u64>,
}

impl BlockList {
    /// Parses the layout's `blocked_requests`. The layout has already checked that each entry is an id or a
    /// fingerprint.
    pub fn of(entries: &[String]) -> Self {
        Self {
            ids: entries.iter().filter_map(|entry| CommandId::parse(entry)).collect(),
            fingerprints: entries.iter().filter_map(|entry| u64::from_str_radix(entry, 16).ok()).collect(),
        }
    }

    pub(super) fn has_any_of(&self, commands: &[Command]) -> bool {
        let is_empty = self.ids.is_empty() && self.fingerprints.is_empty();
        !is_empty && commands.iter().any(|command| self.ids.contains(&command.id) || self.has_content_of(command))
    }

    fn has_content_of(&self, command: &Command) -> bool {
        self.fingerprints.contains(&fingerprint_of(&command.action))
    }

    /// Removes the blocked commands from `commands`. `state` must include all acknowledged entries.
    ///
    /// The retry of an order that was already placed is kept, unless its own id is blocked. The rules do not execute
    /// the order again, and its client must learn that the order exists.
    pub(super) fn remove_from(&self, commands: &mut Vec<Command>, state: &State) -> Removed {
        let is_placed = |command: &Command| {
            matches!(command.action, Action::Buy(_)) && matches!(state.order(command.id), Ok((_, Ok(_))))
        };
        let mut removed = Vec::new();
        for (position, command) in std::mem::take(commands).into_iter().enumerate() {
            if self.ids.contains(&command.id) || (self.has_content_of(&command) && !is_placed(&command)) {
                removed.push(position);
            } else {
                commands.push(command);
            }
        }
        Removed(removed)
    }
}

/// The positions of the blocked commands of a submission, in ascending order.
#[derive(Debug)]
pub(super) struct Removed(Vec<usize>);

impl Removed {
    /// Inserts a refusal for each blocked command into the `answers` of the other commands, at its original position.
    pub(super) fn complete(&self, mut answers: Vec<Answer>, revision: u64) -> Vec<Answer> {
        for &position in &self.0 {
            let refusal = Answer { version: Version { revision, n: 0 }, outcome: Outcome::Blocked(Blocked::new()) };
            answers.insert(position.min(answers.len()), refusal);
        }
        answers
    }
}
