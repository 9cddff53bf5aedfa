//! Chooses the operator's next step for a halted replica, depending on whether the running replicas have applied the
//! entry on which it failed.

use catalog_model::protocol::Status;
use cluster_layout::hint::{self, TOOL, UPGRADE};
use server_kit::failed_entry::{FailedEntry, RUNBOOK};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum NextStep {
    /// A majority is running but has not applied the failed entry yet, or the other replicas have not been queried yet.
    Wait,
    /// A majority has applied the failed entry, so the store is available and only this replica needs repair.
    RepairReplica { version: String },
    /// A replica has applied the failed entry, so it may have been acknowledged, but no majority is running.
    InstallProgram { replica: String, version: String },
    /// No running replica has applied the failed entry, and a client's request may have caused the failure.
    FixOrRescue,
    /// No running replica has applied the failed entry, and there is no request that could be blocked to avoid the
    /// failure.
    Fix,
}

impl NextStep {
    /// Chooses the next step for the failed `entry`. `running` has the status of each other replica that responds.
    pub(super) fn of(entry: &FailedEntry, voters: usize, running: &[Status]) -> Self {
        let majority = voters / 2 + 1;
        let running: Vec<&Status> = running.iter().filter(|status| status.voters.contains(&status.id)).collect();
        let applied: Vec<&&Status> = running.iter().filter(|status| status.applied >= entry.index).collect();
        match applied.first() {
            Some(status) if applied.len() >= majority => Self::RepairReplica { version: status.version.clone() },
            _ if running.len() >= majority => Self::Wait,
            Some(status) => Self::InstallProgram { replica: status.node.clone(), version: status.version.clone() },
            None if entry.may_be_caused_by_request() => Self::FixOrRescue,
            None => Self::Fix,
        }
    }

    /// The step's stable code, for programs and alerts.
    pub(super) fn code(&self) -> &'static str {
        match self {
            Self::Wait => "wait",
            Self::RepairReplica { .. } => "repair-replica",
            Self::InstallProgram { .. } => "install-program",
            Self::FixOrRescue => "fix-or-rescue",
            Self::Fix => "fix",
        }
    }

    /// The instructions for the operator of the replica `name`.
    pub(super) fn text(&self, name: &str) -> String {
        let mut install = UPGRADE.to_string();
        let mut rescue = format!("{TOOL} rescue");
        if hint::is_in_container() {
            install = "recreate the containers with its image".to_owned();
            rescue = "follow the manual's steps for a rescue by hand".to_owned();
        }
        let step = match self {
            Self::Wait => "The other replicas may still apply the entry: check again in a few seconds".to_owned(),
            Self::RepairReplica { version } => format!(
                "A majority has applied the entry with version {version}, and the store sells. If that is another build, \
                 install it here: {install}. Otherwise this machine is at fault: stop and replace {name}"
            ),
            Self::InstallProgram { replica, version } => format!(
                "{replica} has applied the entry, so the entry stands: do not rescue. Install the program of {replica}, \
                 version {version}, on the other replicas: {install}"
            ),
            Self::FixOrRescue => format!(
                "No running replica has applied the entry. Install a fixed program: {install}. Or, to sell again without \
                 one, drop the entry and block its request: {rescue}"
            ),
            Self::Fix => format!(
                "No running replica has applied the entry, and no request has caused the panic, so a rescue cannot help. \
                 Install a fixed program: {install}"
            ),
        };
        format!("{step}. See {RUNBOOK}")
    }
}
