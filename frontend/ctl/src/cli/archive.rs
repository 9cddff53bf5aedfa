//! The arguments and help of `archive`.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use cluster_config::ArchiveUrl;

pub(super) const ARCHIVE: &str = "\
Back up continuously, to a folder or an S3 bucket.

The archive holds a daily full copy of the store, called a base, and every write since, so you can recover to any point in time. The \
layout's table [archive] says where the archive is, and to which age keys it is encrypted.

A bucket's credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or from the file that AWS_SHARED_CREDENTIALS_FILE names. \
AWS_REGION and AWS_ENDPOINT_URL locate the bucket. If the environment has no credentials, they are read from archive.env beside the layout.

See \"Continuous backup\", docs/operations/archive.md in the manual.";

/// What `archive` does.
#[derive(Debug, Clone, Subcommand)]
pub enum ArchiveAction {
    /// Run the archiver: upload new writes every second and a base every day, repair damage, and delete expired objects
    Run {
        /// Only validate the layout, keys, certificates and the presence of credentials
        #[arg(long)]
        check_config: bool,
        /// Stand by while another archiver with this option works, and take over when it fails
        #[arg(long, env = "CATALOG_STORE_TAKE_TURNS")]
        take_turns: bool,
    },
    /// Show what can be recovered, any gaps, and how far the archive is behind. Fails if the newest state cannot be recovered
    Status {
        /// The archive to show, without a layout or a cluster [default: that of the layout]
        url: Option<ArchiveUrl>,
    },
    /// Check the stored objects. With --identity, also recover the newest state in a scratch folder, as a drill
    Verify(Verify),
    /// Upload a base (a full copy of the store) now
    Base {
        /// Start a new archive: in a folder that has lost this store's archive, or for a restored store, beside the archive of the
        /// store that it replaces
        #[arg(long)]
        create: bool,
    },
}

/// The arguments of `archive verify`.
#[derive(Debug, Clone, Args)]
pub struct Verify {
    /// The archive to verify, without a layout or a cluster [default: that of the layout]
    pub url: Option<ArchiveUrl>,
    /// A file with a private key, as age-keygen writes it; can be repeated
    #[arg(long, value_name = "KEY", env = "CATALOG_STORE_IDENTITY")]
    pub identity: Vec<PathBuf>,
    /// Where to recover; it needs room for a replica's data and two backups [default: the system's temporary folder]
    #[arg(long, value_name = "FOLDER")]
    pub scratch: Option<PathBuf>,
    /// The id of a history, or its beginning [default: the store's, or the one that was archived last]
    #[arg(long, value_name = "ID")]
    pub history: Option<String>,
    /// Also check the objects before the newest base
    #[arg(long)]
    pub all: bool,
    /// How long to retry a request while the bucket is unavailable. After that the exit status is 3, and the drill does not count
    #[arg(long, value_name = "SECONDS", default_value_t = archive::RETRY_SECONDS)]
    pub retry_seconds: u64,
}
