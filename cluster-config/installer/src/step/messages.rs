//! The requests that `apply` and `pull` send to a machine, and its responses. The two sides may run different releases,
//! so fields and steps may only be added.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use server_kit::security::token_file::Removals;

use crate::{
    bundle::Bundle,
    machine::{
        aside::{Folders, Target},
        package::Package,
        plan::{Contents, Start},
        recovery::Restore,
    },
};

/// The prefix of the output line that carries the JSON response. All other lines are progress messages.
pub const RESPONSE: &str = "cluster-config-response ";

/// A request to a machine. It is sent as one JSON line on standard input, so that no host name, path or secret appears
/// in a command line.
#[derive(Serialize, Deserialize)]
pub enum Request {
    Step {
        bundle: Bundle,
        package: Option<Package>,
        step: Step,
    },
    /// Requests the machine's installed files. The response is an [`Export`], or null if no bundle is installed.
    Export,
    /// Stops and disables the servers of `cluster`, unless the machine is one of `hosts`. The response is whether they
    /// were stopped.
    Retire {
        cluster: String,
        hosts: Vec<String>,
    },
}

#[derive(Serialize, Deserialize)]
pub enum Step {
    /// Checks the bundle, and responds with a [`Report`]. Unless `is_dry_run`, also removes the backup that an
    /// interrupted restore has staged.
    Check {
        is_dry_run: bool,
        may_set_aside: bool,
        put_back: Option<String>,
    },
    RevokeTokens,
    /// Installs only the firewall rules, so that new machines can join before the existing machines restart.
    OpenFirewall,
    /// Installs the bundle. With `timeout_seconds`, waits until the machine serves, and otherwise restores its old
    /// files.
    Install {
        start: Start,
        aside: Target,
        timeout_seconds: Option<u64>,
    },
    /// Makes the layout's replicas the voters of the Raft group.
    Members,
    /// Obtains the backup for a restore, from the archive or from the rest of standard input. The response is the
    /// archive's last revision of the running store, if any.
    Recover(Box<Recover>),
    StopSelling,
    Stop,
    /// Undoes a restore: moves the current data to the folder `aside`, and moves the data in the folder `name` back.
    PutBack {
        name: String,
        aside: Target,
    },
    /// Waits until the machine serves or, with `is_archived`, until the store is being archived. With `reports_closed`,
    /// the response is whether the store is closed, or null from a release that never closes a store.
    Confirm {
        timeout_seconds: u64,
        is_archived: bool,
        #[serde(default)]
        reports_closed: bool,
    },
    /// Marks a restore as complete, once all machines serve. Until then, an interrupted restore can be repeated.
    Finish,
    Rescue(RescueStep),
}

#[derive(Serialize, Deserialize)]
pub enum RescueStep {
    /// Examines the stopped replica's data folder. The response is the result, or why the folder cannot be read.
    Examine,
    /// Requests the archive's last revision of the store with this Raft group id.
    LastArchived { group: String },
    /// Writes a backup of the replica's data folder, and responds with its length in bytes. The next `Check` removes
    /// it.
    WriteBackup { revision: u64 },
    /// Starts the servers again with their installed files, after a rescue was refused or failed.
    Start,
    /// Reopens the restored store.
    Reopen,
}

#[derive(Clone, Serialize, Deserialize)]
pub struct Recover {
    pub restore: Restore,
    /// The contents of the archive's private key files, concatenated.
    pub keys: String,
    /// The id of the running store's Raft group, if the store is running.
    pub group: Option<String>,
    /// Whether no machine has data, in which case the archived store may still be running somewhere else.
    pub is_new_site: bool,
    /// If set, recover only if the archive has an erasure of customer data after this revision of the running store.
    pub if_erased_after: Option<u64>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Report {
    /// The reason for refusing the bundle, if it comes from an outdated copy of the operator's folder.
    pub stale: Option<String>,
    /// Why the bundle must not be installed, for any reason other than being outdated.
    pub problem: Option<String>,
    /// Why the machine cannot write to the archive, if the bundle is not the cause.
    pub archive_problem: Option<String>,
    /// Why no new store may be started: the archive already has a store, or cannot be read.
    pub not_new: Option<String>,
    /// What installing the bundle would change, as lines for the operator.
    pub changes: Vec<String>,
    pub restarts_replica: bool,
    pub changes_firewall: bool,
    pub removed_tokens: Vec<String>,
    /// The hashes of all removed tokens known to the machine, the bundle or the replicated data.
    pub removals: Removals,
    /// Whether the bundle is fully installed, so that installing it would not even change the machine's record.
    pub is_current: bool,
    pub was_installed: bool,
    pub has_any_data: bool,
    pub aside: Folders,
    /// The state of the data folder of this machine's replica, as the bundle's layout names it. `None` without a
    /// replica.
    pub contents: Option<Contents>,
    pub is_ready: bool,
    pub is_leader: bool,
    pub voters: Vec<u64>,
    pub group: Option<String>,
}

#[derive(Serialize, Deserialize)]
pub struct Export {
    /// A bundle of the machine's files as they are now, with the installed bundle as its ancestor.
    pub bundle: Bundle,
    /// The name of the machine's token file, and the hashes of the tokens in it.
    pub tokens: Option<(PathBuf, Vec<String>)>,
    /// The token removals in the machine's record and in the replicated data.
    pub removals: Removals,
}
