//! Conversions of requests and responses, for connections with an earlier release at one end.

use super::OrderForm;
use crate::{
    NodeId, Revision, Version, protocol as old,
    v2::{Answer, Command, Data, FIRST_LEVEL, Outcome, ReadScope, Request, Response, Submitted},
};

impl From<old::Request> for Request {
    fn from(request: old::Request) -> Self {
        match request {
            old::Request::Submit { commands, wait_ms } => {
                Self::Submit { commands: commands.into_iter().map(Into::into).collect(), wait_ms }
            }
            old::Request::Read { view, at, wait_ms } => Self::Read { scope: view.into(), at, wait_ms },
            control => Self::Control(control),
        }
    }
}

impl From<old::Response> for Response {
    fn from(response: old::Response) -> Self {
        match response {
            old::Response::Submitted { leader, answers } => {
                Self::Submitted(Submitted { leader, answers: answers.into_iter().map(Into::into).collect() })
            }
            old::Response::Read { revision, data, last } => Self::Read { revision, data: data.into(), last },
            old::Response::Refused(refusal) => Self::Refused(refusal),
            control => Self::Control(control),
        }
    }
}

/// Remembers which order type a request in the frozen v1 types expects, so that the response can be converted back to
/// those types.
#[derive(Debug, Clone, Default)]
pub struct ResponseForm(Vec<OrderForm>);

impl ResponseForm {
    /// Records which frozen v1 types the response to `request` must use.
    pub fn of(request: &old::Request) -> Self {
        match request {
            old::Request::Submit { commands, .. } => Self::of_commands(commands),
            old::Request::Read { view, .. } => Self(vec![OrderForm::of_scope(view)]),
            _ => Self::default(),
        }
    }

    /// Records which frozen v1 types the answers to `commands` must use.
    pub fn of_commands(commands: &[crate::Command]) -> Self {
        Self(commands.iter().map(|command| OrderForm::of_action(&command.action)).collect())
    }

    /// Converts `v2` answers to the frozen v1 types that their commands expect.
    pub fn answers(&self, answers: Vec<Answer>) -> Vec<crate::Answer> {
        answers.into_iter().zip(&self.0).map(|(answer, form)| answer.into_stored(*form)).collect()
    }

    /// Converts a `v2` response to the frozen v1 types that its request expects.
    pub fn response(&self, response: Response) -> old::Response {
        match response {
            Response::Submitted(Submitted { leader, answers }) => {
                old::Response::Submitted { leader, answers: self.answers(answers) }
            }
            Response::Read { revision, data, last } => {
                let form = self.0.first().copied().unwrap_or(OrderForm::Full);
                old::Response::Read { revision, data: data.into_stored(form), last }
            }
            Response::Refused(refusal) => old::Response::Refused(refusal),
            Response::Control(response) => response,
        }
    }
}

/// Records what was removed from or replaced in a request to suit a lower feature level, so that the response can be
/// completed afterwards. The remaining commands of a batch are still executed.
#[derive(Debug, Default)]
pub struct Downgrade {
    /// For each command that was removed from the batch: its index, and the feature level that it requires.
    held_back: Vec<(usize, u8)>,
    /// The original scope of a read that was converted to the frozen v1 types.
    scope: Option<Box<ReadScope>>,
    /// Whether a read was replaced with a placeholder read, because the replica could not decode the original.
    is_read_withheld: bool,
}

impl Downgrade {
    /// Removes the commands that need a feature level above `level`, and records their positions.
    pub fn to_level(commands: &mut Vec<Command>, level: u8) -> Self {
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
    /// as it is. An undecodable request would close the whole connection.
    #[doc(hidden)]
    pub fn request_for_level(request: &Request, level: u8) -> Option<(Request, Self)> {
        match *request {
            Request::Submit { ref commands, wait_ms } if commands.iter().any(|one| one.action.min_level() > level) => {
                let mut commands = commands.clone();
                let downgrade = Self::to_level(&mut commands, level);
                let request = if commands.is_empty() {
                    Request::Control(old::Request::ReadIndex { wait_ms })
                } else {
                    Request::Submit { commands, wait_ms }
                };
                Some((request, downgrade))
            }
            // The replica cannot decode this read. Read the shop settings instead, only to get a revision for the
            // response.
            Request::Read { ref scope, at, wait_ms } if scope.min_level() > level.max(FIRST_LEVEL) => Some((
                Request::Read { scope: ReadScope::Shop, at, wait_ms },
                Self { is_read_withheld: true, ..Self::default() },
            )),
            _ => None,
        }
    }

    /// Converts `request` for a replica that supports only the frozen v1 types.
    #[doc(hidden)]
    pub fn request(request: Request) -> (old::Request, Self) {
        match request {
            Request::Submit { mut commands, wait_ms } => {
                let downgrade = Self::to_level(&mut commands, FIRST_LEVEL - 1);
                let commands: Vec<_> = commands.iter().filter_map(Command::to_stored).collect();
                // Only the leader can confirm that the group's feature level is too low, so send it a request even if
                // no command is left.
                let request = if commands.is_empty() {
                    old::Request::ReadIndex { wait_ms }
                } else {
                    old::Request::Submit { commands, wait_ms }
                };
                (request, downgrade)
            }
            Request::Read { scope, at, wait_ms } => (
                old::Request::Read { view: scope.clone().into_stored(), at, wait_ms },
                Self { scope: Some(Box::new(scope)), ..Self::default() },
            ),
            Request::Control(request) => (request, Self::default()),
        }
    }

    /// Builds the response to the original request from the response that `replica` sent to the downgraded request.
    #[doc(hidden)]
    pub fn response(&self, replica: NodeId, response: Response) -> Response {
        if let Some(scope) = &self.scope
            && let Response::Read { revision, data, last } = response
        {
            return Response::Read { revision, data: scope.narrow(data), last };
        }
        let (revision, answers) = match response {
            Response::Read { revision, last, .. } if self.is_read_withheld => {
                return Response::Read { revision, data: Data::UpgradeRequired, last };
            }
            _ if self.held_back.is_empty() => return response,
            Response::Submitted(Submitted { answers, .. }) => {
                (answers.last().map_or(0, |last| last.version.revision), answers)
            }
            Response::Control(old::Response::ReadIndex(revision)) => (revision, Vec::new()),
            other => return other,
        };
        Response::Submitted(Submitted { leader: replica, answers: self.complete(answers, revision) })
    }
}
