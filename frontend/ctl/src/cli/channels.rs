//! Arguments about the orders of other sales channels.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::{
    ReportWord,
    baskets::amount,
    help,
    values::{buyer_text, channel_code, count, location_code},
};

/// What `channel` does.
#[derive(Debug, Subcommand)]
pub enum ChannelAction {
    /// Record the current state of an order. Units that are not in stock are recorded as owed. Safe to run again
    #[command(long_about = help::REPORT)]
    Report(Report),
    /// Show an order
    Show(ChannelOrder),
}

/// An order as its channel names it.
#[derive(Debug, Args)]
pub struct ChannelOrder {
    /// The code of the channel, such as etsy
    #[arg(value_parser = channel_code)]
    pub channel: String,
    /// The channel's number for the order
    #[arg(value_parser = number)]
    pub number: String,
}

/// Arguments of `channel report`.
#[derive(Debug, Args)]
pub struct Report {
    /// Which order.
    #[command(flatten)]
    pub order: ChannelOrder,
    /// All lines of the order: 4x2 or sku:TEXT x2. With 4x2@50, a unit was sold for 50. Words such as id=a may follow
    #[arg(required_unless_present = "file", value_name = "ITEM[xQUANTITY][@COST]")]
    pub lines: Vec<ReportWord>,
    /// Any integer that rises with each change of the order. A report with a lower version than the stored one is ignored
    #[arg(long, value_name = "VERSION", value_parser = count(), required_unless_present = "file")]
    pub order_version: Option<u64>,
    /// An amount off the whole order, in minor units
    #[arg(long, value_name = "AMOUNT", value_parser = amount, conflicts_with = "file")]
    pub discount: Option<u64>,
    /// All units of the order have been shipped, except on lines with shipped=
    #[arg(long)]
    pub shipped: bool,
    /// The order is cancelled, which frees its unshipped units
    #[arg(long)]
    pub cancelled: bool,
    /// Your name for the customer
    #[arg(long, value_name = "NAME", value_parser = buyer_text)]
    pub customer: Option<String>,
    /// Take the units from this location. Repeat it for several, in order of preference
    #[arg(long, value_name = "CODE", value_parser = location_code)]
    pub location: Vec<String>,
    /// Read the order as the JSON of the HTTP interface, which also has titles, source ids and a currency. - reads
    /// standard input
    #[arg(long, value_name = "FILE", conflicts_with_all = ["lines", "order_version", "shipped", "cancelled", "customer", "location"])]
    pub file: Option<PathBuf>,
}

fn number(text: &str) -> Result<String, String> {
    // URL parsers resolve these two, however they are encoded.
    if matches!(text, "." | "..") { Err("this cannot be part of an address".to_owned()) } else { buyer_text(text) }
}
