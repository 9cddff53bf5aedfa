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
    /// The name that the shop's page shows. '' removes the name
    #[arg(long, value_name = "TEXT", value_parser = identifier_or_empty)]
    pub name: Option<String>,
    /// Keep sold units on the shelf until catalogctl ship records that they have left
    #[arg(long, value_name = "yes|no", value_parser = clap::builder::BoolishValueParser::new(), hide_possible_values = true)]
    pub shipments: Option<bool>,
    /// Refuse requests that leave open where sold units are, or which price a returned unit had, instead of warning
    #[arg(long, value_name = "yes|no", value_parser = clap::builder::BoolishValueParser::new(), hide_possible_values = true)]
    pub strict_stock: Option<bool>,
    /// The web page marks an item as low on stock at this many available units
    #[arg(long, value_name = "UNITS", value_parser = count())]
    pub low_stock: Option<u64>,
    /// Erase the personal data of older orders, now and then daily. It first shows how many those are, and asks
    #[arg(long, value_name = "DAYS|none", value_parser = retention_days)]
    pub erase_after_days: Option<RetentionDays>,
    /// Set --erase-after-days without asking, as a script must
    #[arg(long, requires = "erase_after_days")]
    pub yes: bool,
    /// The key of this change.
    #[command(flatten)]
    pub key: KeyOption,
}

/// Arguments of `retention`.
#[derive(Debug, Args)]
pub struct Retention {
    /// Count what shop --erase-after-days DAYS would erase. This changes nothing
    #[arg(long, value_name = "DAYS", value_parser = value_parser!(u32).range(1..=i64::from(MAX_ERASE_AFTER_DAYS)))]
    pub preview: Option<u32>,
}

/// `None` turns erasure by age off.
#[derive(Debug, Clone, Copy)]
pub struct RetentionDays(pub Option<u32>);

fn retention_days(text: &str) -> Result<RetentionDays, String> {
    match text.parse() {
        Ok(days @ 1..=MAX_ERASE_AFTER_DAYS) => Ok(RetentionDays(Some(days))),
        _ if text == "none" => Ok(RetentionDays(None)),
        _ => Err(format!("give 1 to {MAX_ERASE_AFTER_DAYS} days, or none to turn it off")),
    }
}
