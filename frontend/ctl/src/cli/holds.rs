//! Arguments about waiting lists, and of `holds`.

use catalog_model::{MAX_HOLD_SECONDS, v2::MAX_WAIT_SECONDS};
use clap::{Args, value_parser};

use super::{
    ItemRef,
    values::{buyer_text, identifier},
};
use crate::key;

/// How `hold` waits for units.
#[derive(Debug, Args)]
pub struct WaitOptions {
    /// If the units cannot be held now, join the item's waiting list and print the place. For one item
    #[arg(long, requires = "customer", conflicts_with = "replaces")]
    pub wait: bool,
    /// Keep running until the place becomes a hold. Exits with 1 if it gets no units. Ctrl-C keeps the place
    #[arg(long, requires = "wait")]
    pub follow: bool,
    /// How long a hold from the list lasts unless it is extended. 60 by default
    #[arg(long, value_name = "SECONDS", requires = "wait",
          value_parser = value_parser!(u64).range(1..=u64::from(MAX_HOLD_SECONDS)))]
    pub claim_seconds: Option<u64>,
    /// Leave the list after this long. No limit by default
    #[arg(long, value_name = "SECONDS", requires = "wait",
          value_parser = value_parser!(u64).range(1..=u64::from(MAX_WAIT_SECONDS)))]
    pub wait_seconds: Option<u64>,
}

/// Arguments of `holds`.
#[derive(Debug, Args)]
pub struct Holds {
    /// Id of the hold or place to show
    #[arg(value_parser = key::parse)]
    pub id: Option<String>,
    /// Keep running until the place becomes a hold. Exits with 1 if it gets no units. Ctrl-C keeps the place
    #[arg(long, requires = "id", conflicts_with_all = ["customer", "reference", "item", "state", "limit", "after", "by", "summary"])]
    pub follow: bool,
    /// Only those of this customer
    #[arg(long, value_name = "NAME", conflicts_with = "id", value_parser = buyer_text)]
    pub customer: Option<String>,
    /// Only those with this reference
    #[arg(long, value_name = "TEXT", conflicts_with = "id", value_parser = buyer_text)]
    pub reference: Option<String>,
    /// Only those with this item: its number, or sku:TEXT
    #[arg(long, conflicts_with = "id")]
    pub item: Option<ItemRef>,
    /// Only those that the token with this name has made
    #[arg(long, value_name = "NAME", conflicts_with = "id", value_parser = identifier)]
    pub by: Option<String>,
    /// Show how much each token holds, the most first
    #[arg(long, conflicts_with_all = ["id", "customer", "reference", "item", "by", "state", "limit", "after"])]
    pub summary: bool,
    /// List holds that have not ended, places that wait, or all that the store remembers
    #[arg(long, conflicts_with = "id", default_value = "held", value_parser = ["held", "waiting", "any"])]
    pub state: String,
    /// List at most this many holds
    #[arg(long, value_name = "COUNT", conflicts_with = "id", value_parser = value_parser!(u64).range(1..))]
    pub limit: Option<u64>,
    /// List only holds after this one
    #[arg(long, value_name = "HOLD", conflicts_with = "id")]
    pub after: Option<String>,
}
