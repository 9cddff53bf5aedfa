//! The arguments and help of `archive`.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use cluster_layout::ArchiveUrl;

pub(super) const ARCHIVE: &str = "\
Back up continuously, to a folder or an S3 bucket.

The archive holds a daily full copy of the store, called a base, and every write since, so you can recover to any point in time. The \
layout's table [archive] says where the archive is, and to which age keys it is encrypted.

A bucket's credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or from the file that AWS_SHARED_CREDENTIALS_FILE names. \
AWS_REGION and AWS_ENDPOINT_URL locate the bucket. If the environment has no credentials, they are read from archive.env beside the layout.

See \"Continuous backup\", docs/operator/backup.md in the manual.";

/// The subcommands of `archive`.
#[derive(Debug, Clone, Subcommand)]
pub enum ArchiveAction {
    /// Run the archiver: upload new writes every second and a base every day, repair damage, and delete expired objects
    Run {
        /// Do not start the archiver: only check the layout, the keys, the certificates, and that bucket credentials
        /// are set
        #[arg(long)]
        check_config: bool,
        /// Run as one of several archivers: stand by while another archiver with this option is active, and take over
        /// if it fails
        #[arg(long, env = "CATALOG_STORE_TAKE_TURNS")]
        take_turns: bool,
    },
    /// Show what can be recovered, any gaps, and how far the archive is behind. Fails if the newest state cannot be
    /// recovered
    Status {
        /// The URL of the archive, such as s3://bucket/shop. With a URL, no layout or running cluster is needed
        /// [default: the layout's archive]
        url: Option<ArchiveUrl>,
    },
    /// Verify the checksums of the archived objects. With --identity, also run a drill: a trial recovery of the newest
    /// state in a scratch folder
    Verify(Verify),
    /// Upload a base (a full copy of the store) now
    Base {
        /// Start a new archive. Use this if the folder has lost this store's archive, or to archive a restored store
        /// beside the archive of the store that it replaces
        #[arg(long)]
        create: bool,
    },
}

/// The arguments of `archive verify`.
#[derive(Debug, Clone, Args)]
pub struct Verify {
    /// The URL of the archive, such as s3://bucket/shop. With a URL, no layout or running cluster is needed [default:
    /// the layout's archive]
    pub url: Option<ArchiveUrl>,
    /// A file with a private key that decrypts the archive, as written by age-keygen. Can be repeated
    #[arg(long, value_name = "KEY", env = "CATALOG_STORE_IDENTITY")]
    pub identity: Vec<PathBuf>,
    /// The folder for the trial recovery. It needs room for a replica's data and two backups [default: the system's
    /// temporary folder]
    #[arg(long, value_name = "FOLDER")]
    pub scratch: Option<PathBuf>,
    /// The history to verify (each restore starts a new one): its id from catalogctl archive status, or a prefix of the
    /// id [default: the running store's history, or else the one archived last]
    #[arg(long, value_name = "ID")]
    pub history: Option<String>,
    /// Also verify the objects that are older than the newest base (full copy of the store)
    #[arg(long)]
    pub all: bool,
    /// How many seconds to retry a request while the bucket is unavailable. After that, the command exits with 3, and
    /// no drill is recorded
    #[arg(long, value_name = "SECONDS", default_value_t = archive::RETRY_SECONDS)]
    pub retry_seconds: u64,
}
