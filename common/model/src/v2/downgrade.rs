//! Holds back the commands and reads that need a higher feature level than a store or a replica has, and answers them
//! with `UpgradeRequired`. A command that needs that level only for its hints is sent without them.

use super::{Answer, Command, Data, Outcome, ReadScope, Request, Response, Submitted};
use crate::{NodeId, Revision, Version, levels::Gate, protocol};

/// The previous release cannot decode the hints that [`Action::drop_answers`](super::Action::drop_answers) clears.
const ANSWERS: Gate = Gate::since(12);

/// Records what was removed from or replaced in a request to suit a lower feature level, so that the response can be
/// completed afterwards. The remaining commands of a batch are still executed.
#[derive(Debug, Default)]
pub struct Downgrade {
    /// For each command that was removed from the batch: its index, and the feature level that it requires.
    held_back: Vec<(usize, u8)>,
    /// Whether a read was replaced with a placeholder read, because the replica could not decode the original.
    is_read_withheld: bool,
}

impl Downgrade {
    /// Clears the hints that a store or a server of feature level `level` cannot decode.
    pub fn drop_answers(command: &mut Command, level: u8) {
        if !ANSWERS.is_open_at(level) {
            command.action.drop_answers();
            // That level has neither closed stores nor owners.
            command.lost = false;
            command.lacks_read = false;
        }
    }

    /// Clears the hints that `level` lacks. Then removes the commands that still need a higher feature level, and
    /// records their positions.
    pub fn to_level(commands: &mut Vec<Command>, level: u8) -> Self {
        commands.iter_mut().for_each(|command| Self::drop_answers(command, level));
        let levels = commands.iter().map(|command| command.action.min_level()).enumerate();
        let held_back = levels.filter(|(_, needed)| *needed > level).collect();
        commands.retain(|command| command.action.min_level() <= level);
        Self { held_back, ..Self::default() }
    }

    /// Inserts an [`Outcome::UpgradeRequired`] into `answers` at the position of each removed command. `revision` must
    /// be committed.
    pub fn complete(&self, mut answers: Vec<Answer>, revision: Revision) -> Vec<Answer> {
        for &(at, level) in &self.held_back {
            let refusal = Answer { version: Version { revision, n: 0 }, outcome: Outcome::UpgradeRequired { level } };
            answers.insert(at.min(answers.len()), refusal);
        }
        answers
    }

    /// Rewrites `request` for a replica of feature level `level`. Returns `None` if that replica can decode the request
    /// as it is. The replica would refuse an undecodable request as a whole.
    pub fn request_for_level(request: &Request, level: u8) -> Option<(Request, Self)> {
        match *request {
            Request::Submit { ref commands, wait_ms } if commands.iter().any(|one| one.needed_level() > level) => {
                let mut commands = commands.clone();
                let downgrade = Self::to_level(&mut commands, level);
                // Only the leader can confirm that the level is too low, so send it a request even if no command is
                // left.
                let request = if commands.is_empty() {
                    Request::Control(protocol::Request::ReadIndex { wait_ms })
                } else {
                    Request::Submit { commands, wait_ms }
                };
                Some((request, downgrade))
            }
            // The replica cannot decode this read. Read the shop settings instead, only to get a revision for the
            // response.
            Request::Read { ref scope, at, wait_ms } if scope.min_level() > level => Some((
                Request::Read { scope: ReadScope::Shop, at, wait_ms },
                Self { is_read_withheld: true, ..Self::default() },
            )),
            _ => None,
        }
    }

