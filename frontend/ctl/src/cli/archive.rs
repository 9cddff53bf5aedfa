//! The arguments and help of `archive`.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use cluster_config::ArchiveUrl;

pub(super) const ARCHIVE: &str = "\
Back up continuously, to a folder or an S3 bucket.

The layout's [archive] says where, and to which age keys the archive is encrypted. A bucket's credentials come from AWS_ACCESS_KEY_ID \
and AWS_SECRET_ACCESS_KEY, or from the file AWS_SHARED_CREDENTIALS_FILE; AWS_REGION and AWS_ENDPOINT_URL locate it. Without those \
credentials, the file archive.env beside the layout is read.

Recover any revision with catalog-raft --recover. See \"Continuous backup\" in the manual.";

/// What `archive` does.
#[derive(Debug, Clone, Subcommand)]
pub enum ArchiveAction {
    /// Upload new writes every second and a base every day, check and mend the archive, and expire old objects, until stopped
    Run {
        /// Only validate the layout, keys, certificates and the presence of credentials
        #[arg(long)]
        check_config: bool,
        /// Stand by while another archiver with this option works, and take over when it fails
        #[arg(long, env = "CATALOG_STORE_TAKE_TURNS")]
        take_turns: bool,
    },
    /// Show the histories, what can be recovered, gaps and the lag; fail if the newest state cannot be recovered
    Status {
        /// The archive to show, without a layout or a cluster [default: that of the layout]
        url: Option<ArchiveUrl>,
    },
    /// Check the objects, and with a private key recover the newest state in a scratch folder; fail on any problem
    Verify(Verify),
    /// Upload a base now
    Base {
        /// Begin again in a folder that has lost this store's archive, or begin a restored store's beside that of the store it replaces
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
    /// For how long a request is retried while the bucket is unavailable. Then the exit status is 3, and the drill does not count
    #[arg(long, value_name = "SECONDS", default_value_t = archive::RETRY_SECONDS)]
    pub retry_seconds: u64,
}
