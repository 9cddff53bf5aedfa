//! The arguments and help of `backup` and `upgrade`.

use std::path::PathBuf;

use clap::{Args, ValueEnum, value_parser};

pub(super) const BACKUP: &str = "\
Make a backup of everything: items, orders, holds and limits.

It includes every write that was acknowledged before the command began. There is no downtime. The file is checked as it arrives, and \
gets its name when it is complete and safe on the disk. It has the names of customers, so only you can read it. An existing file is \
replaced only if it is a backup or empty.

If a new store was founded or a backup restored since the last backup, the command warns. It never removes or replaces the last backup from \
before that.

Restore it into a new cluster with catalog-raft --restore. See \"Backup and restore\" in the manual.";

/// Arguments of `backup`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
                        catalogctl backup /var/backups --keep 30            one more file there, of at most 30\n  \
                        catalogctl backup - | gpg -e -r shop > shop.gpg     encrypted\n  \
                        catalogctl backup --check shop.backup               is it complete and undamaged?")]
pub struct Backup {
    /// A folder, where the file is named after its time and revision, or a file, or - for standard output
    #[arg(value_name = "FOLDER|FILE|-", default_value = ".")]
    pub target: PathBuf,
    /// The replica that makes it, such as catalog-3. By default a follower, or any other if that fails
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
    /// Only check this file, or - for standard input, without a cluster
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
