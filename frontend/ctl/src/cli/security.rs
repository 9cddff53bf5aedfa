//! The arguments of `cert` and `token`.

use std::num::NonZeroU32;

use clap::{Args, Subcommand, value_parser};
use cluster_authority::TEN_YEARS;
use cluster_config::Right;

/// What to do with certificates.
#[derive(Debug, Clone, Copy, Subcommand)]
pub enum CertAction {
    /// Make an authority if there is none, and the certificates that are missing
    Make(Days),
    /// Make all certificates anew. Servers read them without a restart
    Renew(Days),
    /// Show the certificates, and what each running server presents
    Show,
    /// Replace the authority and all certificates, in three steps, while the store sells
    NewAuthority {
        /// How long the new certificates last.
        #[command(flatten)]
        days: Days,
        /// Take one step although not all servers are known to have the files of the step before
        #[arg(long)]
        force: bool,
    },
}

/// How long new certificates last.
#[derive(Debug, Clone, Copy, Args)]
pub struct Days {
    /// How many days new certificates last
    #[arg(long, default_value_t = TEN_YEARS, value_parser = value_parser!(u32).range(1..=i64::from(TEN_YEARS)))]
    pub days: u32,
}

/// What to do with tokens.
#[derive(Debug, Clone, Subcommand)]
pub enum TokenAction {
    /// Make a token, and print it. It is shown only this once
    Add {
        /// Who gets it, such as till-3. The audit log has this name
        name: String,
        /// What it may do, separated by commas: read, buy, edit, operate
        #[arg(long, required = true, value_name = "RIGHTS", value_delimiter = ',')]
        can: Vec<Right>,
        /// The most requests a second, at each server
        #[arg(long)]
        rate: Option<NonZeroU32>,
    },
    /// List the names of all tokens, and what they may do
    List,
    /// Remove a token
    Remove {
        /// Its name
        name: String,
    },
}
