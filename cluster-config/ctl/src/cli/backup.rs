//! The arguments and help of `backup` and `upgrade`.

use std::path::PathBuf;

use clap::{Args, ValueEnum, value_parser};

pub(super) const BACKUP: &str = "\
Make a backup of everything that the store holds.

The backup includes every write that was acknowledged before the command began, and the store keeps selling meanwhile. The file is \
checked as it arrives, and gets its name only when it is complete and safe on the disk. It contains the names of customers, so only its \
owner can read it. An existing file is replaced only if it is a backup or empty. Tokens and certificates are not in a backup.

If a new store was started or a backup was restored since the last backup, the command warns. It never removes or replaces the last \
backup from before that event, because that may be the only copy of the earlier data.

See \"Make a backup\", docs/operator/backup.md in the manual.";

/// Arguments of `backup`.
#[derive(Debug, Args)]
pub struct Backup {
    /// Where to write the backup. In a folder, the file is named after its time and revision. - streams the backup to
    /// standard output, and the reading program may pause for up to an hour
    #[arg(value_name = "FOLDER|FILE|-", default_value = ".")]
    pub target: PathBuf,
    /// The replica that makes the backup, such as catalog-3. By default a follower, and another replica if the follower
    /// fails
    #[arg(long, value_name = "NODE")]
    pub from: Option<String>,
    /// Keep the newest COUNT backups in the target folder, and delete older ones unless another --keep option keeps
    /// them. With any --keep option, the target must be a folder
    #[arg(long, value_name = "COUNT", value_parser = value_parser!(u32).range(1..))]
    pub keep: Option<u32>,
    /// Keep the last backup of each hour, for the most recent COUNT hours that have a backup. Backups that no --keep
    /// option keeps are deleted
    #[arg(long, value_name = "COUNT", value_parser = value_parser!(u32).range(1..))]
    pub keep_hourly: Option<u32>,
    /// Keep the last backup of each day (UTC), for the most recent COUNT days that have a backup. Backups that no
    /// --keep option keeps are deleted
    #[arg(long, value_name = "COUNT", value_parser = value_parser!(u32).range(1..))]
    pub keep_daily: Option<u32>,
    /// Make no backup, but verify this backup file (- for standard input): check that it is complete, and that its
    /// stock, orders and journal agree. Needs no running cluster
    #[arg(long, value_name = "FILE", conflicts_with_all = ["target", "from", "keep", "keep_hourly", "keep_daily"])]
    pub check: Option<PathBuf>,
}

/// The optional argument of `upgrade`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum UpgradeAction {
    /// Enable the new version's features. Replicas cannot be rolled back afterwards
    Finish,
    /// Keep the upgrade from finishing automatically, so that replicas can still be rolled back
    Hold,
}
