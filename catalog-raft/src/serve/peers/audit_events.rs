//! The audit lines of requests at the peer port.

use catalog_model::{
    Revision,
    protocol::{MemberChange, Refusal, Request, Response, UpgradeStep},
    v2,
};
use cluster_tls::Principal;
use server_kit::security::audit::{Actor, Line, describe};

/// The audit log's description of an operator's request. `None` for requests that only read or submit commands.
pub(super) fn name(request: &v2::Request) -> Option<String> {
    let v2::Request::Control(request) = request else { return None };
    Some(match request {
        Request::ChangeMembers { change, .. } => match change {
            MemberChange::AddLearner(member) => format!("add {} at {}", member.name, member.address),
            MemberChange::Voters(ids) => format!("make {ids:?} the voters"),
            MemberChange::RemoveLearner(id) => format!("remove catalog-{id}"),
        },
        Request::Snapshot => "write a snapshot".to_owned(),
        Request::TransferLeader { to: Some(id) } => format!("hand over to catalog-{id}"),
        Request::TransferLeader { to: None } => "hand over".to_owned(),
        Request::Upgrade(UpgradeStep::Finish) => "finish the upgrade".to_owned(),
        Request::Upgrade(UpgradeStep::Hold) => "hold the upgrade".to_owned(),
        Request::Upgrade(UpgradeStep::Look)
        | Request::Unused0
        | Request::Unused1
        | Request::ReadIndex { .. }
        | Request::Status
        | Request::Members { .. } => return None,
    })
}

/// The audit lines that await the response to a request, each with the position of its command in the request.
#[derive(Debug, Default)]
pub(super) struct AuditEvents(Vec<(usize, Line)>);

impl AuditEvents {
    /// The audit lines for `request`. Commands from other servers get none: those servers write the lines themselves,
    /// since only they know who asked.
    pub fn of(actor: &Actor, holder: Option<Principal>, request: &v2::Request) -> Self {
        match (request, holder) {
            (v2::Request::Submit { commands, .. }, Some(Principal::Operator)) => {
                let changes = commands.iter().map(|command| describe(&command.action)).enumerate();
                let changes = changes.filter(|(_, change)| change.is_some());
                Self(changes.map(|(at, change)| (at, Line { change, ..actor.does("change items") })).collect())
            }
            _ => Self(name(request).iter().map(|what| (0, actor.does(what))).collect()),
        }
    }

    /// Completes the audit lines with the outcomes in `response`. `applied` returns this replica's revision.
    pub fn answered(self, response: &v2::Response, applied: impl Fn() -> Revision) -> impl Iterator<Item = Line> {
        self.0.into_iter().filter_map(move |(at, line)| {
            let (done, why, revision) = match response {
                // The client will retry at the leader, which writes the audit line.
                v2::Response::Refused(Refusal::NotLeader { .. }) => return None,
                v2::Response::Refused(Refusal::Unknown) => (None, None, None),
                v2::Response::Refused(refusal) => (Some(false), Some(refusal.to_string()), None),
                v2::Response::Control(
                    Response::NotChanged(why) | Response::NotTransferred(why) | Response::NotUpgraded(why),
                ) => (Some(false), Some(why.clone()), None),
                v2::Response::Submitted(v2::Submitted { answers, .. }) => {
                    let answer = answers.get(at)?;
                    (Some(answer.outcome.took_effect()), None, Some(answer.version.revision))
                }
                _ => (Some(true), None, Some(applied())),
            };
            Some(Line { done, why, revision, ..line })
        })
    }
}
