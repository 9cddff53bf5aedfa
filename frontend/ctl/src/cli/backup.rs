//! The arguments and help of `backup` and `upgrade`.

use std::path::PathBuf;

use clap::{Args, ValueEnum, value_parser};

pub(super) const BACKUP: &str = "\
Make a backup of everything: items, orders, holds and limits.

The backup includes every write that was acknowledged before the command began, and the store keeps selling meanwhile. The file is \
checked as it arrives, and gets its name only when it is complete and safe on the disk. It contains the names of customers, so only its \
owner can read it. An existing file is replaced only if it is a backup or empty. Tokens and certificates are not in a backup.

If a new store was started or a backup was restored since the last backup, the command warns. It never removes or replaces the last \
backup from before that event, because that may be the only copy of the earlier data.

See \"Backup and restore\", docs/operations/backup.md in the manual.";

/// Arguments of `backup`.
#[derive(Debug, Args)]
pub struct Backup {
    /// A file, or a folder, in which the backup is named after its time and revision. - streams the backup to standard output,
    /// whose reader may pause for up to an hour
    #[arg(value_name = "FOLDER|FILE|-", default_value = ".")]
    pub target: PathBuf,
    /// The replica that makes the backup, such as catalog-3. By default a follower, or any other if that fails
    #[arg(long, value_name = "NODE")]
    pub from: Option<String>,
    /// Keep this many of the newest backups and remove the others. Like all --keep options, it makes the target a folder
    #[arg(long, value_name = "COUNT", value_parser = value_parser!(u32).range(1..))]
    pub keep: Option<u32>,
    /// Keep the last backup of each of the newest COUNT hours that have one. A backup stays if any --keep option keeps it
    #[arg(long, value_name = "COUNT", value_parser = value_parser!(u32).range(1..))]
    pub keep_hourly: Option<u32>,
    /// Keep the last backup of each of the newest COUNT days (UTC) that have one
    #[arg(long, value_name = "COUNT", value_parser = value_parser!(u32).range(1..))]
    pub keep_daily: Option<u32>,
    /// Only check this file, or - for standard input, and reconcile its books. It needs no cluster
    #[arg(long, value_name = "FILE", conflicts_with_all = ["target", "from", "keep", "keep_hourly", "keep_daily"])]
    pub check: Option<PathBuf>,
}

/// What `upgrade` does.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum UpgradeAction {
    /// Enable the new features
    Finish,
    /// Do not finish automatically
    Hold,
}
