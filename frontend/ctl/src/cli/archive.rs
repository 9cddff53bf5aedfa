//! The arguments and help of `archive`.

use clap::Subcommand;
use cluster_config::ArchiveUrl;

pub(super) const ARCHIVE: &str = "\
Back up continuously, to a folder or an S3 bucket.

The layout's [archive] says where, and to which age keys the archive is encrypted. A bucket's credentials come from AWS_ACCESS_KEY_ID \
and AWS_SECRET_ACCESS_KEY, or from the file AWS_SHARED_CREDENTIALS_FILE; AWS_REGION and AWS_ENDPOINT_URL locate it.

Recover any revision with catalog-raft --recover. See \"Continuous backup\" in the operating guide.";

/// What `archive` does.
#[derive(Debug, Clone, Subcommand)]
pub enum ArchiveAction {
    /// Upload new writes every second and a base every day, and expire old ones, until stopped
    Run {
        /// Only validate the layout, keys, certificates and the presence of credentials
        #[arg(long)]
        check_config: bool,
    },
    /// Show the histories, what can be recovered, gaps and the lag
    Status {
        /// The archive to show, without a layout or a cluster [default: that of the layout]
        url: Option<ArchiveUrl>,
    },
}