    /// Builds the response to the original request from the response that `replica` sent to the downgraded request.
    pub fn response(&self, replica: NodeId, response: Response) -> Response {
        let (revision, answers) = match response {
            Response::Read { revision, last, .. } if self.is_read_withheld => {
                return Response::Read { revision, data: Data::UpgradeRequired, last };
            }
            _ if self.held_back.is_empty() => return response,
            Response::Submitted(Submitted { answers, .. }) => {
                (answers.last().map_or(0, |last| last.version.revision), answers)
            }
            Response::Control(protocol::Response::ReadIndex(revision)) => (revision, Vec::new()),
            other => return other,
        };
        Response::Submitted(Submitted { leader: replica, answers: self.complete(answers, revision) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        CommandId, KeyOrigin,
        levels::{NEWEST_LEVEL, OLDEST_LIVE_LEVEL},
        protocol::ReadAt,
        v2::{Action, HoldRelease, ItemQuery, Return},
    };

    /// A level below that of `ReleaseHolds` and of the filter for kits, which stand for the additions of a release.
    const LEVEL: u8 = 9;

    #[test]
    fn a_command_that_the_replica_lacks_is_refused_alone() {
        let command = |is_later: &bool| {
            let later = Action::ReleaseHolds(HoldRelease::new("till".into()));
            let action = if *is_later { later } else { Action::ReleaseHold { hold: CommandId(1) } };
            Command::new(CommandId::new(), KeyOrigin::Made, 0, action)
        };
        let released = Answer { version: Version { revision: 7, n: 0 }, outcome: Outcome::Released };
        let refused = Answer { outcome: Outcome::UpgradeRequired { level: 10 }, ..released.clone() };
        for are_later in [&[true][..], &[true, false, true, false], &[false, true]] {
            let request = Request::Submit { commands: are_later.iter().map(command).collect(), wait_ms: 1 };
            assert!(Downgrade::request_for_level(&request, LEVEL + 1).is_none());
            let (sent, downgrade) = Downgrade::request_for_level(&request, LEVEL).unwrap();
            let response = match sent {
                Request::Submit { commands, .. } => {
                    Response::Submitted(Submitted { leader: 2, answers: vec![released.clone(); commands.len()] })
                }
                Request::Control(protocol::Request::ReadIndex { .. }) => protocol::Response::ReadIndex(7).into(),
                other => panic!("{other:?}"),
            };
            let answers = are_later.iter().map(|is_later| if *is_later { &refused } else { &released });
            let expected = Submitted { leader: 2, answers: answers.cloned().collect() };
            assert_eq!(downgrade.response(2, response), Response::Submitted(expected));
        }
    }

    #[test]
    fn only_the_previous_release_gets_a_command_without_its_hints() {
        let plain = Return::new(CommandId(1), Vec::new(), true);
        let hinted = Return { shipped: true, states_restock: true, ..plain.clone() };
        let request = |units| Request::Submit {
            commands: vec![Command::new(CommandId(2), KeyOrigin::Client, 0, Action::Return(units))],
            wait_ms: 1,
        };
        assert!(Downgrade::request_for_level(&request(hinted.clone()), NEWEST_LEVEL).is_none());
        let (sent, _) = Downgrade::request_for_level(&request(hinted), OLDEST_LIVE_LEVEL).unwrap();
        assert_eq!(sent, request(plain));
    }

    #[test]
    fn the_previous_release_gets_a_command_without_the_marks_of_its_sender() {
        let plain = Command::new(CommandId(2), KeyOrigin::Client, 0, Action::ReleaseHold { hold: CommandId(1) });
        let request = |command| Request::Submit { commands: vec![command], wait_ms: 1 };
        for marked in [Command { lost: true, ..plain.clone() }, Command { lacks_read: true, ..plain.clone() }] {
            let (sent, _) = Downgrade::request_for_level(&request(marked), OLDEST_LIVE_LEVEL).unwrap();
            assert_eq!(sent, request(plain.clone()));
        }
    }

    #[test]
    fn a_read_that_the_replica_lacks_is_not_sent() {
        let read = |scope| Request::Read { scope, at: ReadAt::Local, wait_ms: 1 };
        let request = read(ReadScope::Items(ItemQuery { kits: true, ..ItemQuery::default() }));
        let (sent, downgrade) = Downgrade::request_for_level(&request, LEVEL).unwrap();
        assert_eq!(sent, read(ReadScope::Shop));
        let response = |data| Response::Read { revision: 7, data, last: true };
        assert_eq!(downgrade.response(2, response(Data::Shop(Default::default()))), response(Data::UpgradeRequired));
    }
}
