//! The arguments of `cert` and `token`.

use std::{
    num::NonZeroU32,
    time::{Duration, SystemTime},
};

use clap::{Args, Subcommand, value_parser};
use cluster_authority::TEN_YEARS;
use cluster_layout::Right;
use server_kit::security::token_file::parse_expiry;

/// The subcommands of `cert`.
#[derive(Debug, Clone, Subcommand)]
pub enum CertAction {
    /// Create the missing certificates, and a certificate authority if there is none yet
    Make(CertOptions),
    /// Reissue all certificates. Then install them on every machine, with cluster-config apply. No restart is needed
    Renew(CertOptions),
    /// Show the certificates, and what each running server presents and trusts
    Show,
    /// Replace the certificate authority and all certificates, in three steps, without downtime
    ///
    /// If the cluster has several machines, run the command once per step, and copy the files to all machines after
    /// each step.
    NewAuthority {
        #[command(flatten)]
        options: CertOptions,
        /// Take the next step even if some servers may not have the files of the previous step. A server without those
        /// files loses its connections to the others
        #[arg(long)]
        force: bool,
    },
}

/// The settings of new certificates.
#[derive(Debug, Clone, Args)]
pub struct CertOptions {
    /// For how many days new certificates are valid. The default is the validity of the previous certificates, or else
    /// ten years. Use 823 if Apple devices connect, because they reject longer periods
    #[arg(long, value_parser = value_parser!(u32).range(1..=i64::from(TEN_YEARS)))]
    pub days: Option<u32>,
    /// An additional host name or IP address for the certificates of all front ends, such as a load balancer's. Can be
    /// repeated, and is kept when certificates are renewed
    #[arg(long = "name", value_name = "HOST")]
    pub names: Vec<String>,
}

/// The subcommands of `token`.
#[derive(Debug, Clone, Subcommand)]
pub enum TokenAction {
    /// Create an access token, and print its secret. The secret cannot be shown again
    Add {
        /// A name for the user of the token, such as till-3. The audit log shows this name
        name: String,
        /// The token's rights (permissions), separated by commas: browse (see items), read (also orders and reports),
        /// buy, price (discounts and refunds), stock, edit (items and settings), operate (metrics and webhooks)
        #[arg(long, required = true, value_name = "RIGHTS", value_delimiter = ',')]
        can: Vec<Right>,
        /// Rate limit: the most requests per second that each server accepts with this token. By default, there is no
        /// limit
        #[arg(long)]
        rate: Option<NonZeroU32>,
        /// When the token expires: after a duration (90d, 12h), at the end of a day in UTC (2030-01-31), or at a time
        /// (2030-01-31T18:00:00Z). By default, never
        #[arg(long, value_name = "WHEN", value_parser = parse_expiry)]
        expires: Option<SystemTime>,
    },
    /// Give a token a new secret, and print it. The old secret keeps working for the time of --overlap, under the name
    /// NAME.old
    Rotate {
        /// The name of the token, as shown by catalogctl token list
        name: String,
        /// How long the old secret keeps working, such as 1h or 7d
        #[arg(long, default_value = "7d", value_name = "DURATION", value_parser = overlap)]
        overlap: Duration,
        /// When the new secret expires: after a duration (90d), at the end of a day in UTC (2030-01-31), or at a time
        /// (2030-01-31T18:00:00Z). Required if the old secret has an expiry
        #[arg(long, value_name = "WHEN", value_parser = parse_expiry)]
        expires: Option<SystemTime>,
    },
    /// List all access tokens with their rights, rate limits and expiry times
    List,
    /// Revoke an access token permanently, and report which servers already refuse it
    Remove {
        /// The name of the token, as shown by catalogctl token list, or sha256:HASH for a token that is not in the
        /// token file
        name: String,
    },
}

fn overlap(text: &str) -> Result<Duration, &'static str> {
    let overlap = humantime::parse_duration(text).ok().filter(|overlap| overlap.as_secs() <= 366 * 86_400);
    overlap.ok_or("write a duration of at most a year, such as 0s, 1h or 7d")
}
