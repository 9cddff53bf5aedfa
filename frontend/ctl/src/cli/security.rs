//! The arguments of `cert` and `token`.

use std::{
    num::NonZeroU32,
    time::{Duration, SystemTime},
};

use clap::{Args, Subcommand, value_parser};
use cluster_authority::TEN_YEARS;
use cluster_config::Right;
use server_kit::security::token_file::parse_expiry;

/// What to do with certificates.
#[derive(Debug, Clone, Subcommand)]
pub enum CertAction {
    /// Make a certificate authority if there is none, and the certificates that are missing
    Make(CertOptions),
    /// Reissue all certificates. Then install them on every machine, with cluster-config apply. No restart is needed
    Renew(CertOptions),
    /// Show the certificates, and what each running server presents and trusts
    Show,
    /// Replace the authority and all certificates, in three steps, without downtime
    ///
    /// On several machines, run the command once per step, and copy the files to all machines after each step.
    NewAuthority {
        /// The settings of the new certificates.
        #[command(flatten)]
        options: CertOptions,
        /// Take the next step even if some servers are not known to have the files of the previous step
        #[arg(long)]
        force: bool,
    },
}

/// The settings of new certificates.
#[derive(Debug, Clone, Args)]
pub struct CertOptions {
    /// How many days new certificates are valid. The default is that of the previous ones, or else 3650. Use 823 for Apple's clients
    #[arg(long, value_parser = value_parser!(u32).range(1..=i64::from(TEN_YEARS)))]
    pub days: Option<u32>,
    /// A further name or address of all front ends, such as a load balancer's. May be repeated; renewals keep it
    #[arg(long = "name", value_name = "HOST")]
    pub names: Vec<String>,
}

/// What to do with tokens.
#[derive(Debug, Clone, Subcommand)]
pub enum TokenAction {
    /// Make a token, and print it. It is shown only this once
    Add {
        /// A name for the user of the token, such as till-3. The audit log shows this name
        name: String,
        /// The rights of the token, separated by commas: browse, read, buy, price, stock, edit, operate
        #[arg(long, required = true, value_name = "RIGHTS", value_delimiter = ',')]
        can: Vec<Right>,
        /// Rate limit: the most requests per second at each server
        #[arg(long)]
        rate: Option<NonZeroU32>,
        /// When the token expires: after a duration (90d, 12h), after a day (2030-01-31) or at a time (2030-01-31T18:00:00Z), in UTC
        #[arg(long, value_name = "WHEN", value_parser = parse_expiry)]
        expires: Option<SystemTime>,
    },
    /// Give a token a new secret, and print it. The old one keeps working for a while, as NAME.old
    Rotate {
        /// The name of the token
        name: String,
        /// How long the old secret keeps working, such as 1h or 7d
        #[arg(long, default_value = "7d", value_name = "DURATION", value_parser = overlap)]
        overlap: Duration,
        /// When the new secret expires, as for add. Required if the old one expires
        #[arg(long, value_name = "WHEN", value_parser = parse_expiry)]
        expires: Option<SystemTime>,
    },
    /// List the names of all tokens, and what they may do
    List,
    /// Remove a token for good, and say which servers have dropped it
    Remove {
        /// The name of the token, or sha256:HASH for one that the file lacks
        name: String,
    },
}

fn overlap(text: &str) -> Result<Duration, &'static str> {
    let overlap = humantime::parse_duration(text).ok().filter(|overlap| overlap.as_secs() <= 366 * 86_400);
    overlap.ok_or("write a duration of at most a year, such as 0s, 1h or 7d")
}
