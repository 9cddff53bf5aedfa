//! Arguments of `holds`, and the waiting-list options of `hold`.

use catalog_model::{MAX_HOLD_SECONDS, v2::MAX_WAIT_SECONDS};
use clap::{Args, value_parser};

use super::{
    ItemRef,
    values::{buyer_text, identifier},
};
use crate::key;

/// The options of `hold` for joining an item's waiting list.
#[derive(Debug, Args)]
pub struct WaitOptions {
    /// If the units cannot be held now, join the item's waiting list and print the entry. Works with one item only, and
    /// needs --customer
    #[arg(long, requires = "customer", conflicts_with = "replaces")]
    pub wait: bool,
    /// With --wait: keep running until the waiting-list entry becomes a hold. Exits with 1 if the entry ends without
    /// units. Ctrl-C does not leave the list
    #[arg(long, requires = "wait")]
    pub follow: bool,
    /// With --wait: for how many seconds the units are held once it is the customer's turn, unless the hold is
    /// extended. 60 by default
    #[arg(long, value_name = "SECONDS", requires = "wait",
          value_parser = value_parser!(u64).range(1..=u64::from(MAX_HOLD_SECONDS)))]
    pub claim_seconds: Option<u64>,
    /// With --wait: leave the waiting list after this many seconds, at most 30 days. By default, there is no time limit
    #[arg(long, value_name = "SECONDS", requires = "wait",
          value_parser = value_parser!(u64).range(1..=u64::from(MAX_WAIT_SECONDS)))]
    pub wait_seconds: Option<u64>,
}

/// Arguments of `holds`.
#[derive(Debug, Args)]
pub struct Holds {
    /// The id or idempotency key of a hold or waiting-list entry to show. Without it, holds are listed
    #[arg(value_parser = key::parse)]
    pub id: Option<String>,
    /// Keep running until the waiting-list entry ID becomes a hold. Exits with 1 if the entry ends without units.
    /// Ctrl-C does not leave the list
    #[arg(long, requires = "id", conflicts_with_all = ["customer", "reference", "item", "state", "limit", "after", "by", "summary"])]
    pub follow: bool,
    /// List only the holds of this customer
    #[arg(long, value_name = "NAME", conflicts_with = "id", value_parser = buyer_text)]
    pub customer: Option<String>,
    /// List only the holds with this reference (your own order number)
    #[arg(long, value_name = "TEXT", conflicts_with = "id", value_parser = buyer_text)]
    pub reference: Option<String>,
    /// List only the holds that contain this item: its number, such as 7, or its SKU, such as sku:MUG
    #[arg(long, conflicts_with = "id")]
    pub item: Option<ItemRef>,
    /// List only the holds that were created with the access token of this name
    #[arg(long, value_name = "NAME", conflicts_with = "id", value_parser = identifier)]
    pub by: Option<String>,
    /// Show how many units, holds and waiting-list entries each access token has, largest first
    #[arg(long, conflicts_with_all = ["id", "customer", "reference", "item", "by", "state", "limit", "after"])]
    pub summary: bool,
    /// What to list. held: active holds. waiting: waiting-list entries. any: also ended holds that the store still
    /// keeps
    #[arg(long, conflicts_with = "id", default_value = "held", value_parser = ["held", "waiting", "any"])]
    pub state: String,
    /// List at most this many holds. By default, all are listed
    #[arg(long, value_name = "COUNT", conflicts_with = "id", value_parser = value_parser!(u64).range(1..))]
    pub limit: Option<u64>,
    /// Continue an earlier list after the hold with this id
    #[arg(long, value_name = "HOLD", conflicts_with = "id")]
    pub after: Option<String>,
}
