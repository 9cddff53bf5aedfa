//! What `apply` and `pull` ask of a machine, and what it responds. The two sides may be of different releases, so fields and steps are
//! only added.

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

/// Begins the line of output that has the response, as JSON. All other lines are progress.
pub const RESPONSE: &str = "cluster-config-response ";

/// One line on standard input, so that no host name, path or secret is part of a command.
#[derive(Serialize, Deserialize)]
pub enum Request {
    Step {
        bundle: Bundle,
        package: Option<Package>,
        step: Step,
    },
    /// Responds with an [`Export`], or with nothing if no bundle is installed.
    Export,
    /// Stops and disables the servers of `cluster`, unless the machine is one of `hosts`. Responds whether it has.
    Retire {
        cluster: String,
        hosts: Vec<String>,
    },
}

#[derive(Serialize, Deserialize)]
pub enum Step {
    /// Responds with a [`Report`]. Unless `is_dry_run`, it removes the backup that an interrupted restore has staged.
    Check {
        is_dry_run: bool,
        may_set_aside: bool,
        put_back: Option<String>,
    },
    RevokeTokens,
    /// Installs only the firewall's file, so that new machines can join before the others restart.
    OpenFirewall,
    /// With a `timeout_seconds`, it waits until the machine serves, or else puts its old files back.
    Install {
        start: Start,
        aside: Target,
        timeout_seconds: Option<u64>,
    },
    /// Makes the layout's replicas the voters.
    Members,
    /// Gets the backup for a restore, from the archive or from the rest of standard input. Responds with the archive's last revision
    /// of the running store, if there is one.
    Recover(Box<Recover>),
    StopSelling,
    Stop,
    /// Sets the data aside as `aside`, and moves that of the folder `name` back.
    PutBack {
        name: String,
        aside: Target,
    },
    /// Waits until the machine serves, or until the store is archived.
    Confirm {
        timeout_seconds: u64,
        is_archived: bool,
    },
    /// Follows when all machines serve. Until then, an interrupted restore can be repeated.
    Finish,
    Rescue(RescueStep),
}

#[derive(Serialize, Deserialize)]
pub enum RescueStep {
    /// Responds with the examination of the stopped replica's folder, or with why that cannot be read.
    Examine,
    /// Responds with the archive's last revision of this store.
    LastArchived { group: String },
    /// Writes a backup of the folder, and responds with its length. The next `Check` removes it.
    WriteBackup { revision: u64 },
    /// Starts the servers as they are installed, after a refusal.
    Start,
}

#[derive(Clone, Serialize, Deserialize)]
pub struct Recover {
    pub restore: Restore,
    /// The contents of the files of the private keys.
    pub keys: String,
    /// The id of the running store's group.
    pub group: Option<String>,
    /// Whether no machine has data, so that the store in the archive may run elsewhere.
    pub is_new_site: bool,
    /// Recovers only if a customer was erased after this revision of the running store.
    pub if_erased_after: Option<u64>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Report {
    /// Why the bundle is of an outdated folder.
    pub stale: Option<String>,
    /// Why it must not be installed otherwise.
    pub problem: Option<String>,
    /// Why the machine cannot archive, with or without the bundle.
    pub archive_problem: Option<String>,
    /// Why its archive is not that of a new store.
    pub not_new: Option<String>,
    /// What an installation would do.
    pub changes: Vec<String>,
    pub restarts_replica: bool,
    pub changes_firewall: bool,
    pub removed_tokens: Vec<String>,
    /// All that the machine, the bundle and the data know.
    #[serde(default)]
    pub removals: Removals,
    /// Whether an installation would not even change its record.
    pub is_current: bool,
    pub was_installed: bool,
    pub has_any_data: bool,
    pub aside: Folders,
    /// The fields below are of its replica in the bundle's layout.
    pub contents: Option<Contents>,
    pub is_ready: bool,
    pub is_leader: bool,
    pub voters: Vec<u64>,
    pub group: Option<String>,
}

#[derive(Serialize, Deserialize)]
pub struct Export {
    /// With the files as they are now, and the installed bundle as its ancestor.
    pub bundle: Bundle,
    /// The name of its file of tokens, and their hashes.
    pub tokens: Option<(PathBuf, Vec<String>)>,
    /// Those in its record and in the data. Version 1.3.0 sends none.
    pub removals: Option<Removals>,
}
