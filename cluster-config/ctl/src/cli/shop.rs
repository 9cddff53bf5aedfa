//! Arguments of `shop` and `retention`.

use catalog_model::v2::MAX_ERASE_AFTER_DAYS;
use clap::{Args, value_parser};

use super::{
    KeyOption,
    values::{count, identifier_or_empty},
};

/// Arguments of `shop`.
#[derive(Debug, Args)]
pub struct Shop {
    /// The shop's name, as shown on its web page. '' removes the name
    #[arg(long, value_name = "TEXT", value_parser = identifier_or_empty)]
    pub name: Option<String>,
    /// Whether to track shipments. With yes, sold units count as on the shelf until catalogctl ship records their
    /// shipment
    #[arg(long, value_name = "yes|no", value_parser = clap::builder::BoolishValueParser::new(), hide_possible_values = true)]
    pub shipments: Option<bool>,
    /// The web page marks an item as low on stock when it has at most this many units available. 5 by default
    #[arg(long, value_name = "UNITS", value_parser = count())]
    pub low_stock: Option<u64>,
    /// Erase the personal data of orders that are older than DAYS days: immediately, and again every day. The command
    /// first shows how many orders are affected, and asks for confirmation. none turns automatic erasure off
    #[arg(long, value_name = "DAYS|none", value_parser = retention_days)]
    pub erase_after_days: Option<RetentionDays>,
    /// Confirm --erase-after-days without being asked. Required in scripts
    #[arg(long, requires = "erase_after_days")]
    pub yes: bool,
    #[command(flatten)]
    pub key: KeyOption,
}

/// Arguments of `retention`.
#[derive(Debug, Args)]
pub struct Retention {
    /// Count the orders whose personal data catalogctl shop --erase-after-days DAYS would erase. Nothing is changed
    #[arg(long, value_name = "DAYS", value_parser = value_parser!(u32).range(1..=i64::from(MAX_ERASE_AFTER_DAYS)))]
    pub preview: Option<u32>,
}

/// The value of `--erase-after-days`. `None` turns the automatic erasure of old orders off.
#[derive(Debug, Clone, Copy)]
pub struct RetentionDays(pub Option<u32>);

fn retention_days(text: &str) -> Result<RetentionDays, String> {
    match text.parse() {
        Ok(days @ 1..=MAX_ERASE_AFTER_DAYS) => Ok(RetentionDays(Some(days))),
        _ if text == "none" => Ok(RetentionDays(None)),
        _ => Err(format!("give 1 to {MAX_ERASE_AFTER_DAYS} days, or none to turn it off")),
    }
}
